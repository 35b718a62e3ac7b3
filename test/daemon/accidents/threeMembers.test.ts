/** Accidents among three members. Every sum needs all of them, so a job must wait or find another way. */
import { setTimeout as pass } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { reasonToSkip } from "../routedNetwork.ts";
import { Federation, JOB_LIMIT_MS, PAUSE_MS, TEST_LIMIT_MS } from "./federation.ts";
import { expectOneModel } from "./outcome.ts";
import type { Site } from "./site.ts";

const CLOCK_ERROR_MS = 600_000;
/** How long a flapping link stays down, and how long it stays up once the nodes have connected again. */
const FLAP_MS = 500;

describe.skipIf(reasonToSkip() !== undefined)("three members", { timeout: TEST_LIMIT_MS }, () => {
	let federation: Federation;
	let north: Site;
	let harbor: Site;
	let lakeside: Site;

	beforeAll(async () => {
		federation = new Federation(["North", "Harbor", "Lakeside"]);
		await federation.found();
		[north, harbor, lakeside] = federation.sites as [Site, Site, Site];
	}, TEST_LIMIT_MS);

	beforeEach(() => federation.recover(), TEST_LIMIT_MS);

	afterAll(() => federation?.end());

	it("run two jobs at once", async () => {
		const jobs = await Promise.all([federation.submit(north, "first"), federation.submit(harbor, "second")]);
		await federation.everyone((site) =>
			Promise.all(jobs.map((job) => site.untilCompleted(job, TEST_LIMIT_MS))),
		);

		for (const job of jobs) await expectOneModel(federation, job);
		expect(await north.modelHash(jobs[0])).not.toBe(await north.modelHash(jobs[1]));
		for (const { events } of federation.sites) {
			const lastStart = Math.max(
				...jobs.map((id) => events.findIndex(({ job, type }) => job === id && type === "job.stage")),
			);
			const firstEnd = Math.min(
				...jobs.map((id) => events.findLastIndex(({ job, type }) => job === id && type === "job.stage")),
			);
			expect(lastStart, "the jobs overlap").toBeLessThan(firstEnd);
		}
	});

	it("train after kill -9 of a member in the middle of a transfer", async () => {
		const job = await federation.submit(north, "killed");
		const [, victim, receiver] = await federation.untilSlicedRound(job);
		// Without slices, no vector would travel between two members of which neither coordinates.
		await federation.interruptSlices(job, victim, receiver);

		await victim.kill();
		await federation.gateway.repair();
		await victim.start();

		await expectOneModel(federation, job);
		const { entries } = await victim.call("audit.entries", { types: ["node.started"], limit: 1 });
		expect(entries[0]?.facts).toMatchObject({ afterCrash: true });
	});

	it("wait for a member that is paused for two minutes", async () => {
		const job = await federation.submit(north, "paused");
		const [coordinator, sleeper, receiver] = await federation.untilSlicedRound(job);
		await federation.interruptSlices(job, sleeper, receiver);

		await sleeper.frozenWhile(async () => {
			await federation.gateway.repair();
			await pass(PAUSE_MS);
			for (const site of [coordinator, receiver]) {
				expect(site.countLostLinks(sleeper)).toBeGreaterThan(0);
				expect(await site.call("job.show", { job })).toMatchObject({ state: "waiting" });
			}
		});

		await expectOneModel(federation, job);
	});

	it("train across a one-way partition that does not heal", async () => {
		const job = await federation.submit(north, "partitioned");
		const [coordinator, member] = await federation.untilSlicedRound(job);
		await federation.interruptSlices(job, member, coordinator);

		await federation.gateway.dropPackets(member, coordinator);

		await expectOneModel(federation, job);
		expect(await federation.gateway.countBlockedPackets()).toBeGreaterThan(0);
		expect(coordinator.countLostLinks(member)).toBeGreaterThan(0);
	});

	it("train over a link that flaps until the job ends", async () => {
		const job = await federation.submit(north, "flapping", 6);
		const [coordinator, member] = await federation.untilSlicedRound(job);
		await federation.interruptSlices(job, member, coordinator);

		let breaks = 0;
		for (const endMs = Date.now() + JOB_LIMIT_MS; !member.hasCompleted(job) && Date.now() < endMs;) {
			breaks = member.countLostLinks(coordinator);
			await federation.gateway.resetConnections(coordinator, member);
			await pass(FLAP_MS);
			await federation.gateway.repair();
			await member.untilFederation("the link", ({ members }) => members.every(({ connected }) => connected));
			await pass(FLAP_MS);
		}

		expect(member.hasCompleted(job)).toBe(true);
		expect(breaks).toBeGreaterThan(1);
		await expectOneModel(federation, job);
	});

	it("train with one clock ten minutes ahead, and one ten minutes behind", async () => {
		await federation.restart(
			new Map([
				[harbor, skewClock(CLOCK_ERROR_MS)],
				[lakeside, skewClock(-CLOCK_ERROR_MS)],
			]),
		);

		const job = await federation.submit(harbor, "clocks");
		await expectOneModel(federation, job);

		// Each node has dated the job's end by its own clock.
		const [northMs, harborMs, lakesideMs] = await federation.everyone(async (site) =>
			Date.parse((await site.call("job.show", { job })).finalEvaluation!.finishedAt),
		);
		expect(harborMs! - northMs!).toBeGreaterThan(0.9 * CLOCK_ERROR_MS);
		expect(northMs! - lakesideMs!).toBeGreaterThan(0.9 * CLOCK_ERROR_MS);
	});
});

/** Returns the module that makes a site's clock wrong by this much. */
function skewClock(aheadMs: number): string {
	return `${new URL("../fixtures/wrongClock.mjs", import.meta.url)}?aheadMs=${aheadMs}`;
}
