/**
 * Multi-scalar multiplication on ristretto255, which dominates proof verification. It is about ten times
 * faster than separate multiplications. It runs in variable time, so never use it with keys.
 */

import { encodedInteger, integerOf } from "../../encoding/littleEndian.ts";
import { AlthingError } from "../../error.ts";
import { EDWARDS25519_KERNEL } from "../../kernels/edwards25519Bytes.ts";
import { wasmInstance } from "../../kernels/wasmModule.ts";
import { ELEMENT_BYTES, type Element, ORDER } from "../ristretto255.ts";

export interface Arithmetic {
	readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
	multiply(to: number, a: number, b: number): void;
	square(to: number, a: number): void;
	squareTimes(at: number, times: number): void;
	add(to: number, a: number, b: number): void;
	subtract(to: number, a: number, b: number): void;
	double(point: number): void;
	addTo(point: number, addend: number, negative: number): void;
	addendOf(to: number, point: number): void;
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

const wasm = wasmInstance<Arithmetic>(EDWARDS25519_KERNEL);
const FIELD_BYTES = 48;
export const POINT_BYTES = 4 * FIELD_BYTES;

/** The field's prime. */
const P = 2n ** 255n - 19n;
/** RFC 9496, section 4.1. */
const D = 37095705934669439343138083508754565189542113879843219016388785533085940283555n;
const SQRT_M1 = 19681161376707505956807079304988542015446066515923890162744021073123829784752n;
const INVSQRT_A_MINUS_D = 54469307008909316920995813868745141605393597292927456921205312896311721017578n;

/** The kernel's memory layout: constants, temporaries, a point, an addend, and scratch space for sums. */
const at = {
	twiceD: 0,
	zero: 48,
	one: 96,
	d: 144,
	rootOfMinusOne: 192,
	rootOfAMinusD: 240,
	s: 288,
	u1: 336,
	u2: 384,
	v: 432,
	root: 480,
	a: 528,
	b: 576,
	power: 624,
	ones: 672,
	more: 720,
	x: 1152,
	y: 1200,
	z: 1248,
	t: 1296,
	addend: 1344,
	free: 8192,
} as const;

writeField(at.twiceD, (2n * D) % P);
writeField(at.one, 1n);
writeField(at.d, D);
writeField(at.rootOfMinusOne, SQRT_M1);
writeField(at.rootOfAMinusD, INVSQRT_A_MINUS_D);

/** The curve constant 2 d, which {@link Arithmetic.addendOf} expects at the start of the module's memory. */
export const TWICE_D = new Uint8Array(wasm.memory.buffer).slice(at.twiceD, FIELD_BYTES);
const NEUTRAL = decodeAddend(new Uint8Array(ELEMENT_BYTES)) as Addend;

/**
 * Decodes an element (RFC 9496, section 4.3.1).
 * @returns undefined for an invalid encoding; the identity is valid
 */
export function decodeAddend(element: Element): Addend | undefined {
	if (element.length !== ELEMENT_BYTES) return undefined;
	const s = integerOf(element);
	if (s >= P || isOdd(s)) return undefined;
	writeField(at.s, s);
	wasm.square(at.a, at.s);
	wasm.subtract(at.u1, at.one, at.a);
	wasm.add(at.u2, at.one, at.a);
	wasm.square(at.v, at.u1);
	wasm.multiply(at.v, at.v, at.d);
	wasm.square(at.b, at.u2);
	wasm.add(at.v, at.v, at.b);
	wasm.subtract(at.v, at.zero, at.v);
	wasm.multiply(at.a, at.v, at.b);
	if (!invertRoot(at.root, at.a)) return undefined;
	wasm.multiply(at.a, at.root, at.u2);
	wasm.multiply(at.b, at.root, at.a);
	wasm.multiply(at.b, at.b, at.v);
	wasm.add(at.s, at.s, at.s);
	wasm.multiply(at.x, at.s, at.a);
	makeEven(at.x);
	wasm.multiply(at.y, at.u1, at.b);
	wasm.multiply(at.t, at.x, at.y);
	if (isOdd(readField(at.t)) || readField(at.y) === 0n) return undefined;
	writeField(at.z, 1n);
	wasm.addendOf(at.addend, at.x);
	return { point: new Uint8Array(wasm.memory.buffer).slice(at.addend, at.addend + POINT_BYTES) };
}

/**
 * Computes a multi-scalar multiplication.
 * @param scalars one per addend, in [0, l); short ones are faster
 * @returns the encoded sum, or the identity for empty input
 * @throws AlthingError `crypto.bad_length`, `crypto.bad_value`
 */
export function sumOfMultiples(scalars: readonly bigint[], addends: readonly Addend[]): Element {
	return addUp(scalars, addends) ? encodePoint() : new Uint8Array(ELEMENT_BYTES);
}

/** Like {@link sumOfMultiples}, but returns an addend for use in another sum. */
export function partialSum(scalars: readonly bigint[], addends: readonly Addend[]): Addend {
	if (!addUp(scalars, addends)) return NEUTRAL;
	wasm.addendOf(at.addend, at.x);
	return { point: new Uint8Array(wasm.memory.buffer).slice(at.addend, at.addend + POINT_BYTES) };
}

/** Leaves the sum at `at.x`, or returns false if all scalars are zero. */
function addUp(scalars: readonly bigint[], addends: readonly Addend[]): boolean {
	requireScalars(scalars, addends.length);
	const counted = scalars.flatMap((scalar, i) => (scalar === 0n ? [] : [i]));
	const count = counted.length;
	if (count === 0) return false;
	const longest = scalars.reduce((all, scalar) => all | scalar).toString(2).length;
	const bits = digitBits(count, longest);
	const places = placesOf(longest, bits);
	const digitsAt = at.free + POINT_BYTES * 2 ** (bits - 1);
	const addendsAt = digitsAt + 16 * Math.ceil((2 * count * places) / 16);
	const missing = addendsAt + POINT_BYTES * count - wasm.memory.buffer.byteLength;
	if (missing > 0) wasm.memory.grow(Math.ceil(missing / 65536));
	const memory = new Uint8Array(wasm.memory.buffer);
	const digits = new Int16Array(wasm.memory.buffer, digitsAt, count * places);
	for (const [column, i] of counted.entries()) {
		memory.set((addends[i] as Addend).point, addendsAt + POINT_BYTES * column);
		writeDigits(digits, column, count, scalars[i] as bigint, bits, places);
	}
	wasm.sum(at.x, addendsAt, digitsAt, at.free, count, bits, places);
	return true;
}

/**
 * @param elements the number of elements
 * @throws AlthingError `crypto.bad_length`, `crypto.bad_value`
 */
export function requireScalars(scalars: readonly bigint[], elements: number): void {
	if (scalars.length !== elements)
		throw new AlthingError(
			"crypto.bad_length",
			`The number of scalars (${scalars.length}) differs from the number of elements (${elements}).`,
		);
	if (scalars.every((scalar) => scalar >= 0n && scalar < ORDER)) return;
	throw new AlthingError("crypto.bad_value", "A scalar must be non-negative and below the group order.");
}

/** Returns the number of digits in a scalar of `longest` bits, including room for the final carry. */
export function placesOf(longest: number, bits: number): number {
	return Math.floor(longest / bits) + 1;
}

/** Returns the window size that minimizes additions. */
function digitBits(count: number, longest: number): number {
	let best = 2;
	let least = Number.POSITIVE_INFINITY;
	for (let bits = 2; bits <= 14; bits++) {
		const additions = placesOf(longest, bits) * (count + 2 ** bits);
		if (additions < least) [best, least] = [bits, additions];
	}
	return best;
}

/** Writes a scalar's signed digits into a digit-major matrix, most significant first. */
export function writeDigits(
	digits: Int16Array,
	column: number,
	count: number,
	scalar: bigint,
	bits: number,
	places: number,
): void {
	const view = new DataView(encodedInteger(scalar).buffer);
	const half = 2 ** (bits - 1);
	let carry = 0;
	for (let place = 0; place < places; place++) {
		const bit = place * bits;
		const from = Math.min(bit >> 3, 28);
		let digit = ((view.getUint32(from, true) >>> (bit - 8 * from)) & (2 * half - 1)) + carry;
		carry = digit > half ? 1 : 0;
		digit -= 2 * half * carry;
		digits[(places - 1 - place) * count + column] = digit;
	}
}

/** Encodes the point at `at.x` (RFC 9496, section 4.3.2). */
function encodePoint(): Element {
	const { x, y, z, t, u1, u2, root, a, b, s, v } = at;
	wasm.add(a, z, y);
	wasm.subtract(b, z, y);
	wasm.multiply(u1, a, b);
	wasm.multiply(u2, x, y);
	wasm.square(a, u2);
	wasm.multiply(a, u1, a);
	invertRoot(root, a);
	wasm.multiply(u1, root, u1);
	wasm.multiply(u2, root, u2);
	// 1 / z
	wasm.multiply(v, u1, u2);
	wasm.multiply(v, v, t);
	wasm.multiply(a, t, v);
	let [first, second, inverse]: [number, number, number] = [x, y, u2];
	if (isOdd(readField(a))) {
		wasm.multiply(s, x, at.rootOfMinusOne);
		wasm.multiply(x, y, at.rootOfMinusOne);
		wasm.multiply(u1, u1, at.rootOfAMinusD);
		[first, second, inverse] = [x, s, u1];
	}
	wasm.multiply(a, first, v);
	if (isOdd(readField(a))) wasm.add(b, z, second);
	else wasm.subtract(b, z, second);
	wasm.multiply(s, inverse, b);
	makeEven(s);
	return encodedInteger(readField(s));
}

/**
 * Computes the even root 1 / sqrt(v), or 1 / sqrt(i v) if v is not a square (RFC 9496, section 4.2). Zero
 * maps to zero.
 * @returns whether v is a nonzero square
 */
function invertRoot(to: number, v: number): boolean {
	const { power } = at;
	// v^3 (v^7)^((p - 5) / 8)
	wasm.square(to, v);
	wasm.multiply(to, to, v);
	wasm.square(power, to);
	wasm.multiply(power, power, v);
	raise(power, at.ones, at.more);
	wasm.multiply(to, to, power);
	wasm.square(power, to);
	wasm.multiply(power, power, v);
	const check = readField(power);
	const flipped = check === P - 1n;
	if (flipped || check === P - SQRT_M1) wasm.multiply(to, to, at.rootOfMinusOne);
	makeEven(to);
	return flipped || check === 1n;
}

/** Raises `base` to the power (p - 5) / 8 = 4 (2^250 - 1) + 1, in place. */
function raise(base: number, ones: number, more: number): void {
	copyField(ones, base);
	let count = 1;
	// `ones` is the base to the power of 2^count - 1.
	for (const next of [3, 7, 15, 31, 62, 125, 250]) {
		copyField(more, ones);
		wasm.squareTimes(more, count);
		wasm.multiply(ones, more, ones);
		if (next > 2 * count) {
			wasm.square(ones, ones);
			wasm.multiply(ones, ones, base);
		}
		count = next;
	}
	wasm.squareTimes(ones, 2);
	wasm.multiply(base, ones, base);
}

function copyField(to: number, from: number): void {
	new Uint8Array(wasm.memory.buffer).copyWithin(to, from, from + FIELD_BYTES);
}

function writeField(to: number, value: bigint): void {
	const limbs = new Int32Array(wasm.memory.buffer, to, 10);
	let rest = value;
	for (let i = 0; i < 10; i += 2) {
		const two = Number(rest & 0x7ffffffffffffn);
		limbs[i] = two % 2 ** 26;
		limbs[i + 1] = Math.floor(two / 2 ** 26);
		rest >>= 51n;
	}
}

/** Reads a field element, reduced to [0, p). */
function readField(from: number): bigint {
	const limbs = new Int32Array(wasm.memory.buffer, from, 10);
	let value = 0n;
	for (let i = 8; i >= 0; i -= 2)
		value = (value << 51n) + BigInt((limbs[i] as number) + (limbs[i + 1] as number) * 2 ** 26);
	value %= P;
	return value < 0n ? value + P : value;
}

/** Replaces a value with its absolute value, as defined in RFC 9496, section 3.1. */
function makeEven(of: number): void {
	const value = readField(of);
	if (isOdd(value)) writeField(of, P - value);
}

function isOdd(value: bigint): boolean {
	return (value & 1n) === 1n;
}
