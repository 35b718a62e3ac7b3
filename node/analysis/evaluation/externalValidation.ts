/** Validates published coefficients or a column of scores on all rows of a file or a dataset. The figures stay at the node. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { buildSourceKeys, requireOneModel } from "#src/analysis/validation/externalModel.ts";
import { describeTask } from "#src/analysis/validation/scorer.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { ExternalValidationRequest } from "../../api/jobs/federatedValidation.ts";
import type { Validation } from "../../api/jobs/validation.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { ModelOnRecords } from "../../data/streaming/validationTask.ts";
import { requireAllowed, sortThresholds } from "./validation.ts";
import { describeValidation } from "./validationNotes.ts";

export interface ExternalValidationParts {
	readonly audit: Pick<AuditLog, "append">;
	readonly datasets: Pick<Datasets, "require" | "source" | "streams" | "settings">;
}

/** @throws AlthingError `rpc.forbidden`, `rpc.invalid_params`, `evaluation.*`, `data.*` */
export async function validateExternal(
	request: ExternalValidationRequest,
	context: CallContext,
	parts: ExternalValidationParts,
): Promise<Validation> {
	const { by, where, weights, scoreColumn } = request;
	requireAllowed(request, context);
	requireOneModel(request);
	const records = await openRecords(request, context, parts);
	const result = await parts.datasets.streams
		.validate(
			{ ...records, by, where, weights, thresholds: sortThresholds(request.thresholds) },
			context.signal,
		)
		.catch((error: unknown) => {
			// No job is involved here.
			if (!hasCode(error, "job.invalid")) throw error;
			throw new AlthingError("evaluation.bad_model", error.message, {}, { cause: error });
		});

	const id = scoreColumn ?? "coefficients";
	const { predicts, rows, excluded } = result;
	const { comparison: _, ...performance } = result.performance;
	const { warnings, notes } = describeValidation(result);
	return {
		model: id,
		...describeTask(predicts),
		rows,
		excluded,
		...performance,
		warnings,
		notes,
	};
}

async function openRecords(
	request: ExternalValidationRequest,
	{ caller }: CallContext,
	{ audit, datasets }: ExternalValidationParts,
): Promise<ModelOnRecords> {
	const { path, dataset: name, sheet, coefficients, scoreColumn, outcome, scoreType, ...rest } = request;
	const { by, where, horizons, thresholds, weights, accept, ...stated } = rest;
	if (path !== undefined && name === undefined) {
		const file = { path, sheet, stated, accept, settings: datasets.settings };
		return { file, model: { external: buildSourceKeys(request, { label: { kind: "none" } }) } };
	}
	if (
		name === undefined ||
		[path, sheet, accept, ...Object.values(stated)].some((value) => value !== undefined)
	)
		throw new AlthingError(
			"rpc.invalid_params",
			"Give either `path`, with its sheet and formats, or `dataset`.",
		);

	const dataset = datasets.require(name);
	const external = buildSourceKeys(request, dataset.description);
	await audit.append(dataUsed(dataset, "evaluation", { actor: actorOf(caller) }));
	return { set: datasets.source(dataset.name), model: { external } };
}
