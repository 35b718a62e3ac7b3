/** Members that join a job that has begun: from which round on, and that no round is ever two generations' own. */
import { describe, expect, test } from "vitest";
import { type SelectionChoice, selectionSchema } from "#src/jobs/keys/selectionChoice.ts";
import { sampleSize } from "../../sampleSize.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

/** Five members, of whom the last begins later. */
function lateJob(settings: JobSimulationOptions = {}): JobSimulation {
	return new JobSimulation({ members: 5, beginners: [0, 1, 2, 3], rounds: 6, ...settings });
}

/** Runs until a round is certified at some member. */
function runTo(job: JobSimulation, round: number): void {
	job.run(300_000, () => job.running.some((index) => job.job(index).round >= round));
}

/** Rounds whose sum has a member's contribution. */
function roundsOf(job: JobSimulation, index: number): number[] {
	return job
		.results()
		.filter(({ survivors }) => survivors.includes(job.peer(index)))
		.map(({ round }) => round);
}

// Spec: RND-8
test("a member that joins contributes from the next round but one on, to the same model", () => {
	const job = lateJob();
	runTo(job, 1);
	job.join([4]);
	job.run();
	job.check();
	const rounds = roundsOf(job, 4);
	expect(rounds.at(-1)).toBe(5);
	expect(rounds.length).toBeGreaterThanOrEqual(3);
	expect(roundsOf(job, 0)).toEqual([0, 1, 2, 3, 4, 5]);
});

test("with it a job goes on that had become too small", () => {
	const job = lateJob({ corruption: 0 });
	runTo(job, 1);
	job.join([4]);
	runTo(job, 4);
	job.crash(0);
	job.crash(1);
	job.run();
	job.check();
	expect(roundsOf(job, 4).at(-1)).toBe(5);
});

test("a selection by the past asks it as one that has none", () => {
	const job = lateJob({
		rounds: 8,
		configure: (options) => ({
			...options,
			enoughInputs: 3,
			selection: {
				choice: selectionSchema.parse({ strategy: "fair", size: 3 }) as SelectionChoice,
				characteristics: new Map(),
				minimumSurvivors: 3,
			},
		}),
	});
	runTo(job, 2);
	job.join([4]);
	job.run();
	const results = job.check();
	// Whoever was asked least is asked first: the one that joined, as soon as it can be.
	const joined = results.findIndex(({ generation }) => generation === 1);
	expect(roundsOf(job, 4)[0]).toBe(joined + 1);
	const history = results.at(-1)?.history ?? [];
	expect(history).toHaveLength(5);
	expect(history.at(-1)?.survived).toBe(roundsOf(job, 4).length);
});

describe("a generation", () => {
	// Spec: RND-2
	test("is asked for by those who have not heard of it", () => {
		const job = lateJob({ taskMs: (_, { kind }) => (kind === "contribute" ? 500 : undefined) });
		runTo(job, 1);
		job.join([4], [0]);
		job.run();
		job.check();
		expect(roundsOf(job, 4).at(-1)).toBe(5);
	});

	test("may follow another at once", { tags: "slow" }, () => {
		const job = new JobSimulation({ members: 6, corruption: 1, beginners: [0, 1, 2, 3], rounds: 8 });
		runTo(job, 1);
		job.join([4]);
		job.join([5]);
		job.run();
		job.check();
		expect(roundsOf(job, 5).at(-1)).toBe(7);
	});

	// Spec: RND-8
	test("holds after a restart of everybody, whenever that comes", { tags: "slow" }, () => {
		for (const kind of ["vote", "notarized", "decided", "reveal", "status"]) {
			const job = lateJob({ rounds: 5, seed: 7 });
			runTo(job, 1);
			job.join([4]);
			job.onSend(
				kind,
				() => {
					const all = job.running;
					for (const index of all) job.crash(index);
					for (const index of all) job.restart(index);
				},
				{ nth: 3 },
			);
			job.run();
			job.check();
			expect(roundsOf(job, 4).at(-1), kind).toBe(4);
		}
	});

	test("holds whatever is lost or killed on the way", { tags: "slow" }, () => {
		for (let seed = 1; seed <= sampleSize(8); seed++) {
			const job = lateJob({ rounds: 6, seed, lossProbability: 0.05 });
			runTo(job, 1);
			job.join([4], [seed % 4]);
			for (const [index, kind] of [
				[(seed + 1) % 4, "input"],
				[4, "vote"],
				[(seed + 2) % 4, "final"],
			] as const)
				job.onSend(
					kind,
					(from) => {
						job.crash(from);
						job.simulation.at(job.simulation.nowMs + 2000, () => job.restart(from));
					},
					{ from: index, nth: 1 + (seed % 3) },
				);
			job.run(600_000);
			job.check();
		}
	});
});
