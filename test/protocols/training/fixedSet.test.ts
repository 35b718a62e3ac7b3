/** Jobs that finish early, and whose every sum holds all participants. */
import { describe, expect, test } from "vitest";
import { CertifiedRounds } from "#protocols/training/index.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

/** The messages that carry a share of a decided sum, or the sum. */
const UNMASKING = ["reveal", "shareReply", "edgeReply", "ownEdges", "opening", "sum"];

/** Four participants. `minimumSurvivors` alone would allow a sum over three. */
function fixedJob(settings: JobSimulationOptions = {}, hasNoise = true): JobSimulation {
	return new JobSimulation({
		members: 4,
		minimumSurvivors: 3,
		rounds: 9,
		finishesWith: 1,
		configure: (options) => ({ ...options, fixedSet: true, hasNoise }),
		...settings,
	});
}

function reportedRounds(job: JobSimulation, index: number): number[] {
	return job.outputs(index, "round").map(({ content }) => content.round);
}

function journaledRounds(job: JobSimulation, index: number): number[] {
	const reader = new CertifiedRounds();
	const records = job.simulation.durable(job.peer(index)).map(decodeWriteAhead);
	return records.flatMap((record) => reader.take(record)).map(({ content }) => content.round);
}

function loseFirstSum(job: JobSimulation): void {
	job.simulation.intercept(({ message }) =>
		"round" in message && message.round === 0 && UNMASKING.includes(job.kind(message)) ? [] : undefined,
	);
}

describe("a finished result", () => {
	// Spec: RND-5
	test("ends the job at every node, and a restart finds it done", () => {
		const job = fixedJob();
		job.run();
		expect(job.check().map((result) => "finished" in result)).toEqual([false, true]);
		expect(job.sent.get("0/input") ?? 0).toBeLessThanOrEqual(2);
		for (const index of job.running) {
			expect(job.outputs(index, "done")).toEqual([{ kind: "done", rounds: 2 }]);
			job.crash(index);
		}
		job.restart(1);
		expect(job.job(1)).toMatchObject({ done: true, round: 2, breakdown: undefined });
	});
});

describe("a participant that is killed in the last round", () => {
	const steps = ["keys", "bundle", "input", "judged", "vote", "reveal"];
	const stepsOfCoordinator = ["open", "roster", "shareSet", "propose", "notarized", "decided", "opening"];
	// Spec: RND-9
	test.each([...steps, ...stepsOfCoordinator])(
		"at its %s message is in every sum, and reports each round once",
		{ tags: "slow" },
		(kind) => {
			const job = fixedJob();
			let killed = -1;
			const kill = (index: number) => {
				killed = index;
				job.crash(index);
			};
			job.onSend(kind, kill, { round: 1 });
			// Three times `voidAfterMs`.
			job.run(30_000);
			job.restart(killed);
			job.run();
			for (const { survivors } of job.check()) expect(survivors).toEqual(job.peers);
			for (const index of job.running) {
				expect(reportedRounds(job, index)).toEqual([0, 1]);
				expect(journaledRounds(job, index)).toEqual([0, 1]);
			}
		},
	);
});

// Spec: AGG-7, RND-9
test("no node reveals a share for a coordinator that leaves a participant out", () => {
	const coordinator = fixedJob().coordinator;
	const job = fixedJob({
		configure: (options, index) => ({ ...options, fixedSet: index !== coordinator }),
	});
	job.crash((coordinator + 1) % 4);
	job.run(30_000);
	const sent = [...job.sent.keys()].map((key) => key.split("/")[1]);
	expect(sent).toContain("open");
	for (const kind of ["input", ...UNMASKING]) expect(sent).not.toContain(kind);
});

// Spec: RND-9
test("a participant that cannot contribute is named, and rejoins the same round", { tags: "slow" }, () => {
	const job = fixedJob({ finishesWith: 0 });
	job.broke.add(job.peer(2));
	job.run(40_000);
	expect(job.results()).toEqual([]);
	expect(job.job(job.coordinator).wait?.awaited).toEqual([job.peer(2)]);
	job.broke.clear();
	job.run();
	expect(job.check()).toMatchObject([{ survivors: job.peers }]);
});

describe("a lost sum", () => {
	// Spec: RND-9
	test("without noise is repeated from the same state, and consent does not shrink the set", () => {
		const job = fixedJob({}, false);
		loseFirstSum(job);
		job.run(60_000, () => job.job(0).roundInFlight === 1);
		job.crash(3);
		for (const index of job.running) job.agree(index);
		job.run(60_000);
		expect(job.outputs(0, "waits")).toEqual([]);
		expect(job.results().map(({ outcome }) => outcome)).not.toContain("released");
		job.restart(3);
		job.run();
		expect(job.check()).toMatchObject([{ outcome: "void" }, { survivors: job.peers }]);
	});

	// Spec: RND-9
	test("with noise ends the job before anything more is charged", () => {
		const charged = new Set<number>();
		const job = fixedJob({
			execute: (_, task) => void (task.kind === "charge" && charged.add(task.round)),
		});
		loseFirstSum(job);
		job.run();
		expect(job.check({ done: false })).toMatchObject([{ outcome: "void" }]);
		expect([...charged]).toEqual([0]);
		for (const index of job.running)
			expect(job.job(index)).toMatchObject({ done: true, breakdown: "noised_sum_lost" });
	});
});
