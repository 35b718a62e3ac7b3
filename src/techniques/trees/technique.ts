/**
 * Boosted trees and explainable boosting as a technique. They train on histograms, summed by secure
 * aggregation in a federation or computed by a single organization.
 */

import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { packedSize } from "#crypto/masking/ringPacking.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { described, schemaMismatch } from "../../jobs/keys/describedRecords.ts";
import { MAX_RECORD_CAP } from "../../jobs/keys/recordCap.ts";
import type { OwnRecords, Unfit } from "../../jobs/ownRecords.ts";
import { hashedParticipation, type Participation } from "../../jobs/participation.ts";
import { inWords, modelSetting } from "../../jobs/results/presentation.ts";
import { type SumPlan, sumBytes } from "../../jobs/sumRounds.ts";
import type { Technique } from "../../jobs/technique.ts";
import { guaranteeOf, type JobTraits, PLAIN_ROUNDS } from "../../jobs/traits.ts";
import { centralForm } from "../training/central/technique.ts";
import {
	isFinalEvaluation,
	protocolRounds,
	withFinalEvaluation,
} from "../training/evaluation/evaluationBudget.ts";
import {
	finalMechanism,
	finalRing,
	tallyBytes,
	testRecordRoom,
} from "../training/evaluation/finalEvaluation.ts";
import { contributorsOf } from "../training/selection/cohort.ts";
import { treesDisclosure } from "./disclosure.ts";
import { histogramPasses, treeJobModel } from "./job/opaque.ts";
import { tableOf, unusedParts } from "./job/table.ts";
import {
	type ResolvedTreeJob,
	TREE_KINDS,
	type TreeJob,
	treeJobSchema,
	treePersonBounds,
	treeRecordCap,
	validatedTreeJob,
} from "./job/treeJob.ts";
import { withUntunedTrees } from "./job/untunedTrees.ts";
import { Examples } from "./rounds/examples.ts";
import { NOISE_TAIL } from "./rounds/partPlan.ts";
import { initialTreeState, largestModel, largestStep } from "./rounds/schedule.ts";
import {
	planTrees,
	ringOf,
	roundCharges,
	sumWidthOf,
	type TreePlan,
	testRecordsOf,
	totalCharges,
} from "./rounds/treePlan.ts";
import { encodeTreeState } from "./state/treeState.ts";

/** The maximum length of a round's vector (32 MiB at 32 bits). */
const MAX_COORDINATES = 2 ** 23;

export const trees: Technique<TreeJob, ResolvedTreeJob, TreePlan> = {
	name: "federated_learning",
	modelKinds: TREE_KINDS,
	trains: true,
	tracked: true,
	schema: withUntunedTrees(treeJobSchema),
	validated: validatedTreeJob,
	proposed: (spec) => withFinalEvaluation(spec),
	resolved(spec, own) {
		const resolved = described(spec, own);
		const { length } = largestStep(tableOf(resolved));
		if (length <= MAX_COORDINATES) return resolved;
		throw new AlthingError(
			"job.model_mismatch",
			`model: a round's histograms would have ${length} values, but at most ${MAX_COORDINATES} are allowed. Lower depth, leaves, columnsPerSplit, bins.count or pairs.`,
			{ length },
		);
	},
	hash: (spec) => hashFields("althing/tree-job/1", encodeCanonical(spec as never)),
	traits,
	disclosure: treesDisclosure,
	present: (spec) => {
		const size = `at most ${largestModel(tableOf(spec)).parameters.toLocaleString("en")} parameters`;
		const person = treePersonBounds(spec);
		const rows = person && {
			label: "rows per person",
			value: `at most ${person.rowsPerPerson} in each round, drawn at random`,
		};
		const parts = unusedParts(tableOf(spec));
		const unused = {
			label: "not used",
			value: `${parts.join("; ")}. Derive columns from them, or train an additive model`,
		};
		return {
			subject: inWords(spec.model.kind),
			settings: [
				modelSetting(spec.model.kind, size),
				...(rows ? [rows] : []),
				...(parts.length > 0 ? [unused] : []),
			],
		};
	},
	plan: planTrees,
	jobPlan,
	unfit,
	workerTasks: async (sites) => (await import("./workerTasks.ts")).treeWorkerTasks(sites),
};

export const centralTrees = centralForm(
	trees,
	withUntunedTrees(treeJobSchema.extend({ technique: z.literal("differential_privacy") })),
);

function traits(spec: ResolvedTreeJob): JobTraits {
	const { training, privacy, selection, aggregation, model } = spec;
	const { mechanism } = privacy;
	return {
		...PLAIN_ROUNDS,
		rounds: training.rounds,
		promise:
			spec.privacy.mechanism === "none" ? undefined : guaranteeOf(spec.privacy, treePersonBounds(spec)),
		selection,
		contributors: (participants) => contributorsOf(selection, participants),
		cohortSize: aggregation.cohortSize,
		model: treeJobModel(spec, () => largestModel(tableOf(spec)).parameters),
		joinable: true,
		recorded: { privacy, mechanism, model },
	};
}

function jobPlan(spec: ResolvedTreeJob, who: Participation, plan: TreePlan): SumPlan {
	const table = tableOf(spec);
	const { privacy } = spec;
	const { sensitivity, noiseMultiplier, sigmaLocal } = plan.step;
	const ring = ringOf(plan);
	const { stateBytes } = largestModel(table);
	// Count the histograms, the sums derived from them and the opened sum as doubles, plus the old, decoded and
	// new states.
	const workBytes = 4 * Float64Array.BYTES_PER_ELEMENT * ring.length + 8 * stateBytes;
	return {
		...ring,
		rounds: protocolRounds(spec.training),
		evaluationRing: plan.final && finalRing(plan.final),
		sumWidth: sumWidthOf(plan),
		wrapProbability: table.hasNoise ? 2 * ring.length * Math.exp(-(NOISE_TAIL ** 2) / 2) : 0,
		hash: hashFields(
			"althing/tree-plan/1",
			trees.hash(spec),
			encodeCanonical({ ...hashedParticipation(who), ...plan } as never),
		),
		planned: plan,
		testRecordRoom:
			plan.final && testRecordRoom(spec.privacy, who, testRecordsOf(spec, plan.isWide), plan.final.quality),
		initialState: (_, beacon) => encodeTreeState(initialTreeState(table, beacon)),
		charges: (facts) => roundCharges(spec, plan, who, facts),
		total: totalCharges(spec, plan),
		footprintBytes: ({ rows, columns, participants }) =>
			rows * (columns + 1) * Float32Array.BYTES_PER_ELEMENT +
			Examples.bytesFor(table, rows) +
			workBytes +
			sumBytes(ring, participants),
		messageBytes: Math.max(packedSize(ring.length, ring.modulusBits), stateBytes, tallyBytes(plan.final)),
		passes: histogramPasses(spec),
		mechanism: (round) => {
			if (privacy.mechanism === "none") return {};
			if (isFinalEvaluation(spec.training, round)) return finalMechanism(plan.final!);
			const { samplingRate, clippingNorm, unit: privacyUnit } = privacy;
			return {
				sensitivity,
				noiseMultiplier,
				sigmaLocal,
				samplingRate,
				clippingNorm,
				privacyUnit,
				...table.person,
			};
		},
	};
}

function unfit(spec: ResolvedTreeJob, own: OwnRecords): Unfit | undefined {
	const other = schemaMismatch(spec, own);
	// The public size may count persons, but without noise each of their rows has a record's weight.
	const units = (spec.privacy.mechanism === "none" ? own.publicRows : undefined) ?? own.trainingRows;
	if (other !== undefined || units <= treeRecordCap(spec)) return other;
	const advice =
		units > MAX_RECORD_CAP
			? `use a dataset of at most ${MAX_RECORD_CAP} training records`
			: `set data.maximumRecordsPerSite to ${units} or more`;
	return {
		code: "job.too_many_records",
		reason: `this organization may have more records than the job's sums can represent; ${advice}`,
	};
}
