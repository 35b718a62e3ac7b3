import { describe, expect, it } from "vitest";
import { admissionView } from "#node/data/admissionView.ts";
import { type CorrelationHistory, combine } from "#src/privacy/correlatedNoise/encoder.ts";
import { decodeGlobalState, encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { applyRelease } from "#src/techniques/training/release/release.ts";
import { training } from "#src/techniques/training/technique.ts";
import { type PlannedJob, planJob } from "#test/src/jobs/kernel/site.ts";

const TREE = { samplingRate: undefined, correlation: "tree", minimumSeparation: 8 };
const TRAINING = { rounds: 16, optimizer: "sgd", momentum: 0, serverLearningRate: 1 };
const planTree = (privacy = {}) => planJob({ privacy: { ...TREE, ...privacy }, training: TRAINING });

describe("a void round of a tree", () => {
	const filling = planTree();

	/** Returns the steps of the other rounds, in multiples of a constant gradient without noise. */
	function listSteps({ spec, planned: plan, state }: PlannedJob, voids: number[], isComputed: boolean) {
		const gradient = Math.round(plan.encoding.scale);
		const steps: number[] = [];
		let history: CorrelationHistory | undefined;
		for (let round = 0; round < TRAINING.rounds; round++) {
			const combined = combine(plan.correlation!, history, round, Float64Array.of(gradient));
			if (isComputed || !voids.includes(round)) history = combined.history;
			if (voids.includes(round)) continue;

			const sum = new Uint32Array(plan.length).with(0, combined.values[0]!);
			const next = applyRelease({ spec, plan, state, round, sum, survivors: 4 }).state;
			steps.push(Math.round((state.parameters[0]! - next.parameters[0]!) * spec.training.expectedBatch!));
			state = decodeGlobalState(encodeGlobalState(next), plan.parameterCount);
		}
		return steps;
	}

	it("changes no other step if nobody computed it", () => {
		for (let first = 0; first < 16; first++)
			for (let second = first; second < 16; second++)
				expect(new Set(listSteps(filling, [first, second], false))).toEqual(new Set([1]));
	});

	it("is made up for by the next node that covers it", () => {
		expect(listSteps(filling, [3, 8], true)).toEqual([1, 1, 1, 1, 1, 1, 2, 2, 1, 1, 1, 1, 1, 1]);
	});
});

describe("a dataset whose identical rows would share a round", () => {
	const { spec } = planTree();

	function refusalFor(split: string, trainingRows: number, expectedBatch: number, privacy = spec.privacy) {
		const registered = {
			path: "table.csv",
			description: spec.data.description,
			split,
			trainingRows,
			heldOutRows: 0,
		};
		const own = { ...admissionView(registered as never, {} as never, () => ({}) as never), submitted: false };
		return training.unfit({ ...spec, privacy, training: { ...spec.training, expectedBatch } }, own)?.reason;
	}

	it.each(["raw/a", "scaled/a", "cells/a"])("needs room for all its records with the split %s", (split) => {
		expect(refusalFor(split, 5e6, 5e6 - 1)).toContain("identical rows");
		expect(refusalFor(split, 5e6, 5e6)).toBeUndefined();
	});

	it("includes deliveries that are too large to number", () => {
		expect(refusalFor("occurrences/a", 4_000_000, 1_000_000)).toBeUndefined();
		expect(refusalFor("occurrences/a", 4_000_001, 1_000_000)).toContain("identical rows");
	});

	it("can still be sampled", () => {
		expect(refusalFor("raw/a", 1000, 100, planJob({}).spec.privacy)).toBeUndefined();
	});
});
