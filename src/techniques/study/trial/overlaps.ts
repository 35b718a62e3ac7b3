/** Finds a few units that sums and differences of three or more sets isolate, such as all but the younger and the older. */
import { type Census, unfinished } from "./census.ts";
import { type Difference, sharedColumns } from "./differences.ts";
import type { Part, Readings, Slice } from "./parts.ts";
import { requireRoom } from "./span.ts";

/** The most combinations of sets that rows may have. */
const MAX_PATTERNS = 100_000;
/** Weights are ratios of small integers, so anything less is rounding. */
const ZERO = 1e-7;
/** A pivot may be this much smaller than the largest, if that keeps a set of the study on trial in the combination. */
const PIVOT_SHARE = 0.1;

/** How a row relates to a set. `dropped` means that it is selected, but lacks a value. */
const PLACES = { out: 0, in: 1, dropped: 2 } as const;

/** The rows that have the same place in every set. */
interface Pattern {
	readonly places: Uint8Array;
	/** Whether its rows have all values by which analyses select. */
	readonly isDecided: boolean;
	units: number;
	/** The tags of its units, up to one more than a few. */
	readonly tags: number[];
}

export class Overlaps {
	readonly #census: Census;
	readonly #parts: readonly Part[];
	readonly #requireTime: () => void;
	readonly #patterns = new Map<string, Pattern>();

	/** @param parts one for each set of rows, those of the study on trial first */
	constructor(census: Census, parts: readonly Part[], requireTime: () => void) {
		this.#census = census;
		this.#parts = parts;
		this.#requireTime = requireTime;
	}

	/** @throws AlthingError `study.trial_unfinished` */
	add(slice: Slice, readings: Readings): void {
		const [census, parts] = [this.#census, this.#parts];
		if (parts.length < 3) return;
		const places = parts.map((part) => {
			const { isIn, isSelected } = readings.get(part)!;
			const lacks = census.lacking(slice, census.sizeOf(part).complete.intersection(part.sources));
			return isIn.map((own, row) => (isSelected[row]! & lacks[row]! ? PLACES.dropped : own));
		});
		const undecided = census.lacking(slice, new Set(parts.flatMap(({ conditions }) => [...conditions])));

		const { unitStarts, unitTags } = slice;
		for (const [unit, tag] of unitTags.entries()) {
			const own = new Set<Pattern>();
			for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) {
				const key = places.reduce((text, place) => text + place[row], String(undecided[row]));
				const pattern = this.#patterns.get(key) ?? {
					places: Uint8Array.from(places, (place) => place[row]!),
					isDecided: undecided[row] === 0,
					units: 0,
					tags: [],
				};
				this.#patterns.set(key, pattern);
				own.add(pattern);
			}
			for (const pattern of own) if (pattern.units++ <= census.few) pattern.tags.push(tag);
		}
		if (this.#patterns.size > MAX_PATTERNS) throw unfinished("the analyses' rows overlap in too many ways");
		requireRoom(parts.length * Math.max(parts.length, this.#patterns.size));
	}

	/** Each comes with the parts whose rows are added and subtracted. */
	differences(): (Difference & { readonly parts: readonly Part[] })[] {
		const census = this.#census;
		const patterns = [...this.#patterns.values()].sort((one, other) => other.units - one.units);

		return this.#combinations(patterns).flatMap((weights) => {
			this.#requireTime();
			const parts = this.#parts.filter((_, at) => Math.abs(weights[at]!) > ZERO);
			const left = patterns.filter((pattern) => Math.abs(weightOf(pattern, weights)) > ZERO);
			const units = new Set(left.flatMap(({ tags }) => tags)).size;
			// These would be left even if no set had dropped a row.
			const isChosen = (pattern: Pattern) =>
				pattern.isDecided && Math.abs(weightOf(pattern, weights, PLACES.dropped)) > ZERO;
			const tags = [...new Set(left.filter(isChosen).flatMap(({ tags }) => tags))];
			if (parts.length < 3 || !census.isFew(units) || tags.length === 0) return [];

			// Sets that differ by missing values alone cancel the rest only if they sum the same column.
			const sides = parts.map((part) => census.partsLike(part));
			const selections = new Set(parts.map((part) => census.sizeOf(part).selectionPrint));
			if (selections.size < parts.length && sharedColumns(sides, "summarized").size === 0) return [];

			const chosen = { units: tags.length, print: tags.reduce((sum, tag) => sum + tag) };
			return { parts, sides, units, chosen };
		});
	}

	/**
	 * Returns weights of the sets, by Gauss and Jordan's elimination. Each cancels all patterns before a small one.
	 * Every pattern that can be isolated alone is, but a few units that are spread over several may be missed.
	 * @param patterns the largest first
	 */
	#combinations(patterns: readonly Pattern[]): Float64Array[] {
		const width = this.#parts.length;
		const free = Array.from({ length: width }, (_, at) => new Float64Array(width).with(at, 1));
		const found: Float64Array[] = [];
		for (const pattern of patterns) {
			this.#requireTime();
			const sizes = free.map((weights) => Math.abs(weightOf(pattern, weights)));
			const least = Math.max(ZERO, PIVOT_SHARE * Math.max(...sizes));
			const at = sizes.findIndex((size) => size > least);
			if (at < 0) continue;

			const [taken] = free.splice(at, 1) as [Float64Array];
			const scale = weightOf(pattern, taken);
			const pivot = taken.map((weight) => weight / scale);
			for (const weights of [...free, ...found]) {
				const share = weightOf(pattern, weights);
				for (let j = 0; j < width; j++) weights[j]! -= share * pivot[j]!;
			}
			if (this.#census.isFew(pattern.units)) found.push(pivot);
		}
		return found;
	}
}

/**
 * Returns how often a combination of the sets counts a row.
 * @param also a place that counts as in the set
 */
function weightOf({ places }: Pattern, weights: Float64Array, also: number = PLACES.in): number {
	let sum = 0;
	for (let at = 0; at < places.length; at++)
		if (places[at] === PLACES.in || places[at] === also) sum += weights[at]!;
	return sum;
}
