/** Shows, exports and applies one fit of a study. It is loaded on first use, with the ONNX writer. */
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { unitOf } from "#src/privacy/budget/units.ts";
import { buildFitModel, type FitModel } from "#src/techniques/study/models/fitModel.ts";
import { exportFitOnnx } from "#src/techniques/study/models/onnx.ts";
import { describeOutputs, type FitOutputs, predictFit } from "#src/techniques/study/models/outputs.ts";
import type { JsonObject } from "../../api/common.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type {
	ModelArtifact,
	ModelDetail,
	ModelFormat,
	ModelService,
	ModelSummary,
	Predictions,
} from "../../api/jobs/models.ts";
import { BINARY, cardFiles, hashesOf, qualityFiles } from "../exportedFiles.ts";
import { GapCounter } from "../inputGaps.ts";
import type { ModelDescription } from "../report/description.ts";
import type { Audience } from "../report/evaluations.ts";
import { writeCard } from "../report/sections.ts";
import { presentValidations } from "../report/validations.ts";
import { codesOf, outsideCohort } from "../rows.ts";
import {
	buildFitReporting,
	computeFitCost,
	describeFittedModel,
	describeRelativeHazard,
	hashParameters,
} from "./fitCard.ts";
import type { FoundFit } from "./studyFits.ts";

export function summarizeFit(fit: FoundFit): ModelSummary {
	const { id, job, detail, index, result } = fit;
	const { promise } = traitsOf(job);
	const { name } = job.analyses[index]!;
	return {
		id,
		job: detail.id,
		name: job.name,
		analysis: { number: index + 1, ...(name && { name }), kind: result.kind, formula: result.formula },
		round: detail.round,
		parameterCount: result.coefficients.length,
		hash: hashParameters(fit),
		createdAt: detail.createdAt,
		...(promise && { epsilon: promise.epsilon, delta: promise.delta, ...unitOf(promise) }),
		cost: computeFitCost(fit),
	};
}

/** Returns what the fit's card or report is written from. @throws AlthingError `model.cannot_predict` */
export function describeFitFor(
	audience: Audience,
	fit: FoundFit,
	validations: readonly JobDetail[],
): ModelDescription {
	const model = buildFitModel(fit);
	const outputs = describeOutputs(model);
	const reporting = buildFitReporting(
		fit,
		model,
		outputs,
		presentValidations(validations, computeFitCost(fit), audience),
	);
	return describeFittedModel(fit, model, outputs, { files: {}, reporting });
}

/** @throws AlthingError `model.cannot_predict` */
export function showFit(fit: FoundFit, validations: readonly JobDetail[] = []): ModelDetail {
	const model = buildFitModel(fit);
	const description = describeFitFor("card", fit, validations);
	const { versionWarning } = description.card;
	return {
		...summarizeFit(fit),
		...(versionWarning && { versionWarning }),
		architecture: fit.job.analyses[fit.index] as unknown as JsonObject,
		records: JSON.parse(JSON.stringify(model.schema)),
		task: findTask(model),
		card: writeCard(description),
		formats: ["onnx"],
	};
}

function findTask(model: FitModel): ModelDetail["task"] {
	if (model.outcome.link === "hazard") return "survival";
	return describeOutputs(model).classes === undefined ? "regression" : "classification";
}

/** Returns the ONNX file, and then the card. @throws AlthingError `model.cannot_predict`, `model.wrong_format`, `model.bad_horizon` */
export function exportFit(
	fit: FoundFit,
	{ format, horizons }: { readonly format: ModelFormat; readonly horizons: readonly number[] | undefined },
	validations: readonly JobDetail[] = [],
): ModelArtifact[] {
	if (format !== "onnx")
		throw new AlthingError("model.wrong_format", "A study's fit can be exported only as onnx.", { format });

	// The file holds parts of the job as JSON. A client lists and then fetches it, so the order of their keys must not matter.
	const job = decodeCanonical(
		encodeCanonical(JSON.parse(JSON.stringify(fit.job))),
	) as unknown as FoundFit["job"];
	const model = buildFitModel({ ...fit, job });
	const outputs = describeOutputs(model, horizons);
	const file = { name: "model.onnx", mediaType: BINARY, bytes: exportFitOnnx(model, outputs) };
	const reporting = buildFitReporting(
		fit,
		model,
		outputs,
		presentValidations(validations, computeFitCost(fit), "card"),
	);
	const files = [file, ...qualityFiles({ reporting })];
	const described = describeFittedModel(fit, model, outputs, { files: hashesOf(files), reporting });
	return [...files, ...cardFiles(described.card, writeCard(described))];
}

/** @throws AlthingError `model.cannot_predict`, `model.bad_input`, `model.bad_horizon`, `data.unlikely_values` */
export function applyFit(
	fit: FoundFit,
	{ rows, horizons, allowMissing = false, accept }: Parameters<ModelService["predict"]>[0],
): Predictions {
	const model = buildFitModel(fit);
	const described = describeOutputs(model, horizons);
	const outputs = predictFit(model, described, codesOf(rows, model.schema));

	const unpredicted = outputs.filter(({ length }) => length === 0).length;
	if (unpredicted > 0 && !allowMissing) {
		const row = outputs.findIndex(({ length }) => length === 0) + 1;
		throw new AlthingError(
			"model.bad_input",
			`Row ${row} has no prediction, because a value that the formula needs is missing, is not among the fitted levels, or makes a term infinite. This affects ${unpredicted} of ${rows.length} rows. Leave such rows out, or set allowMissing to get empty outputs for them.`,
			{ row },
		);
	}

	const outside = outsideCohort(rows, model.schema);
	const counter = new GapCounter(model.schema).add(rows);
	const { gaps } = counter;
	const inputWarning = counter.checkRange(accept).join(" ") || undefined;
	const warning = findWarning(fit, model, described);
	return {
		...nameOutputs(described, outputs),
		...(unpredicted > 0 && { unpredicted }),
		...(outside !== undefined && { outsideCohort: outside }),
		...(gaps && { inputGaps: gaps }),
		...(inputWarning && { inputWarning }),
		...(warning && { warning }),
	};
}

/** A model of two classes answers as other classifiers do, with both probabilities and the likelier class. */
function nameOutputs({ names, risks, classes }: FitOutputs, outputs: number[][]): Predictions {
	if (classes === undefined)
		return { names: [...names], outputs, ...(risks && { horizons: [...risks.horizons] }) };
	return {
		names: [...classes],
		outputs: outputs.map(([one]) => (one === undefined ? [] : [1 - one, one])),
		classes: outputs.map(([one]) => (one === undefined ? "" : classes[Number(one > 0.5)]!)),
	};
}

function findWarning({ result }: FoundFit, { outcome }: FitModel, { risks }: FitOutputs): string | undefined {
	const warnings = [
		outcome.link === "hazard" && risks === undefined && describeRelativeHazard(outcome.remedy),
		result.coefficients.some(({ withheld }) => withheld !== undefined) &&
			"The study reported no confidence interval for some coefficients, so these predictions may be very inaccurate. See the model card for the reason.",
	];
	return warnings.filter(Boolean).join(" ") || undefined;
}
