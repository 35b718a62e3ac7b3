/**
 * Lazy vectors that are computed block by block when read. This avoids materializing a whole model-sized
 * vector in double precision.
 *
 * The loops take four values at a time, in the order of a plain loop. Once a thread has transferred a buffer, V8 checks its
 * arrays again in every iteration, which takes longer than the arithmetic.
 */
import { releaseBuffer } from "../../crypto/encoding/releaseMemory.ts";

export type Vector = Float32Array | Float64Array;

/** A vector whose values are computed on demand. */
export interface Values {
	readonly length: number;
	/** Fills `into` with the values starting at `from`. */
	read(from: number, into: Float64Array): void;
}

/** A block fits the processor's cache, but is large enough to amortize a call. */
const BLOCK_VALUES = 2 ** 14;

export function valuesOf(vector: Vector): Values {
	return {
		length: vector.length,
		read: (from, into) => into.set(vector.subarray(from, from + into.length)),
	};
}

/** Returns the vector in double precision, without copying if it already is. */
export function inDoubles(vector: ArrayLike<number>): Float64Array {
	return vector instanceof Float64Array ? vector : new Float64Array(vector);
}

/** For shorter vectors, garbage collection is cheaper than an explicit release. */
const MIN_RELEASED_BYTES = 2 ** 13;

/**
 * Immediately frees an unused vector, unless it is a view of a larger buffer. The next step can then reuse
 * cached memory without triggering a full garbage collection.
 */
export function discard(vector: Vector): void {
	const { byteLength } = vector;
	if (byteLength >= MIN_RELEASED_BYTES && byteLength === vector.buffer.byteLength) releaseBuffer(vector);
}

/** Materializes all values. */
export function whole({ length, read }: Values): Float64Array {
	const vector = new Float64Array(length);
	read(0, vector);
	return vector;
}

/** Returns a lazy slice. */
export function part(values: Values, start: number, length: number): Values {
	return { length, read: (from, into) => values.read(start + from, into) };
}

/**
 * Returns a lazy transformation.
 * @param change rewrites a block in place. A callback for each value would take several times as long
 */
function changed({ length, read }: Values, change: (block: Float64Array, from: number) => void): Values {
	return {
		length,
		read: (from, into) => {
			read(from, into);
			change(into, from);
		},
	};
}

/** @param end the values from this position on stay as they are */
export function scaled(values: Values, factor: number, end = values.length): Values {
	return factor === 1 ? values : changed(values, (block, from) => multiply(block, factor, end - from));
}

function multiply(block: Float64Array, factor: number, count: number): void {
	const end = Math.min(block.length, count);
	let i = 0;
	for (; i < end % 4; i++) block[i]! *= factor;
	for (; i < end; i += 4) {
		block[i]! *= factor;
		block[i + 1]! *= factor;
		block[i + 2]! *= factor;
		block[i + 3]! *= factor;
	}
}

/** Divides every value, which rounds differently from multiplying by the reciprocal. */
export function divided(values: Values, divisor: number): Values {
	return changed(values, (block) => divide(block, divisor));
}

function divide(block: Float64Array, divisor: number): void {
	const end = block.length;
	let i = 0;
	for (; i < end % 4; i++) block[i]! /= divisor;
	for (; i < end; i += 4) {
		block[i]! /= divisor;
		block[i + 1]! /= divisor;
		block[i + 2]! /= divisor;
		block[i + 3]! /= divisor;
	}
}

/** Returns the lazy vectors one after another. */
export function concatenated(parts: readonly Values[]): Values {
	return {
		length: parts.reduce((sum, { length }) => sum + length, 0),
		read: (from, into) => {
			let start = -from;
			for (const { length, read } of parts) {
				const some = into.subarray(Math.max(0, start), Math.max(0, start + length));
				if (some.length > 0) read(Math.max(0, -start), some);
				start += length;
			}
		},
	};
}

/** Returns a lazy vector with one value appended. */
export function withLast(values: Values, last: number): Values {
	return concatenated([values, valuesOf(Float64Array.of(last))]);
}

export function normOf(values: Values): number {
	let squares = 0;
	forEachBlock(values, (block) => {
		squares = plusSquares(squares, block);
	});
	return Math.sqrt(squares);
}

/** A sum in a closure's variable, or one that V8 does not know to be a number, would be allocated anew for every value. */
function plusSquares(before: number, block: Float64Array): number {
	const end = block.length;
	let squares = +before;
	let i = 0;
	for (; i < end % 4; i++) squares += block[i]! * block[i]!;
	for (; i < end; i += 4) {
		squares += block[i]! * block[i]!;
		squares += block[i + 1]! * block[i + 1]!;
		squares += block[i + 2]! * block[i + 2]!;
		squares += block[i + 3]! * block[i + 3]!;
	}
	return squares;
}

export function valueAt(values: Values, position: number): number {
	const one = new Float64Array(1);
	values.read(position, one);
	return one[0]!;
}

/**
 * Visits the values block by block.
 * @param visit receives a buffer that the next block overwrites
 */
export function forEachBlock(values: Values, visit: (block: Float64Array, from: number) => void): void {
	const room = new Float64Array(Math.min(BLOCK_VALUES, values.length));
	for (let from = 0; from < values.length; from += BLOCK_VALUES) {
		const block = room.subarray(0, Math.min(BLOCK_VALUES, values.length - from));
		values.read(from, block);
		visit(block, from);
	}
}
