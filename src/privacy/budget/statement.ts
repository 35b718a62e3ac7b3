/** The epsilon that a ledger states for losses, and by which theorem. */
import { epsilonBounds } from "../accounting/accountant.ts";
import type { PrivacyEvent } from "../accounting/events.ts";
import { type FilterLimits, type FilterWeights, RdpFilter } from "../accounting/filter.ts";
import { repeatedStepEpsilon } from "../accounting/pld/repeatedStep.ts";
import { epsilonFromRdp } from "../accounting/rdp.ts";
import type { Limits } from "./account.ts";
import type { Loss } from "./loss.ts";
import { eventKey } from "./spending.ts";

/** A question to the tight accountant: epsilon of an event at a delta. It may take tens of milliseconds. */
export interface TightQuestion {
	readonly event: PrivacyEvent;
	/** In (0, 1). */
	readonly delta: number;
	/** Set where the question comes again after every round: the least limit that its answer is compared with. */
	readonly epsilonLimit?: number;
}

/** From this share of a limit on, only the computation that sized the noise is sure to stay within it. */
const NEAR_LIMIT = 0.999;

const filters = new Map<string, RdpFilter>();
const MAXIMUM_FILTERS = 4096;
const MAXIMUM_ANSWERS = 1024;

/** One filter for each pair of limits: building its weights costs more than using them. */
/** Its weights take longer to make than to use: they are kept. */
export function filterFor(limits: FilterLimits): RdpFilter {
	const key = `${limits.epsilonLimit}/${limits.deltaLimit}/${limits.weights}`;
	let filter = filters.get(key);
	if (filter === undefined) {
		filter = new RdpFilter(limits);
		if (filters.size >= MAXIMUM_FILTERS) filters.clear();
		filters.set(key, filter);
	}
	return filter;
}

/**
 * Epsilon where every mechanism may have been chosen from the outputs before it.
 * @param limits epsilon: the one that the filter's weights derive from
 * @param weights where these lie
 * @returns Infinity where delta is used up by what is charged beside the curves
 */
export function adaptiveEpsilon(loss: Loss, { epsilon, delta }: Limits, weights?: FilterWeights): number {
	if (isNothing(loss)) return 0;
	if (!(delta > 0 && epsilon > 0)) return Number.POSITIVE_INFINITY;
	const filter = filterFor({ epsilonLimit: epsilon, deltaLimit: delta, weights });
	return loss.slackDelta <= filter.slackLimit ? keptEpsilon(filter, loss) : Number.POSITIVE_INFINITY;
}

/** What each filter last said of a loss: whoever lists all accounts finds nearly all of them unchanged. */
const lastStated = new WeakMap<
	RdpFilter,
	WeakMap<Loss, { readonly curve: Loss["curve"]; readonly epsilon: number }>
>();

function keptEpsilon(filter: RdpFilter, loss: Loss): number {
	if (!lastStated.has(filter)) lastStated.set(filter, new WeakMap());
	const byLoss = lastStated.get(filter)!;
	const { curve } = loss;
	const last = byLoss.get(loss);
	// Losses change in place: only an equal curve has the same epsilon.
	if (last?.curve.every((value, i) => value === curve[i])) return last.epsilon;
	const epsilon = filter.epsilonOf(curve);
	byLoss.set(loss, { curve: curve.slice(), epsilon });
	return epsilon;
}

/** Epsilon where all parameters were fixed beforehand: the best order may be picked afterwards. */
export function plannedEpsilon(loss: Loss, delta: number): number {
	if (isNothing(loss)) return 0;
	const left = delta - loss.slackDelta;
	return left > 0 ? epsilonFromRdp(loss.curve, left).epsilon : Number.POSITIVE_INFINITY;
}

/** An epsilon and how it is proven. */
export interface Stated {
	readonly epsilon: number;
	/** `rdp-filter` (adaptive), or the accountant of a planned composition: `rdp`, `pld`, ... */
	readonly method: string;
}

/** Answers of the tight accountant, kept: whoever can ask it elsewhere fills them in beforehand. */
export class TightBounds {
	readonly #known = new Map<string, Stated>();

	/** An upper bound on epsilon, if it is known already. */
	known(question: TightQuestion): Stated | undefined {
		return this.#known.get(keyOf(question));
	}

	/** @param answer a proven upper bound */
	learn(question: TightQuestion, answer: Stated): void {
		if (this.#known.size >= MAXIMUM_ANSWERS) this.#known.delete(this.#known.keys().next().value ?? "");
		this.#known.set(keyOf(question), answer);
	}

	/** The bound, computed here and now where it is not known. */
	answer(question: TightQuestion): Stated {
		const known = this.known(question);
		if (known !== undefined) return known;
		const answer = tightAnswer(question);
		this.learn(question, answer);
		return answer;
	}
}

/** The best proven bound on epsilon where all parameters were fixed beforehand; may take tens of milliseconds. */
export function tightAnswer({ event, delta, epsilonLimit }: TightQuestion): Stated {
	if (epsilonLimit !== undefined) {
		const epsilon = repeatedStepEpsilon(event, delta);
		if (epsilon !== undefined && epsilon < NEAR_LIMIT * epsilonLimit) return { epsilon, method: "pld" };
	}
	const { upper, method } = epsilonBounds(event, delta);
	return { epsilon: upper, method };
}

function keyOf({ event, delta }: TightQuestion): string {
	return `${delta}/${eventKey(event)}`;
}

function isNothing(loss: Loss): boolean {
	return loss.slackDelta === 0 && loss.curve.every((value) => value === 0);
}
