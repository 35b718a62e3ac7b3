/** Budget reports, which combine charges with the executions that they paid for. */
import type { ChargeView } from "../../src/privacy/budget/charges.ts";
import { mechanismOf, passes, type ReportRow, reportRows } from "../../src/privacy/budget/report.ts";
import type { BudgetReport, BudgetReportQuery } from "../api/data/budget.ts";
import type { MechanismExecution, Store } from "../store/index.ts";
import { finite } from "./accountView.ts";
import type { Budgets } from "./budgets.ts";

/** Summarizes the charges that match a query. Each row's epsilon comes from the tight accountant. */
export async function reportOf(
	budgets: Budgets,
	store: Pick<Store, "mechanismExecutions">,
	query: BudgetReportQuery,
): Promise<BudgetReport> {
	const { ledger } = budgets;
	const { account, job, latestJobs, ...filter } = query;
	const asked = ledger
		.history(account)
		.filter((charge) => (job === undefined || charge.jobId.startsWith(job)) && passes(charge, filter));
	const charges = latestJobs === undefined ? asked : ofLatestJobs(asked, latestJobs);
	const deltaOf = (dataset: string): number => ledger.account(dataset)?.limits.delta ?? 0;
	const executed = new Map<string, MechanismExecution[]>();
	for (const charge of charges) {
		const execution = await store.mechanismExecutions.get(charge.chargeId);
		if (execution === undefined) continue;
		const key = keyOf({ ...charge, mechanism: mechanismOf(charge.event) });
		executed.getOrInsert(key, []).push(execution);
	}
	const rows: BudgetReport["rows"] = [];
	for (const row of reportRows(charges, filter, deltaOf))
		rows.push(await rowOf(budgets, row, executed.get(keyOf(row)) ?? []));
	const totals: BudgetReport["totals"] = [];
	for (const dataset of new Set(rows.map((row) => row.dataset))) {
		const { epsilon, method } = ledger.totals.spent(dataset);
		await budgets.answers(ledger.totals.periodQueries(dataset));
		totals.push({
			dataset,
			unit: ledger.totals.units(dataset).unit,
			epsilonSpent: finite(epsilon),
			method,
			epsilonPlanned: finite(ledger.totals.epsilonIfPlanned(dataset)),
			delta: deltaOf(dataset),
		});
	}
	return { rows, totals };
}

function ofLatestJobs(charges: readonly ChargeView[], count: number): ChargeView[] {
	const latestFirst = new Set(charges.map(({ jobId }) => jobId).reverse());
	const kept = new Set([...latestFirst].slice(0, count));
	return charges.filter(({ jobId }) => kept.has(jobId));
}

async function rowOf(
	budgets: Budgets,
	row: ReportRow,
	executions: readonly MechanismExecution[],
): Promise<BudgetReport["rows"][number]> {
	const { tightQuery, jobId: job, delta, ...rest } = row;
	const [answer] = tightQuery === undefined ? [] : await budgets.answers([tightQuery]);
	return {
		...rest,
		job,
		epsilon: tightQuery === undefined ? 0 : finite(answer?.epsilon ?? Number.POSITIVE_INFINITY),
		method: answer?.method ?? "none",
		delta,
		executions: executions.length,
		durationMs: executions.reduce((sum, { durationMs }) => sum + durationMs, 0),
		metrics: executions.at(-1)?.utilityMetrics ?? {},
	};
}

function keyOf(row: Pick<ReportRow, "dataset" | "jobId" | "mechanism" | "partition">): string {
	return [row.dataset, row.jobId, row.mechanism, row.partition].join("\u0000");
}
