/** A finished job's figures, and its report as a file. */
import { z } from "zod";
import { JOB_REPORT_FORMATS } from "#src/jobs/results/reportFormats.ts";
import type { CallContext } from "../call.ts";
import type { JobDetail } from "./jobs.ts";
import type { Validation } from "./validation.ts";

export const jobFigure = z.object({
	title: z.string(),
	caption: z.string(),
	svg: z.string().describe("A self-contained SVG document."),
	section: z
		.int()
		.optional()
		.describe("The index of the section in the job's presentation that it belongs to."),
});

export const jobReportFile = z.object({
	name: z.string().describe("A suggested file name."),
	mediaType: z.string(),
	base64: z.string(),
	warning: z
		.string()
		.optional()
		.describe(
			"Present if a PDF, or a figure for Word, cannot show some characters, or if a CSV file has the result of an earlier version.",
		),
});

export const reportFormat = z
	.enum([...JOB_REPORT_FORMATS, "json"])
	.describe("`json` is the document's structure, which the CLI typesets with other fonts. It may change.");

export type ReportFormat = z.infer<typeof reportFormat>;
export type ReportFile = z.infer<typeof jobReportFile>;
export type ReportedValidation = Validation & {
	readonly erasureWarning?: string | undefined;
	readonly unfinishedWarning?: string | undefined;
};

/** The methods take a job as the caller's role sees it. */
export interface JobReportService {
	/** Returns no figures for a job without a result. Only an admin gets this organization's own names of categories. */
	figures(job: JobDetail, context: CallContext, ownNames?: boolean): Promise<z.infer<typeof jobFigure>[]>;
	/** Throws `job.not_finished`. */
	file(job: JobDetail, format: ReportFormat, context: CallContext): Promise<ReportFile>;
	/**
	 * Returns the report of a model with a validation on this organization's records. Nothing of it is stored.
	 * @param validation of the global model, from a caller who may see it
	 * @param options.source the name of the file or the dataset
	 */
	validationFile(
		validation: ReportedValidation,
		options: { readonly source: string; readonly format: ReportFormat },
		context: CallContext,
	): Promise<ReportFile>;
}
