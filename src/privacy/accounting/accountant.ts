/**
 * The tight accountant, which returns the best proven bound of all accountants that support an event. It uses
 * the privacy loss distribution (PLD) for parts with a dominating pair and Renyi DP (RDP) for the rest.
 *
 * These bounds hold only for parameters that were fixed before the data was read. For adaptive choices, use
 * `filter.ts`.
 */
import { AlthingError } from "#crypto/error.ts";
import { composed, type Leaf, leavesOf, type PrivacyEvent } from "./events.ts";
import {
	optimalCompositionDelta,
	optimalCompositionEpsilon,
	type RepeatedGuarantee,
} from "./optimalComposition.ts";
import { pldDelta, pldEpsilon } from "./pld/index.ts";
import { countedPairs } from "./pld/mechanisms.ts";
import { deltaFromRdp, epsilonFromRdp, rdpOf, requireDelta, requireEpsilon } from "./rdp.ts";
import { zcdpDelta, zcdpEpsilon } from "./zcdp.ts";

/** Proven bounds on an epsilon or a delta. `upper` is the guarantee. */
export interface Bounds {
	/** A lower bound for the worst mechanism that the event describes, or 0 if none is known. */
	readonly lower: number;
	readonly upper: number;
	/** The accountant that produced `upper`: "pld", "rdp", "zcdp", "optimal" or "pld+rdp". */
	readonly method: string;
}

/** If the PLD bounds are within this ratio, no other accountant can improve on them noticeably. */
const CLOSE = 1.01;

/** Below this delta, the PLD accountant would need an ever larger grid. */
const NEGLIGIBLE_DELTA = 1e-30;

/** A relative margin for rounding in the optimal composition theorem, up to `MAX_OPTIMAL` mechanisms. */
const OPTIMAL_ROUNDING = 1e-9;
const MAX_OPTIMAL = 1e5;

/** The fractions of delta or epsilon to try for the parts that have only RDP bounds. */
const DELTA_SHARES = [0.01, 0.1, 0.5];
const EPSILON_SHARES = [0.25, 0.5, 0.75];

/**
 * Bounds the smallest epsilon for which the event is (epsilon, delta)-DP.
 * @param delta in (0, 1)
 * @throws AlthingError `privacy.bad_delta`, or `privacy.unsupported_event` if no accountant supports a part
 */
export function epsilonBounds(event: PrivacyEvent, delta: number): Bounds {
	requireDelta(delta);
	return bestOf(event, {
		most: Number.POSITIVE_INFINITY,
		optimal: (repeated) => optimalCompositionEpsilon(repeated, delta),
		tight: (part) => pldEpsilon(part, delta),
		renyi: (part) => renyiEpsilon(part, delta),
		split: (tight, renyi) =>
			DELTA_SHARES.map(
				(share) => pldEpsilon(tight, delta * (1 - share)).upper + renyiEpsilon(renyi, delta * share).upper,
			),
	});
}

/**
 * Bounds the smallest delta for which the event is (epsilon, delta)-DP.
 * @param epsilon >= 0 and finite
 * @throws AlthingError `privacy.bad_epsilon`, or `privacy.unsupported_event` if no accountant supports a part
 */
export function deltaBounds(event: PrivacyEvent, epsilon: number): Bounds {
	requireEpsilon(epsilon);
	return bestOf(event, {
		most: 1,
		optimal: (repeated) => optimalCompositionDelta(repeated, epsilon),
		tight: (part) => tightDelta(part, epsilon),
		renyi: (part) => renyiDelta(part, epsilon),
		split: (tight, renyi) =>
			EPSILON_SHARES.map(
				(share) => tightDelta(tight, epsilon * (1 - share)).upper + renyiDelta(renyi, epsilon * share).upper,
			),
	});
}

/** Bounds delta with the PLD accountant, unless RDP already shows that it is negligible. */
function tightDelta(event: PrivacyEvent, epsilon: number): { lower: number; upper: number } {
	const renyi = ifSupported(() => renyiDelta(event, epsilon));
	if (renyi !== undefined && renyi.upper < NEGLIGIBLE_DELTA) return { lower: 0, upper: renyi.upper };
	return pldDelta(event, epsilon);
}

/** One query, for epsilon or for delta, in the form that each accountant needs. */
interface Query {
	/** The trivial upper bound. */
	readonly most: number;
	readonly optimal: (repeated: RepeatedGuarantee) => number;
	readonly tight: (event: PrivacyEvent) => { readonly lower: number; readonly upper: number };
	readonly renyi: (event: PrivacyEvent) => Upper;
	/** Returns upper bounds by basic composition of the two parts (Dwork et al. 2006), one for each split. */
	readonly split: (tight: PrivacyEvent, renyi: PrivacyEvent) => readonly number[];
}

interface Upper {
	readonly upper: number;
	readonly method: string;
}

function bestOf(event: PrivacyEvent, query: Query): Bounds {
	const parts = leavesOf(event, 1);
	const repeated = asRepeatedPure(parts);
	if (repeated !== undefined) {
		const exact = query.optimal(repeated);
		return {
			lower: exact * (1 - OPTIMAL_ROUNDING),
			upper: Math.min(query.most, exact * (1 + OPTIMAL_ROUNDING)),
			method: "optimal",
		};
	}
	const tightParts: PrivacyEvent[] = [];
	const otherParts: PrivacyEvent[] = [];
	for (const part of parts) {
		const isTight = !isOnlyDominated(part) && hasDominatingPair(part);
		(isTight ? tightParts : otherParts).push(part);
	}
	const tight = composed(...tightParts);
	const others = composed(...otherParts);
	// The tight parts alone give a lower bound for the whole event.
	const { lower, upper } = query.tight(tight);
	if (otherParts.length === 0 && upper <= CLOSE * lower) return { lower, upper, method: "pld" };
	const candidates: Upper[] = [];
	const whole = ifSupported(() => query.renyi(event));
	if (whole !== undefined) candidates.push(whole);
	if (otherParts.length === 0) candidates.push({ upper, method: "pld" });
	else if (hasDominatingPair(event)) {
		candidates.push({ upper: query.tight(event).upper, method: "pld" });
	}
	if (tightParts.length > 0 && otherParts.length > 0) {
		const uppers = ifSupported(() => query.split(tight, others)) ?? [];
		candidates.push(...uppers.map((one) => ({ upper: one, method: "pld+rdp" })));
	}
	// Some part is unsupported. The RDP accountant throws an error that names it.
	if (candidates.length === 0) candidates.push(query.renyi(others));
	const best = candidates.reduce((least, one) => (one.upper < least.upper ? one : least));
	return { lower, upper: Math.min(best.upper, query.most), method: best.method };
}

/** Returns the accountant's result, or undefined if it does not support the event. */
function ifSupported<Answer>(ask: () => Answer): Answer | undefined {
	try {
		return ask();
	} catch (error) {
		if (error instanceof AlthingError && error.code === "privacy.unsupported_event") return undefined;
		throw error;
	}
}

/** Whether the event's dominating pair is not attained by the mechanism, and so gives no lower bound. */
function isOnlyDominated(event: PrivacyEvent): boolean {
	if (event.kind === "selfComposed" || event.kind === "poissonSampled") return isOnlyDominated(event.event);
	return event.kind === "boundedRange" || event.kind === "permuteAndFlip";
}

/**
 * Returns the common guarantee if all parts are pure DP with the same epsilon, so that optimal composition
 * applies.
 */
function asRepeatedPure(parts: readonly Leaf[]): RepeatedGuarantee | undefined {
	let epsilon: number | undefined;
	let count = 0;
	for (const { event, count: times } of parts) {
		if (event.kind !== "pureDp" || (epsilon !== undefined && event.epsilon !== epsilon)) return undefined;
		epsilon = event.epsilon;
		count += times;
	}
	if (epsilon === undefined || count > MAX_OPTIMAL) return undefined;
	return { epsilon, count };
}

function hasDominatingPair(event: PrivacyEvent): boolean {
	return ifSupported(() => countedPairs(event)) !== undefined;
}

/**
 * Converts the RDP curve to epsilon. A zCDP event is converted at the best real order instead of a listed
 * one.
 */
function renyiEpsilon(event: PrivacyEvent, delta: number): Upper {
	const rho = rhoOf(event);
	if (rho !== undefined) return { upper: zcdpEpsilon(rho, delta), method: "zcdp" };
	return { upper: epsilonFromRdp(rdpOf(event), delta).epsilon, method: "rdp" };
}

function renyiDelta(event: PrivacyEvent, epsilon: number): Upper {
	const rho = rhoOf(event);
	if (rho !== undefined) return { upper: zcdpDelta(rho, epsilon), method: "zcdp" };
	return { upper: deltaFromRdp(rdpOf(event), epsilon).delta, method: "rdp" };
}

/** Returns the total rho if the event's RDP at every order a is rho a, and undefined otherwise. */
function rhoOf(event: PrivacyEvent): number | undefined {
	switch (event.kind) {
		case "gaussian":
			return 0.5 / event.noiseMultiplier ** 2;
		case "discreteGaussian":
			return 0.5 * (event.sensitivity / event.sigma) ** 2;
		case "zeroConcentrated":
			return event.rho;
		case "selfComposed": {
			const one = rhoOf(event.event);
			return one === undefined ? undefined : one * event.count;
		}
		case "composed": {
			let total = 0;
			for (const part of event.events) {
				const rho = rhoOf(part);
				if (rho === undefined) return undefined;
				total += rho;
			}
			return total;
		}
		default:
			return undefined;
	}
}
