/**
 * Many points times one secret scalar, and hashes as points, on Curve25519 (RFC 7748) and in ristretto255 (RFC 9496): in
 * WebAssembly, constant in time, for a quarter of what one call for each point takes.
 */
import { AlthingError } from "../error.ts";
import { type WasmGlobal, wasmInstance } from "../wasmModule.ts";
import { CURVE25519_BYTES, UNFUSED_CURVE25519_BYTES } from "./curve25519Bytes.ts";

/** Of a point, which is a u coordinate or an element, and of a scalar; all little-endian. */
export const POINT_BYTES = 32;
const PAIR_BYTES = 2 * POINT_BYTES;

interface Kernel {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly scalarAt: WasmGlobal;
	readonly pointsAt: WasmGlobal;
	readonly mostPairs: WasmGlobal;
	/** c - a b; rounded twice where the processor does not fuse them. */
	remainder(a: number, b: number, c: number): number;
	multiply(pairs: number): void;
	map(pairs: number): void;
	/** 0 where one is no element, or the neutral one. */
	multiplyElements(pairs: number): number;
	/** Of 64 bytes each. */
	mapElements(pairs: number): void;
}

export class Curve25519 {
	readonly #kernel: Kernel;

	/** @param bytes of the module, one for each kind of processor: see {@link openCurve25519} */
	constructor(bytes: string) {
		this.#kernel = wasmInstance<Kernel>(bytes);
	}

	/** Whether results are right on this processor. */
	get isExact(): boolean {
		return this.#kernel.remainder(2 ** 27 + 1, 2 ** 27 + 1, 2 ** 54 + 2 ** 28) === -1;
	}

	/**
	 * X25519.
	 * @param scalar of which the highest bits are set and the lowest cleared
	 * @param points any encodings; their highest bits do not count
	 * @returns points in their order; zeros for one of small order, and then for others, too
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
	 * Elligator 2 (RFC 9380, section 6.7.1).
	 * @param hashes of which the highest bits do not count
	 * @returns points on the curve itself, none on its twist, whose logarithms nobody knows
	 */
	map(hashes: Uint8Array): Uint8Array {
		return this.#inBatches(hashes, POINT_BYTES, BASE_POINT, (pairs) => this.#kernel.map(pairs));
	}

	/**
	 * @param scalar even, below 2^254
	 * @param elements of ristretto255, each below the field's prime and even as a number
	 * @returns elements in their order; undefined where one is none, or neutral
	 */
	multiplyElements(scalar: Uint8Array, elements: Uint8Array): Uint8Array | undefined {
		let areElements = 1;
		const products = this.#withScalar(scalar.slice(), () =>
			this.#inBatches(elements, POINT_BYTES, GENERATOR, (pairs) => {
				areElements &= this.#kernel.multiplyElements(pairs);
			}),
		);
		return areElements === 1 ? products : undefined;
	}

	/** @param hashes of 64 bytes @returns elements of ristretto255 whose logarithms nobody knows (section 4.3.4) */
	mapElements(hashes: Uint8Array): Uint8Array {
		return this.#inBatches(hashes, 2 * POINT_BYTES, BASE_POINT, (pairs) => this.#kernel.mapElements(pairs));
	}

	/** @param scalar overwritten afterwards */
	#withScalar<T>(scalar: Uint8Array, run: () => T): T {
		const { memory, scalarAt } = this.#kernel;
		// All that follows the scalar is computed from it.
		const secret = new Uint8Array(memory.buffer, scalarAt.value);
		secret.set(scalar);
		scalar.fill(0);
		try {
			return run();
		} finally {
			secret.fill(0);
		}
	}

	/** @param other goes with the last one, which may have no other beside it */
	#inBatches(
		inputs: Uint8Array,
		inputBytes: number,
		other: Uint8Array,
		run: (pairs: number) => void,
	): Uint8Array {
		if (inputs.length % inputBytes !== 0)
			throw new AlthingError("crypto.bad_length", `Each of these has ${inputBytes} bytes.`);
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

/** Of Curve25519. */
const BASE_POINT = new Uint8Array(2 * POINT_BYTES);
BASE_POINT[0] = 9;
/** Of ristretto255 (section A.1). */
const GENERATOR = new Uint8Array(
	Buffer.from("e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76", "hex"),
);

let fused: Curve25519 | undefined;

/** This thread's, where the processor has fused multiply-add, as nearly all since 2013; virtual machines may hide it. */
export function fusedCurve25519(): Curve25519 | undefined {
	fused ??= new Curve25519(CURVE25519_BYTES);
	return fused.isExact ? fused : undefined;
}

/** The faster one that is right on this processor. */
export function openCurve25519(): Curve25519 {
	return fusedCurve25519() ?? new Curve25519(UNFUSED_CURVE25519_BYTES);
}
