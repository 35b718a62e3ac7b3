/**
 * `althing compliance report|verify`: writes a compliance report and verifies one against an exported log.
 */

import { open, readFile, stat } from "node:fs/promises";
import { extname } from "node:path";
import { type Command, Option } from "commander";
import { LAWS, type Law } from "#src/audit/declarations/laws.ts";
import type { Scope } from "#src/compliance/assessment.ts";
import {
	CSV_TABLES,
	type CsvTable,
	FILE_TYPES,
	REPORT_FORMATS,
	type ReportFormat,
} from "#src/compliance/reporting/formats.ts";
import type { VerifiedReport } from "../../compliance/reporting/verifyReport.ts";
import { parseInteger, parseTime } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import { readInput, unreadableFile } from "../common/inputFile.ts";
import { checkReportName, requireNew, unwritable, writeOutput } from "../common/outputFiles.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { fields, printable } from "../common/text.ts";
import { withCheckProgress } from "./checkProgress.ts";

interface ReportOptions extends Scope {
	readonly law?: Law[];
	readonly format?: ReportFormat;
	readonly table?: CsvTable;
	readonly entries?: number;
	readonly output?: string;
	readonly force?: true;
}

const BY_DIGEST = [
	"by digest only",
	"the file's contents, which match the file that the node logged",
] as const;

/** What `verify` recomputed, and what it only compared with a digest in the signed log. */
const CHECKED: Readonly<Record<VerifiedReport["recomputed"], (readonly [string, string])[]>> = {
	file: [["recomputed", "the whole file"]],
	results: [
		["recomputed", "the states, outcomes, cited entries and registers that the node logged for it"],
		BY_DIGEST,
	],
	root: [["recomputed", "the root hash of its entries; the node logged no results to compare"], BY_DIGEST],
};

export function registerReport(compliance: Command, bind: Bind): void {
	bind(
		compliance
			.command("report")
			.description("write a compliance report with the status of the controls and the supporting records")
			.addOption(new Option("--law <law...>", "laws to cover (default: all)").choices(LAWS))
			.addOption(
				new Option(
					"--format <format>",
					"file format (default: from the --output extension, or html); in oscal, only passed checks count as satisfied",
				).choices(REPORT_FORMATS),
			)
			.addOption(
				new Option("--table <table>", "export one table as CSV")
					.choices(CSV_TABLES)
					.implies({ format: "csv" }),
			)
			.option("--job <job>", "limit to one job")
			.option("--account <account>", "limit to a dataset, or to an account and its descendants")
			.option("--federation <federation>", "limit to one federation's jobs")
			.option("--from <time>", "start of the period", parseTime)
			.option("--to <time>", "end of the period (exclusive)", parseTime)
			.option(
				"--entries <count>",
				"use only this many entries from the start of the audit log, to reproduce an earlier report exactly",
				parseInteger,
			)
			.option("--output <file>", "output file (default: in the current directory)")
			.option("--force", "overwrite an existing file"),
		report,
	);
	bind(
		compliance
			.command("verify <report> <bundle>")
			.description("verify a report against an exported log, offline; exit code 1 on failure")
			.requiredOption(
				"--policy <file>",
				"policy file with the keys that you trust, from `althing audit policy`",
			)
			.option(
				"--output <file>",
				"write the regenerated report to this file; also works if another release worded the report differently, provided that its hash is in the log",
			)
			.option("--force", "overwrite an existing file"),
		verify,
	);
}

async function report({ client, out }: Session, _: string[], options: ReportOptions): Promise<void> {
	const { law, table, job, account, federation, from, to, entries, output, force } = options;
	const format =
		options.format ??
		REPORT_FORMATS.findLast((one) => output?.toLowerCase().endsWith(`.${FILE_TYPES[one].ending}`));
	// Check first, so that the node does not log a report that is never delivered.
	requireNew(output, force);
	const asked = { laws: law, format, table, job, account, federation, from, to, logSize: entries };
	const node = await client();
	const making = node.call("compliance.report", asked);
	const { base64, name, ...made } = await withCheckProgress(node, out, ["log", "controls"], making);
	const extensions = Object.values(FILE_TYPES).map(({ ending }) => ending);
	const file = output ?? checkReportName(name, extensions);
	await writeOutput(file, base64, force);
	if (format === undefined && output !== undefined && !["", ".htm"].includes(extname(output).toLowerCase()))
		out.alwaysNote(
			`warning: ${printable(output)} contains HTML, because no report format has that extension. For another format, pass --format, or use one of these extensions: ${extensions.map((ending) => `.${ending}`).join(", ")}.`,
		);
	out.result({ file, ...made }, ({ logSize }) =>
		printable(`Wrote ${file}. To reproduce it exactly, use the same options with --entries ${logSize}.`),
	);
}

async function verify(
	{ out }: Session,
	[reportPath = "", bundlePath = ""]: string[],
	options: { policy: string; output?: string; force?: true },
): Promise<Outcome> {
	const { output, force } = options;
	if (output !== undefined) await requireOtherFile(output, [reportPath, bundlePath, options.policy]);

	const { parsePolicy } = await import("#src/audit/notes/policy.ts");
	const { verifyReport } = await import("../../compliance/reporting/verifyReport.ts");
	const policy = parsePolicy(Buffer.from(await readInput(options.policy)));
	const file = await readFile(reportPath).catch((cause) => Promise.reject(unreadableFile(reportPath, cause)));
	const bundle = await open(bundlePath).catch((cause) => Promise.reject(unreadableFile(bundlePath, cause)));
	const { regenerated, ...verified } = await verifyReport(
		file,
		bundle,
		{ policy },
		output !== undefined,
	).finally(() => bundle.close());
	if (output !== undefined) await writeOutput(output, Buffer.from(regenerated).toString("base64"), force);

	// `holds` and the exit code vouch for every byte of the given file.
	const holds = verified.recomputed === "file";
	out.result({ holds, ...verified, output }, ({ recipe, log, recomputed }) =>
		[
			holds
				? `Verified: every byte of the report follows from audit log entries 0 to ${recipe.logSize - 1}.`
				: printable(
						`The text of ${reportPath} is not verified. Read ${output} instead: every byte of it follows from audit log entries 0 to ${recipe.logSize - 1}.`,
					),
			fields([
				...CHECKED[recomputed],
				["log", log.origin],
				["laws", recipe.laws.join(", ")],
				["covers", scopeText(recipe.scope)],
				["later entries", log.size - recipe.logSize],
				[
					"cosigned by",
					log.witnesses === 0
						? "no witness, so the log's owner could have rewritten it"
						: `${log.witnesses} of ${policy.witnesses.size}`,
				],
			]),
		].join("\n"),
	);
	return holds ? exitCodes.ok : exitCodes.failed;
}

/** Keeps `--force` from destroying the evidence, under any of its names. */
async function requireOtherFile(output: string, inputs: readonly string[]): Promise<void> {
	const [existing, ...read] = await Promise.all(
		[output, ...inputs].map((path) => stat(path, { bigint: true }).catch(() => undefined)),
	);
	if (
		existing !== undefined &&
		read.some((input) => input?.dev === existing.dev && input.ino === existing.ino)
	)
		throw unwritable(output, "it is the report, the bundle or the policy. Choose another --output");
}

/** Describes the report's scope. A filtered table could otherwise pass for the whole register. */
function scopeText(scope: Scope): string {
	const limits = Object.entries(scope).map(([key, value]) => `--${key} ${value}`);
	return limits.length === 0 ? "the whole node" : `only ${limits.join(" ")}`;
}
