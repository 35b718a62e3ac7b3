/** Finds the sums and differences of sets that cancel given rows, by Gauss and Jordan's elimination. */
import { randomBytes } from "#crypto/primitives/random.ts";
import { addScaled } from "#src/statistics/matrices.ts";
import { requireRoom } from "./limits.ts";

/** Weights are ratios of small integers, so anything less is rounding. */
export const ZERO = 1e-7;
/** A weight this small is not worth carrying through the other combinations. */
const NEGLIGIBLE = 1e-13;
/** A pivot may be this much smaller than the largest, if that keeps a set of the study on trial in the combination. */
const PIVOT_SHARE = 0.1;

/** There is one combination for each set, which starts as that set alone. It is free until a row takes it. */
export class Elimination {
	readonly #free: number[];
	/** For each set whose combination was taken, its weight in every combination. */
	readonly #taken: { readonly set: number; readonly weights: Float64Array }[] = [];
	/** A random mixture of the free combinations. If it cancels a row, they all do. */
	readonly #probe: Float64Array;

	constructor(sets: number) {
		this.#free = [...Array(sets).keys()];
		this.#probe = randomWeights(sets);
	}

	/**
	 * Whether the row is a linear combination of those that were added.
	 * @param places an odd number for each set that has the row
	 */
	spans(places: Uint8Array): boolean {
		return this.#free.length === 0 || Math.abs(this.#probed(places)) < ZERO * PIVOT_SHARE;
	}

	/**
	 * Makes one combination count the row once, and all others cancel it.
	 * @returns that combination, or undefined if the row is spanned already
	 * @throws AlthingError `study.trial_unfinished`
	 */
	add(places: Uint8Array): number | undefined {
		if (this.spans(places)) return undefined;
		const counts = new Float64Array(this.#probe.length);
		for (const set of this.#free) counts[set] = places[set]! & 1;
		for (const { set, weights } of this.#taken) if (places[set]! & 1) addScaled(counts, weights, 1);

		const largest = this.#free.reduce((most, set) => Math.max(most, Math.abs(counts[set]!)), 0);
		const at = this.#free.findIndex((set) => Math.abs(counts[set]!) > Math.max(ZERO, PIVOT_SHARE * largest));
		if (at < 0) return undefined;
		const [pivot] = this.#free.splice(at, 1) as [number];
		this.#taken.push({ set: pivot, weights: new Float64Array(counts.length).fill(1, pivot, pivot + 1) });
		requireRoom(this.#taken.length * counts.byteLength);

		const probed = this.#probed(places);
		for (const { set, weights } of this.#taken) {
			const weight = weights[pivot]! / counts[pivot]!;
			if (Math.abs(weight) > NEGLIGIBLE) addScaled(weights, counts, -weight);
			weights[pivot] = weight;
			this.#probe[set]! -= probed * weight;
		}
		return pivot;
	}

	/** Returns the sets of a combination that a row has taken, with their weights. */
	termsOf(combination: number): { readonly set: number; readonly weight: number }[] {
		return this.#taken
			.filter(({ weights }) => Math.abs(weights[combination]!) > ZERO)
			.map(({ set, weights }) => ({ set, weight: weights[combination]! }));
	}

	#probed(places: Uint8Array): number {
		const probe = this.#probe;
		let sum = 0;
		for (let set = 0; set < probe.length; set++) sum += (places[set]! & 1) * probe[set]!;
		return sum;
	}
}

/** Returns uniform numbers from 1 to 2. */
export function randomWeights(length: number): Float64Array {
	const words = new Uint32Array(randomBytes(8 * length).slice().buffer);
	return new Float64Array(length).map((_, at) => 1 + words[2 * at]! / 2 ** 32 + words[2 * at + 1]! / 2 ** 64);
}
