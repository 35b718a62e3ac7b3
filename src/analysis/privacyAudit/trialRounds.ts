/** Runs an audited job's rounds in one process, with the code that participants use. Nothing is charged or sent. */

import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Dataset } from "../../data/dataset.ts";
import type { WriteRow } from "../../jobs/kernel/statistic.ts";
import { knownShares, type Participation } from "../../jobs/participation.ts";
import type { Trainer } from "../../learning/trainer.ts";
import { decode, fromRing } from "../../privacy/fixedPoint.ts";
import { exampleNorm } from "../../techniques/training/automatic/counts.ts";
import type { ResolvedJobSpec } from "../../techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "../../techniques/training/local/contribution.ts";
import type { LocalData } from "../../techniques/training/local/localData.ts";
import { noiseLevelOf } from "../../techniques/training/plan/plan.ts";
import {
	splitShareOf,
	type TrainingPlan,
	widestFastSet,
} from "../../techniques/training/plan/trainingPlan.ts";
import {
	type GlobalState,
	initialState,
	withNetwork,
} from "../../techniques/training/release/globalState.ts";
import { applyRelease } from "../../techniques/training/release/release.ts";
import { blankUnits } from "./canaries.ts";

/** Adds the participants' vectors modulo 2^bits. A protocol audit supplies the real protocol. */
export type SumVectors = (vectors: readonly Uint32Array[], modulusBits: number) => Promise<Uint32Array>;

export interface Trial {
	readonly spec: ResolvedJobSpec;
	readonly who: Participation;
	/** The plan that is executed. */
	readonly plan: TrainingPlan;
	/** Rounds to run, at most the job's. */
	readonly rounds: number;
	/** The audited participant's records. The others have none and add only noise, which is the worst case. */
	readonly data: LocalData;
	readonly trainer: Trainer;
	/** For the sums that the attacker reads. Defaults to a plaintext sum, which gives the same result. */
	readonly sum?: SumVectors;
	/** Replaces a sampled row's vector before the kernel clips it. */
	readonly plant?: WriteRow;
}

export interface TrialRound {
	readonly round: number;
	/** The state that the round starts from. */
	readonly state: GlobalState;
	readonly noiseMultiplier: number;
	readonly fastSet: FastSet | undefined;
	/** The fewest noise shares that an observer of the sum does not know, which are claimed to suffice. */
	readonly shares: number;
}

/**
 * Trains on `records`, and returns the last state.
 * @param attack is called before each round
 */
export async function runTrial(
	trial: Trial,
	records: Dataset,
	attack?: (round: TrialRound) => Promise<void>,
): Promise<GlobalState> {
	const { spec, plan, who } = trial;
	let state = initialState(spec, plan, "audit", randomBytes(32));
	for (let round = 0; round < trial.rounds; round++) {
		const noise = plan.noise[noiseLevelOf(plan, round, spec.training.rounds, state)]!;
		// Every second round is a fast one if that changes the shares. Its sum has more of them, and they are smaller.
		const fastSet = round % 2 === 0 ? undefined : splitShareOf(plan, noise, widestFastSet(plan))?.set;
		const contributors = fastSet ? who.participants : Math.min(who.participants, who.minimumSurvivors);
		const shares = contributors - knownShares(who);
		const now = { round, state, noiseMultiplier: noise.noiseMultiplier, fastSet, shares };
		await attack?.(now);

		const sum = await sumInTheClear(await contribute(trial, now, [records]), plan.encoding.modulusBits);
		state = applyRelease({ spec, plan, round, state, sum, survivors: shares, fastSet }).state;
	}
	return withNetwork(plan, state);
}

/**
 * Runs a round on other records, with fresh samples and noise. Returns its sum in units of the clipping norm.
 * @param held the training sets of the first participants
 */
export async function revealSum(
	trial: Trial,
	now: TrialRound,
	held: readonly Dataset[],
): Promise<Float64Array> {
	const { encoding } = trial.plan;
	const sum = await (trial.sum ?? sumInTheClear)(await contribute(trial, now, held), encoding.modulusBits);
	const scale = encoding.scale * exampleNorm(trial.spec);
	return decode(fromRing(sum, encoding.modulusBits), { scale });
}

async function contribute(
	{ spec, plan, data, trainer, plant }: Trial,
	{ round, state, fastSet, shares }: TrialRound,
	held: readonly Dataset[],
): Promise<Uint32Array[]> {
	const none = blankUnits(data.train, 0);
	const vectors: Uint32Array[] = [];
	for (let site = 0; site < shares; site++) {
		const local = new LocalTrainer({
			spec,
			plan,
			trainer,
			...(plant && { canaries: plant }),
			data: { train: held[site] ?? none, heldOut: none },
		});
		const contribution = await local.contribute(round, state, {}, undefined, fastSet);
		vectors.push((contribution.fast ?? contribution).vector);
	}
	return vectors;
}

async function sumInTheClear(vectors: readonly Uint32Array[], modulusBits: number): Promise<Uint32Array> {
	const mask = modulusBits === 32 ? 0xffffffff : 2 ** modulusBits - 1;
	const sum = new Uint32Array(vectors[0]?.length ?? 0);
	for (const vector of vectors) {
		for (let i = 0; i < sum.length; i++) sum[i] = ((sum[i]! + vector[i]!) & mask) >>> 0;
	}
	return sum;
}
