/**
 * Bulk scalar multiplication by one secret, and hashing to the curve, on Curve25519 (RFC 7748) and
 * ristretto255 (RFC 9496). The kernel's functions for this have no secret-dependent branches or addresses,
 * and cost about a quarter of one library call per point. Only PSI uses them; key agreement and signatures
 * use node:crypto.
 */

import { AlthingError } from "../../error.ts";
import { CURVE25519_KERNEL, UNFUSED_CURVE25519_KERNEL } from "../../kernels/curve25519Bytes.ts";
import {
	untestedInstance,
	type WasmGlobal,
	type WasmKernel,
	wasmInstance,
} from "../../kernels/wasmModule.ts";
import { once } from "../../once.ts";

/** The size of a little-endian u coordinate, group element or scalar. */
export const POINT_BYTES = 32;
const PAIR_BYTES = 2 * POINT_BYTES;

interface Kernel {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly scalarAt: WasmGlobal;
	readonly pointsAt: WasmGlobal;
	readonly mostPairs: WasmGlobal;
	/** Computes c - a b. Without fused multiply-add, the result is rounded twice. */
	remainder(a: number, b: number, c: number): number;
	multiply(pairs: number): void;
	map(pairs: number): void;
	/** Returns 0 if any input is invalid or the identity. */
	multiplyElements(pairs: number): number;
	/** Each input has 64 bytes. */
	mapElements(pairs: number): void;
}

export class Curve25519 {
	readonly #kernel: Kernel;

	/** @param build one of {@link curveBuilds} @throws AlthingError `crypto.self_test_failed` */
	constructor(build: WasmKernel) {
		this.#kernel = wasmInstance<Kernel>(build);
	}

	/**
	 * Multiplies points with X25519.
	 * @param scalar is clamped before use
	 * @param points any encodings; the top bit is ignored
	 * @returns the products in order. A small-order point yields zeros, and may zero other results too.
	 */
	multiply(scalar: Uint8Array, points: Uint8Array): Uint8Array {
		const clamped = Uint8Array.from(scalar);
		clamped[0] = (clamped[0] as number) & 248;
		clamped[31] = ((clamped[31] as number) & 127) | 64;
		return this.#withScalar(clamped, () =>
			this.#inBatches(points, POINT_BYTES, BASE_POINT, (pairs) => this.#kernel.multiply(pairs)),
		);
	}

	/**
	 * Maps hashes to the curve with Elligator 2 (RFC 9380, section 6.7.1).
	 * @param hashes 32 bytes each; the top bit is ignored
	 * @returns points on the curve, never its twist, with unknown discrete logarithms
	 */
	map(hashes: Uint8Array): Uint8Array {
		return this.#inBatches(hashes, POINT_BYTES, BASE_POINT, (pairs) => this.#kernel.map(pairs));
	}

	/**
	 * Multiplies ristretto255 elements by a scalar.
	 * @param scalar even and below 2^255
	 * @param elements encodings that are even and below the field prime
	 * @returns the products in order (the identity for a multiple of l), or undefined if any input is invalid
	 *   or the identity
	 * @throws AlthingError `crypto.bad_value` for any other scalar
	 */
	multiplyElements(scalar: Uint8Array, elements: Uint8Array): Uint8Array | undefined {
		// The ladder would silently return a wrong product.
		if ((((scalar[0] ?? 0) & 1) | ((scalar[31] ?? 0) >> 7)) !== 0)
			throw new AlthingError("crypto.bad_value", "The ladder requires an even scalar below 2^255.");
		let areElements = 1;
		const products = this.#withScalar(Uint8Array.from(scalar), () =>
			this.#inBatches(elements, POINT_BYTES, GENERATOR, (pairs) => {
				areElements &= this.#kernel.multiplyElements(pairs);
			}),
		);
		return areElements === 1 ? products : undefined;
	}

	/**
	 * Maps 64-byte hashes to ristretto255 elements with unknown discrete logarithms (RFC 9496, section 4.3.4).
	 */
	mapElements(hashes: Uint8Array): Uint8Array {
		return this.#inBatches(hashes, 2 * POINT_BYTES, BASE_POINT, (pairs) => this.#kernel.mapElements(pairs));
	}

	/** @param scalar overwritten afterwards */
	#withScalar<T>(scalar: Uint8Array, run: () => T): T {
		if (scalar.length !== POINT_BYTES)
			throw new AlthingError("crypto.bad_length", `A scalar has ${POINT_BYTES} bytes, not ${scalar.length}.`);
		const { memory, scalarAt } = this.#kernel;
		// All memory after the scalar is derived from it, and is wiped too.
		const secret = new Uint8Array(memory.buffer, scalarAt.value);
		secret.set(scalar);
		scalar.fill(0);
		try {
			return run();
		} finally {
			secret.fill(0);
		}
	}

	/** @param other a valid input that pads an odd batch */
	#inBatches(
		inputs: Uint8Array,
		inputBytes: number,
		other: Uint8Array,
		run: (pairs: number) => void,
	): Uint8Array {
		if (inputs.length % inputBytes !== 0)
			throw new AlthingError("crypto.bad_length", `Each input must have ${inputBytes} bytes.`);
		const { memory, pointsAt, mostPairs } = this.#kernel;
		const room = new Uint8Array(memory.buffer, pointsAt.value, PAIR_BYTES * mostPairs.value);
		const outputs = new Uint8Array((inputs.length / inputBytes) * POINT_BYTES);
		for (let from = 0, to = 0; from < inputs.length; from += room.length) {
			const batch = inputs.subarray(from, from + room.length);
			room.set(batch);
			if (batch.length < room.length) room.set(other.subarray(0, inputBytes), batch.length);
			const count = batch.length / inputBytes;
			run(Math.ceil(count / 2));
			outputs.set(room.subarray(0, count * POINT_BYTES), to);
			to += count * POINT_BYTES;
		}
		return outputs;
	}
}

/** The base point of Curve25519. */
const BASE_POINT = new Uint8Array(2 * POINT_BYTES);
BASE_POINT[0] = 9;
/** The generator of ristretto255 (RFC 9496, section A.1). */
const GENERATOR = new Uint8Array(
	Buffer.from("e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76", "hex"),
);

/**
 * Returns the builds that work on this processor, fastest first. The fast build needs fused multiply-add,
 * which nearly all processors since 2013 have but virtual machines may hide.
 */
export function curveBuilds(): readonly [WasmKernel, ...WasmKernel[]] {
	const { remainder } = untestedInstance<Kernel>(CURVE25519_KERNEL.bytes);
	const isFused = remainder(2 ** 27 + 1, 2 ** 27 + 1, 2 ** 54 + 2 ** 28) === -1;
	return isFused ? [CURVE25519_KERNEL, UNFUSED_CURVE25519_KERNEL] : [UNFUSED_CURVE25519_KERNEL];
}

/** This thread's instance of the faster build. @throws AlthingError `crypto.self_test_failed` */
export const openCurve25519 = once<Curve25519>(() => new Curve25519(curveBuilds()[0]));
