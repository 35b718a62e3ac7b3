/** A finished job's figures, and its report as a file. */
import { z } from "zod";
import type { JobReportFormat } from "../../../src/jobs/results/reportFormats.ts";
import type { CallContext } from "../call.ts";
import type { JobDetail } from "./jobs.ts";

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
		.describe("Present if a PDF, or a figure for Word, cannot show some characters."),
});

/** Both methods take the job as the caller's role sees it. */
export interface JobReportService {
	/** Returns no figures for a job without a result. Only an admin gets this organization's own names of categories. */
	figures(job: JobDetail, context: CallContext, ownNames?: boolean): Promise<z.infer<typeof jobFigure>[]>;
	/** Throws `job.not_finished`. */
	file(job: JobDetail, format: JobReportFormat, context: CallContext): Promise<z.infer<typeof jobReportFile>>;
}
