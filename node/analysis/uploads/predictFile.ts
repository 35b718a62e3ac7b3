/** Predicts every row of an uploaded file, with the code and the result of `althing model predict --csv`. */
import { deserialize } from "node:v8";
import { hasCode } from "#crypto/error.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { type DatasetSchema, labelNamesOf } from "#src/data/schema.ts";
import type { CallContext } from "../../api/call.ts";
import type { JobService } from "../../api/jobs/jobService.ts";
import type { ModelDetail, ModelService, PredictedRow } from "../../api/jobs/models.ts";
import type { PredictedFile, UploadPredictionRequest } from "../../api/jobs/uploads.ts";
import type { Datasets } from "../../data/datasets.ts";
import { mappingFrom } from "../../data/declarations.ts";
import { chooseInputFormats } from "../../models/inputFormats.ts";
import { describeCohort, predictInCalls } from "../../models/predictionFiles/predictionCalls.ts";
import { addDecisions, formatPredictionsCsv } from "../../models/predictionFiles/predictionTable.ts";
import { runInThread } from "../../workers/runInThread.ts";
import type { ReadRows, RowsTask } from "./rowsWorker.ts";
import type { TemporaryFile } from "./temporaryFile.ts";

/** All rows and their predictions are held in memory. */
const MAX_CELLS = 5_000_000;

export interface PredictionParts {
	readonly models: Pick<ModelService, "show" | "predict">;
	readonly jobs: Pick<JobService, "show">;
	readonly datasets: Pick<Datasets, "get" | "show" | "settings">;
}

export interface ShownModel extends ModelDetail {
	readonly schema: DatasetSchema;
}

/** @throws AlthingError `usage.*`, `data.*`, `model.*` */
export async function predictFile(
	request: UploadPredictionRequest,
	{ model, temporary }: { readonly model: ShownModel; readonly temporary: TemporaryFile },
	context: CallContext,
	parts: PredictionParts,
): Promise<PredictedFile> {
	const { job, analysis, file, horizons, threshold, sheet, accept, mapping: given, ...stated } = request;
	const { schema } = model;
	const { path, folder } = temporary;
	const warnings: PredictedFile["warnings"] = [];
	const warnAs = (code: string) => (text: string) =>
		void warnings.push({ code, message: temporary.rename(text) });

	const isCleared = given !== undefined && Object.keys(given).length === 0;
	const mapping = isCleared ? false : mappingFrom(given, registeredSchemaOf(schema));
	const training = { schema, ...(await findTraining(model.job, context, parts)) };
	const formats = chooseInputFormats(training, { path, stated, mapping }, warnAs("model.file_reading"));
	const task: RowsTask = {
		file: { path, name: file.name, folder, maxRows: countMaxRows(schema, horizons) },
		schema,
		options: { sheet, accept, ...formats, limits: parts.datasets.settings },
	};
	const script = new URL("./rowsWorker.ts", import.meta.url);
	const { calls, names, ...read } = await runInThread<RowsTask, ReadRows>({ script }, task, context.signal);
	read.warnings.forEach(warnAs("model.file_reading"));

	const counted = { ...read, schema, isFit: model.analysis !== undefined };
	const cohort = describeCohort(counted);
	if (cohort !== undefined) warnAs("model.outside_cohort")(cohort);

	async function predict(rows: PredictedRow[]) {
		context.signal.throwIfAborted();
		// A fit predicts on the main thread, which has other work between the calls.
		await new Promise(setImmediate);
		// The range of the whole file has been checked.
		const params = { job: model.id, rows, horizons, allowMissing: counted.isFit, accept: true };
		return addDecisions(await parts.models.predict(params, context), threshold);
	}
	function* decodeCalls(): Iterable<PredictedRow[]> {
		for (const bytes of calls) yield deserialize(bytes);
	}
	const answers = predictInCalls(decodeCalls(), counted, predict, warnAs("model.predictions"));
	const lines = formatPredictionsCsv(answers, { columns: names.columns, read: () => names.rows });
	const csv = (await Array.fromAsync(lines)).join("");
	return { model: model.id, rows: read.count, csv, warnings };
}

function countMaxRows(schema: DatasetSchema, horizons: readonly number[] = []): number {
	const outputs = Math.max(2, labelNamesOf(schema.label).length, horizons.length);
	return Math.floor(MAX_CELLS / (featureComputation(schema).inputs.length + outputs));
}

/** Returns the model's dataset as the caller's role sees it, if this node still has it. */
async function findTraining(job: string, context: CallContext, { jobs, datasets }: PredictionParts) {
	const shown = await jobs.show({ job }, context).catch((error: unknown) => {
		// A model outlives its federation.
		if (!hasCode(error, "job.not_found") && !hasCode(error, "federation.not_member")) throw error;
	});
	const name = (shown?.spec.data as { set?: string } | undefined)?.set;
	if (name === undefined || datasets.get(name) === undefined) return {};
	return { dataset: await datasets.show({ name }, context), createdAt: shown?.createdAt };
}
