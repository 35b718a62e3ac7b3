/**
 * Simulates a boosted-tree job in one process. Contributions are computed by the node's own code and summed
 * in plaintext.
 */

import { packRing, unpackedSum } from "#crypto/masking/ringPacking.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { SplitDataset } from "../../data/split/partition.ts";
import type { Participation } from "../../jobs/participation.ts";
import type { AppliedSum } from "../../jobs/sumRounds.ts";
import type { FillWords } from "../../privacy/samplers/randomWords.ts";
import { isFinalEvaluation, protocolRounds } from "../../techniques/training/evaluation/evaluationBudget.ts";
import { finalRing } from "../../techniques/training/evaluation/finalEvaluation.ts";
import { tableOf } from "../../techniques/trees/job/table.ts";
import type { ResolvedTreeJob } from "../../techniques/trees/job/treeJob.ts";
import type { TreeModel } from "../../techniques/trees/model/treeModel.ts";
import { initialTreeState } from "../../techniques/trees/rounds/schedule.ts";
import { TreeParticipant } from "../../techniques/trees/rounds/treeParticipant.ts";
import { planTrees, ringOf } from "../../techniques/trees/rounds/treePlan.ts";
import { applySum, Contributor } from "../../techniques/trees/rounds/treeRound.ts";
import { decodeTreeState, encodeTreeState, modelIn } from "../../techniques/trees/state/treeState.ts";

/**
 * @param sites each participant's encoded records
 * @param beacon the job's initial beacon
 * @param words the source of randomness for noise
 * @returns the model, the last state, and the last round's metrics, which are the final evaluation if the job
 *   has one
 */
export function trainTrees(
	spec: ResolvedTreeJob,
	sites: readonly SplitDataset[],
	who: Participation = { participants: sites.length, corruption: 0, minimumSurvivors: sites.length },
	beacon = randomBytes(32),
	words?: FillWords,
): AppliedSum & { readonly model: TreeModel } {
	const table = tableOf(spec);
	const plan = planTrees(spec, who);
	const contributor = new Contributor(table, plan);
	const members = sites.map((records) => new TreeParticipant(table, records));
	let applied: AppliedSum = { state: encodeTreeState(initialTreeState(table, beacon)), metrics: {} };
	for (let round = 0; round < protocolRounds(spec.training); round++) {
		const state = decodeTreeState(applied.state);
		const { length, modulusBits } = isFinalEvaluation(spec.training, round)
			? finalRing(plan.final!)
			: ringOf(plan);
		const packed = members.map((member) =>
			packRing(contributor.contribute(round, member.sums(round, state), words).vector, modulusBits),
		);
		const sum = unpackedSum({ packed }, modulusBits, length);
		applied = applySum(table, plan, state, { round, sum, survivors: sites.length });
	}
	return { ...applied, model: modelIn(applied.state, spec) };
}
