/** `althing job report`: writes a job's report to a file. */
import { readFile } from "node:fs/promises";
import { extname } from "node:path";
import { type Command, Option } from "commander";
import { AlthingError } from "#crypto/error.ts";
import type { Document } from "#src/documents/blocks.ts";
import {
	JOB_REPORT_FORMATS,
	type JobReportFormat,
	REPORT_MEDIA_TYPES,
} from "#src/jobs/results/reportFormats.ts";
import type { ReportFile, ReportFormat } from "../../api/jobs/jobReports.ts";
import type { Typesetting } from "../../jobs/reporting/typeset.ts";
import { repeated } from "../common/arguments.ts";
import { unreadableFile } from "../common/inputFile.ts";
import type { Output } from "../common/output.ts";
import { checkReportName, writeOutput } from "../common/outputFiles.ts";
import type { Bind } from "../common/session.ts";
import { printable } from "../common/text.ts";

export interface ReportOptions {
	readonly format?: JobReportFormat;
	readonly out?: string;
	readonly force?: true;
	readonly font?: readonly string[];
}

export function registerJobReport(job: Command, bind: Bind): void {
	bind<ReportOptions>(
		job
			.command("report <job>")
			.description("write a completed job's tables, figures and methods to a file")
			.addOption(
				new Option("--format <format>", "file format (default: from the --out extension, or html)").choices(
					JOB_REPORT_FORMATS,
				),
			)
			.option("--out <file>", "output file (default: named after the job, in the current directory)")
			.addOption(createFontOption())
			.option("--force", "overwrite an existing file"),
		async ({ client, out }, [id = ""], options) => {
			const format = options.format ?? formatOf(options.out);
			const asked = chooseRequestedFormat(format, options);
			const made = await (await client()).call("job.report", { job: id, format: asked });
			const written = await writeReport(made, format, options, out);
			out.result(written, () => printable(`Wrote ${written.file}.`));
		},
	);
}

export function createFontOption(): Option {
	return new Option(
		"--font <file>",
		"fallback font for missing characters in a PDF or in Word figures; repeatable",
	).argParser(repeated);
}

/**
 * The node cannot read the caller's fonts, so with any it sends the document for this process to typeset.
 * @throws AlthingError `usage.bad_font`
 */
export function chooseRequestedFormat(format: JobReportFormat, options: ReportOptions): ReportFormat {
	if (options.font === undefined) return format;
	if (format === "pdf" || format === "docx") return "json";
	// --format overrides the file's extension.
	const remedy =
		options.format === undefined ? "name the file .pdf or .docx" : "pass --format pdf or --format docx";
	throw new AlthingError("usage.bad_font", `--font applies to PDF and Word only. Remove it, or ${remedy}.`);
}

/** @param made in the format of {@link chooseRequestedFormat} */
export async function writeReport(
	made: ReportFile,
	format: JobReportFormat,
	{ out: path, font, force }: ReportOptions,
	out: Pick<Output, "note">,
) {
	const { base64, warning } =
		font === undefined ? made : await typesetWithFonts(made, format as Typesetting["format"], font);
	const file = path ?? checkReportName(made.name.replace(/\.json$/, `.${format}`), [format]);
	await writeOutput(file, base64, force);
	if (warning !== undefined) out.note(`Warning: ${warning}`);
	return { file, format, mediaType: REPORT_MEDIA_TYPES[format], warning };
}

/** @param made a report in the format `json` */
export function readDocument({ base64 }: ReportFile): Document {
	return JSON.parse(Buffer.from(base64, "base64").toString());
}

async function typesetWithFonts(made: ReportFile, format: Typesetting["format"], paths: readonly string[]) {
	const read = (path: string) => readFile(path).catch((cause) => Promise.reject(unreadableFile(path, cause)));
	const { typeset } = await import("../../jobs/reporting/typeset.ts");
	const fallbacks = await Promise.all(paths.map(read));
	const { bytes, warning } = await typeset({ document: readDocument(made), format, fallbacks });
	return { base64: Buffer.from(bytes).toString("base64"), warning };
}

export function formatOf(path = "", { hasFormatFlag = true } = {}): JobReportFormat {
	const extension = extname(path).slice(1).toLowerCase();
	if (extension === "" || extension === "htm") return "html";
	const format = JOB_REPORT_FORMATS.find((one) => one === extension);
	if (format !== undefined) return format;
	throw new AlthingError(
		"usage.unknown_format",
		`A report cannot be a .${extension} file. Use the extension .html, .pdf, .docx or .csv${hasFormatFlag ? ", or pass --format" : ""}.`,
	);
}
