/** Converts a column that the engine returns as doubles into codes. */
import bindings, { type Vector } from "@duckdb/node-bindings";
import type { Floats } from "#src/data/dataset.ts";
import { type FeatureColumn, isLenient } from "#src/data/features/featureColumns.ts";
import { canonicalNumber } from "../../files/canonicalCell.ts";
import { shortestDecimal, widenCells } from "./float32Cells.ts";

/** The code of a number; NaN is a missing cell. */
export interface NumberCode {
	(value: number): number;
	readonly inBulk?: Coder;
}

/** Writes the codes of the values in [from, to). */
type Coder = (values: Float64Array, codes: Floats, from: number, to: number) => void;

export class NumberColumn {
	readonly #coders: readonly Coder[];
	#held = new Float64Array(0);

	constructor(codes: readonly NumberCode[]) {
		this.#coders = codes.map(coderOf);
	}

	/**
	 * Copies a chunk's numbers for {@link decode}. Decoding allocates, so an engine chunk still held during
	 * decoding would survive minor garbage collections and cost a pass about a megabyte each.
	 * @param vector a vector of doubles without NULLs, valid for the lifetime of its chunk
	 */
	hold(vector: Vector, rows: number): void {
		if (this.#held.length < rows) this.#held = new Float64Array(rows);
		const bytes = bindings.vector_get_data(vector, rows * Float64Array.BYTES_PER_ELEMENT);
		this.#held.set(new Float64Array(bytes.buffer, bytes.byteOffset, rows));
	}

	/**
	 * Writes the codes of the held rows in [from, to).
	 * @param into one array for each code
	 */
	decode(from: number, to: number, into: readonly Floats[]): void {
		for (let i = 0; i < into.length; i++) this.#coders[i]!(this.#held, into[i]!, from, to);
	}
}

/**
 * Returns the code function for a numeric column in the schema. Models use float32, so a number outside that
 * range is unreadable.
 * @param type the engine's type of the column
 */
export function numberCodeOf(column: FeatureColumn, type: string): NumberCode {
	const unreadable = isLenient(column) ? Number.NaN : Number.POSITIVE_INFINITY;
	const isFloat32 = type === "FLOAT";
	const code = (value: number) => {
		if (Math.abs(Math.fround(value)) === Number.POSITIVE_INFINITY) return unreadable;
		return isFloat32 ? shortestDecimal(value) : value;
	};
	const inBulk: Coder = (values, codes, from, to) => {
		for (let row = from; row < to; row++) {
			codes[row] = values[row]!;
			if (Math.abs(Math.fround(values[row]!)) === Number.POSITIVE_INFINITY) codes[row] = unreadable;
		}
		if (isFloat32) widenCells(codes, from, to);
	};
	return Object.assign(code, { inBulk });
}

/** FROZEN, as files/legacyRawCode.ts is: a finite number of either sign that overflows a float32 is +Infinity. */
export function legacyRawNumber(value: number): number {
	return Number.isFinite(value) && !Number.isFinite(Math.fround(value)) ? Number.POSITIVE_INFINITY : value;
}

/** The canonical code of a FLOAT cell. A small one is rounded to float32 anyway, so its decimal is not needed. */
export function canonicalFloat32(cell: number): number {
	return canonicalNumber(Math.abs(cell) < 2 ** 24 ? cell : shortestDecimal(cell));
}

/** Gives each common code a loop of its own. A call with several targets is not inlined, and allocates its numbers. */
function coderOf(code: NumberCode): Coder {
	if (code === legacyRawNumber)
		return (values, codes, from, to) => {
			for (let row = from; row < to; row++) codes[row] = legacyRawNumber(values[row]!);
		};
	if (code === canonicalFloat32)
		return (values, codes, from, to) => {
			for (let row = from; row < to; row++) codes[row] = canonicalFloat32(values[row]!);
		};
	if (code === canonicalNumber)
		return (values, codes, from, to) => {
			for (let row = from; row < to; row++) codes[row] = canonicalNumber(values[row]!);
		};
	return (
		code.inBulk ??
		((values, codes, from, to) => {
			for (let row = from; row < to; row++) codes[row] = code(values[row]!);
		})
	);
}
