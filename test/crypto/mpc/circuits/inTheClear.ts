/** Circuits in the clear, and garbled with both sides in one process. */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { BooleanCircuit, Row } from "#crypto/mpc/circuits/circuit.ts";
import { differenceFrom, Evaluation, Garbling } from "#crypto/mpc/circuits/garbling.ts";
import { LABEL_BYTES } from "#crypto/mpc/circuits/labelHash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";

/** Bits by lane. */
export type Lanes = Uint8Array;
type Inputs = ReadonlyMap<Row, Lanes>;
type Outputs = Record<string, Lanes[]>;

export function carryOut({ gates, outputs }: BooleanCircuit, inputs: Inputs): Outputs {
	const rows: Lanes[] = [];
	for (const [row, gate] of gates.entries()) {
		const a = "a" in gate ? (rows[gate.a] as Lanes) : new Uint8Array();
		const b = "b" in gate ? (rows[gate.b] as Lanes) : new Uint8Array();
		if (gate.op === "input") rows.push(inputs.get(row) as Lanes);
		else if (gate.op === "xor") rows.push(a.map((bit, i) => bit ^ (b[i] as number)));
		else if (gate.op === "and") rows.push(a.map((bit, i) => bit & (b[i] as number)));
		else if (gate.op === "not") rows.push(a.map((bit) => 1 - bit));
		else if (gate.op === "part") rows.push(a.slice(gate.from, gate.from + gate.lanes));
		else rows.push(Uint8Array.of(...a, ...b));
	}
	return Object.fromEntries(Array.from(outputs, ([name, of]) => [name, of.map((row) => rows[row] as Lanes)]));
}

export function carryOutGarbled(circuit: BooleanCircuit, inputs: Inputs): Outputs {
	const hashKey = randomBytes(16);
	const garbling = new Garbling(circuit, hashKey, differenceFrom(randomBytes(LABEL_BYTES)));
	const evaluation = new Evaluation(circuit, hashKey);
	garbling.inputs.set(randomBytes(garbling.inputs.length));
	let first = 0;
	for (const [row, { op, lanes }] of circuit.gates.entries()) {
		if (op !== "input") continue;
		evaluation.inputs.set(garbling.inputLabels(first, inputs.get(row) as Lanes), first * LABEL_BYTES);
		first += lanes;
	}
	evaluation.start();
	for (const piece of garbling.pieces()) evaluation.take(piece);
	return Object.fromEntries(
		Array.from(circuit.outputs, ([name, rows]) => [
			name,
			rows.map((row) => bitsOf(evaluation.outputLabels(row), garbling, row)),
		]),
	);
}

/** @throws Error for a label that is neither of the row's two */
function bitsOf(labels: Uint8Array, garbling: Garbling, row: Row): Lanes {
	const known = [garbling.outputLabels(row, 0), garbling.outputLabels(row, 1)];
	return Uint8Array.from({ length: labels.length / LABEL_BYTES }, (_, lane) => {
		const of = (all: Uint8Array) => all.subarray(lane * LABEL_BYTES, (lane + 1) * LABEL_BYTES);
		const bit = known.findIndex((all) => equalBytes(of(all), of(labels)));
		if (bit < 0) throw new Error(`row ${row}, lane ${lane}: no label of the garbled circuit`);
		return bit;
	});
}

/** Numbers, one a lane, as rows of bits. */
export function rowsOf(numbers: readonly number[], bits: number): Lanes[] {
	return Array.from({ length: bits }, (_, i) =>
		Uint8Array.from(numbers, (number) => Math.floor(number / 2 ** i) % 2),
	);
}

export function numbersIn(rows: readonly Lanes[]): number[] {
	return Array.from(rows[0] as Lanes, (_, lane) =>
		rows.reduce((sum, row, i) => sum + (row[lane] as number) * 2 ** i, 0),
	);
}
