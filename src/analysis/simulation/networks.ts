/**
 * Simulates federated training of a neural network in one process. Contributions are sampled, clipped,
 * encoded and noised by the node's own code. They are summed in plaintext, which gives the same result as
 * secure aggregation.
 */

import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { OpenedSum } from "../../jobs/sumRounds.ts";
import type { Trainer } from "../../learning/trainer.ts";
import { decodedValues } from "../../privacy/fixedPoint.ts";
import { normOf } from "../../privacy/values.ts";
import type { RoundMetrics } from "../../techniques/training/evaluation/metrics.ts";
import type { ResolvedJobSpec } from "../../techniques/training/job/jobSpec.ts";
import {
	type Contribution,
	LocalTrainer,
	type Memory,
} from "../../techniques/training/local/contribution.ts";
import type { LocalData } from "../../techniques/training/local/localData.ts";
import type { TrainingPlan } from "../../techniques/training/plan/trainingPlan.ts";
import {
	type GlobalState,
	initialState,
	withNetwork,
} from "../../techniques/training/release/globalState.ts";
import { applyRelease } from "../../techniques/training/release/release.ts";

interface Member {
	readonly siteTrainer: LocalTrainer;
	memory: Memory;
}

/**
 * Simulates all rounds of a job, with every participant honest and present.
 * @param beacon determines the initial parameters, but neither sampling nor noise
 * @param fastSet if given, every round but the first is a fast one
 * @returns the initial parameters, the final state, and the metrics of the last training round
 * @throws AlthingError `job.batch_too_small`, or `learning.not_finite` if the model diverges
 */
export async function trainNetwork(
	job: { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan; readonly trainer: Trainer },
	sites: readonly LocalData[],
	beacon: Uint8Array,
	fastSet?: FastSet,
): Promise<{
	readonly start: Float32Array;
	readonly state: GlobalState;
	readonly members: readonly Member[];
	readonly metrics: RoundMetrics;
}> {
	const { spec, plan } = job;
	const derived = (use: string) => hashFields("althing/simulation/1", beacon, use);
	const members: Member[] = sites.map((data, site) => ({
		siteTrainer: new LocalTrainer({ ...job, data, participationKey: derived(`site ${site}`) }),
		memory: {},
	}));
	let state = initialState(spec, plan, "simulation", beacon);
	const start = withNetwork(plan, state).parameters;
	let metrics: RoundMetrics = {};
	for (let round = 0; round < spec.training.rounds; round++) {
		const set = round === 0 ? undefined : fastSet;
		const contributions: Contribution[] = [];
		for (const member of members) {
			const contribution = await member.siteTrainer.contribute(round, state, member.memory, undefined, set);
			member.memory = contribution;
			contributions.push({ ...contribution, vector: (contribution.fast ?? contribution).vector });
		}
		const sum = opened(plan, state, contributions, derived(`round ${round}`));
		({ state, metrics } = applyRelease({ spec, plan, round, state, ...sum, fastSet: set }));
	}
	return { start, state: withNetwork(plan, state), members, metrics };
}

/**
 * Returns what secure aggregation reveals in a round. The norms are exact here, whereas input validation
 * estimates them.
 */
function opened(
	{ length, layout, encoding: { modulusBits } }: TrainingPlan,
	{ normBound }: GlobalState,
	contributions: readonly Contribution[],
	beacon: Uint8Array,
): Omit<OpenedSum, "round"> {
	const mask = 2 ** modulusBits - 1;
	const sum = new Uint32Array(length);
	for (const { vector } of contributions)
		for (let i = 0; i < length; i++) sum[i] = (sum[i]! + vector[i]!) & mask;
	const updateNorm = ({ vector }: Contribution) =>
		normOf(decodedValues(vector.subarray(0, layout.update), { modulusBits, scale: 1 }));
	const parts = contributions.flatMap(({ publicPart }) => (publicPart === undefined ? [] : [publicPart]));
	return {
		sum,
		survivors: contributions.length,
		norms: normBound === undefined ? undefined : contributions.map(updateNorm),
		shown: parts.length === 0 ? undefined : { parts, beacon },
	};
}
