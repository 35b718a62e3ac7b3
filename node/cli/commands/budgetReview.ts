/** `althing budget report|clock|audit`: reports charges and reconciles them with the journal. */

import { type Command, Option } from "commander";
import { unitText } from "#src/privacy/budget/unitText.ts";
import type { BudgetAudit, BudgetReport } from "../../api/data/budget.ts";
import { parseTime } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { csvText, fields, figure, printable, shortId, table, timeText } from "../common/text.ts";
import { withCheckProgress } from "../compliance/checkProgress.ts";

interface ReportOptions {
	readonly account?: string;
	readonly job?: string;
	readonly mechanism?: string;
	readonly since?: string;
	readonly until?: string;
	readonly csv?: true;
}

const AT_BUDGET_DELTA =
	"EPSILON is computed at the budget's delta, so it differs from the epsilon of a job that uses another delta.";

export function registerBudgetReview(budget: Command, bind: Bind): void {
	bind<ReportOptions>(
		budget
			.command("report")
			.description("summarize privacy spending by dataset, job, mechanism and data partition")
			.option("--account <account>", "include only this account and its descendants")
			.option("--job <id>", "include only this job, by ID or ID prefix")
			.option("--mechanism <name>", "include only this mechanism, e.g. gaussian")
			.option("--since <time>", "include only charges since this time, e.g. 2026-01-01", parseTime)
			.option("--until <time>", "include only charges before this time", parseTime)
			.addOption(new Option("--csv", "print the rows as CSV")),
		async ({ client, out }, _arguments, { csv, ...query }) => {
			const report = await (await client()).call("budget.report", query);
			out.result(report, (value) => (csv === true ? csvOf(value) : reportText(value, out)));
		},
	);

	bind<{ confirm?: true }>(
		budget
			.command("clock")
			.description("show the time used for budget renewals and whether the system clock has jumped")
			.option("--confirm", "confirm that the system clock is correct"),
		async ({ client, out }, _arguments, { confirm }) => {
			const read = await (await client()).call(confirm ? "budget.confirmClock" : "budget.clock", {});
			out.result(read, ({ clock, trusted, jumped }) =>
				fields([
					["clock", clock],
					["trusted time", trusted],
					...(jumped
						? ([["next step", "if the clock is correct, run this command with --confirm"]] as [
								string,
								string,
							][])
						: []),
				]),
			);
		},
	);

	bind(
		budget
			.command("audit")
			.description(
				"check the budget ledger against the node's journal, to verify that every recorded execution was charged; exit code 1 on a mismatch",
			),
		async ({ client, out }) => {
			const node = await client();
			const audit = await withCheckProgress(node, out, ["ledger"], node.call("budget.audit", {}));
			out.result(audit, auditText);
			return audit.differences.length === 0 ? exitCodes.ok : exitCodes.failed;
		},
	);
}

function reportText({ rows, totals }: BudgetReport, out: Output): string {
	const jobs = [...Map.groupBy(rows, ({ dataset, job }) => `${dataset} ${job}`).values()];
	const spenders = table(
		["SPENT BY", "FOR", "DATASET", "JOB", "LAST CHARGE"],
		jobs.map((charged) => {
			const [{ spender, purpose, dataset, job, lastAt } = charged[0]!] = charged.toSorted((a, b) =>
				b.lastAt.localeCompare(a.lastAt),
			);
			return [spender, purpose, dataset, shortId(job), timeText(lastAt)];
		}),
		"",
		out.colors.bold,
	);
	const charges = table(
		["DATASET", "JOB", "MECHANISM", "PART", "CHARGES", "RELEASED", "REFUNDED", "EPSILON", "DELTA", "UNIT"],
		rows.map((row) => [
			row.dataset,
			shortId(row.job),
			row.mechanism,
			row.partition,
			row.charges,
			row.released,
			row.refunded,
			figure(row.epsilon) ?? "unbounded",
			row.delta,
			row.unit,
		]),
		"Nothing was charged.",
		out.colors.bold,
	);
	const sums = totals.map(
		({ dataset, unit, epsilonSpent, method, epsilonPlanned, delta }) =>
			`${dataset}: epsilon ${figure(epsilonSpent) ?? "unbounded"} by ${method} in this period, ${figure(epsilonPlanned) ?? "unbounded"} if every charge had been fixed in advance, at delta ${delta}, ${unitText({ unit })}`,
	);
	if (rows.length === 0) return charges;
	return [spenders, `${charges}\n${AT_BUDGET_DELTA}`, ...sums.map(printable)].join("\n\n");
}

const COLUMNS = [
	"dataset",
	"job",
	"mechanism",
	"partition",
	"charges",
	"released",
	"held",
	"refunded",
	"epsilon",
	"delta",
	"method",
	"executions",
	"durationMs",
	"firstAt",
	"lastAt",
	"spender",
	"purpose",
	"unit",
] as const;

/** Formats the report as CSV. An unbounded epsilon is an empty field. */
function csvOf({ rows }: BudgetReport): string {
	return csvText([COLUMNS, ...rows.map((row) => COLUMNS.map((column) => row[column]))]);
}

const WITHOUT_OUTCOME =
	"A charge without an outcome is for a round that has not finished, because its job is still running or has stopped, for example at an upgrade. It counts as spent.";

/** @param surplus how many more charges than executions there are */
function explainSurplus(surplus: number): string {
	if (surplus <= 0) return "";
	return ` Charges without an execution: ${surplus}. This is expected if a charge was refunded or wasted, if it has no outcome, or if it covers work that a restored node has no record of.`;
}

function auditText({
	charges,
	releases,
	deadAttempts,
	executions,
	differences,
	overdrawn,
	notices = [],
}: BudgetAudit): string {
	const counts = fields([
		["charges", charges.total],
		["released", charges.released],
		["refunded", charges.refunded],
		["wasted", charges.wasted],
		["without an outcome", charges.open],
		["certified releases", releases],
		["dead attempts", deadAttempts],
		["executions", executions],
	]);
	const verdict =
		differences.length === 0
			? `Every execution and release has a matching charge.${explainSurplus(charges.total - executions)}`
			: differences.map(({ code, message }) => printable(`${code}: ${message}`)).join("\n");
	const overdraft = overdrawn.length === 0 ? [] : [printable(`Over their limits: ${overdrawn.join(", ")}.`)];
	const open = charges.open === 0 ? [] : [WITHOUT_OUTCOME];
	return [counts, verdict, ...open, ...overdraft, ...notices.map((notice) => printable(notice))].join("\n\n");
}
