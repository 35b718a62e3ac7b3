/** Rounds in a ring that is too narrow for the projections of input validation. */
import { describe, expect, test } from "vitest";
import { centredResidue } from "#crypto/masking/signProjection.ts";
import { runAggregationTask } from "#protocols/aggregation/index.ts";
import type { TrainingTask, TrainingTaskResult } from "#protocols/training/index.ts";
import { exactContribution } from "../../src/privacy/kernel/unpaid.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const LENGTH = 400;
const SIZE = 4000;
/** A hundred times what a ring of 16 bits could check. */
const NORM_BOUND = SIZE * Math.sqrt(LENGTH);
const KEY = new Uint8Array(32).fill(6);

interface Behavior {
	/** The size of every coordinate of a member's input. */
	readonly size?: (index: number, round: number) => number;
	readonly discardedRound?: number;
	/** The member that proves the norm of an input of zeros in place of its own. */
	readonly liar?: number;
}

function runJob(
	{ size = () => SIZE, discardedRound, liar }: Behavior,
	settings: JobSimulationOptions = {},
	normBound = NORM_BOUND,
) {
	const rules = { coordinates: LENGTH, normBound };
	/** The first coordinate of each applied sum, and the width of its ring. */
	const applied = new Map<number, string>();
	const execute = (index: number, task: TrainingTask): TrainingTaskResult | undefined => {
		if (task.kind === "contribute") {
			const signed = (_: unknown, i: number) => (i % 3 === 1 ? -1 : 1) * size(index, task.round);
			const vector = Uint32Array.from({ length: LENGTH }, signed).map((word) =>
				task.isNarrow ? word & 0xffff : word,
			);
			return exactContribution(vector);
		}
		if (task.kind === "aggregate" && task.task.kind === "proveNorm" && task.task.isNarrow && index === liar) {
			const { masks, length, modulusBits } = task.task;
			const keysWith = (sign: number) => masks.filter((mask) => mask.sign === sign).map(({ key }) => key);
			const zeros = { values: new Uint32Array(length), add: keysWith(1), subtract: keysWith(-1) };
			const { packed } = runAggregationTask({ kind: "mask", ...zeros, length, modulusBits }) as {
				packed: Uint8Array;
			};
			return {
				kind: "aggregated",
				result: runAggregationTask({ ...task.task, packed, unmasked: undefined }),
			};
		}
		if (task.kind !== "apply") return undefined;
		const state = task.state as Uint8Array;
		if (task.round === discardedRound) return { kind: "applied", state, metrics: {}, isDiscarded: true };
		const bits = task.isNarrow ? 16 : 32;
		applied.set(task.round, `${centredResidue(task.sum[0]!, bits)} in ${bits} bits`);
		return { kind: "applied", state: state.map((byte) => byte + 1), metrics: {} };
	};

	const job = new JobSimulation({
		members: 5,
		corruption: 1,
		minimumSurvivors: 3,
		length: LENGTH,
		execute,
		...settings,
		configure: (options) => ({
			...options,
			modulusBits: 32,
			hasNoise: false,
			beaconKey: () => KEY,
			screening: () => rules,
			narrowFrom: ([rounds]) =>
				rounds === 0
					? undefined
					: { length: LENGTH, modulusBits: 16, screening: { ...rules, isNarrow: true } },
		}),
	});
	return {
		job,
		finish(witness = 0) {
			job.run();
			return {
				applied: [...applied.values()],
				results: job.outputs(witness, "round").map(({ content }) => content),
			};
		},
	};
}

describe.each([false, true])("with fast rounds: %s", { tags: "slow" }, (fast) => {
	test("honest inputs pass", () => {
		const { job, finish } = runJob({}, { fast });
		expect(finish().applied).toEqual(["20000 in 32 bits", "20000 in 16 bits", "20000 in 16 bits"]);
		expect(job.outputs(0, "round").at(-1)).toMatchObject({
			narrow: { modulusBits: 16 },
			...(fast && { isFast: true }),
		});
		expect(job.faultCodes(0)).toEqual([]);
	});

	test("an input that is too long is excluded before the sum", () => {
		const { job, finish } = runJob(
			{ size: (index, round) => (index === 2 && round === 1 ? 8 * SIZE : SIZE) },
			{ fast },
		);
		const { applied, results } = finish();
		expect(applied).toEqual(["20000 in 32 bits", "16000 in 16 bits", "16000 in 16 bits"]);
		expect(results[1]!.excluded).toEqual([job.peer(2)]);
	});

	test("an input that hides behind a false statement is never applied, and is convicted after consent", () => {
		// The sum is within the survivors' combined bounds, so only the projections can show the lie.
		const size = (index: number, round: number) => (index === 2 && round > 0 ? -8 * SIZE : SIZE);
		const { job, finish } = runJob({ size, liar: 2 }, { fast });
		// A sum without one of the lost sum's contributors could reveal its input.
		job.run(30_000);
		expect(job.outputs(0, "round").filter(({ content }) => content.round === 2)).toEqual([]);
		for (const index of job.running) job.agree(index);
		const { applied, results } = finish();
		expect(results[1]).toMatchObject({ outcome: "void", lost: results[0]!.survivors });
		expect(applied).toEqual(["20000 in 32 bits", "16000 in 32 bits"]);
		expect(results[2]!.excluded).toEqual([job.peer(2)]);
	});

	test("a sum that wraps is void without blame, and the next has the full ring", () => {
		const { job, finish } = runJob({ size: () => 2 * SIZE }, { fast }, 2 * NORM_BOUND);
		const { applied, results } = finish();
		expect(applied).toEqual(["40000 in 32 bits", "40000 in 32 bits"]);
		expect(results[1]).toMatchObject({ outcome: "void", lost: results[0]!.survivors });
		expect(results[2]!.excluded).toBeUndefined();
		expect(job.faultCodes(0)).toEqual([]);
	});

	test("a sum that the job discards counts as lost", () => {
		const { applied, results } = runJob({ discardedRound: 1 }, { fast, rounds: 4 }).finish();
		expect(applied).toEqual(["20000 in 32 bits", "20000 in 32 bits", "20000 in 16 bits"]);
		expect(results[1]).toMatchObject({ outcome: "void", lost: results[0]!.survivors });
	});
});

test("the masks of a member that drops out are accounted for", { tags: "slow" }, () => {
	const { job, finish } = runJob({}, { rounds: 2 });
	let statements = 0;
	job.rewrite((job.coordinator + 2) % 5, "statement", (message) => (statements++ === 0 ? message : null));
	expect(finish().applied).toEqual(["20000 in 32 bits", "16000 in 16 bits"]);
});
