/** Computes the message sizes of a garbled computation from its circuit. */
import { pieceLengths } from "#crypto/mpc/circuits/garbling.ts";
import { LABEL_BYTES } from "#crypto/mpc/circuits/labelHash.ts";
import { COLUMNS, choicesBytes } from "#crypto/mpc/circuits/transfer/correlatedTransfer.ts";
import { ELEMENT_BYTES } from "#crypto/primitives/ristretto255.ts";
import { packedBytes } from "./execution/bits.ts";
import { DIGEST_BYTES, heldNumbers, lanesIn, MASK_BYTES, VOUCHING_BYTES } from "./execution/messages.ts";
import { EVALUATOR, GARBLERS, type WrittenCircuit } from "./programCircuit.ts";

/** Returns the bytes that each party sends in each turn, excluding output delivery. */
export function bytesByTurn(written: WrittenCircuit): readonly (readonly number[])[] {
	const numbers = heldNumbers(written);
	const pieces = pieceLengths(written.circuit);
	if (written.parties === 2) {
		const chosen = lanesIn(numbers.filter(({ party }) => party === 1));
		return [
			[0, ELEMENT_BYTES],
			[COLUMNS * ELEMENT_BYTES + DIGEST_BYTES, 0],
			[0, choicesBytes(chosen)],
			...pieces.map((length) => [length, 0]),
		];
	}
	const held = GARBLERS.map((garbler) => numbers.filter(({ by }) => by === garbler));
	const halves = held.map((some) =>
		packedBytes(lanesIn(some.filter(({ party }) => party === EVALUATOR))),
	) as [number, number];
	return [
		[DIGEST_BYTES, DIGEST_BYTES, 2 * DIGEST_BYTES + halves[0] + halves[1]],
		[...held.map((some) => VOUCHING_BYTES + MASK_BYTES + lanesIn(some) * LABEL_BYTES), 0],
		...Array.from({ length: Math.ceil(pieces.length / 2) }, (_, i) => [
			...GARBLERS.map((garbler) => DIGEST_BYTES + (pieces[2 * i + garbler] ?? 0)),
			0,
		]),
	];
}
