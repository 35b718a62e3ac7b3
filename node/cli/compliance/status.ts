/** `althing compliance status|records` */
import { Argument, type Command, Option } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import { LAWS, type Law } from "../../../src/audit/declarations/laws.ts";
import type { Scope } from "../../../src/compliance/assessment.ts";
import { RECORD_KINDS, type RecordKind } from "../../api/compliance/recordKinds.ts";
import { parseTime } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind } from "../common/session.ts";
import { fields } from "../common/text.ts";
import { assessmentText, controlText } from "./statusText.ts";

export function registerStatus(compliance: Command, bind: Bind): void {
	bind<Scope & { law?: Law }>(
		compliance
			.command("status [control]")
			.description("where the controls stand, or one with its evidence; exit code 1 if a check failed")
			.addOption(new Option("--law <law>", "of one law alone").choices(LAWS))
			.option("--job <job>", "for one job")
			.option("--account <account>", "for a data set, or an account with all below it")
			.option("--federation <federation>", "for the jobs of a federation")
			.option("--from <time>", "from this time on", parseTime)
			.option("--to <time>", "before this time", parseTime),
		async ({ client, out }, [id], { law, job, account, federation, from, to }) => {
			const asked = { laws: law && [law], job, account, federation, from, to };
			const assessment = await (await client()).call("compliance.status", asked);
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
			.description("print the records that the node keeps; with --json, one on each line")
			.addArgument(new Argument("<kind>").choices(RECORD_KINDS))
			.option("--job <job>", "of one job"),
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
