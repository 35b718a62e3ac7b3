/** About a thousand rows, and what jobs compute from them. Equal sets and equal values are stored once. */

import { scramble } from "#src/data/hashing/scramble.ts";
import { TooManyValues } from "./limits.ts";
import type { Part, Reading, Rows, Value } from "./parts.ts";

/** What an array or a reading takes beside its contents. */
const OVERHEAD_BYTES = 256;

export class Slice implements Rows {
	readonly rows: number;
	readonly unitStarts: Uint32Array;
	readonly codes: ReadonlyMap<string, Float64Array>;
	/** Seeded hashes of each unit and row. They are the same in every pass, whatever the order of the records. */
	readonly unitTags: Uint32Array;
	readonly #rowTags: Uint32Array;
	/** The rows that lack each registered column, if any do. */
	readonly gaps: ReadonlyMap<string, Uint32Array>;

	readonly #readings = new Map<string, Reading>();
	readonly #sets = new Map<number, Uint8Array>();
	/** By key, the values of all rows for which a part has computed them. */
	readonly #values = new Map<string, Float64Array>();
	readonly #maxValues: number;
	#valueCount = 0;

	constructor(
		{ rows, unitStarts, codes }: Rows,
		hashes: Uint32Array,
		gaps: Slice["gaps"],
		maxValues: number,
	) {
		this.rows = rows;
		this.unitStarts = unitStarts;
		this.codes = codes;
		this.gaps = gaps;
		this.#maxValues = maxValues;

		this.unitTags = new Uint32Array(unitStarts.length - 1);
		this.#rowTags = new Uint32Array(rows);
		for (let unit = 0; unit < this.unitTags.length; unit++) {
			const [start, end] = [unitStarts[unit]!, unitStarts[unit + 1]!];
			let sum = 0;
			for (let row = start; row < end; row++) sum = (sum + hashes[row]!) | 0;
			this.unitTags[unit] = scramble(sum);
			for (let row = start; row < end; row++) this.#rowTags[row] = scramble(scramble(sum) ^ hashes[row]!);
		}
	}

	/**
	 * Evaluates the part's job, unless an equal part was read before. The values are valid in the part's rows only.
	 * @throws AlthingError `study.trial_unfinished`
	 */
	read(part: Part): Reading {
		const known = this.#readings.get(part.key);
		if (known !== undefined) return known;

		for (const [{ key, values }, reading] of part.readJob(this)) {
			if (this.#readings.has(key)) continue;
			this.#readings.set(key, {
				isSelected: this.#shareSet(reading.isSelected),
				isIn: this.#shareSet(reading.isIn),
				values: values.map(({ key, index }) => this.#shareValues(key, reading.values[index]!)),
				uncut: reading.uncut && this.#shareValues(`uncut ${values[1]!.key}`, reading.uncut),
			});
		}
		return this.#readings.get(part.key)!;
	}

	/** Returns a copy with NaN outside the value's part. */
	valuesOf({ part, index }: Value): Float64Array {
		const { isIn, values } = this.read(part);
		return values[index]!.map((value, row) => (isIn[row] === 1 ? value : Number.NaN));
	}

	/** Returns 1 for each row that lacks one of these registered columns. */
	lacking(columns: Iterable<string>): Uint8Array {
		const lacks = new Uint8Array(this.rows);
		for (const name of columns) for (const row of this.gaps.get(name) ?? []) lacks[row] = 1;
		return lacks;
	}

	/** Returns 1 for the part's rows, and for those that it selects but that lack one of these columns. */
	eligible(part: Part, required: Iterable<string>): Uint8Array {
		const { isIn, isSelected } = this.read(part);
		const isEligible = isIn.slice();
		for (const name of required)
			for (const row of this.gaps.get(name) ?? []) isEligible[row] = isSelected[row]!;
		return isEligible;
	}

	/** Returns a number that is equal for equal sets of rows. Join those of several slices with {@link addPrints}. */
	printOf(isIn: Uint8Array): number {
		let print = 0;
		for (let row = 0; row < isIn.length; row++) print += isIn[row]! * this.#rowTags[row]!;
		return print;
	}

	/** Counts the units that have a row in a set, with `level` among `values` if those are given, and adds their tags. */
	tally(isIn: Uint8Array, values?: Float64Array, level?: number): { units: number; print: number } {
		const { unitStarts, unitTags } = this;
		let units = 0;
		let print = 0;
		for (let unit = 0; unit < unitTags.length; unit++)
			for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++)
				if (isIn[row] === 1 && (values === undefined || values[row] === level)) {
					units++;
					print += unitTags[unit]!;
					break;
				}
		return { units, print };
	}

	/** Counts the units with a row for which `holds`. */
	countUnits(holds: (row: number) => boolean): number {
		const tags: number[] = [];
		this.addUnits(tags, holds, Infinity);
		return tags.length;
	}

	/** Adds the tags of the units with a row for which `holds`, and stops once there are more than `enough`. */
	addUnits(tags: number[], holds: (row: number) => boolean, enough: number): void {
		const { unitStarts, unitTags } = this;
		for (let unit = 0; unit < unitTags.length && tags.length <= enough; unit++)
			for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++)
				if (holds(row)) {
					tags.push(unitTags[unit]!);
					break;
				}
	}

	/** The memory that {@link forgetReadings} frees. */
	get readingBytes(): number {
		const objects = this.#readings.size + this.#sets.size + this.#valueCount;
		return this.rows * (this.#sets.size + 8 * this.#valueCount) + OVERHEAD_BYTES * objects;
	}

	forgetReadings(): void {
		this.#readings.clear();
		this.#sets.clear();
		this.#values.clear();
		this.#valueCount = 0;
	}

	#shareSet(isIn: Uint8Array): Uint8Array {
		// Different sets with one print take the next free places.
		for (let print = this.printOf(isIn); ; print++) {
			const known = this.#sets.getOrInsert(print, isIn);
			if (Buffer.compare(known, isIn) === 0) return known;
		}
	}

	/** Values of one key can still differ, as the stand-ins for imputed ones do, so they are compared first. */
	#shareValues(key: string, own: Float64Array): Float64Array {
		const known = this.#values.get(key);
		if (known !== undefined && agree(known, own)) {
			for (let row = 0; row < own.length; row++) if (Number.isNaN(known[row])) known[row] = own[row]!;
			return known;
		}

		if (++this.#valueCount > this.#maxValues) {
			this.forgetReadings();
			throw new TooManyValues(this.#maxValues);
		}
		this.#values.set(key, own);
		return own;
	}
}

/** NaN agrees with everything. */
function agree(one: Float64Array, other: Float64Array): boolean {
	for (let row = 0; row < one.length; row++) if (Math.abs(one[row]! - other[row]!) > 0) return false;
	return true;
}

/** The sum stays exact, so it does not depend on the order. */
export function addPrints(one: number, other: number): number {
	return (one + other) % 2 ** 52;
}
