/**
 * Federated evaluation: one round of secure aggregation adds up the participants' noisy tallies of a model's
 * predictions on their test sets. Charters and policies treat it as a query.
 */

import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isPeerId } from "#crypto/primitives/identity.ts";
import { describedColumns } from "../../data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import {
	aggregated,
	DECLARED_SIZE,
	PUBLIC_SIZE,
	statementOf,
	summedOver,
} from "../../jobs/commonDisclosures.ts";
import { described, schemaMismatch } from "../../jobs/keys/describedRecords.ts";
import { MAX_ROWS_PER_PERSON } from "../../jobs/keys/personLimits.ts";
import { type PersonBounds, personBoundsOf, unitContradiction } from "../../jobs/keys/privacyUnit.ts";
import { aboveStatedCap, statedRecordCap } from "../../jobs/keys/recordCap.ts";
import type { OwnRecords, Unfit } from "../../jobs/ownRecords.ts";
import type { SumPlan } from "../../jobs/sumRounds.ts";
import type { Technique } from "../../jobs/technique.ts";
import type { ModelName } from "../../jobs/traits.ts";
import { PLAIN_ROUNDS } from "../../jobs/traits.ts";
import { Tally, type TallyShape } from "../../learning/measures/tally.ts";
import { countCells } from "../../privacy/kernel/cells.ts";
import { grainFor } from "../queries/grain.ts";
import { ONE_RECORD, planSums, type QueryPlan } from "../queries/plan.ts";
import { queryJobSchema } from "../queries/queryJob.ts";
import { oneSumPlan, oneSumPromise, unlessContradicted } from "../queries/technique.ts";
import { HELD_OUT_FRACTION } from "../training/local/localData.ts";
import { evaluationWorkerTasks, metricsIn, NOT_EVALUATED } from "./evaluationRound.ts";
import { checkedGroups, groupNames, groupsSchema } from "./groups.ts";
import { refuseSurvivalLabel } from "./measurableLabel.ts";
import { tallyPasses } from "./passes.ts";
import { presentEvaluation } from "./presentation.ts";
import { evaluationPrivacySchema, shapeOf } from "./request.ts";

const MAX_PARTICIPANTS = 256;
const MAX_CLASSES = 1000;
/** Fewer bins lose more of the scores' order, and more bins accumulate more noise. */
export const SCORE_BINS = 16;

const modelName = z.strictObject({
	job: z
		.string()
		.regex(/^[0-9a-f]{1,64}$/)
		.describe("The full ID of the job that trained the model."),
	hash: z
		.string()
		.regex(/^[0-9a-f]{64}$/)
		.describe("The model's hash, as shown on its model card."),
});

export const evaluationJobSchema = queryJobSchema.omit({ query: true, followedBy: true }).extend({
	model: modelName.extend({ kind: z.literal("trained") }),
	evaluation: z.strictObject({
		against: modelName.optional().describe("A second model to compare it with."),
		by: groupsSchema
			.optional()
			.describe("Also reports the metrics by group, for up to 64 categories or bins of one column."),
		sites: z
			.array(z.string().max(128).refine(isPeerId, "must be a peer ID"))
			.max(MAX_PARTICIPANTS)
			.refine((sites) => new Set(sites).size === sites.length, "must list each member only once")
			.default([])
			.describe(
				"Peer IDs of the members whose individual metrics and record count are revealed, with noise, to every participant.",
			),
		comparisons: z
			.enum(["full", "basic"])
			.optional()
			.describe(
				"With `full`, the second model, the groups and the sites are also compared by AUC or R². With `basic`, they are compared only by accuracy and its rates, or by the mean error. The default is `full`.",
			),
		testedFit: z.literal(true).optional().meta({
			readOnly: true,
			description:
				"The node sets this key if a model was fitted to all records. In that case, the job evaluates a second model that was fitted without the test sets.",
		}),
		privacy: evaluationPrivacySchema,
		maximumRecordsPerSite: statedRecordCap(),
	}),
});

type EvaluationJob = z.infer<typeof evaluationJobSchema>;
export type ResolvedEvaluationJob = EvaluationJob & { data: { description: DatasetSchema } };

export const evaluations: Technique<EvaluationJob, ResolvedEvaluationJob, QueryPlan> = {
	name: "query",
	modelKinds: ["trained"],
	schema: evaluationJobSchema,
	validated: (spec, where) => unlessContradicted(spec, unitContradiction(spec.evaluation.privacy), where),
	proposed: ({ evaluation: { comparisons, ...evaluation }, ...spec }) => {
		const compares = (evaluation.against ?? evaluation.by ?? evaluation.sites[0]) !== undefined;
		const isFull = compares && comparisons !== "basic";
		// `basic` is signed as the absence of the key, as stored jobs have it.
		return { ...spec, evaluation: { ...evaluation, ...(isFull && { comparisons: "full" }) } };
	},
	resolved: (spec, own) => {
		const resolved = described(spec, own);
		refuseSurvivalLabel(resolved.data.description);
		if (resolved.data.description.label.kind !== "none" && tallyShape(resolved).classes <= MAX_CLASSES)
			return resolved;
		throw new AlthingError(
			"job.model_mismatch",
			`An evaluation needs records with a label: a number, or one of at most ${MAX_CLASSES} classes.`,
		);
	},
	hash: (spec) => hashFields("althing/evaluation-job/1", encodeCanonical(spec as never)),
	traits: (spec) => ({
		...PLAIN_ROUNDS,
		isQuery: true,
		rounds: 1,
		promise: oneSumPromise(spec.evaluation.privacy, boundsOf(spec)),
		evaluates: { models: modelsOf(spec), sites: spec.evaluation.sites },
		recorded: { privacy: spec.evaluation.privacy, mechanism: "distributed_gaussian", model: spec.model },
	}),
	disclosure: ({ evaluation, aggregation }) => {
		const { against, by, sites, privacy, maximumRecordsPerSite } = evaluation;
		const isFull = evaluation.comparisons === "full";
		const groups = by === undefined ? "" : `, overall and by ${by.column}`;
		const metrics = `${isFull && against ? "both models'" : "the model's"} errors and score histograms on held-out records${groups}, ${summedOver(aggregation)}`;
		const counted = privacy.unit === "person" ? "persons" : "records";
		const own = `the ${isFull ? "errors, score histograms" : "accuracy"} and number of held-out ${counted} of each organization that the job lists`;
		return statementOf(
			[
				aggregated("held_out_metrics", metrics, privacy),
				sites.length > 0 && aggregated("organization_metrics", own, privacy),
				maximumRecordsPerSite === undefined ? DECLARED_SIZE : PUBLIC_SIZE,
			],
			[],
		);
	},
	present: presentEvaluation,
	plan: (spec, who) => {
		const bounds = boundsOf(spec);
		const layout = new Tally(tallyShape(spec)).layout(bounds?.rowsPerPerson);
		const person = bounds && { ...ONE_RECORD, sites: bounds.sitesPerPerson };
		return planSums(
			spec.evaluation,
			{ length: countCells(layout), touched: layout.squaredNorm, fractional: layout.cells, person },
			who,
			spec.aggregation,
		);
	},
	jobPlan: (spec, who, plan): SumPlan => {
		const { by, sites, privacy } = spec.evaluation;
		const shape = tallyShape(spec);
		const person = boundsOf(spec);
		// A stated cap is compared with the test set's share of a capacity, but only the whole capacity bounds its records.
		const isStated = spec.evaluation.maximumRecordsPerSite !== undefined;
		const grain = grainFor(isStated ? (plan.recordCap + 1) / HELD_OUT_FRACTION : plan.recordCap);
		const asked = {
			hash: evaluations.hash(spec),
			kind: "evaluation",
			privacy,
			partitions: ["heldOut"],
		} as const;
		return {
			...oneSumPlan(asked, who, plan),
			initialState: () => NOT_EVALUATED,
			answer: (state) => {
				const metrics = metricsIn(state, plan, { shape, grain }, { groups: groupNames(by), sites });
				return metrics && person ? { ...metrics, person } : metrics;
			},
			passes: tallyPasses({
				models: modelsOf(spec),
				shape,
				by,
				sites,
				rowsPerPerson: person?.rowsPerPerson,
				grain,
			}),
		};
	},
	unfit: (spec, own) => schemaMismatch(spec, own) ?? unfitRecords(spec, own),
	workerTasks: async () => evaluationWorkerTasks,
};

function boundsOf({ evaluation }: EvaluationJob): PersonBounds | undefined {
	return personBoundsOf(evaluation.privacy, MAX_ROWS_PER_PERSON);
}

function modelsOf({ model, evaluation: { against } }: EvaluationJob): ModelName[] {
	return against === undefined ? [model] : [model, against];
}

function tallyShape({
	data,
	evaluation: { by, sites, against, comparisons },
}: ResolvedEvaluationJob): TallyShape {
	return {
		...shapeOf(data.description, by),
		scoreBins: SCORE_BINS,
		sites: sites.length,
		hasReference: against !== undefined,
		...(comparisons === "full" && { isFull: true }),
	};
}

function unfitRecords(
	{ data: { description }, evaluation }: ResolvedEvaluationJob,
	{ columns = [], heldOutRows }: OwnRecords,
): Unfit | undefined {
	const key = "evaluation.maximumRecordsPerSite (--maximum-records)";
	const tooMany = aboveStatedCap(key, evaluation.maximumRecordsPerSite, heldOutRows);
	if (tooMany !== undefined) return tooMany;
	try {
		if (evaluation.by !== undefined) checkedGroups(evaluation.by, describedColumns(description, columns));
		return undefined;
	} catch (error) {
		if (error instanceof AlthingError) return { code: error.code, reason: error.message };
		throw error;
	}
}
