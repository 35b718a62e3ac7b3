/**
 * Fixed-base multi-scalar multiplication, about twice as fast as elementSums.ts. A precomputed table holds
 * each base times 2^w, 2^2w, ..., so all digits of all scalars are processed in one pass. For a norm proof's
 * bases, w is 9 and the table needs 4.6 KiB per base.
 */

import { SCALAR_BYTES } from "../ristretto255.ts";
import {
	type Addend,
	type Arithmetic,
	at,
	digitBits,
	openArithmetic,
	POINT_BYTES,
	partialSum,
	placesOf,
	readAddend,
	requireOneEach,
	reserve,
} from "./elementSums.ts";
import type { ScalarVector } from "./scalarVector.ts";

const SCALAR_BITS = 253;
/** No table is built for more bases than this. */
const MAX_ELEMENTS = 1100;

/** A kernel instance whose free memory holds the buckets, the multiples, the scalars and their digits. */
interface Table {
	readonly wasm: Arithmetic;
	readonly bits: number;
	readonly places: number;
	readonly multiplesAt: number;
	readonly scalarsAt: number;
	readonly digitsAt: number;
}

export class FixedBases {
	readonly #addends: readonly Addend[];
	readonly #table: Table | undefined;

	constructor(addends: readonly Addend[]) {
		this.#addends = addends;
		if (addends.length > 0 && addends.length <= MAX_ELEMENTS) this.#table = tableOf(addends);
	}

	/**
	 * @param scalars one per element; short ones are faster
	 * @throws AlthingError `crypto.bad_length`
	 */
	sum(scalars: ScalarVector): Addend {
		if (this.#table === undefined) return partialSum(scalars.integers(), this.#addends);
		const { wasm, bits, places, multiplesAt, scalarsAt, digitsAt } = this.#table;
		const count = this.#addends.length;
		requireOneEach(scalars.length, count);

		new Uint8Array(wasm.memory.buffer).set(scalars.bytes, scalarsAt);
		for (let i = 0; i < count; i++)
			wasm.writeDigits(digitsAt + 2 * places * i, 2, scalarsAt + SCALAR_BYTES * i, bits, places);
		wasm.sum(at.point, multiplesAt, digitsAt, at.free, count * places, bits, 1);
		return readAddend(wasm);
	}
}

/** Multiplies every base by 2^(w k), for each digit position k, highest first. */
function tableOf(addends: readonly Addend[]): Table {
	const count = addends.length;
	// About half of a proof's digits are zero, and adding up a bucket costs as much as three digits.
	const bits = digitBits((tried) => (count * placesOf(SCALAR_BITS, tried)) / 2 + 3 * 2 ** (tried - 1));
	const places = placesOf(SCALAR_BITS, bits);
	const multiplesAt = at.free + POINT_BYTES * 2 ** (bits - 1);
	const scalarsAt = multiplesAt + POINT_BYTES * count * places;
	const digitsAt = scalarsAt + SCALAR_BYTES * count;
	const wasm = openArithmetic();
	reserve(wasm, digitsAt + 2 * count * places);

	const memory = new Uint8Array(wasm.memory.buffer);
	for (const [i, { point }] of addends.entries()) {
		memory.set(point, at.addend);
		wasm.clear(at.point, 1);
		wasm.addTo(at.point, at.addend);
		for (let place = places - 1; place >= 0; place--) {
			wasm.addendOf(multiplesAt + POINT_BYTES * (i * places + place), at.point);
			for (let bit = 0; bit < bits; bit++) wasm.addPoint(at.point, at.point);
		}
	}
	return { wasm, bits, places, multiplesAt, scalarsAt, digitsAt };
}
