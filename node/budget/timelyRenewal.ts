/**
 * Renews budgets when their periods end. If only the next charge did, a spent budget would show as spent until then, and
 * every period would last until the first job after it.
 */
import { oneAtATime } from "../api/oneAtATime.ts";
import { accountsAbove } from "./accountPath.ts";
import type { Budgets } from "./budgets.ts";

const HOUR_MS = 3_600_000;

type Renewable = Pick<Budgets, "ledger" | "time" | "renewDue">;

/**
 * Renews what is due now and every hour, by the budget clock.
 * @returns a function that stops the renewals
 */
export function keepRenewing(budgets: Renewable, onFailed: (error: unknown) => void): () => Promise<void> {
	const inTurn = oneAtATime();
	const renew = () => inTurn(() => renewEndedPeriods(budgets)).catch(onFailed);
	void renew();

	const hourly = setInterval(renew, HOUR_MS).unref();
	return () => {
		clearInterval(hourly);
		return inTurn(() => {});
	};
}

async function renewEndedPeriods(budgets: Renewable): Promise<void> {
	for (const { id, kind } of budgets.ledger.accounts())
		if (kind === "dataset" && isWorthRenewing(budgets, id)) await budgets.renewDue(id);
}

/** The others are left to their next charge. */
function isWorthRenewing({ ledger, time }: Renewable, dataset: string): boolean {
	const due = ledger.dueRenewals(dataset, new Date(time.trustedMs).toISOString());
	// An unused account would only renew a provisional parent, whose other datasets would gain from that.
	if (!due.some((id) => ledger.totals.spent(id).epsilon > 0)) return false;
	// A delegated account would reserve its parent's budget for a period that may never be used.
	if (due.some((id) => ledger.account(id)?.delegated !== undefined)) return false;

	// A freeze keeps the ledger as it is, as after a restore.
	return accountsAbove(ledger, dataset).every(({ frozen }) => frozen === undefined);
}
