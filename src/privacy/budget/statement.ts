/**
 * Converts summed losses to the epsilon that the ledger reports, using the filter, the RDP bound or the tight
 * accountant.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { epsilonBounds } from "../accounting/accountant.ts";
import type { PrivacyEvent } from "../accounting/events.ts";
import { type FilterLimits, type FilterWeights, RdpFilter } from "../accounting/filter.ts";
import { repeatedStepEpsilon } from "../accounting/pld/repeatedStep.ts";
import { epsilonFromRdp } from "../accounting/rdp.ts";
import type { Limits } from "./account.ts";
import type { Loss } from "./loss.ts";
import { eventKey } from "./spending.ts";

/** A query for the tight accountant: the epsilon of an event at a delta. It may take tens of milliseconds. */
export interface TightQuery {
	readonly event: PrivacyEvent;
	/** In (0, 1). */
	readonly delta: number;
	/** Set for queries that repeat after every round: the smallest limit that the result is compared with. */
	readonly epsilonLimit?: number;
}

/** Above this fraction of a limit, only the computation used for calibration is certain to stay within it. */
const NEAR_LIMIT = 0.999;

const MAXIMUM_FILTERS = 4096;
const filters = new BoundedMap<string, RdpFilter>(MAXIMUM_FILTERS);
const MAXIMUM_ANSWERS = 1024;

/**
 * Returns the filter for these limits. Filters are cached, because computing the weights costs more than
 * using them.
 */
export function filterFor(limits: FilterLimits): RdpFilter {
	const key = `${limits.epsilonLimit}/${limits.deltaLimit}/${limits.weights}`;
	return filters.getOrInsertComputed(key, () => new RdpFilter(limits));
}

/**
 * Returns epsilon under fully adaptive composition.
 * @param limits its epsilon is the one that the filter's weights derive from
 * @param weights the shape of those weights
 * @returns Infinity if the slack exceeds its share of delta
 */
export function adaptiveEpsilon(loss: Loss, { epsilon, delta }: Limits, weights?: FilterWeights): number {
	if (isNothing(loss)) return 0;
	if (!(delta > 0 && epsilon > 0)) return Number.POSITIVE_INFINITY;
	const filter = filterFor({ epsilonLimit: epsilon, deltaLimit: delta, weights });
	return loss.slackDelta <= filter.slackLimit ? keptEpsilon(filter, loss) : Number.POSITIVE_INFINITY;
}

/** Each filter's last result for a loss. Most accounts are unchanged between two listings. */
const lastStated = new WeakMap<
	RdpFilter,
	WeakMap<Loss, { readonly curve: Loss["curve"]; readonly epsilon: number }>
>();

function keptEpsilon(filter: RdpFilter, loss: Loss): number {
	const byLoss = lastStated.getOrInsertComputed(filter, () => new WeakMap());
	const { curve } = loss;
	const last = byLoss.get(loss);
	// Losses are updated in place, so the cached result is valid only for an equal curve.
	if (last?.curve.every((value, i) => value === curve[i])) return last.epsilon;
	const epsilon = filter.epsilonOf(curve);
	byLoss.set(loss, { curve: curve.slice(), epsilon });
	return epsilon;
}

/** Returns epsilon for parameters fixed in advance, which allows choosing the best RDP order afterward. */
export function plannedEpsilon(loss: Loss, delta: number): number {
	if (isNothing(loss)) return 0;
	const left = delta - loss.slackDelta;
	return left > 0 ? epsilonFromRdp(loss.curve, left).epsilon : Number.POSITIVE_INFINITY;
}

/** An epsilon and the method that proves it. */
export interface Stated {
	readonly epsilon: number;
	/** `rdp-filter` for adaptive composition, or the accountant of a planned one, such as `rdp` or `pld`. */
	readonly method: string;
}

/** A cache of the tight accountant's results. Callers can fill it in advance from a worker thread. */
export class TightBounds {
	readonly #known = new BoundedMap<string, Stated>(MAXIMUM_ANSWERS);

	/** Returns the cached upper bound on epsilon, if there is one. */
	known(query: TightQuery): Stated | undefined {
		return this.#known.get(keyOf(query));
	}

	/** @param answer a proven upper bound */
	learn(query: TightQuery, answer: Stated): void {
		this.#known.set(keyOf(query), answer);
	}

	/** Returns the bound, computing it synchronously on a cache miss. */
	answer(query: TightQuery): Stated {
		const known = this.known(query);
		if (known !== undefined) return known;
		const answer = tightAnswer(query);
		this.learn(query, answer);
		return answer;
	}
}

/**
 * Returns the best proven bound on epsilon for parameters fixed in advance. May take tens of milliseconds.
 */
export function tightAnswer({ event, delta, epsilonLimit }: TightQuery): Stated {
	if (epsilonLimit !== undefined) {
		const epsilon = repeatedStepEpsilon(event, delta);
		if (epsilon !== undefined && epsilon < NEAR_LIMIT * epsilonLimit) return { epsilon, method: "pld" };
	}
	const { upper, method } = epsilonBounds(event, delta);
	return { epsilon: upper, method };
}

function keyOf({ event, delta }: TightQuery): string {
	return `${delta}/${eventKey(event)}`;
}

function isNothing(loss: Loss): boolean {
	return loss.slackDelta === 0 && loss.curve.every((value) => value === 0);
}
