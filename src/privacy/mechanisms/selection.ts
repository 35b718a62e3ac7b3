/**
 * Exact sampling of index i with probability proportional to multiplicity_i exp(-rate gap_i).
 *
 * A uniform 192-bit number is compared with integer bounds on the cumulative weights. With probability below
 * 2^-100 it falls between two bounds, and the sampler then draws more of its bits and tightens the bounds.
 * The outcome has exactly the stated distribution.
 *
 * Each item takes a few BigInt operations, plus one series for each new base-1024 digit of its gap. The
 * running time thus leaks the rough number and spread of distinct scores. Rejection sampling would leak more,
 * namely how concentrated they are. Run selections off the request path.
 */
import { countWhile } from "../../statistics/countWhile.ts";
import type { RandomWords } from "../samplers/randomWords.ts";
import type { Rational } from "../samplers/rational.ts";
import { type Bounds, ExponentialWeights } from "./exponentialWeights.ts";

const FIRST_BITS = 192;

export interface WeightedItems {
	/** The maximum score minus each item's score, as safe integers >= 0. */
	readonly gaps: Float64Array;
	/** The multiplicity of each item, as integers >= 0 that are not all zero. Defaults to 1 each. */
	readonly multiplicities?: Float64Array | undefined;
}

/** Selects at a fixed rate, caching the exponentials. */
export class ExactSelection {
	readonly #rate: Rational;
	readonly #weights: ExponentialWeights;

	/** @param rate >= 0 */
	constructor(rate: Rational) {
		this.#rate = rate;
		this.#weights = new ExponentialWeights(rate, FIRST_BITS);
	}

	select(items: WeightedItems, words: RandomWords): number {
		let uniform = 0n;
		let drawn = 0;
		let weights = this.#weights;
		for (let bits = FIRST_BITS; ; bits *= 2, weights = new ExponentialWeights(this.#rate, bits)) {
			for (; drawn < bits; drawn += 32) uniform = (uniform << 32n) | BigInt(words.word());
			const index = decide(cumulativeBounds(items, weights), uniform, BigInt(bits));
			if (index !== undefined) return index;
		}
	}
}

/** Returns bounds on the prefix sums of the weights, starting with the empty sum. */
function cumulativeBounds({ gaps, multiplicities }: WeightedItems, weights: ExponentialWeights): Bounds[] {
	let low = 0n;
	let high = 0n;
	const sums: Bounds[] = [{ low, high }];
	for (const [i, gap] of gaps.entries()) {
		const weight = weights.at(gap);
		const times = BigInt(multiplicities?.[i] ?? 1);
		low += weight.low * times;
		high += weight.high * times;
		sums.push({ low, high });
	}
	return sums;
}

/**
 * Returns the index i with C_(i-1) <= U C_n < C_i for all U in [uniform, uniform + 1) / 2^bits, or undefined
 * if the bounds do not determine it.
 */
function decide(sums: readonly Bounds[], uniform: bigint, bits: bigint): number | undefined {
	const total = sums.at(-1)!;
	const most = (uniform + 1n) * total.high;
	// Binary search for the first lower bound that certainly exceeds U C_n.
	const low = countWhile(sums.length - 1, (at) => sums[at + 1]!.low << bits < most);
	if (low === sums.length - 1) return undefined;
	return sums[low]!.high << bits <= uniform * total.low ? low : undefined;
}
