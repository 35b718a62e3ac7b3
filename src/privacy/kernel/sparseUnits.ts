/** Clips and adds units that touch few coordinates, in time proportional to their terms. */
import { addTerms } from "../../statistics/exactSummation.ts";
import type { Clipper, UnitSum } from "./clipper.ts";

/** A vector that starts as zeros, and can only be added to. */
export interface SparseVector {
	/** Adds to one coordinate. As with a typed array, an index that the vector does not have is ignored. */
	add(index: number, value: number): void;
}

/** Adds the terms of one row to `vector`. They must not depend on earlier rows. */
export type AddRow = (row: number, vector: SparseVector) => void;

const INITIAL_TERMS = 64;

/** The vector of the current unit. Only the coordinates that `indices` lists can differ from 0. */
interface Terms {
	readonly vector: Float64Array;
	indices: Int32Array;
	/** The coordinates once they are taken out of `vector`, for each index. */
	values: Float64Array;
	count: number;
}

/** What a technique sees of the terms. */
class Collector implements SparseVector {
	readonly #terms: Terms;

	constructor(terms: Terms) {
		this.#terms = terms;
	}

	add(index: number, value: number): void {
		const terms = this.#terms;
		const at = index | 0;
		if (at !== index || at < 0 || at >= terms.vector.length) return;

		if (terms.count === terms.indices.length) makeRoom(terms);
		terms.indices[terms.count++] = at;
		terms.vector[at]! += value;
	}
}

function makeRoom(terms: Terms): void {
	const [indices, values] = [new Int32Array(2 * terms.count), new Float64Array(2 * terms.count)];
	indices.set(terms.indices);
	terms.indices = indices;
	terms.values = values;
}

/**
 * A unit's vector is the mean of its rows' vectors.
 * @param steps the length of a clipped vector in the totals
 */
export function openSparseClipper({ length, bound }: UnitSum, steps: number, addRow: AddRow): Clipper {
	const totals = new Float64Array(length);
	const terms: Terms = {
		vector: new Float64Array(length),
		indices: new Int32Array(INITIAL_TERMS),
		values: new Float64Array(INITIAL_TERMS),
		count: 0,
	};
	const collector = new Collector(terms);
	return {
		add(start, end) {
			let share = 1 / (end - start);
			try {
				for (let row = start; row < end; row++) addRow(row, collector);
			} catch {
				// The error and its text may depend on the unit.
				share = 0;
			}

			const { vector, indices, values, count } = terms;
			let squares = 0;
			// Taking a coordinate leaves 0, so an index that repeats counts once, with the total of its terms.
			for (let i = 0; i < count; i++) {
				const value = share * vector[indices[i]!]!;
				vector[indices[i]!] = 0;
				values[i] = value;
				squares += value * value;
			}
			terms.count = 0;
			if (!(squares > 0 && squares < Number.POSITIVE_INFINITY)) return;

			const factor = steps / Math.max(bound, Math.sqrt(squares));
			for (let i = 0; i < count; i++) totals[indices[i]!]! += Math.floor(values[i]! * factor + 0.5);
		},
		moveTotals(sums) {
			addTerms(sums, totals);
			totals.fill(0);
		},
		close() {
			terms.values.fill(0);
		},
	};
}
