/**
 * The planner: the one place that chooses a training job for a user who gives only a dataset and an epsilon. It is a
 * pure function of public or already noised values, so every client gets the same job.
 */
import { AlthingError } from "#crypto/error.ts";
import { derivationKeysOf } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { DEFAULT_SAMPLED_ROWS } from "#src/jobs/keys/personLimits.ts";
import { TREE_KINDS } from "#src/learning/treeKinds.ts";
import { cellsFor, curveCount, MAX_CURVES } from "./additiveChoice.ts";
import { type Allowance, fittedCost, type TrainingCost, tryFirstGuess } from "./epsilonFit.ts";
import { checkJobSpec } from "./jobSpec.ts";
import { DEFAULT_SAMPLING_RATE } from "./privacyChoice.ts";

/** The `model` section of a job. */
export type PlannedModel = { readonly kind: string; readonly hidden?: number[]; readonly cells?: number };

export interface TrainingRequest extends Allowance {
	readonly dataset: string;
	/** The registered schema, or the effective one of a cohort. */
	readonly schema: DatasetSchema;
	/** Whether the federation trains, or this organization alone. */
	readonly isFederated: boolean;
	/** The public number of training records, or persons, of all participants together, if it is known. */
	readonly trainingRows?: number | undefined;
	/** The noisy number of those that the job will really use, if they were counted. */
	readonly countedRows?: number | undefined;
	/** The model that the user asked for. */
	readonly model?: PlannedModel | undefined;
	/** Whether the model will be exported in a format that holds only trees. */
	readonly needsTrees?: boolean | undefined;
	readonly rounds?: number | undefined;
	readonly rowsPerPerson?: number | undefined;
	readonly sitesPerPerson?: number | undefined;
}

type ModelRequest = Pick<TrainingRequest, "schema" | "model" | "needsTrees" | "trainingRows" | "countedRows">;

export interface ModelChoice {
	readonly model: PlannedModel;
	/** A clause that follows "because". */
	readonly reason: string;
	/** A sentence on what an additive model lacks, compared with the best one. */
	readonly caveat?: string;
}

export interface PlannedJob {
	/** A job file's contents. Its other settings are those of an untuned job (untunedJob.ts). */
	readonly job: ReturnType<typeof jobOf>;
	/** Why this model. A clause that follows "because". */
	readonly modelReason: string;
	/** Sentences that explain the choice of model, the settings and the privacy parameters. */
	readonly reasons: string[];
	readonly cost: TrainingCost;
}

/** Larger batches gain little, and the bound on float32 rounding in their sum adds noise. */
const BATCH_ROWS = 10_000;
/** In a smaller batch, the sampling error of a quantile or of a rare class would exceed the noise. */
const ADDITIVE_BATCH_ROWS = 4000;
/** Smaller batches need so little noise that the ledger's accounting becomes loose. */
const MIN_SAMPLING_RATE = 0.0035;
/** Another member may be much larger, and would take long over all its records. */
const MAX_SHARED_RATE = 0.5;
/** From here on, the sampling rate is so small that a sum of epsilons is tighter than a Renyi filter. */
const MANY_ROWS = 500_000;
/** For a node that refuses a model with all its cells. */
const FEW_CELLS = 512;

/**
 * Returns the job, its reasons and its cost. The ledger counts nearly all of `epsilon` for it and the releases before
 * it, and never more. It can take a second, so call it on a worker thread.
 * @param choice another of {@link modelChoices}, if the node refused the job of the first
 * @throws AlthingError `train.epsilon_too_small`, `job.invalid`
 */
export function plannedJob(request: TrainingRequest, choice = modelChoices(request)[0]!): PlannedJob {
	const { model, reason, caveat } = choice;
	const isOfTrees = TREE_KINDS.some((kind) => kind === model.kind);
	const samplingRate = isOfTrees ? undefined : samplingRateFor(model, request);
	// Unsampled Gaussian releases compose into a single one, however many rounds the trees take.
	const rounds = isOfTrees ? 1 : roundsOf(model, request);
	const sitesPerPerson = request.isFederated ? request.sitesPerPerson : 1;
	const composition = compositionFor(request, isOfTrees);
	const cost = fittedCost(request, { rounds, samplingRate: samplingRate ?? 1, sitesPerPerson, composition });

	const reasons = [
		`Model: ${model.kind}, because ${reason}.`,
		...(caveat === undefined ? [] : [caveat]),
		...(samplingRate === undefined ? [] : [settingsText(rounds, samplingRate, request)]),
		privacyText(request),
	];
	return { job: jobOf(request, model, cost, samplingRate), modelReason: reason, reasons, cost };
}

/** Does the part of planning a usual table's job that needs no schema, so that {@link plannedJob} is faster afterward. */
export function planAhead(request: Pick<TrainingRequest, "epsilon" | "delta" | "rounds">): void {
	const rounds = roundsOf({ kind: "additive" }, request);
	tryFirstGuess(request, { rounds, samplingRate: DEFAULT_SAMPLING_RATE, composition: "filter" });
}

/** Returns the models to try, best first. A later one is for a node that refuses those before it. */
export function modelChoices(request: ModelRequest): ModelChoice[] {
	const { schema, model, needsTrees } = request;
	if (model?.kind === "additive") return additiveChoices(request, "you asked for it");
	if (schema.label.kind === "survival") return listSurvivalChoices(request);
	if (model !== undefined) return [{ model, reason: "you asked for it" }];
	if (needsTrees)
		return [
			{ model: { kind: "explainable_boosting" }, reason: "the export format supports only tree models" },
		];

	// Columns without names are mostly pixels, for which the linear model is tuned.
	const { features } = schema;
	if (("count" in features ? features.count : curveCount(schema)) > MAX_CURVES)
		return [linearChoice(schema, `the dataset has more than ${MAX_CURVES} numeric and date columns`)];
	return [
		...additiveChoices(request, "it is the default"),
		linearChoice(schema, "an additive model would be refused"),
	];
}

/** @throws AlthingError `job.model_mismatch` if the request asks for another model than the additive one */
function listSurvivalChoices(request: ModelRequest): ModelChoice[] {
	const { model, needsTrees } = request;
	if (model === undefined && !needsTrees) return additiveChoices(request, "it is the default");
	throw new AlthingError(
		"job.model_mismatch",
		model === undefined
			? "A survival model can only be exported as ONNX. Leave out --format."
			: `The model ${model.kind} cannot predict a time to an event. Leave out --model to get the default one.`,
	);
}

/** Cells, the weights of codes and of interaction tables, make the model much larger. */
function additiveChoices({ schema, trainingRows, countedRows }: ModelRequest, reason: string): ModelChoice[] {
	const kind = "additive";
	const cells = cellsFor(schema, countedRows ?? trainingRows ?? 0);

	const tooLarge = "a larger model would be refused";
	const caveat = `The model has ${FEW_CELLS} weights for codes and interaction tables instead of ${cells}, because ${tooLarge}.`;
	const fewer = cells > FEW_CELLS ? [{ model: { kind, cells: FEW_CELLS }, reason, caveat }] : [];
	const plain = {
		model: { kind },
		reason,
		caveat: `The model has no weights for codes or interaction tables, because ${tooLarge}.`,
	};
	return [{ model: { kind, cells }, reason }, ...fewer, plain];
}

function linearChoice({ label }: DatasetSchema, reason: string): ModelChoice {
	return { model: { kind: label.kind === "class" ? "softmax_regression" : "linear_regression" }, reason };
}

/** Returns the probability with which a network's round samples a record. */
function samplingRateFor(
	{ kind }: PlannedModel,
	{ schema, trainingRows, countedRows, isFederated }: TrainingRequest,
): number {
	if (trainingRows === undefined) return DEFAULT_SAMPLING_RATE;
	const usedRows = countedRows ?? trainingRows;
	// A round on a cohort takes as long as one on the whole dataset.
	const timedRows = schema.derivation === undefined ? usedRows : trainingRows;

	const usual = Math.min(DEFAULT_SAMPLING_RATE, BATCH_ROWS / usedRows);
	const rate = kind === "additive" ? Math.max(usual, ADDITIVE_BATCH_ROWS / timedRows) : usual;
	const largest = isFederated ? MAX_SHARED_RATE : 1;
	return Number(Math.min(largest, Math.max(MIN_SAMPLING_RATE, rate)).toPrecision(2));
}

/** It follows the request's public values alone: neither the measured schema nor the count may decide it. */
function compositionFor({ trainingRows = 0, countedRows, schema }: TrainingRequest, isOfTrees: boolean) {
	const { derivation } = schema;
	const usesMostRows =
		countedRows === undefined || (derivation !== undefined && derivation.where === undefined);
	return trainingRows >= MANY_ROWS && usesMostRows && !isOfTrees ? "sum" : "filter";
}

function roundsOf(model: PlannedModel, { rounds }: Pick<TrainingRequest, "rounds">): number {
	return rounds ?? checkJobSpec({ data: { set: "any" }, model, privacy: { epsilon: 1 } }).training.rounds;
}

function jobOf(request: TrainingRequest, model: PlannedModel, cost: TrainingCost, samplingRate?: number) {
	const { dataset, schema, isFederated, rounds } = request;
	const { rowsPerPerson = DEFAULT_SAMPLED_ROWS, sitesPerPerson = 1 } = request;
	const person = { unit: "person", rowsPerPerson, ...(isFederated && { sitesPerPerson }) };
	return {
		name: dataset,
		technique: isFederated ? "federated_learning" : "differential_privacy",
		data: { set: dataset, ...derivationKeysOf(schema) },
		model,
		// Without a learning curve, the final model gets the whole evaluation budget.
		training: { finalEvaluationShare: 1, ...(rounds !== undefined && { rounds }) },
		privacy: {
			epsilon: cost.jobEpsilon,
			delta: cost.jobDelta,
			...(samplingRate !== undefined && { samplingRate }),
			...(schema.person !== undefined && person),
		},
	};
}

function settingsText(rounds: number, samplingRate: number, { schema }: TrainingRequest): string {
	const share = samplingRate === 1 ? "all" : `${Number((100 * samplingRate).toPrecision(2))}% of the`;
	const units = schema.person === undefined ? "records" : "persons";
	return `Settings: ${rounds} rounds, each on ${share} training ${units}. The first rounds compute noisy column statistics, which determine the step sizes.`;
}

function privacyText({ epsilon, before = [] }: TrainingRequest): string {
	const parts = before.length > 0 ? ", including the measurements before the job" : "";
	return `Privacy: at most epsilon ${epsilon} in all${parts}.`;
}
