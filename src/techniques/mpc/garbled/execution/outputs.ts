/** Decodes the evaluator's output labels with the garblers' hashes. */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { Row } from "#crypto/mpc/circuits/circuit.ts";
import { LABEL_BYTES, LabelHash } from "#crypto/mpc/circuits/labelHash.ts";
import type { WrittenCircuit } from "../programCircuit.ts";
import { bitsOf } from "./labels.ts";
import { cheating, hashKeyOf, noResult, otherGarbling, sized } from "./messages.ts";

/**
 * Combines the parties' {@link Finished} outputs into one number per output and lane.
 * @param received by party index
 * @throws AlthingError `mpc.*`
 */
export function readOutputs(
	{ circuit, parties }: WrittenCircuit,
	context: Uint8Array,
	received: readonly Uint8Array[],
): Record<string, bigint[]> {
	const lanesOf = (row: Row) => circuit.gates[row]?.lanes as number;
	const rows = [...circuit.outputs.values()].flat();
	const total = rows.reduce((sum, row) => sum + lanesOf(row), 0);
	const evaluator = parties - 1;
	const [hashes, ...sameHashes] = Array.from({ length: evaluator }, (_, garbler) =>
		sized(received, garbler, total * 2 * LABEL_BYTES),
	) as [Uint8Array, ...Uint8Array[]];
	if (sameHashes.some((same) => !equalBytes(hashes, same))) throw otherGarbling(true);
	const labels = sized(received, evaluator, total * LABEL_BYTES);
	const hash = new LabelHash(hashKeyOf(context));
	const all = bitsOf(hash, labels, { use: "output", first: 0 }, hashes);
	if (all === undefined) {
		// With two parties, the garbler may have sent a broken circuit, so neither can be blamed.
		if (parties === 2) throw noResult();
		throw cheating("wrong_label", "sent invalid output labels", evaluator);
	}
	let lane = 0;
	const bits = rows.map((row) => {
		lane += lanesOf(row);
		return Array.from(all.subarray(lane - lanesOf(row), lane), BigInt);
	});
	let next = 0;
	return Object.fromEntries(
		Array.from(circuit.outputs, ([name, { length }]) => {
			const number = bits.slice(next, next + length);
			next += length;
			return [
				name,
				Array.from(number[0] ?? [], (_, lane) =>
					number.reduce((sum, row, i) => sum | ((row[lane] as bigint) << BigInt(i)), 0n),
				),
			];
		}),
	);
}
