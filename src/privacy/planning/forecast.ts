/**
 * Forecasts a dataset's budget by composing future charges. Epsilon grows roughly with the square root of the
 * number of charges at first and faster later, so linear extrapolation would be wrong. Nothing here charges a
 * budget.
 */
import { AlthingError } from "#crypto/error.ts";
import { epsilonBounds } from "../accounting/accountant.ts";
import { composed, type PrivacyEvent, selfComposed } from "../accounting/events.ts";
import type { FilterWeights } from "../accounting/filter.ts";
import { rdpOf } from "../accounting/rdp.ts";
import { filterFor } from "../budget/statement.ts";

/** The accounting method: the privacy filter for `adaptive`, or the tight accountant for `planned`. */
type Composition = "adaptive" | "planned";

export interface BudgetState {
	readonly epsilonLimit: number;
	/** For `adaptive`, the epsilon limit at the first charge, which fixed the filter's weights. */
	readonly filterEpsilon: number;
	readonly filterWeights?: FilterWeights | undefined;
	/**
	 * For `adaptive`, the delta limit, from which the filter reserves the slack. For `planned`, the limit minus
	 * the slack.
	 */
	readonly delta: number;
	readonly composition: Composition;
	/** All unrefunded charges so far. */
	readonly charged: readonly TimedEvent[];
}

interface TimedEvent {
	/** Milliseconds since 1970. */
	readonly atMs: number;
	readonly event: PrivacyEvent;
	/** The number of identical charges at that time (default 1). */
	readonly count?: number;
}

export interface Forecast {
	readonly epsilonSpent: number;
	/** The number of charges in the lookback window. */
	readonly recentCharges: number;
	/**
	 * The time at which the budget runs out at the current rate. Absent without recent charges, or if it is
	 * beyond the horizon.
	 */
	readonly exhaustedAtMs?: number;
	/** The projected epsilon at future times, for plotting. */
	readonly course: readonly { readonly atMs: number; readonly epsilon: number }[];
}

const HOUR_MS = 3_600_000;
const COURSE_POINTS = 12;
/** The forecast horizon, in lookback windows. */
const HORIZON_WINDOWS = 1 << 16;

/** Returns the epsilon of the events under the account's accounting method. */
export function epsilonOfState(state: Omit<BudgetState, "charged">, events: readonly PrivacyEvent[]): number {
	if (events.length === 0) return 0;
	const event = composed(...grouped(events));
	if (state.composition === "planned") return epsilonBounds(event, state.delta).upper;
	const { filterEpsilon: epsilonLimit, filterWeights: weights, delta: deltaLimit } = state;
	const filter = filterFor({ epsilonLimit, deltaLimit, weights });
	return filter.epsilonOf(rdpOf(event));
}

/**
 * Forecasts when the budget runs out if the charges of the last `windowMs` keep repeating.
 * @param nowMs milliseconds since 1970
 * @param windowMs the lookback window, at least 1 hour
 * @throws AlthingError `privacy.bad_plan`
 */
export function forecast(state: BudgetState, nowMs: number, windowMs: number): Forecast {
	if (!(windowMs >= HOUR_MS)) {
		throw new AlthingError(
			"privacy.bad_plan",
			"The lookback window of a forecast must be at least one hour.",
		);
	}
	const past = state.charged.map(eventOf);
	const recent = state.charged.filter(({ atMs }) => atMs > nowMs - windowMs && atMs <= nowMs);
	const again = recent.map(eventOf);
	const recentCharges = recent.reduce((sum, { count = 1 }) => sum + count, 0);
	const after = (windows: number) =>
		epsilonOfState(state, [...past, ...again.map((event) => selfComposed(event, windows))]);
	const epsilonSpent = epsilonOfState(state, past);
	const result = { epsilonSpent, recentCharges };
	if (again.length === 0) return { ...result, course: [] };
	const windows = largestFitting((count) => after(count) <= state.epsilonLimit, HORIZON_WINDOWS);
	if (windows === undefined) return { ...result, course: courseOf(after, HORIZON_WINDOWS, nowMs, windowMs) };
	return {
		...result,
		// Assume that the charges are evenly spaced in the last, partial window.
		exhaustedAtMs: nowMs + windowMs * (windows + lastShare(state, [...past], again, windows)),
		course: courseOf(after, windows + 1, nowMs, windowMs),
	};
}

/** Returns the cost of `rounds` more runs of `event`. */
export function costOfMore(
	state: BudgetState,
	event: PrivacyEvent,
	rounds: number,
): { readonly before: number; readonly after: number; readonly cost: number; readonly fits: boolean } {
	const past = state.charged.map(eventOf);
	const before = epsilonOfState(state, past);
	const after = epsilonOfState(state, [...past, selfComposed(event, rounds)]);
	return { before, after, cost: Math.max(0, after - before), fits: after <= state.epsilonLimit };
}

/** Returns the maximum number of rounds of `event` that still fit, up to `most`. */
export function largestJob(state: BudgetState, event: PrivacyEvent, most = 10_000_000): number {
	const past = state.charged.map(eventOf);
	const fits = (rounds: number) =>
		epsilonOfState(state, [...past, selfComposed(event, rounds)]) <= state.epsilonLimit;
	return largestFitting(fits, most) ?? most;
}

function eventOf({ event, count = 1 }: TimedEvent): PrivacyEvent {
	return count === 1 ? event : selfComposed(event, count);
}

/** Returns the fraction of the next window's charges that still fit. */
function lastShare(
	state: BudgetState,
	past: readonly PrivacyEvent[],
	again: readonly PrivacyEvent[],
	windows: number,
): number {
	const whole = again.map((event) => selfComposed(event, windows));
	const fits = (charges: number) =>
		epsilonOfState(state, [...past, ...whole, ...again.slice(0, charges)]) <= state.epsilonLimit;
	return (largestFitting(fits, again.length) ?? again.length) / again.length;
}

function courseOf(
	after: (windows: number) => number,
	windows: number,
	nowMs: number,
	windowMs: number,
): { atMs: number; epsilon: number }[] {
	const points = new Set(
		Array.from({ length: COURSE_POINTS + 1 }, (_, i) => Math.round((windows * i) / COURSE_POINTS)),
	);
	return [...points].map((count) => ({ atMs: nowMs + count * windowMs, epsilon: after(count) }));
}

/**
 * Returns the largest count for which the monotone predicate `fits` holds, or undefined if it holds at
 * `most`.
 */
export function largestFitting(fits: (count: number) => boolean, most: number): number | undefined {
	let high = 1;
	while (high < most && fits(high)) high = Math.min(most, high * 2);
	if (fits(high)) return undefined;
	let low = 0;
	while (high - low > 1) {
		const middle = Math.floor((low + high) / 2);
		if (fits(middle)) low = middle;
		else high = middle;
	}
	return low;
}

/** Groups equal events, because an accountant's running time depends on the number of distinct ones. */
function grouped(events: readonly PrivacyEvent[]): PrivacyEvent[] {
	const groups = new Map<string, { event: PrivacyEvent; count: number }>();
	for (const one of events) {
		const [event, count] = one.kind === "selfComposed" ? [one.event, one.count] : [one, 1];
		const key = JSON.stringify(event);
		const known = groups.get(key);
		if (known === undefined) groups.set(key, { event, count });
		else known.count += count;
	}
	return [...groups.values()].map(({ event, count }) => selfComposed(event, count));
}
