/** The report formats. They are separate from the renderers so that the CLI starts without loading those. */

export const REPORT_FORMATS = ["html", "pdf", "json", "oscal", "dpv", "csv"] as const;
export type ReportFormat = (typeof REPORT_FORMATS)[number];

/** The tables that can be exported as CSV, one per file. */
export const CSV_TABLES = [
	"controls",
	"processing",
	"impact",
	"jobs",
	"disclosures",
	"exports",
	"requests",
	"erasures",
] as const;
export type CsvTable = (typeof CSV_TABLES)[number];

export const FILE_TYPES: Readonly<
	Record<ReportFormat, { readonly ending: string; readonly mediaType: string }>
> = {
	html: { ending: "html", mediaType: "text/html" },
	pdf: { ending: "pdf", mediaType: "application/pdf" },
	json: { ending: "json", mediaType: "application/json" },
	oscal: { ending: "oscal.json", mediaType: "application/json" },
	dpv: { ending: "jsonld", mediaType: "application/ld+json" },
	csv: { ending: "csv", mediaType: "text/csv" },
};
