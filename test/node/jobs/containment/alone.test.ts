/** A single-organization job releases nothing after its abort, or before its previous round is recorded. */
import { afterEach, expect, it, vi } from "vitest";
import type { JobsOptions } from "#node/jobs/jobsOptions.ts";
import { ownCharter } from "#node/jobs/singleOrganization.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import type { WorkerTask } from "#node/jobs/tasks/trainingTasks.ts";
import { tally } from "./faultyTechnique.ts";
import { startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));
afterEach(() => void vi.restoreAllMocks());

/** Starts a job of two rounds. @param beforeContribution may delay a round's contribution, or throw */
async function startAlone(
	beforeContribution: (round: number) => unknown,
	onRound: JobsOptions["onRound"] = async () => {},
) {
	const { traits, jobPlan } = tally;
	vi.spyOn(tally, "traits").mockImplementation((spec) => ({
		...traits(spec),
		run: "alone",
		sums: "none",
		rounds: 2,
	}));
	vi.spyOn(tally, "jobPlan").mockImplementation((...given) => ({ ...jobPlan(...given), rounds: 2 }));
	const charge = vi.spyOn(RoundCharges.prototype, "release");
	const [site] = await startMembers(1);
	const { rules } = site.options.charter();
	const own = ownCharter(site.peer, "Site 0");
	const charter = { ...own, rules: { ...own.rules, privacyFloor: rules.privacyFloor } };

	const run = async (task: WorkerTask) => {
		if (task.kind === "site" && task.name === "contribute")
			await beforeContribution((task.task as { round: number }).round);
		return site.options.pool.run(task);
	};
	await site.start({
		of: "organization",
		charter: () => charter,
		charterByHash: () => charter,
		pool: { tell() {}, run } as never,
		onRound,
	});

	const job = await site.submit();
	const listReleased = async () => {
		const entries = await site.options.store.audit.latest(9, { job, types: ["release.made"] });
		return entries.map(({ facts }) => facts.round);
	};
	return { site, job, charge, listReleased };
}

it("neither charges nor releases the round that an abort interrupts", async () => {
	const [computing, computed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	const { site, job, charge, listReleased } = await startAlone(() => {
		computing.resolve();
		return computed.promise;
	});

	await computing.promise;
	const aborting = site.jobs.abort({ job });
	computed.resolve();
	await aborting;
	expect.soft(charge).not.toHaveBeenCalled();
	expect(await listReleased()).toEqual([]);
});

it("computes a contribution while the round before is recorded, and charges it only afterwards", async () => {
	const [recording, recorded] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	const computed: number[] = [];
	const { site, job, charge, listReleased } = await startAlone(
		(round) => computed.push(round),
		() => {
			recording.resolve();
			return recorded.promise;
		},
	);

	await recording.promise;
	expect.soft(computed).toEqual([0, 1]);
	expect.soft(charge).toHaveBeenCalledTimes(1);
	recorded.resolve();
	await site.until(job, "completed");
	expect(computed).toEqual([0, 1]);
	expect(await listReleased()).toEqual([0, 1]);
});

it("records a round although the next contribution has failed already", async () => {
	const { site, job, charge, listReleased } = await startAlone((round) => {
		if (round === 1) throw new Error("no contribution");
	});

	await site.until(job, "failed");
	expect(charge).toHaveBeenCalledTimes(1);
	expect(await listReleased()).toEqual([0]);
});
