/** A privacy budget account, with its limits, current period and delegations. */
import type { FilterWeights } from "../accounting/filter.ts";
import type { DeliveryRules } from "./deliveries.ts";
import type { AccountKind, ChildrenRule, CompositionRule } from "./records.ts";
import { type TreeShape, Window, type WindowState } from "./window.ts";

export interface Limits {
	/** > 0. */
	readonly epsilon: number;
	/** In (0, 1). */
	readonly delta: number;
}

export interface Account {
	/** The account's name, or the job ID for a job's account. */
	readonly id: string;
	readonly kind: AccountKind;
	parent: string | undefined;
	limits: Limits;
	readonly composition: CompositionRule;
	readonly children: ChildrenRule;
	/** The reason for the freeze, if the account is frozen. */
	frozen: string | undefined;
	/** The ISO time from which charges are refused. */
	expiresAt: string | undefined;
	readonly renewEveryDays: number | undefined;
	/** Set on an account that the node opened automatically, until a privacy officer configures it. */
	provisional?: true | undefined;
	/** Set on a dataset's account once a dataset with a person column has been assigned to it. */
	unit?: "person" | undefined;
	/** Set on a dataset's account once it has a second delivery account. */
	deliveries?: DeliveryRules | undefined;
	readonly openedAt: string;
	period: Period;
	/** The odometer: everything ever charged under this account. Renewal does not reset it. */
	lifetime: Window;
	/** The odometer's counterparts of the period's `filterEpsilon` and `filterWeights`. */
	odometerEpsilon: number;
	readonly odometerWeights?: FilterWeights | undefined;
	/**
	 * Present if the limits are delegated from the parent. Holds the amounts that the parent's current period
	 * reserves for this account's earlier periods, in addition to its current limits.
	 */
	delegated: { earlierEpsilon: number; earlierDelta: number } | undefined;
	readonly analysts: Map<string, { epsilonLimit: number; window: Window }>;
}

/** The charges since the account was opened or last renewed. The limits apply to these. */
interface Period {
	/** Counted from 0. */
	readonly number: number;
	readonly startedAt: string;
	/** The ledger index of the period's first charge. */
	readonly firstCharge: number;
	/**
	 * The epsilon limit at the time of the first charge. It fixes the filter's weights, because choosing them
	 * after seeing outputs would invalidate the filter's proof.
	 */
	filterEpsilon: number;
	/** Absent in periods from older releases, which use `peaked`. */
	readonly filterWeights?: FilterWeights | undefined;
	/** What had been spent within a limit above the largest total, when that limit was lowered to it. */
	spentBeforeLowering?: number;
	/** The charges that count against the limits, excluding those under delegated accounts. */
	window: Window;
}

/** The state of an account as plain data. */
export interface AccountState extends Omit<Account, "period" | "lifetime" | "analysts"> {
	readonly period: Omit<Period, "window"> & { readonly window: WindowState };
	/** Undefined if it is the same as the period's window. */
	readonly lifetime: WindowState | undefined;
	readonly analysts: ReadonlyMap<string, { readonly epsilonLimit: number; readonly window: WindowState }>;
}

export function stateOfAccount(account: Account): AccountState {
	const { period, lifetime, analysts } = account;
	return {
		...account,
		period: { ...period, window: period.window.state },
		lifetime: lifetime === period.window ? undefined : lifetime.state,
		analysts: new Map(
			[...analysts].map(([analyst, { epsilonLimit, window }]) => [
				analyst,
				{ epsilonLimit, window: window.state },
			]),
		),
	};
}

export function accountOf(state: AccountState, shape: TreeShape): Account {
	const { period, lifetime, analysts } = state;
	const windowOf = (one: WindowState) => new Window(one.top, shape, one);
	const window = windowOf(period.window);
	return {
		...state,
		period: { ...period, window },
		lifetime: lifetime === undefined ? window : windowOf(lifetime),
		analysts: new Map(
			[...analysts].map(([analyst, limited]) => [
				analyst,
				{ epsilonLimit: limited.epsilonLimit, window: windowOf(limited.window) },
			]),
		),
	};
}

const DAY_MS = 86_400_000;

/** Returns the time of the next automatic renewal in ms since 1970, or undefined if there is none. */
export function periodEndsAt(account: Account): number | undefined {
	if (account.renewEveryDays === undefined) return undefined;
	return Date.parse(account.period.startedAt) + account.renewEveryDays * DAY_MS;
}

/** @param now ISO time */
export function isExpired(account: Account, now: string): boolean {
	return account.expiresAt !== undefined && Date.parse(account.expiresAt) <= Date.parse(now);
}

/** Returns the amount that a parent reserves for a delegated account, for its current and earlier periods. */
export function held(account: Account): { readonly epsilon: number; readonly delta: number } {
	const { delegated, limits } = account;
	if (delegated === undefined) return { epsilon: 0, delta: 0 };
	return {
		epsilon: limits.epsilon + delegated.earlierEpsilon,
		delta: limits.delta + delegated.earlierDelta,
	};
}

/**
 * Subtracts decimal amounts with a relative tolerance of 1e-12, so that taking 0.1 three times from 0.3
 * leaves exactly 0.
 */
export function leftOf(amount: number, taken: number): number {
	const left = amount - taken;
	return Math.abs(left) <= 1e-12 * amount ? 0 : left;
}

/** Rounds to 12 digits to remove binary representation error from a sum or difference of decimals. */
export function decimal(value: number): number {
	return Number(value.toPrecision(12));
}
