/** Reads an organization's personal model from its local job state. */

import { withExactItem } from "#src/catalog/disclosureText.ts";
import type { ModelCardFacts } from "#src/learning/formats/modelCard.ts";
import type { ModelCost } from "#src/learning/formats/modelCostSchema.ts";
import type { TrainedModel } from "#src/learning/formats/trainedModel.ts";
import { parameterCount } from "#src/learning/model.ts";
import { hasNoisedLayers } from "#src/techniques/training/disclosure.ts";
import { bufferCount } from "#src/techniques/training/job/bufferChoice.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { clustersOf, keepsOwnLayers } from "#src/techniques/training/job/personalizationChoice.ts";
import { sharedParametersOf } from "#src/techniques/training/job/sharedParameters.ts";
import { decodeLocalState, type PersonalEvaluation } from "#src/techniques/training/local/localState.ts";
import { personalParameters } from "#src/techniques/training/local/personalModel.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import type { ModelDetail } from "../../api/jobs/models.ts";

export interface PersonalModel {
	readonly trained: TrainedModel;
	/** The latest evaluation on the organization's own test set. */
	readonly evaluation: PersonalEvaluation | undefined;
}

/**
 * Builds the personal model.
 * @param common the concatenated parameters of all global models
 * @param own the encoded local state
 * @returns undefined if the job has no personal model, or none yet
 * @throws AlthingError `training.bad_site_state`
 */
export function personalModelOf(
	spec: ResolvedJobSpec,
	common: Float32Array,
	own: Uint8Array,
): PersonalModel | undefined {
	const { personalization } = spec;
	const model = modelOf(spec);
	const shared = sharedParametersOf(model, personalization, bufferCount(spec));
	const plan = {
		shared,
		parameterCount: parameterCount(model),
		whole: { clusters: clustersOf(personalization) },
	};
	const state = decodeLocalState(own, { parameterCount: plan.parameterCount, sharedCount: shared.count });
	const parameters = personalParameters(personalization, plan, { parameters: common }, state);
	return parameters && { trained: { model, parameters: parameters.slice() }, evaluation: state.evaluation };
}

/** Adapts the global model's card facts to a personal model. */
export function personalCardFacts(
	spec: ResolvedJobSpec,
	{ intervals: _intervals, metricNotes: _notes, quality: _quality, ...facts }: ModelCardFacts,
	evaluation: PersonalEvaluation | undefined,
): ModelCardFacts {
	const { personalization, privacy } = spec;
	const isCommon = personalization?.method === "clustered";
	// A cluster's model is released like any global model.
	const isCovered = isCommon || hasNoisedLayers(spec);
	const exact = exactItem(spec, evaluation);
	const { cost } = facts;
	return {
		...facts,
		...(!isCovered && { privacy: [], cost: withoutNoise(facts) }),
		...(isCovered &&
			cost &&
			exact && { cost: { ...cost, notProtected: [...cost.notProtected, exact.what] } }),
		...(facts.disclosure && exact && { disclosure: withExactItem(facts.disclosure, exact) }),
		// The evaluations measured the global model.
		reporting: facts.reporting && {
			...facts.reporting,
			method: [...facts.reporting.method, "This organization then personalized it on its own records."],
			size: undefined,
			evaluations: [],
			omitted: undefined,
		},
		metrics: evaluation === undefined ? {} : listOwnMetrics(evaluation),
		limits: [
			`This is one organization's personal model (personalization.method ${personalization?.method}). It belongs to the organization that generated this card and was not sent to anyone. Its metrics were computed on that organization's records without noise.`,
			...(isCovered || privacy.mechanism === "none"
				? []
				: [
						"The job's epsilon does not cover this model. Store the model with the training records. Sharing the model also shares what it learned from those records.",
					]),
			...facts.limits,
		],
	};
}

type PersonalView = Omit<NonNullable<ModelDetail["personal"]>, "id">;
type OwnMetrics = PersonalEvaluation["personal"];

/** Returns a personal model's metrics as `model.show` answers them. */
export function viewPersonalMetrics({
	personal,
	common,
	...sizes
}: Partial<PersonalEvaluation>): PersonalView {
	if (personal === undefined) return sizes;
	return {
		...sizes,
		...(isComplete(personal) && { personal }),
		...(common && isComplete(common) && { common }),
		measured: { personal: selectMeasured(personal), ...(common && { common: selectMeasured(common) }) },
	};
}

function isComplete(metrics: OwnMetrics): metrics is OwnMetrics & { loss: number; accuracy: number } {
	return metrics.loss !== undefined && metrics.loss >= 0 && metrics.accuracy !== undefined;
}

/** Drops the accuracy of 0 that is stored beside a regression's error. */
function selectMeasured(metrics: OwnMetrics): OwnMetrics {
	const { accuracy: _, ...ofRegression } = metrics;
	return metrics.error === undefined ? metrics : ofRegression;
}

/** Leaves out what a trainer did not measure. */
function listOwnMetrics({ records, personal, common }: PersonalEvaluation): Record<string, number> {
	const metrics = {
		"own held-out records": records,
		"own held-out loss": personal.error === undefined ? personal.loss : undefined,
		"own held-out mean error": personal.error,
		"own held-out accuracy": personal.accuracy || undefined,
		"own held-out loss of the common model": common?.error === undefined ? common?.loss : undefined,
		"own held-out mean error of the common model": common?.error,
	};
	return Object.fromEntries(
		Object.entries(metrics).filter((entry): entry is [string, number] => entry[1] !== undefined),
	);
}

/** Returns the cost of a personal model that was trained on the records without noise. */
function withoutNoise({ job, cost }: Pick<ModelCardFacts, "job" | "cost">): ModelCost {
	const global = cost?.counted === undefined ? [] : cost.parts;
	return {
		status: "not_private",
		parts: [
			{ kind: "training", id: job.id, gap: "no_noise" },
			...global.map((part) =>
				part.kind === "training" ? { ...part, kind: "starting_model" as const } : part,
			),
		],
		notProtected: ["anything that the personal model learned from this organization's records"],
	};
}

/** What a personal model's files reveal without noise, if anything. */
function exactItem(
	spec: ResolvedJobSpec,
	evaluation: PersonalEvaluation | undefined,
): Parameters<typeof withExactItem>[1] | undefined {
	const to = "anyone who is given these files";
	if (hasNoisedLayers(spec))
		return evaluation && { id: "local_metrics", what: "the metrics on this card", to };
	const isCommon = spec.personalization?.method === "clustered";
	const what = isCommon ? "which of the global models this organization chose" : "this personal model";
	return { id: "personal_model", what: `${what}, and any metrics on this card`, to };
}

/** Returns the extra limits that personalization adds to the global model's card. */
export function globalModelLimits({ personalization }: ResolvedJobSpec): string[] {
	if (personalization?.method === "clustered")
		return [
			`This is one of ${personalization.clusters} global models. Each organization uses the one that fits its records; \`--personal\` exports this organization's choice.`,
		];
	return keepsOwnLayers(personalization)
		? [
				"Some layers stayed local to each organization and are untrained in this global model. It is useful only together with an organization's own layers; `--personal` exports the complete model.",
			]
		: [];
}

/** Warns of predictions with a global model whose local layers were never trained. */
export function incompleteModelWarning(spec: object): string | undefined {
	const { personalization } = spec as Pick<ResolvedJobSpec, "personalization">;
	return keepsOwnLayers(personalization)
		? "Some layers of this global model are untrained, because each organization trained its own. Use the personal model (--personal)."
		: undefined;
}
