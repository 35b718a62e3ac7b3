/** `althing job report`: writes a job's report to a file. */
import { basename, extname } from "node:path";
import { type Command, Option } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import { JOB_REPORT_FORMATS, type JobReportFormat } from "../../../src/jobs/results/reportFormats.ts";
import { writeOutput } from "../common/outputFile.ts";
import type { Bind } from "../common/session.ts";
import { printable } from "../common/text.ts";

export interface ReportOptions {
	readonly format?: JobReportFormat;
	readonly out?: string;
	readonly output?: string;
	readonly force?: true;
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
			.addOption(new Option("--output <file>", "the same as --out").conflicts("out"))
			.option("--force", "overwrite an existing file"),
		async ({ client, out }, [id = ""], options) => {
			const path = options.out ?? options.output;
			const format = options.format ?? formatOf(path);
			const { name, mediaType, base64 } = await (await client()).call("job.report", { job: id, format });
			const file = path ?? basename(name);
			await writeOutput(file, base64, options.force);
			out.result({ file, format, mediaType }, () => printable(`Wrote ${file}.`));
		},
	);
}

export function formatOf(path = ""): JobReportFormat {
	const extension = extname(path).slice(1).toLowerCase();
	if (extension === "" || extension === "htm") return "html";
	const format = JOB_REPORT_FORMATS.find((one) => one === extension);
	if (format !== undefined) return format;
	throw new AlthingError(
		"usage.unknown_format",
		`A report cannot be a .${extension} file. Name it .html, .pdf or .csv, or pass --format.`,
	);
}
