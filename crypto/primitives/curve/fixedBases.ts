/**
 * Fixed-base multi-scalar multiplication, about twice as fast as elementSums.ts. A precomputed table holds
 * each base times 2^9, 2^18, ..., so all digits of all scalars are processed in one pass. The table needs 5.5
 * KiB per base.
 */

import { EDWARDS25519_KERNEL } from "../../kernels/edwards25519Bytes.ts";
import { wasmInstance } from "../../kernels/wasmModule.ts";
import {
	type Addend,
	type Arithmetic,
	POINT_BYTES,
	partialSum,
	placesOf,
	requireScalars,
	TWICE_D,
	writeDigits,
} from "./elementSums.ts";

const BITS = 9;
const PLACES = placesOf(253, BITS);
/** No table is built for more bases than this. */
const MAX_ELEMENTS = 1100;

/**
 * The kernel's memory layout: the curve constant, a point, the sum, the buckets, and the table followed by
 * the digits.
 */
const at = { twiceD: 0, point: 1152, sum: 1344, buckets: 8192, table: 8192 + POINT_BYTES * 2 ** (BITS - 1) };

export class FixedBases {
	readonly #addends: readonly Addend[];
	readonly #wasm: Arithmetic | undefined;

	constructor(addends: readonly Addend[]) {
		this.#addends = addends;
		if (addends.length > 0 && addends.length <= MAX_ELEMENTS) this.#wasm = tableOf(addends);
	}

	/**
	 * @param scalars one per element, in [0, l)
	 * @throws AlthingError `crypto.bad_length`, `crypto.bad_value`
	 */
	sum(scalars: readonly bigint[]): Addend {
		const wasm = this.#wasm;
		if (wasm === undefined) return partialSum(scalars, this.#addends);
		const count = this.#addends.length;
		requireScalars(scalars, count);
		const digitsAt = at.table + POINT_BYTES * count * PLACES;
		const digits = new Int16Array(wasm.memory.buffer, digitsAt, count * PLACES).fill(0);
		for (const [i, scalar] of scalars.entries())
			if (scalar !== 0n) writeDigits(digits, i, count, scalar, BITS, PLACES);
		wasm.sum(at.sum, at.table, digitsAt, at.buckets, count * PLACES, BITS, 1);
		wasm.addendOf(at.point, at.sum);
		return { point: new Uint8Array(wasm.memory.buffer).slice(at.point, at.point + POINT_BYTES) };
	}
}

/**
 * Returns a kernel instance whose memory holds every base times 2^(9 k), for each digit position k, highest
 * first.
 */
function tableOf(addends: readonly Addend[]): Arithmetic {
	const wasm = wasmInstance<Arithmetic>(EDWARDS25519_KERNEL);
	const count = addends.length;
	const end = at.table + (POINT_BYTES + 2) * count * PLACES;
	wasm.memory.grow(Math.ceil(end / 65536));
	const memory = new Uint8Array(wasm.memory.buffer);
	memory.set(TWICE_D, at.twiceD);
	for (const [i, { point }] of addends.entries()) {
		memory.set(point, at.buckets);
		// The neutral point has Y = Z = 1.
		memory.fill(0, at.point, at.point + POINT_BYTES);
		memory[at.point + POINT_BYTES / 4] = 1;
		memory[at.point + POINT_BYTES / 2] = 1;
		wasm.addTo(at.point, at.buckets, 0);
		for (let place = PLACES - 1; place >= 0; place--) {
			wasm.addendOf(at.table + POINT_BYTES * (place * count + i), at.point);
			for (let bit = 0; bit < BITS; bit++) wasm.double(at.point);
		}
	}
	return wasm;
}
