/**
 * Vectors of integers modulo the order l of ristretto255. They are computed in the curve kernel, because
 * bigints allocate every result. Nothing is wiped, so never use them for keys.
 */

import { encodedInteger, integerOf } from "../../encoding/littleEndian.ts";
import { AlthingError } from "../../error.ts";
import { ORDER, SCALAR_BYTES } from "../ristretto255.ts";
import { at, openArithmetic, reserve } from "./elementSums.ts";

/** One summand of a linear map: entry `to` of the result gains `factor` times entry `from`. */
export interface Term {
	readonly to: number;
	readonly from: number;
	readonly factor: bigint;
}

const wasm = openArithmetic();
const { addScalars, montgomeryProduct } = wasm;
let memory = new Uint8Array(wasm.memory.buffer);

/** A Montgomery product divides by R. A factor is multiplied by R beforehand to make up for that. */
const R = 2n ** 256n % ORDER;
/** Addresses in the kernel's memory: two constants, two variables, and the vectors of one operation. */
const R_AT = at.free;
const R_SQUARED_AT = R_AT + SCALAR_BYTES;
const X_AT = R_SQUARED_AT + SCALAR_BYTES;
const Y_AT = X_AT + SCALAR_BYTES;
const VECTORS_AT = Y_AT + SCALAR_BYTES;
writeScalar(R_AT, R);
writeScalar(R_SQUARED_AT, R * R);

/** The bits of l - 2 after the highest. */
const INVERSE_EXPONENT = [...(ORDER - 2n).toString(2).slice(1)].map((bit) => bit === "1");

/** An immutable vector. Its methods take any bigint, and return bigints in [0, l). */
export class ScalarVector {
	/** The entries' canonical encodings. They must not be modified. */
	readonly bytes: Uint8Array;

	private constructor(bytes: Uint8Array) {
		this.bytes = bytes;
	}

	static of(values: readonly bigint[]): ScalarVector {
		const bytes = new Uint8Array(SCALAR_BYTES * values.length);
		for (const [i, value] of values.entries())
			if (value !== 0n) bytes.set(encodedInteger(reduced(value)), SCALAR_BYTES * i);
		return new ScalarVector(bytes);
	}

	static zeros(length: number): ScalarVector {
		return new ScalarVector(new Uint8Array(SCALAR_BYTES * length));
	}

	/** Returns 1, base, base^2, ... */
	static powers(base: bigint, length: number): ScalarVector {
		const end = makeRoom(length + 1);
		writeScalar(X_AT, base * R);
		writeScalar(VECTORS_AT, 1n);
		for (let to = VECTORS_AT + SCALAR_BYTES; to < end; to += SCALAR_BYTES)
			montgomeryProduct(to, to - SCALAR_BYTES, X_AT);
		return ScalarVector.#read(length);
	}

	/**
	 * Reduces little-endian integers of 64 bytes each. Uniform ones give uniform entries, within 2^-259 each.
	 * @throws AlthingError `crypto.bad_length`
	 */
	static ofWide(wide: Uint8Array): ScalarVector {
		const length = wide.length / (2 * SCALAR_BYTES);
		if (!Number.isInteger(length))
			throw new AlthingError("crypto.bad_length", `Each integer must have ${2 * SCALAR_BYTES} bytes.`);
		const end = writeVectors(wide);
		for (let from = VECTORS_AT, to = from; from < end; from += 2 * SCALAR_BYTES, to += SCALAR_BYTES) {
			montgomeryProduct(X_AT, R_AT, from);
			montgomeryProduct(Y_AT, R_SQUARED_AT, from + SCALAR_BYTES);
			addScalars(to, X_AT, Y_AT);
		}
		return ScalarVector.#read(length);
	}

	static joined(...parts: readonly ScalarVector[]): ScalarVector {
		const end = writeVectors(...parts.map(({ bytes }) => bytes));
		return new ScalarVector(memory.slice(VECTORS_AT, end));
	}

	static #read(length: number): ScalarVector {
		return new ScalarVector(memory.slice(VECTORS_AT, VECTORS_AT + SCALAR_BYTES * length));
	}

	get length(): number {
		return this.bytes.length / SCALAR_BYTES;
	}

	integers(): bigint[] {
		return Array.from({ length: this.length }, (_, i) => integerOf(this.slice(i, i + 1).bytes));
	}

	slice(start: number, end = this.length): ScalarVector {
		return new ScalarVector(this.bytes.subarray(SCALAR_BYTES * start, SCALAR_BYTES * end));
	}

	/** Appends zeros if this vector is shorter than `length`. */
	padded(length: number): ScalarVector {
		return length <= this.length ? this : ScalarVector.joined(this, ScalarVector.zeros(length - this.length));
	}

	/**
	 * Multiplies entry by entry. A shorter vector of factors repeats.
	 * @throws AlthingError `crypto.bad_length` unless it repeats a whole number of times
	 */
	times(factors: ScalarVector | bigint): ScalarVector {
		const { bytes } = typeof factors === "bigint" ? ScalarVector.of([factors]) : factors;
		if (this.length > 0 && this.bytes.length % bytes.length !== 0) throw lengthsDiffer();
		const end = writeVectors(this.bytes, bytes);
		const factorsAt = end - bytes.length;
		for (let factor = factorsAt; factor < end; factor += SCALAR_BYTES) {
			montgomeryProduct(X_AT, R_SQUARED_AT, factor);
			for (let to = factor - this.bytes.length; to < factorsAt; to += bytes.length)
				montgomeryProduct(to, to, X_AT);
		}
		return ScalarVector.#read(this.length);
	}

	/** Returns this + factor * other. @throws AlthingError `crypto.bad_length` */
	plus(other: ScalarVector, factor = 1n): ScalarVector {
		const otherAt = this.#writeWith(other);
		const isScaled = factor !== 1n;
		if (isScaled) writeScalar(X_AT, factor * R);
		for (let to = VECTORS_AT, from = otherAt; to < otherAt; to += SCALAR_BYTES, from += SCALAR_BYTES) {
			if (isScaled) montgomeryProduct(from, from, X_AT);
			addScalars(to, to, from);
		}
		return ScalarVector.#read(this.length);
	}

	/** @throws AlthingError `crypto.bad_length` */
	innerProduct(other: ScalarVector): bigint {
		const otherAt = this.#writeWith(other);
		writeScalar(X_AT, 0n);
		for (let a = VECTORS_AT, b = otherAt; a < otherAt; a += SCALAR_BYTES, b += SCALAR_BYTES) {
			montgomeryProduct(Y_AT, a, b);
			addScalars(X_AT, X_AT, Y_AT);
		}
		montgomeryProduct(X_AT, X_AT, R_SQUARED_AT);
		return readScalar(X_AT);
	}

	/**
	 * Inverts all entries with a single inversion.
	 * @throws AlthingError `crypto.bad_value` if any is zero
	 */
	inverses(): ScalarVector {
		const productsAt = this.#writeWith(this);
		const sizeBytes = this.bytes.length;
		// The product of the first k entries gains a factor R^-k, which the way back removes step by step.
		writeScalar(X_AT, 1n);
		for (let entry = VECTORS_AT; entry < productsAt; entry += SCALAR_BYTES) {
			montgomeryProduct(entry + sizeBytes, X_AT, R_AT);
			montgomeryProduct(X_AT, X_AT, entry);
		}
		writeScalar(X_AT, inverse(readScalar(X_AT)));
		for (let entry = productsAt - SCALAR_BYTES; entry >= VECTORS_AT; entry -= SCALAR_BYTES) {
			montgomeryProduct(entry + sizeBytes, entry + sizeBytes, X_AT);
			montgomeryProduct(X_AT, X_AT, entry);
		}
		return new ScalarVector(memory.slice(productsAt, productsAt + sizeBytes));
	}

	/**
	 * Applies a sparse linear map.
	 * @param length of the result
	 * @throws AlthingError `crypto.bad_length` for a term outside either vector
	 */
	mapped(terms: readonly Term[], length: number): ScalarVector {
		const ownLength = this.length;
		const ownAt = writeVectors(new Uint8Array(SCALAR_BYTES * length), this.bytes) - this.bytes.length;
		for (const { to, from, factor } of terms) {
			if (!(to >= 0 && to < length && from >= 0 && from < ownLength))
				throw new AlthingError("crypto.bad_length", "A term refers to an entry that does not exist.");
			const sumAt = VECTORS_AT + SCALAR_BYTES * to;
			let summandAt = ownAt + SCALAR_BYTES * from;
			if (factor !== 1n) {
				writeScalar(X_AT, factor);
				montgomeryProduct(X_AT, X_AT, R_SQUARED_AT);
				montgomeryProduct(X_AT, X_AT, summandAt);
				summandAt = X_AT;
			}
			addScalars(sumAt, sumAt, summandAt);
		}
		return ScalarVector.#read(length);
	}

	/** Copies both vectors to the kernel, and returns the address of the other. */
	#writeWith(other: ScalarVector): number {
		if (other.length !== this.length) throw lengthsDiffer();
		return writeVectors(this.bytes, other.bytes) - other.bytes.length;
	}
}

/** Reduces a value to [0, l). */
export function reduced(value: bigint): bigint {
	const rest = value % ORDER;
	return rest < 0n ? rest + ORDER : rest;
}

/**
 * Returns value^(l - 2), the inverse modulo l.
 * @throws AlthingError `crypto.bad_value` for zero
 */
export function inverse(value: bigint): bigint {
	if (value % ORDER === 0n) throw new AlthingError("crypto.bad_value", "Zero has no inverse.");
	writeScalar(X_AT, value * R);
	writeScalar(Y_AT, value * R);
	for (const isSet of INVERSE_EXPONENT) {
		montgomeryProduct(X_AT, X_AT, X_AT);
		if (isSet) montgomeryProduct(X_AT, X_AT, Y_AT);
	}
	writeScalar(Y_AT, 1n);
	montgomeryProduct(X_AT, X_AT, Y_AT);
	return readScalar(X_AT);
}

function writeScalar(address: number, value: bigint): void {
	memory.set(encodedInteger(reduced(value)), address);
}

function readScalar(address: number): bigint {
	return integerOf(memory.subarray(address, address + SCALAR_BYTES));
}

/** Grows the kernel's memory to hold this many scalars, and returns the address after them. */
function makeRoom(scalars: number): number {
	const end = VECTORS_AT + SCALAR_BYTES * scalars;
	if (end > memory.length) {
		reserve(wasm, end);
		memory = new Uint8Array(wasm.memory.buffer);
	}
	return end;
}

/** Copies vectors to the kernel one after another, and returns the address after them. */
function writeVectors(...vectors: readonly Uint8Array[]): number {
	makeRoom(vectors.reduce((sum, { length }) => sum + length, 0) / SCALAR_BYTES);
	let end = VECTORS_AT;
	for (const vector of vectors) {
		memory.set(vector, end);
		end += vector.length;
	}
	return end;
}

function lengthsDiffer(): AlthingError {
	return new AlthingError("crypto.bad_length", "The lengths of two vectors of scalars do not match.");
}
