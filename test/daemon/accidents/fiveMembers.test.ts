/** Accidents among five members, the fewest whose default rules let a job go on without one. */
import { setTimeout as pass } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { reasonToSkip } from "../routedNetwork.ts";
import { Federation, PAUSE_MS, TEST_LIMIT_MS } from "./federation.ts";
import { expectOneModel } from "./outcome.ts";

describe.skipIf(reasonToSkip() !== undefined)("five members", { timeout: TEST_LIMIT_MS }, () => {
	let federation: Federation;

	beforeAll(async () => {
		federation = new Federation(["North", "Harbor", "Lakeside", "Summit", "Valley"]);
		await federation.found();
	}, TEST_LIMIT_MS);

	beforeEach(() => federation.recover(), TEST_LIMIT_MS);

	afterAll(() => federation?.end());

	it("go on after kill -9 of the coordinator in the middle of a transfer", async () => {
		const job = await federation.submit(federation.sites[0]!, "killed");
		const [victim, receiver] = await federation.untilSlicedRound(job);
		const round = await federation.interruptSlices(job, victim, receiver);

		await victim.kill();
		await federation.gateway.repair();
		await receiver.untilEvent(
			"job.stage",
			(event) => event.job === job && Number(event.data.round) > round && event.data.stage === "vote",
		);
		await victim.start();

		const { history } = await expectOneModel(federation, job, victim);
		const takeover = receiver.eventsOf("job.coordinator", job).find(({ data }) => data.certified === true);
		expect(takeover?.data.term).toBeGreaterThan(0);
		expect(takeover?.data.coordinator).not.toBe(victim.peer);
		expect(history[round + 1]?.survivors).not.toContain(victim.peer);
	});

	it("finish without a coordinator that is paused for two minutes, which then catches up", async () => {
		const job = await federation.submit(federation.sites[0]!, "paused");
		const [sleeper, receiver] = await federation.untilSlicedRound(job);
		await federation.interruptSlices(job, sleeper, receiver);

		await sleeper.frozenWhile(async () => {
			await federation.gateway.repair();
			await Promise.all([pass(PAUSE_MS), receiver.untilCompleted(job, TEST_LIMIT_MS)]);
		});

		const { history } = await expectOneModel(federation, job, sleeper);
		expect(history.at(-1)?.survivors).not.toContain(sleeper.peer);
	});
});
