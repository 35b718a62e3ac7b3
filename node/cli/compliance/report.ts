/** `althing compliance report|verify` */

import { existsSync } from "node:fs";
import { open, readFile, writeFile } from "node:fs/promises";
import { basename } from "node:path";
import { type Command, Option } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import { LAWS, type Law } from "../../../src/audit/declarations/laws.ts";
import type { Scope } from "../../../src/compliance/assessment.ts";
import {
	CSV_TABLES,
	type CsvTable,
	FILE_TYPES,
	REPORT_FORMATS,
	type ReportFormat,
} from "../../../src/compliance/reporting/formats.ts";
import { parseInteger, parseTime } from "../common/arguments.ts";
import { readInput, unreadableFile } from "../common/inputFile.ts";
import type { Bind, Session } from "../common/session.ts";
import { fields, printable } from "../common/text.ts";

interface ReportOptions extends Scope {
	readonly law?: Law[];
	readonly format?: ReportFormat;
	readonly table?: CsvTable;
	readonly entries?: number;
	readonly output?: string;
	readonly force?: true;
}

export function registerReport(compliance: Command, bind: Bind): void {
	bind(
		compliance
			.command("report")
			.description("write controls and registers to a file, for people or for programs")
			.addOption(new Option("--law <law...>", "by default all").choices(LAWS))
			.addOption(
				new Option("--format <format>", "by default as --output ends, or html").choices(REPORT_FORMATS),
			)
			.addOption(
				new Option("--table <table>", "one table, as CSV").choices(CSV_TABLES).implies({ format: "csv" }),
			)
			.option("--job <job>", "for one job")
			.option("--account <account>", "for a data set, or an account with all below it")
			.option("--federation <federation>", "for the jobs of a federation")
			.option("--from <time>", "from this time on", parseTime)
			.option("--to <time>", "before this time", parseTime)
			.option("--entries <count>", "of the log's first so many entries, to make a report again", parseInteger)
			.option("--output <file>", "where to write; by default here")
			.option("--force", "replace the file"),
		report,
	);
	bind(
		compliance
			.command("verify <report> <bundle>")
			.description("check a report against an exported log, with no node. Exit code 1 if it does not hold")
			.requiredOption("--policy <file>", "the keys that you trust, from `althing audit policy`"),
		verify,
	);
}

async function report({ client, out }: Session, _: string[], options: ReportOptions): Promise<void> {
	const { law, table, job, account, federation, from, to, entries, output, force } = options;
	const format =
		options.format ??
		REPORT_FORMATS.findLast((one) => output?.toLowerCase().endsWith(`.${FILE_TYPES[one].ending}`));
	// Before the node enters a report that nobody gets.
	if (output !== undefined && !force && existsSync(output)) throw unwritable(output, "EEXIST");
	const asked = { laws: law, format, table, job, account, federation, from, to, logSize: entries };
	const { base64, name, ...made } = await (await client()).call("compliance.report", asked);
	const file = output ?? basename(name);
	await writeFile(file, base64, { encoding: "base64", flag: force ? "w" : "wx", mode: 0o600 }).catch(
		({ code }) => Promise.reject(unwritable(file, code)),
	);
	out.result({ file, ...made }, ({ logSize }) =>
		printable(`Wrote ${file}. With --entries ${logSize} the same options give the same bytes.`),
	);
}

function unwritable(path: string, reason: string): AlthingError {
	return reason === "EEXIST"
		? new AlthingError("usage.file_exists", `${path} exists. Choose another --output, or --force.`, { path })
		: new AlthingError("usage.unwritable_file", `Cannot write ${path}: ${reason}.`, { path });
}

async function verify(
	{ out }: Session,
	[reportPath = "", bundlePath = ""]: string[],
	options: { policy: string },
): Promise<void> {
	const { parsePolicy } = await import("../../../src/audit/notes/policy.ts");
	const { verifyReport } = await import("../../compliance/reporting/verifyReport.ts");
	const policy = parsePolicy(Buffer.from(await readInput(options.policy)));
	const file = await readFile(reportPath).catch((cause) => Promise.reject(unreadableFile(reportPath, cause)));
	const bundle = await open(bundlePath).catch((cause) => Promise.reject(unreadableFile(bundlePath, cause)));
	const verified = await verifyReport(file, bundle, { policy }).finally(() => bundle.close());
	out.result({ holds: true, ...verified }, ({ recipe, log }) =>
		[
			`Verified: every byte of the report follows from entries 0 to ${recipe.logSize - 1}.`,
			fields([
				["log", log.origin],
				["laws", recipe.laws.join(", ")],
				["covers", scopeText(recipe.scope)],
				["later entries", log.size - recipe.logSize],
				[
					"cosigned by",
					log.witnesses === 0
						? "nobody: the log's owner could have rewritten it"
						: `${log.witnesses} of ${policy.witnesses.size}`,
				],
			]),
		].join("\n"),
	);
}

/** A table does not show that it was narrowed, and would pass for the whole register. */
function scopeText(scope: Scope): string {
	const limits = Object.entries(scope).map(([key, value]) => `--${key} ${value}`);
	return limits.length === 0 ? "the whole node" : `only ${limits.join(" ")}`;
}
