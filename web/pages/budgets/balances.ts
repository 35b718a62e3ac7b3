/** Derives each account's status and forecast from the budget ledger. */
import { formatWords } from "../../format.ts";
import type { ResultOf } from "../../rpc/types.ts";

export type Account = ResultOf<"budget.tree">["accounts"][number];
type ReportRow = ResultOf<"budget.report">["rows"][number];
type Budget = ResultOf<"budget.show">["budgets"][number];

/** Ordered from best to worst. */
const STANDINGS = ["open", "low", "used_up", "expired", "frozen"] as const;
export type Standing = (typeof STANDINGS)[number];

const LOW_SHARE = 0.8;
/** A budget rarely ends exactly at its limit: the last charge that fits leaves a small remainder. */
const USED_UP_SHARE = 0.99;

export interface Balance extends Account {
	/** The worst status of this account and its ancestors, because a charge must fit them all. */
	readonly standing: Standing;
	/** The account that has this status. */
	readonly limitedBy: string;
	readonly exhaustedAt: string | undefined;
	/** The ancestor whose limit is reached first; absent if it is this account's own. */
	readonly exhaustedIn?: string | undefined;
}

/** Returns the remaining epsilon. A dataset that grows is judged by its newest delivery. */
export function epsilonLeft(account: Account): number {
	return (account.deliveries?.at(-1) ?? account).epsilonRemaining;
}

/** Returns the fraction of the limit that is spent or reserved. */
export function shareUsed(account: Account): number {
	return 1 - epsilonLeft(account) / account.epsilon;
}

function standingOf(account: Account, nowMs: number): Standing {
	const isPast = (at: string | undefined) => at !== undefined && Date.parse(at) <= nowMs;
	if (account.frozen !== undefined) return "frozen";
	if (isPast(account.expiresAt)) return "expired";
	// The next charge begins a new period.
	if (isPast(account.period.endsAt)) return "open";
	const share = shareUsed(account);
	return share >= USED_UP_SHARE ? "used_up" : share >= LOW_SHARE ? "low" : "open";
}

/** @param accounts ordered with parents before their children */
export function balancesOf(
	accounts: readonly Account[],
	ends: ResultOf<"privacy.exhaustion">["accounts"],
	nowMs: number,
): Balance[] {
	const exhausted = new Map(ends.map((end) => [end.account, end]));
	const byName = new Map<string | undefined, Account>(accounts.map((one) => [one.account, one]));
	return accounts.map((account) => {
		let worst = { standing: standingOf(account, nowMs), limitedBy: account.account };
		for (
			let below = account, above = byName.get(below.parent);
			above;
			below = above, above = byName.get(above.parent)
		) {
			const standing = standingOf(above, nowMs);
			// Siblings' spending affects neither a reservation nor an account over disjoint individuals.
			const isApart = below.delegated || above.children === "disjoint";
			if (isApart && (standing === "low" || standing === "used_up")) continue;
			if (STANDINGS.indexOf(standing) > STANDINGS.indexOf(worst.standing))
				worst = { standing, limitedBy: above.account };
		}
		const end = exhausted.get(account.account);
		return { ...account, ...worst, exhaustedAt: end?.exhaustedAt, exhaustedIn: end?.limitedBy };
	});
}

/** The cost of one job or query on one dataset. */
export interface Expense
	extends Pick<ReportRow, "dataset" | "job" | "spender" | "purpose" | "unit" | "delta" | "lastAt"> {
	/** One epsilon per mechanism charged to each partition; infinite if there is no proven bound. */
	readonly epsilons: Readonly<Record<ReportRow["partition"], number[]>>;
}

/**
 * Groups report rows by job, newest first. Epsilons are never added, because their composition is less than
 * their sum.
 */
export function expensesOf(rows: readonly ReportRow[]): Expense[] {
	const expenses = new Map<string, Expense>();
	for (const row of rows.toSorted((a, b) => b.lastAt.localeCompare(a.lastAt))) {
		const key = `${row.dataset} ${row.job}`;
		const expense: Expense = expenses.get(key) ?? { ...row, epsilons: { train: [], heldOut: [] } };
		expense.epsilons[row.partition].push(row.epsilon ?? Number.POSITIVE_INFINITY);
		expenses.set(key, expense);
	}
	return [...expenses.values()];
}

/** Returns a dataset's spent epsilon over its current period, by ascending Unix time in milliseconds. */
export function courseOf({
	charges,
	period,
}: Pick<Budget, "charges" | "period">): Map<number, number | undefined> {
	return new Map(
		charges
			.filter(({ at, state }) => state !== "refunded" && at >= period.startedAt)
			.map(({ at, epsilonAfter }) => [Date.parse(at), epsilonAfter] as const)
			.sort(([a], [b]) => a - b),
	);
}

type End = Pick<Balance, "exhaustedAt" | "exhaustedIn" | "period">;

/**
 * Whether the budget is forecast to run out before it renews. Its renewal does not help if an ancestor is the
 * limit.
 */
export function runsOut({ exhaustedAt, exhaustedIn, period: { endsAt } }: End): boolean {
	if (exhaustedAt === undefined) return false;
	return exhaustedIn !== undefined || endsAt === undefined || exhaustedAt < endsAt;
}

/** Describes when the budget runs out. Returns undefined if there is no forecast. */
export function endText(end: End, nowMs: number): string | undefined {
	if (end.exhaustedAt === undefined) return undefined;
	if (!runsOut(end)) return "not before it renews";
	const days = Math.round((Date.parse(end.exhaustedAt) - nowMs) / 86_400_000);
	if (days < 2) return "any day now";
	if (days < 730) return `in ${days} days`;
	return days < 3650 ? `in ${Math.round(days / 365)} years` : "in over 10 years";
}

/** Journal record keys that are not useful to display. */
const INTERNAL = ["dealing", "weights", "provisional", "earlier"];

/** @param change as `budget.show` returns it: the record's type, a space, and its other fields as JSON */
export function changeText(change: string): string {
	const space = change.indexOf(" ");
	const { account = "", ...rest } = JSON.parse(change.slice(space));
	const details = Object.entries(rest)
		.filter(([key]) => !INTERNAL.includes(key))
		.map(([key, value]) => `${key.replace(/[A-Z]/g, " $&").toLowerCase()} ${value}`);
	return [`${formatWords(change.slice(0, space))} ${account}`.trim(), ...details].join(" · ");
}
