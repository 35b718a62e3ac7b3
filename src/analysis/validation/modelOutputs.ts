/** Describes a stored model for the key `predictions` of a study. It reads no record, and runs no network. */
import { AlthingError } from "#crypto/error.ts";
import { listLabelColumns } from "../../data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { type PortableModel, predictorOf } from "../../techniques/evaluation/predictor.ts";
import { MAX_PREDICTED_CLASSES, type StudyPredictions } from "../../techniques/study/contract/predictions.ts";
import { buildFitModel, type StudyFit } from "../../techniques/study/models/fitModel.ts";
import { openFitScorer } from "./fitScorer.ts";
import { countParameters, type StoredModel } from "./packedModel.ts";
import type { PredictionTask } from "./scorer.ts";
import { listReadColumns } from "./studyScorer.ts";
import { describeTask } from "./trainedScorer.ts";

export interface DescribedModel
	extends Pick<StudyPredictions, "columns" | "outcome" | "outputs" | "parameters"> {
	/** Its derivation has the model's cohort and derived columns. */
	readonly schema: DatasetSchema;
}

/**
 * @param horizons by default, the model's own
 * @throws AlthingError `evaluation.unsupported_model`, `model.bad_horizon`, `model.cannot_predict`
 */
export async function describeStoredModel(
	model: StoredModel,
	horizons: readonly number[] | undefined,
	fit: "final" | "tested",
): Promise<DescribedModel> {
	return "fit" in model ? describeFit(model.fit, horizons) : describeTrained(model.trained, horizons, fit);
}

async function describeTrained(
	model: PortableModel,
	horizons: readonly number[] | undefined,
	fit: "final" | "tested",
): Promise<DescribedModel> {
	const schema = model.spec.data.description;
	const { form } = "state" in model ? await predictorOf(model, fit) : model;
	const outcomeColumns = listLabelColumns(schema);
	const bounds = "bounds" in schema.label ? schema.label.bounds : undefined;
	return {
		schema,
		columns: listReadColumns({ schema, outcomeColumns }),
		outcome: outcomeColumns.at(-1)!,
		parameters: countParameters({ trained: model }),
		outputs: describeOutputs(describeTask(schema, form, horizons), bounds),
	};
}

function describeFit(fit: StudyFit, horizons: readonly number[] | undefined): DescribedModel {
	const { design, outcome, isForOrganization } = buildFitModel(fit);
	if (isForOrganization)
		throw refuse(
			"Its formula contains site(), so its predictions differ between organizations. Fit it again without that term.",
		);
	if (design.start !== undefined)
		throw refuse(
			"It was fitted to start-stop data, as in Surv(start, stop, event). Evaluate it at each member instead, with --data FILE and without --federation.",
		);
	if (outcome.link === "hazard" && outcome.baseline === undefined)
		throw refuse(`It has no baseline hazard. ${outcome.remedy}`);

	const scorer = openFitScorer(fit, horizons);
	return {
		schema: scorer.schema,
		columns: listReadColumns(scorer),
		outcome: design.response.name,
		outputs: describeOutputs(scorer.predicts, (design.time ?? design.response).bounds),
	};
}

/** @param bounds those of the time, or of a numeric outcome */
function describeOutputs(
	predicts: PredictionTask,
	bounds: readonly [number, number] | undefined,
): StudyPredictions["outputs"] {
	if (predicts.task === "classification") {
		if (predicts.classes.length <= MAX_PREDICTED_CLASSES)
			return { task: predicts.task, classes: [...predicts.classes] };
		throw refuse(
			`It has more than ${MAX_PREDICTED_CLASSES} classes. Evaluate it at each member instead, with --data FILE and without --federation.`,
		);
	}
	if (!bounds?.every(Number.isFinite))
		throw refuse("Its outcome has no finite bounds. Fit it to a derived column that has them.");
	if (predicts.task === "regression") return { task: predicts.task, bounds: [...bounds] };
	return { task: predicts.task, horizons: [...predicts.horizons], bounds: [...bounds] };
}

function refuse(reason: string): AlthingError {
	return new AlthingError(
		"evaluation.unsupported_model",
		`This model cannot be validated across the federation. ${reason}`,
	);
}
