/** The formats of a job's report. The CLI loads this file at every start, so it imports nothing. */

/** Each is also the file's extension. */
export const JOB_REPORT_FORMATS = ["html", "pdf", "docx", "csv"] as const;
export type JobReportFormat = (typeof JOB_REPORT_FORMATS)[number];

export const REPORT_MEDIA_TYPES = {
	html: "text/html",
	pdf: "application/pdf",
	docx: "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
	csv: "text/csv",
	json: "application/json",
} as const;
