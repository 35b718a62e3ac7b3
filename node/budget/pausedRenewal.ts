/**
 * Tells the operator that budget renewal is paused. Only a person ends the pause. Members' clocks do not, because the
 * members are those whom a budget limits, and they can read this node's date and repeat it.
 */
import type { Logger } from "../logging/logger.ts";
import type { BudgetTime } from "./budgetClock.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Returns what is paused and the command that ends the pause, or undefined if the budget clock follows the date. */
export function pausedRenewalText({ wallMs, trustedMs, hasJumped }: BudgetTime): string | undefined {
	if (!hasJumped) return undefined;
	const days = Math.floor((wallMs - trustedMs) / DAY_MS);
	return `Budget renewal and schedules are paused, because the date is ${days} days past this node's last activity. If ${new Date(wallMs).toISOString().slice(0, 10)} is right, run \`althing budget clock --confirm\`.`;
}

/**
 * Logs a warning now and every hour, for as long as renewal is paused.
 * @returns a function that stops the warnings
 */
export function warnWhileRenewalIsPaused(time: () => BudgetTime, log: Pick<Logger, "warn">): () => void {
	const warn = () => {
		const text = pausedRenewalText(time());
		if (text !== undefined) log.warn({ code: "budget.clock_jumped" }, text);
	};
	warn();

	const hourly = setInterval(warn, HOUR_MS).unref();
	return () => clearInterval(hourly);
}
