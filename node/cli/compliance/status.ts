/** `althing compliance status|records`: prints the state of the controls and the records behind them. */
import { Argument, type Command, Option } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { LAWS, type Law } from "#src/audit/declarations/laws.ts";
import type { Scope } from "#src/compliance/assessment.ts";
import { RECORD_KINDS, type RecordKind } from "../../api/compliance/recordKinds.ts";
import { parseTime } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind } from "../common/session.ts";
import { fields } from "../common/text.ts";
import { withCheckProgress } from "./checkProgress.ts";
import { assessmentText, controlText } from "./statusText.ts";

export function registerStatus(compliance: Command, bind: Bind): void {
	bind<Scope & { law?: Law }>(
		compliance
			.command("status [control]")
			.description(
				"show the status of all compliance controls, or of one with its evidence; exit code 1 if a check failed",
			)
			.addOption(new Option("--law <law>", "limit to one law").choices(LAWS))
			.option("--job <job>", "limit to one job")
			.option("--account <account>", "limit to a dataset, or to an account and its descendants")
			.option("--federation <federation>", "limit to one federation's jobs")
			.option("--from <time>", "start of the period", parseTime)
			.option("--to <time>", "end of the period (exclusive)", parseTime),
		async ({ client, out }, [id], { law, job, account, federation, from, to }) => {
			const asked = { laws: law && [law], job, account, federation, from, to };
			const node = await client();
			const assessment = await withCheckProgress(
				node,
				out,
				["controls"],
				node.call("compliance.status", asked),
			);
			const shown = assessment.laws
				.flatMap(({ controls }) => controls)
				.filter((control) => id === undefined || control.id === id.toUpperCase());
			if (shown[0] === undefined)
				throw new AlthingError(
					"compliance.control_not_found",
					`There is no control ${id}${law ? ` of ${law}` : ""}. \`althing compliance status\` lists them.`,
				);
			if (id === undefined) out.result(assessment, (value) => assessmentText(value, out.colors.bold));
			else out.result(shown[0], controlText);
			return shown.some(({ state }) => state === "check_failed") ? exitCodes.failed : exitCodes.ok;
		},
	);

	bind<{ job?: string }>(
		compliance
			.command("records")
			.description("print the node's compliance records; with --json, one per line")
			.addArgument(new Argument("<kind>").choices(RECORD_KINDS))
			.option("--job <job>", "limit to one job"),
		async ({ client, out }, [kind], { job }) => {
			const node = await client();
			let after: string | undefined;
			do {
				const page = await node.call("compliance.records", {
					kind: kind as RecordKind,
					job,
					after,
					limit: 1000,
				});
				if (page.records.length === 0) out.note("No records.");
				for (const record of page.records) out.line(record, recordText);
				after = page.next;
			} while (after !== undefined);
		},
	);
}

function recordText(record: object): string {
	const cellOf = (value: unknown) =>
		typeof value === "string" || value === null ? value : JSON.stringify(value);
	return `${fields(Object.entries(record).map(([key, value]) => [key, cellOf(value)]))}\n`;
}
