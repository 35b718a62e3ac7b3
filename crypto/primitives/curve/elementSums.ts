/**
 * Multi-scalar multiplication on ristretto255, which dominates proof verification. It is many times
 * faster than separate multiplications. It runs in variable time, so never use it with keys.
 */

import { encodedInteger, integerOf } from "../../encoding/littleEndian.ts";
import { AlthingError } from "../../error.ts";
import { wasmInstance } from "../../kernels/wasmModule.ts";
import { ELEMENT_BYTES, type Element, ORDER } from "../ristretto255.ts";
import { curveBuilds } from "./curve25519.ts";

/** The last two sections of curve25519.wat. */
export interface Arithmetic {
	readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
	addScalars(to: number, a: number, b: number): void;
	/** Computes a b / 2^256 modulo l. Only b may be l or more. */
	montgomeryProduct(to: number, a: number, b: number): void;
	beginSums(): void;
	/** Returns 0 for an invalid element or the identity. */
	decodePoint(to: number, element: number): number;
	encodePoint(to: number, point: number): void;
	clear(at: number, points: number): void;
	addTo(point: number, addend: number): void;
	addPoint(point: number, other: number): void;
	addendOf(to: number, point: number): void;
	writeDigits(to: number, strideBytes: number, scalar: number, bits: number, places: number): void;
	sum(
		to: number,
		addends: number,
		digits: number,
		buckets: number,
		count: number,
		bits: number,
		places: number,
	): void;
}

/** A decoded element, precomputed for addition. */
export type Addend = { readonly point: Uint8Array };

export const POINT_BYTES = 160;
/** The field's prime. */
const P = 2n ** 255n - 19n;

/** The caller's part of the kernel's memory: an encoded element or scalar, a point, an addend, and room for sums. */
export const at = { element: 8192, point: 8256, addend: 8416, free: 8576 } as const;

const wasm = openArithmetic();

/**
 * Returns a new instance of the kernel, which shares no memory with those that hold keys.
 * @throws AlthingError `crypto.self_test_failed`
 */
export function openArithmetic(): Arithmetic {
	const opened = wasmInstance<Arithmetic>(curveBuilds()[0]);
	opened.beginSums();
	return opened;
}

/** Grows an instance's memory to at least this size. */
export function reserve({ memory }: Arithmetic, sizeBytes: number): void {
	const missingBytes = sizeBytes - memory.buffer.byteLength;
	if (missingBytes > 0) memory.grow(Math.ceil(missingBytes / 65536));
}

/** Returns the addend of the point at `at.point`. */
export function readAddend(arithmetic: Arithmetic): Addend {
	arithmetic.addendOf(at.addend, at.point);
	return { point: new Uint8Array(arithmetic.memory.buffer).slice(at.addend, at.addend + POINT_BYTES) };
}

/**
 * Decodes an element (RFC 9496, section 4.3.1).
 * @returns undefined for an invalid encoding; the identity is valid
 */
export function decodeAddend(element: Element): Addend | undefined {
	if (element.length !== ELEMENT_BYTES) return undefined;
	const s = integerOf(element);
	if (s >= P || (s & 1n) === 1n) return undefined;
	if (s === 0n) return partialSum([], []);
	new Uint8Array(wasm.memory.buffer).set(element, at.element);
	return wasm.decodePoint(at.point, at.element) === 1 ? readAddend(wasm) : undefined;
}

/**
 * Computes a multi-scalar multiplication.
 * @param scalars one per addend, in [0, l); short ones are faster
 * @returns the encoded sum, or the identity for empty input
 * @throws AlthingError `crypto.bad_length`, `crypto.bad_value`
 */
export function sumOfMultiples(scalars: readonly bigint[], addends: readonly Addend[]): Element {
	addUp(scalars, addends);
	wasm.encodePoint(at.element, at.point);
	return new Uint8Array(wasm.memory.buffer).slice(at.element, at.element + ELEMENT_BYTES);
}

/** Like {@link sumOfMultiples}, but returns an addend for use in another sum. */
export function partialSum(scalars: readonly bigint[], addends: readonly Addend[]): Addend {
	addUp(scalars, addends);
	return readAddend(wasm);
}

/** Leaves the sum at `at.point`. */
function addUp(scalars: readonly bigint[], addends: readonly Addend[]): void {
	requireOneEach(scalars.length, addends.length);
	if (!scalars.every((scalar) => scalar >= 0n && scalar < ORDER))
		throw new AlthingError("crypto.bad_value", "A scalar must be non-negative and below the group order.");
	const counted = scalars.flatMap((scalar, i) => (scalar === 0n ? [] : [i]));
	const count = counted.length;
	if (count === 0) {
		wasm.clear(at.point, 1);
		return;
	}
	const longest = scalars.reduce((all, scalar) => all | scalar).toString(2).length;
	const bits = digitBits((tried) => placesOf(longest, tried) * (count + 2 ** tried));
	const places = placesOf(longest, bits);
	const digitsAt = at.free + POINT_BYTES * 2 ** (bits - 1);
	const addendsAt = digitsAt + 16 * Math.ceil((2 * count * places) / 16);
	reserve(wasm, addendsAt + POINT_BYTES * count);
	const memory = new Uint8Array(wasm.memory.buffer);
	for (const [column, i] of counted.entries()) {
		memory.set((addends[i] as Addend).point, addendsAt + POINT_BYTES * column);
		memory.set(encodedInteger(scalars[i] as bigint), at.element);
		wasm.writeDigits(digitsAt + 2 * column, 2 * count, at.element, bits, places);
	}
	wasm.sum(at.point, addendsAt, digitsAt, at.free, count, bits, places);
}

/** @throws AlthingError `crypto.bad_length` unless there are as many scalars as elements */
export function requireOneEach(scalars: number, elements: number): void {
	if (scalars !== elements)
		throw new AlthingError(
			"crypto.bad_length",
			`The number of scalars (${scalars}) differs from the number of elements (${elements}).`,
		);
}

/** Returns the number of digits in a scalar of `longest` bits, including room for the final carry. */
export function placesOf(longest: number, bits: number): number {
	return Math.floor(longest / bits) + 1;
}

/** Returns the window size that minimizes additions. */
export function digitBits(additionsAt: (bits: number) => number): number {
	let best = 2;
	for (let bits = 3; bits <= 14; bits++) if (additionsAt(bits) < additionsAt(best)) best = bits;
	return best;
}
