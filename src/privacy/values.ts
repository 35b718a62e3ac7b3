/** Long vectors that are computed block by block when read: whole, in double precision, nothing else in memory would be as large. */
import { releaseBuffer } from "../../crypto/encoding/releaseMemory.ts";

export type Vector = Float32Array | Float64Array;

/** Values that are computed from others. */
export interface Values {
	readonly length: number;
	/** Writes the values from a position on, as many as `into` has. */
	read(from: number, into: Float64Array): void;
}

/** Small enough for a processor's cache, large enough for a call a block to cost nothing. */
const BLOCK_VALUES = 2 ** 14;

export function valuesOf(vector: Vector): Values {
	return {
		length: vector.length,
		read: (from, into) => into.set(vector.subarray(from, from + into.length)),
	};
}

/** In double precision: the vector itself where it is. */
export function inDoubles(vector: Vector): Float64Array {
	return vector instanceof Float64Array ? vector : Float64Array.from(vector);
}

/** Shorter vectors cost the garbage collector less than giving them back does. */
const MIN_RELEASED_BYTES = 2 ** 13;

/**
 * Gives back at once the memory of a vector that nothing reads any more, unless it is part of a longer one. The
 * next step then works in the same memory, still in the cache, and no collection of the whole heap is set off.
 */
export function discard(vector: Vector): void {
	const { byteLength } = vector;
	if (byteLength >= MIN_RELEASED_BYTES && byteLength === vector.buffer.byteLength) releaseBuffer(vector);
}

/** All of them at once. */
export function whole({ length, read }: Values): Float64Array {
	const vector = new Float64Array(length);
	read(0, vector);
	return vector;
}

/** Some of them, from a position on. */
export function part(values: Values, start: number, length: number): Values {
	return { length, read: (from, into) => values.read(start + from, into) };
}

/** Each value changed by itself. */
export function mapped(
	{ length, read }: Values,
	change: (value: number, position: number) => number,
): Values {
	return {
		length,
		read: (from, into) => {
			read(from, into);
			for (let i = 0; i < into.length; i++) into[i] = change(into[i]!, from + i);
		},
	};
}

export function scaled(values: Values, factor: number): Values {
	return factor === 1 ? values : mapped(values, (value) => value * factor);
}

/** With one more value at the end. */
export function withLast(values: Values, last: number): Values {
	const { length } = values;
	return {
		length: length + 1,
		read: (from, into) => {
			values.read(from, into.subarray(0, length - from));
			if (from + into.length > length) into[length - from] = last;
		},
	};
}

export function normOf(values: Values): number {
	let squares = 0;
	forEachBlock(values, (block) => {
		for (let i = 0; i < block.length; i++) squares += block[i]! * block[i]!;
	});
	return Math.sqrt(squares);
}

export function valueAt(values: Values, position: number): number {
	const one = new Float64Array(1);
	values.read(position, one);
	return one[0]!;
}

/** @param visit is given a block that is overwritten by the next one */
export function forEachBlock(values: Values, visit: (block: Float64Array, from: number) => void): void {
	const room = new Float64Array(Math.min(BLOCK_VALUES, values.length));
	for (let from = 0; from < values.length; from += BLOCK_VALUES) {
		const block = room.subarray(0, Math.min(BLOCK_VALUES, values.length - from));
		values.read(from, block);
		visit(block, from);
	}
}
