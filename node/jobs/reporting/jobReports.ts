/**
 * Makes a job's figures and report from what `job.show` and `model.show` return, so that they reveal nothing more about its
 * result. Only the data's owner also learns whether a validation overlapped the training data.
 */

import { AlthingError, hasCode } from "#crypto/error.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import type { Figure } from "#src/charts/figure.ts";
import { type CsvValue, csvLine } from "#src/csv.ts";
import type { Document } from "#src/documents/blocks.ts";
import { htmlOf } from "#src/documents/html.ts";
import { REPORT_MEDIA_TYPES } from "#src/jobs/results/reportFormats.ts";
import { describeEarlierVersion } from "#src/jobs/stored/release.ts";
import { labelOfJob } from "#src/techniques/training/evaluation/qualityText.ts";
import type { CallContext } from "../../api/call.ts";
import type {
	JobReportService,
	ReportedValidation,
	ReportFile,
	ReportFormat,
} from "../../api/jobs/jobReports.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { maySeeOwnNames } from "../../models/categoryNames.ts";
import { qualityFigure } from "../../models/qualityFigure.ts";
import type { ModelDescription } from "../../models/report/description.ts";
import { runInThread } from "../../workers/runInThread.ts";
import { fieldRows, listValueRows, withCoverageRows } from "./fieldRows.ts";
import { jobDocument, namesIn, specOf } from "./jobDocument.ts";
import { learningFigures } from "./learning.ts";
import { buildTrainingReport, buildValidationReport, EXACT_NOTICE, markOverlaps } from "./modelDocument.ts";
import type { ReportContent, Typesetting } from "./typeset.ts";

const THREAD_MEMORY_MIB = 1024;
/** A model's curves are the model, so they are for the roles that may export it. */
const MODEL_ROLES = ["admin", "data_scientist"];
const WITHOUT_MODEL = ["model.not_found", "model.removed", "model.missing_state"];

type ModelFigures = (model: string, hasOwnNames: boolean) => Promise<Figure[]>;
type DescribeModel = (model: string, hasEffects: boolean) => Promise<ModelDescription>;
/** Whether a federated validation's dataset overlaps the training data here. It is false for roles that may not know. */
type HasOverlap = (validation: string, context: CallContext) => Promise<boolean>;

async function describeNoModel(model: string): Promise<never> {
	throw new AlthingError("model.not_found", `This node has no model ${model}.`, { model });
}

export class JobReports implements JobReportService {
	readonly #modelFigures: ModelFigures;
	readonly #describeModel: DescribeModel;
	readonly #hasOverlap: HasOverlap;
	readonly #inTurn = oneAtATime();

	constructor(
		modelFigures: ModelFigures,
		describeModel: DescribeModel = describeNoModel,
		hasOverlap: HasOverlap = async () => false,
	) {
		this.#hasOverlap = hasOverlap;
		this.#describeModel = describeModel;
		this.#modelFigures = modelFigures;
	}

	async figures(job: JobDetail, { caller }: CallContext, ownNames = false): Promise<Figure[]> {
		const quality = job.finalEvaluation && qualityFigure(job.finalEvaluation, labelOfJob(job));
		// A technique that draws its own figures includes those of its test set.
		const own = (await reportingOf(job))?.figures() ?? (quality ? [quality] : []);
		if (job.model === undefined || !MODEL_ROLES.includes(caller.role)) return own;
		return [...own, ...(await this.#modelFigures(job.model, ownNames && maySeeOwnNames(caller.role)))];
	}

	async file(job: JobDetail, format: ReportFormat, context: CallContext): Promise<ReportFile> {
		if (job.state !== "completed")
			throw new AlthingError(
				"job.not_finished",
				`Only a completed job has a report, and the state of this one is ${job.state}. See \`althing job status ${job.id}\`.`,
				{ job: job.id, state: job.state },
			);
		// A line for the notice would break the programs that read a CSV file.
		const warning = describeEarlierVersion(job.earlierVersion);
		const content =
			format === "csv"
				? { ...writeCsv(await listJobRows(job)), ...(warning && { warning }) }
				: await this.#render(await this.#buildDocument(job, context), format, context);
		return packFile(`${job.name}-${job.id.slice(0, 8)}`, format, content);
	}

	async validationFile(
		validation: ReportedValidation,
		{ source, format }: { readonly source: string; readonly format: ReportFormat },
		context: CallContext,
	): Promise<ReportFile> {
		const name = `validation-${validation.model}`;
		if (format === "csv")
			return packFile(name, format, writeCsv(listValueRows({ notice: EXACT_NOTICE, source, ...validation })));

		const model = await this.#describeFor(validation.model, context);
		const document = buildValidationReport(model, validation, source, new Date().toISOString());
		return packFile(name, format, await this.#render(document, format, context));
	}

	async #buildDocument(job: JobDetail, context: CallContext): Promise<Document> {
		const model = await this.#findModel(job, context);
		if (model !== undefined) return buildTrainingReport(model, job);
		return jobDocument(job, [...learningFigures(job), ...(await this.figures(job, context))]);
	}

	/** A job whose model was removed or lost still has the general report, and so has one without a global model. */
	async #findModel(job: JobDetail, context: CallContext): Promise<ModelDescription | undefined> {
		if (job.model === undefined || job.localMetrics) return undefined;
		try {
			return await this.#describeFor(job.id, context);
		} catch (error) {
			if (WITHOUT_MODEL.some((code) => hasCode(error, code))) return undefined;
			throw error;
		}
	}

	async #describeFor(name: string, context: CallContext): Promise<ModelDescription> {
		const model = await this.#describeModel(name, MODEL_ROLES.includes(context.caller.role));
		return await markOverlaps(model, (job) => this.#hasOverlap(job, context));
	}

	async #render(
		document: Document,
		format: Exclude<ReportFormat, "csv">,
		{ signal }: CallContext,
	): Promise<ReportContent> {
		if (format === "json") return { bytes: Buffer.from(JSON.stringify(document)) };
		if (format === "html") return { bytes: Buffer.from(htmlOf(document)) };
		return await this.#inTurn(() => typesetInThread({ document, format }, signal));
	}
}

async function listJobRows(job: JobDetail): Promise<CsvValue[][]> {
	const tidy = (await reportingOf(job))?.tidyRows();
	return tidy ? withCoverageRows(tidy, job) : fieldRows(job);
}

function writeCsv(rows: readonly CsvValue[][]): ReportContent {
	return { bytes: Buffer.from(rows.map((row) => `${csvLine(row)}\r\n`).join("")) };
}

function packFile(name: string, format: ReportFormat, { bytes, warning }: ReportContent): ReportFile {
	return {
		name: `${name.replace(/[^\w.-]/g, "-")}.${format}`,
		mediaType: REPORT_MEDIA_TYPES[format],
		base64: Buffer.from(bytes).toString("base64"),
		...(warning && { warning }),
	};
}

/** Returns what the job's technique adds to a report, if it adds anything and the job has an answer. */
async function reportingOf(job: JobDetail) {
	const { answer } = job;
	const spec = specOf(job);
	const reporting = answer && (await techniqueOf(spec).reporting?.());
	if (answer === undefined || reporting === undefined) return undefined;
	const outcome = { answer, nameOf: namesIn(job) };
	return {
		figures: () => reporting.figures(spec, outcome),
		tidyRows: () => reporting.tidyRows?.(spec, outcome),
	};
}

function typesetInThread(task: Typesetting, signal: AbortSignal): Promise<ReportContent> {
	const script = new URL("./typesettingWorker.ts", import.meta.url);
	return runInThread({ script, maximumMemoryMiB: THREAD_MEMORY_MIB }, task, signal);
}
