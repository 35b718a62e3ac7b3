/** Measures privacy budget usage for metrics. Only the most used accounts are reported individually. */
import { setImmediate } from "node:timers/promises";
import { type Account, isExpired, periodEndsAt } from "../../src/privacy/budget/account.ts";
import { newestDelivery } from "../../src/privacy/budget/deliveries.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import type { Spent } from "../../src/privacy/budget/totals.ts";

export const LISTED_ACCOUNTS = 100;
/**
 * The shipped alert rules use the same thresholds. The last 1% of a budget is too little for a useful job.
 */
const LOW_RATIO = 0.8;
const SPENT_RATIO = 0.99;
/** The number of accounts read per event loop turn, so that a scrape does not delay a round. */
const ACCOUNTS_AT_ONCE = 50;

type AccountState = "open" | "low" | "spent" | "frozen" | "expired";

export interface AccountUse {
	readonly account: Account;
	readonly state: AccountState;
	readonly epsilonSpent: number;
	/** With `usedRatio` and `state`, of a grown dataset's newest delivery. */
	readonly epsilonRemaining: number;
	/** The fraction used, from 0 to 1, of the limit minus delegated epsilon. */
	readonly usedRatio: number;
}

export interface BudgetUse {
	/** The most used accounts that have not expired. */
	readonly listed: readonly AccountUse[];
	/** The used ratio of the most used unlisted account, or 0 if there is none. */
	readonly unlistedRatio: number;
	readonly counts: Readonly<Record<AccountState, number>>;
	/** The epsilon spent on each dataset. */
	readonly epsilonByDataset: Readonly<Record<string, number>>;
}

export class BudgetMeter {
	readonly #ledger: BudgetLedger;
	readonly #spent = new Map<string, Spent & { readonly newestEpsilon: number }>();
	#revision: number | undefined;

	constructor(ledger: BudgetLedger) {
		this.#ledger = ledger;
	}

	/**
	 * Reads budget use, excluding per-job accounts, which are meant to be used up.
	 * @param revision changes whenever the ledger may have changed. Epsilons are recomputed only then.
	 * @param nowMs the current time, for budget renewal and expiry
	 */
	async read(revision: number, nowMs: number): Promise<BudgetUse> {
		if (revision !== this.#revision) this.#spent.clear();
		this.#revision = revision;
		const counts = { open: 0, low: 0, spent: 0, frozen: 0, expired: 0 };
		const all = new Map<string, AccountUse>();
		for (const account of this.#ledger.accounts().filter(({ kind }) => kind !== "job")) {
			all.set(account.id, this.#useOf(account, nowMs));
			if (all.size % ACCOUNTS_AT_ONCE === 0) await setImmediate();
		}
		for (const { state } of all.values()) counts[state]++;
		const uses = [...all.values()].filter(({ state }) => state !== "expired");
		uses.sort((a, b) => b.usedRatio - a.usedRatio);
		return {
			listed: uses.slice(0, LISTED_ACCOUNTS),
			unlistedRatio: uses[LISTED_ACCOUNTS]?.usedRatio ?? 0,
			counts,
			epsilonByDataset: Object.fromEntries(
				[...this.#ledger.registrations].map(([name, { account }]) => [
					name,
					all.get(account)?.epsilonSpent ?? 0,
				]),
			),
		};
	}

	#spentOf(account: Account) {
		const spent = this.#ledger.totals.spent(account.id);
		const newest = account.deliveries
			? this.#ledger.totals.spent(account.id, newestDelivery(account))
			: spent;
		return { ...spent, newestEpsilon: newest.epsilon };
	}

	#useOf(account: Account, nowMs: number): AccountUse {
		const spent = this.#spent.getOrInsertComputed(account.id, () => this.#spentOf(account));
		// The ledger renews an account only with the next charge; an alert must not last until then.
		const isDue = (periodEndsAt(account) ?? Infinity) <= nowMs;
		const [epsilonSpent, used] = isDue ? [0, 0] : [spent.epsilon, spent.newestEpsilon];
		const available = account.limits.epsilon - spent.delegated.epsilon;
		const usedRatio = used === 0 ? 0 : Math.min(1, used / available);
		const epsilonRemaining = Math.max(0, available - used);
		const state = isExpired(account, new Date(nowMs).toISOString()) ? "expired" : stateOf(account, usedRatio);
		return { account, state, epsilonSpent, epsilonRemaining, usedRatio };
	}
}

function stateOf({ frozen }: Account, usedRatio: number): AccountState {
	if (frozen !== undefined) return "frozen";
	if (usedRatio >= SPENT_RATIO) return "spent";
	return usedRatio >= LOW_RATIO ? "low" : "open";
}
