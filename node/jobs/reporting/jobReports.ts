/** Makes a job's figures and report from what `job.show` returns, so that they reveal nothing more about its result. */

import { AlthingError } from "../../../crypto/error.ts";
import { techniqueOf } from "../../../src/catalog/techniques.ts";
import type { Figure } from "../../../src/charts/figure.ts";
import { csvLine } from "../../../src/csv.ts";
import { htmlOf } from "../../../src/documents/html.ts";
import type { JobReportFormat } from "../../../src/jobs/results/reportFormats.ts";
import { labelOfJob } from "../../../src/techniques/training/evaluation/qualityText.ts";
import type { CallContext } from "../../api/call.ts";
import type { JobReportService } from "../../api/jobs/jobReports.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { maySeeOwnNames } from "../../models/categoryNames.ts";
import { qualityFigure } from "../../models/qualityFigure.ts";
import { createWorkerPool } from "../../workers/workerPool.ts";
import { fieldRows, withCoverageRows } from "./fieldRows.ts";
import { jobDocument, namesIn, specOf } from "./jobDocument.ts";
import { learningFigures } from "./learning.ts";
import type { ReportContent, Typesetting } from "./typeset.ts";

const MEDIA_TYPES = {
	html: "text/html",
	pdf: "application/pdf",
	docx: "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
	csv: "text/csv",
};
const THREAD_MEMORY_MIB = 1024;
/** A model's curves are the model, so they are for the roles that may export it. */
const MODEL_ROLES = ["admin", "data_scientist"];

type ModelFigures = (model: string, hasOwnNames: boolean) => Promise<Figure[]>;

export class JobReports implements JobReportService {
	readonly #modelFigures: ModelFigures;
	readonly #inTurn = oneAtATime();

	constructor(modelFigures: ModelFigures) {
		this.#modelFigures = modelFigures;
	}

	async figures(job: JobDetail, { caller }: CallContext, ownNames = false): Promise<Figure[]> {
		const quality = job.finalEvaluation && qualityFigure(job.finalEvaluation, labelOfJob(job));
		// A technique that draws its own figures includes those of its test set.
		const own = (await reportingOf(job))?.figures() ?? (quality ? [quality] : []);
		if (job.model === undefined || !MODEL_ROLES.includes(caller.role)) return own;
		return [...own, ...(await this.#modelFigures(job.model, ownNames && maySeeOwnNames(caller.role)))];
	}

	async file(job: JobDetail, format: JobReportFormat, context: CallContext) {
		if (job.state !== "completed")
			throw new AlthingError(
				"job.not_finished",
				`Only a completed job has a report, and the state of this one is ${job.state}. See \`althing job status\`.`,
				{ job: job.id, state: job.state },
			);
		const { bytes, warning } = await this.#content(job, format, context);
		const name = `${job.name.replace(/[^\w.-]/g, "-")}-${job.id.slice(0, 8)}.${format}`;
		return {
			name,
			mediaType: MEDIA_TYPES[format],
			base64: Buffer.from(bytes).toString("base64"),
			...(warning && { warning }),
		};
	}

	async #content(job: JobDetail, format: JobReportFormat, context: CallContext): Promise<ReportContent> {
		if (format === "csv") {
			const tidy = (await reportingOf(job))?.tidyRows();
			const rows = tidy ? withCoverageRows(tidy, job) : fieldRows(job);
			return { bytes: Buffer.from(rows.map((row) => `${csvLine(row)}\r\n`).join("")) };
		}
		const document = jobDocument(job, [...learningFigures(job), ...(await this.figures(job, context))]);
		if (format === "html") return { bytes: Buffer.from(htmlOf(document)) };
		return this.#inTurn(() => typesetInThread({ document, format }, context.signal));
	}
}

/** Returns what the job's technique adds to a report, if it adds anything and the job has an answer. */
async function reportingOf(job: JobDetail) {
	const { answer } = job;
	const spec = specOf(job);
	const reporting = answer && (await techniqueOf(spec).reporting?.());
	if (answer === undefined || reporting === undefined) return undefined;
	const outcome = { answer, nameOf: namesIn(job), earlier: job.presentation?.result?.earlier };
	return {
		figures: () => reporting.figures(spec, outcome),
		tidyRows: () => reporting.tidyRows?.(spec, outcome),
	};
}

async function typesetInThread(task: Typesetting, signal: AbortSignal): Promise<ReportContent> {
	const script = new URL("./typesettingWorker.ts", import.meta.url);
	const pool = createWorkerPool<Typesetting, ReportContent>({
		script,
		threads: 1,
		maximumMemoryMiB: THREAD_MEMORY_MIB,
	});
	try {
		return await pool.run(task, { signal });
	} finally {
		await pool.stop();
	}
}
