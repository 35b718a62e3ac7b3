/**
 * Exact Bernoulli(p) sampling by geometric skips. A pass over N records for K rounds needs N K coins, of
 * which few succeed, so the sampler draws the number of failures before each success.
 * Here p = m / 2^53 with m = floor(q 2^53), as in poissonSampling.ts. The number of failures G has P(G >= j)
 * = (1 - p)^j, a rational with denominator 2^(53 j). A uniform number is compared with these thresholds on
 * its first 53 bits, and on a tie with as many bits as the largest denominator requires. A run of failures
 * beyond the table restarts the draw, which is exact because the geometric distribution is memoryless.
 */
import { AlthingError } from "#crypto/error.ts";
import { RandomWords } from "../../privacy/samplers/randomWords.ts";

const UNIT = 2n ** 53n;
const MAX_SPAN = 4096;

export class GeometricSkips {
	#words: RandomWords;
	/** 2^53 (1 - p). */
	readonly #failure: bigint;
	/** The number of failures that the table covers. */
	readonly #span: number;
	/** floor((1 - p)^j 2^53) for j = 1 .. span, descending. */
	readonly #thresholds: Float64Array;

	/**
	 * @param probability q in (0, 1]
	 * @param words the source of randomness; defaults to the system CSPRNG
	 * @throws AlthingError `data.bad_sampling`
	 */
	constructor(probability: number, words: RandomWords = new RandomWords()) {
		if (!(probability > 0 && probability <= 1)) {
			throw new AlthingError(
				"data.bad_sampling",
				`Poisson sampling needs a probability in (0, 1], not ${probability}.`,
			);
		}
		this.#words = words;
		this.#failure = UNIT - BigInt(Math.floor(probability * 2 ** 53));
		this.#span = Math.max(1, Math.min(MAX_SPAN, Math.ceil(3 / probability)));
		this.#thresholds = new Float64Array(this.#span);
		let power = this.#failure;
		for (let j = 1; j <= this.#span; j++) {
			this.#thresholds[j - 1] = Number(power >> BigInt(53 * (j - 1)));
			power *= this.#failure;
		}
	}

	/**
	 * Returns the number of failures before the next success, or a number of at least `limit` if all remaining
	 * coins fail.
	 * @param limit the number of coins left
	 */
	next(limit: number): number {
		if (this.#failure === UNIT) return limit;
		let failures = 0;
		while (failures < limit) {
			const drawn = this.#draw();
			failures += drawn;
			if (drawn < this.#span) break;
		}
		return failures;
	}

	/** Continues with another source of randomness, which saves computing the table again. */
	drawFrom(words: RandomWords): void {
		this.#words = words;
	}

	/** min(G, span). */
	#draw(): number {
		const uniform = this.#words.word53();
		// Count the thresholds above the sample. The list is in descending order.
		let low = 0;
		let high = this.#span;
		while (low < high) {
			const middle = (low + high) >> 1;
			if (this.#thresholds[middle]! > uniform) low = middle + 1;
			else high = middle;
		}
		return low < this.#span && this.#thresholds[low] === uniform ? this.#settle(uniform, low) : low;
	}

	/**
	 * Resolves a tie between the first 53 bits and a threshold, which happens about once in 2^53 / span draws.
	 */
	#settle(leading: number, certain: number): number {
		const span = this.#span;
		const bits = BigInt(53 * (span - 1));
		const uniform = (BigInt(leading) << bits) | (bits === 0n ? 0n : this.#words.below(1n << bits));
		let failures = certain;
		while (
			failures < span &&
			uniform < (this.#failure ** BigInt(failures + 1)) << BigInt(53 * (span - failures - 1))
		)
			failures++;
		return failures;
	}
}
