/** `althing job report`: writes a job's report to a file. */
import { readFile } from "node:fs/promises";
import { basename, extname } from "node:path";
import { type Command, Option } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import { JOB_REPORT_FORMATS, type JobReportFormat } from "../../../src/jobs/results/reportFormats.ts";
import type { Typesetting } from "../../jobs/reporting/typeset.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { repeated } from "../common/arguments.ts";
import { unreadableFile } from "../common/inputFile.ts";
import { writeOutput } from "../common/outputFiles.ts";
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
			.option(
				"--font <file>",
				"a font for the characters that a PDF or a Word figure lacks; repeatable",
				repeated,
			)
			.option("--force", "overwrite an existing file"),
		async ({ client, out }, [id = ""], options) => {
			const path = options.out;
			const format = options.format ?? formatOf(path);
			const isTypeset = format === "pdf" || format === "docx";
			if (options.font !== undefined && !isTypeset)
				throw new AlthingError(
					"usage.bad_font",
					"--font applies to PDF and Word only. Remove it, or name the file .pdf or .docx.",
				);

			const made = await (await client()).call("job.report", { job: id, format });
			const { base64, warning } =
				options.font && isTypeset ? await withFonts(await client(), id, format, options.font) : made;

			const file = path ?? basename(made.name);
			await writeOutput(file, base64, options.force);
			if (warning !== undefined) out.note(`Warning: ${warning}`);
			out.result({ file, format, mediaType: made.mediaType, warning }, () => printable(`Wrote ${file}.`));
		},
	);
}

async function withFonts(
	client: RpcClient,
	job: string,
	format: Typesetting["format"],
	paths: readonly string[],
) {
	const read = (path: string) => readFile(path).catch((cause) => Promise.reject(unreadableFile(path, cause)));
	const { typeset } = await import("../../jobs/reporting/typeset.ts");
	const { fetchDocument } = await import("./localReport.ts");
	const document = await fetchDocument(client, await client.call("job.show", { job }));
	const { bytes, warning } = await typeset({
		document,
		format,
		fallbacks: await Promise.all(paths.map(read)),
	});
	return { base64: Buffer.from(bytes).toString("base64"), warning };
}

export function formatOf(path = ""): JobReportFormat {
	const extension = extname(path).slice(1).toLowerCase();
	if (extension === "" || extension === "htm") return "html";
	const format = JOB_REPORT_FORMATS.find((one) => one === extension);
	if (format !== undefined) return format;
	throw new AlthingError(
		"usage.unknown_format",
		`A report cannot be a .${extension} file. Name it .html, .pdf, .docx or .csv, or pass --format.`,
	);
}
