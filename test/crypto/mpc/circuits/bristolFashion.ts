/**
 * Circuits in files of the Bristol Fashion (https://nigelsmart.github.io/MPC-Circuits): first the numbers of gates and
 * wires, then how long each input and each output is, then a gate a line. The first wires are the inputs, the last ones
 * the outputs.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Bit, Bits, BooleanCircuitBuilder } from "#crypto/mpc/circuits/circuit.ts";

export interface BristolCircuit {
	/** Bits of each. */
	readonly inputs: readonly number[];
	readonly outputs: readonly number[];
	/** Writes its gates into another circuit. @param inputs as long as {@link inputs} says @returns the outputs */
	write(circuit: BooleanCircuitBuilder, inputs: readonly Bits[]): Bits[];
}

interface BristolGate {
	readonly op: string;
	readonly from: readonly number[];
	readonly to: readonly number[];
}

/** Wires that a gate reads for each one that it makes. */
const OPERANDS: Readonly<Record<string, number>> = { XOR: 2, AND: 2, MAND: 2, INV: 1, EQ: 1, EQW: 1 };

/** @throws AlthingError `circuits.malformed` naming the line */
export function readBristolFashion(text: string): BristolCircuit {
	const lines = text.split("\n").map((line, i) => ({ at: i + 1, words: line.trim().split(/\s+/) }));
	const filled = lines.filter(({ words }) => words[0] !== "");
	const [sizes, inputLine, outputLine, ...gateLines] = filled;
	const [gateCount, wireCount] = wholeNumbers(sizes, 2);
	const inputs = lengthsIn(inputLine);
	const outputs = lengthsIn(outputLine);
	if (gateLines.length !== gateCount)
		throw malformed(filled.at(-1)?.at, `there are ${gateLines.length} gates instead of ${gateCount}`);

	const isMade = new Uint8Array(wireCount as number).fill(1, 0, total(inputs));
	const gates = gateLines.map((line) => {
		const gate = gateIn(line);
		// The operand of EQ is no wire but the bit itself.
		const read = gate.op === "EQ" ? [] : gate.from;
		if (read.some((wire) => isMade[wire] !== 1))
			throw malformed(line.at, "a gate reads a wire without a value");
		if (gate.to.some((wire) => isMade[wire] !== 0))
			throw malformed(line.at, "a gate makes a wire that has a value already, or that there is not");
		for (const wire of gate.to) isMade[wire] = 1;
		return gate;
	});
	const firstOutput = (wireCount as number) - total(outputs);
	if (firstOutput < 0 || isMade.subarray(firstOutput).includes(0))
		throw malformed(filled.at(-1)?.at, "an output is made by no gate");

	return {
		inputs,
		outputs,
		write: (circuit, given) => {
			if (given.length !== inputs.length || given.some((bits, i) => bits.length !== inputs[i]))
				throw new AlthingError(
					"circuits.malformed",
					`This circuit takes inputs of ${inputs.join(", ")} bits.`,
				);
			const wires: Bit[] = given.flat();
			for (const gate of gates) carryOut(circuit, gate, wires);
			let at = firstOutput;
			return outputs.map((length) => {
				at += length;
				return wires.slice(at - length, at);
			});
		},
	};
}

function carryOut(circuit: BooleanCircuitBuilder, { op, from, to }: BristolGate, wires: Bit[]): void {
	for (const [i, made] of to.entries()) {
		const a = wires[from[i] as number] as Bit;
		const b = wires[from[i + to.length] as number] as Bit;
		if (op === "XOR") wires[made] = circuit.xor(a, b);
		else if (op === "INV") wires[made] = circuit.not(a);
		else if (op === "EQ") wires[made] = from[i] === 1;
		else if (op === "EQW") wires[made] = a;
		else wires[made] = circuit.and(a, b);
	}
}

interface Line {
	readonly at: number;
	readonly words: readonly string[];
}

function gateIn(line: Line): BristolGate {
	const op = line.words.at(-1) as string;
	const operands = Object.hasOwn(OPERANDS, op) ? (OPERANDS[op] as number) : undefined;
	if (operands === undefined) throw malformed(line.at, `there is no gate "${op.slice(0, 20)}"`);
	const [reads, makes, ...wires] = wholeNumbers({ ...line, words: line.words.slice(0, -1) });
	const isOne = op === "MAND" || makes === 1;
	if (!isOne || reads !== operands * (makes as number) || wires.length !== reads + (makes as number))
		throw malformed(line.at, `${op} does not have so many wires`);
	if (op === "EQ" && (wires[0] as number) > 1) throw malformed(line.at, "a constant is 0 or 1");
	return { op, from: wires.slice(0, reads), to: wires.slice(reads) };
}

/** How many there are, and how long each one is. */
function lengthsIn(line: Line | undefined): number[] {
	const [count, ...lengths] = wholeNumbers(line);
	if (lengths.length === count) return lengths;
	throw malformed(line?.at, `${lengths.length} lengths are given instead of ${count}`);
}

function wholeNumbers(line: Line | undefined, count?: number): number[] {
	const numbers = (line?.words ?? []).map((word) => (/^\d{1,9}$/.test(word) ? Number(word) : Number.NaN));
	if (
		numbers.length === 0 ||
		numbers.includes(Number.NaN) ||
		(count !== undefined && numbers.length !== count)
	)
		throw malformed(line?.at, "whole numbers are missing");
	return numbers;
}

function total(lengths: readonly number[]): number {
	return lengths.reduce((sum, length) => sum + length, 0);
}

function malformed(line: number | undefined, what: string): AlthingError {
	const where = line === undefined ? "its end" : `line ${line}`;
	return new AlthingError(
		"circuits.malformed",
		`This is no circuit of the Bristol Fashion: at ${where}, ${what}.`,
	);
}
