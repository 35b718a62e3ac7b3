/** Which of a member's two vectors enters which session, and how much noise the opened sums have. */
import { describe, expect, test } from "vitest";
import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { fastSetOf } from "#protocols/aggregation/fast/rules.ts";
import type { TrainingJobOptions, TrainingTask } from "#protocols/training/index.ts";
import type { OpenedSum, RoundOutput } from "#src/jobs/sumRounds.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { fromRing } from "#src/privacy/fixedPoint.ts";
import { seal } from "#src/privacy/kernel/sealing.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { digitsJob, emptySite, WHO } from "../../src/techniques/training/federation.ts";
import { SCATTERED, VALIDATED } from "./fastOptions.ts";
import { inMemory, JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const ALL_FIVE = { members: 5, tolerated: 2 };
/** Every coordinate of a member's two vectors. A sum of five shows how many of each it has. */
const [FAST, FULL] = [1, 1000];
const SLOW_MS = 4000;

type Contribute = (index: number, round: number, set: FastSet | undefined) => RoundOutput;

const filled = (value: number) => new Uint32Array(20).fill(value);
const marked: Contribute = (_, __, set) => ({
	vector: filled(FULL),
	fast: set && { set, vector: filled(FAST) },
});

interface Settings extends Pick<JobSimulationOptions, "rounds" | "taskMs"> {
	readonly contribute?: Contribute;
	readonly options?: Partial<TrainingJobOptions>;
}

/** Five members, of which one may cheat and one may drop out. */
function simulate({ contribute = marked, options, ...settings }: Settings = {}) {
	/** By round, what each member applied. */
	const applied: OpenedSum[][] = [];
	const job = new JobSimulation({
		fast: true,
		rounds: 2,
		minimumSurvivors: 4,
		configure: (plain) => ({ ...plain, ...options }),
		execute: (index, task) => {
			if (task.kind === "contribute")
				return { kind: "contribution", output: seal(contribute(index, task.round, task.fastSet), []) };
			if (task.kind !== "apply") return undefined;
			applied[task.round] = [...(applied[task.round] ?? []), task];
			return { kind: "applied", state: inMemory(task.state), metrics: {} };
		},
		...settings,
	});
	const run = () => {
		job.run();
		return applied.map(([first, ...others]) => {
			for (const { sum, fastSet } of others) expect([sum, fastSet]).toEqual([first!.sum, first!.fastSet]);
			return first!;
		});
	};
	return { job, run, follower: (job.coordinator + 1) % 5 };
}

const summary = ({ sum, fastSet }: OpenedSum) => [sum[0], fastSet];
const FULL_SUM = [5 * FULL, undefined];

describe("the vector with the smaller share", () => {
	// Spec: FAST-11
	test.each([{}, SCATTERED, VALIDATED])("is summed by a fast session", (options) => {
		expect(simulate({ options }).run().map(summary)).toEqual([FULL_SUM, [5 * FAST, ALL_FIVE]]);
	});

	test("is not asked for in a round that begins with a full session", () => {
		const asked = new Map<number, FastSet | undefined>();
		const contribute: Contribute = (index, round, set) => {
			asked.set(round, set);
			return marked(index, round, set);
		};
		const { job, run, follower } = simulate({ rounds: 3, contribute });
		job.rewriteFast(follower, "input", () => null);
		run();
		expect([...asked.values()]).toEqual([undefined, ALL_FIVE, undefined]);
	});

	// Spec: FAST-11
	test.each([
		["is still being trained", (task: TrainingTask) => task.kind === "contribute" && task.round === 1],
		[
			"is still being masked",
			(task: TrainingTask) =>
				task.kind === "aggregate" &&
				task.task.kind === "mask" &&
				"values" in task.task &&
				task.task.values?.[0] === FAST,
		],
	])("stays out of the full session if it %s when the fast one fails", (_, isSlow) => {
		const { run, follower } = simulate({
			taskMs: (index, task): number => (index === follower && isSlow(task) ? SLOW_MS : 1),
		});
		expect(run().map(summary)).toEqual([FULL_SUM, FULL_SUM]);
	});

	// Spec: FAST-11
	test.each([{}, SCATTERED, VALIDATED])("stays out of the full session once it is masked", (options) => {
		const { job, run, follower } = simulate({ options });
		job.rewriteFast(follower, "input", () => null);
		expect(run().map(summary)).toEqual([FULL_SUM, FULL_SUM]);
		expect(job.results()[1]!.attempt).toBe(0);
	});

	// Spec: FAST-11
	test("stays out of a later iteration", () => {
		const { job, run } = simulate();
		job.rewriteFast(job.coordinator, "propose", () => null);
		expect(run().map(summary)).toEqual([FULL_SUM, FULL_SUM]);
		expect(job.results()[1]!.attempt).toBe(1);
	});

	// Spec: FAST-11
	test.each([{ members: 6 }, { tolerated: 3 }])("is ignored if it was noised for a set with %o", (other) => {
		const contribute: Contribute = (index, round, set) => marked(index, round, set && { ...set, ...other });
		expect(summary(simulate({ contribute }).run()[1]!)).toEqual([5 * FULL, ALL_FIVE]);
	});

	test("is validated by its own length", () => {
		const contribute: Contribute = (index, round, set) => ({
			...marked(index, round, set),
			vector: filled(set === undefined ? FULL : 40_000_000),
		});
		expect(summary(simulate({ contribute, options: VALIDATED }).run()[1]!)).toEqual([5 * FAST, ALL_FIVE]);
	});
});

// Spec: FAST-11
test.each([
	{ n: 3, f: 0, members: 3, tolerated: 0 },
	{ n: 3, f: 1, members: 3, tolerated: 1 },
	{ n: 4, f: 0, members: 4, tolerated: 1 },
	{ n: 5, f: 0, members: 5, tolerated: 0 },
	{ n: 5, f: 1, members: 4, tolerated: 2 },
	{ n: 10, f: 2, members: 9, tolerated: 3 },
	// The share threshold is the limit here.
	{ n: 6, f: 2, members: 6, tolerated: 2 },
])("$members of $n members with f = $f open one sum for $tolerated cheaters", ({ n, f, ...set }) => {
	const members = Array.from({ length: n }, (_, i) => `member ${i}`);
	expect(fastSetOf({ members, corruption: f }, set.members)).toEqual(set);
});

// Spec: ADV-5
test("opened sums have 5/4 of the charged variance in a fast round, and 5/3 in a full one", async () => {
	const spec = digitsJob({ model: { kind: "multilayer_perceptron", hidden: [256] } });
	const plan = planTraining(spec, WHO);
	const { length, layout, encoding } = plan;
	const trainer = await createTrainer({ model: plan.model });
	const site = new LocalTrainer({ spec, plan, data: emptySite(), trainer });
	const state = initialState(spec, plan, "job", new Uint8Array(32));
	const outputs: RoundOutput[] = [];
	for (let i = 0; i < 15; i++)
		outputs.push(await site.contribute(0, state, {}, undefined, i < 5 ? undefined : ALL_FIVE));
	await trainer.dispose();

	const { job, run, follower } = simulate({
		rounds: 3,
		options: { length, modulusBits: encoding.modulusBits },
		contribute: (index, round) => outputs[5 * round + index]!,
	});
	job.rewriteFast(follower, "input", (input, _, round) => (round === 2 ? null : input));
	const charged = (plan.noiseMultiplier * encoding.sensitivity) ** 2;
	const variances = run().map(({ sum }) => {
		const noise = fromRing(sum.subarray(0, layout.update), encoding.modulusBits);
		return noise.reduce((squares, value) => squares + value * value, 0) / noise.length / charged;
	});

	// Full, fast, and full after a failed fast session, each within six standard errors.
	for (const [round, expected] of [5 / 3, 5 / 4, 5 / 3].entries())
		expect(Math.abs(variances[round]! / expected - 1)).toBeLessThan(6 * Math.sqrt(2 / layout.update));
});
