/**
 * A circuit carried out on integers that everybody sees, instruction by instruction as src/techniques/mpc/circuit.ts says, and
 * what it would cost on shares. Refuses what the circuit may not do: take an input outside of its range, or
 * truncate or open a value that its mask does not hide.
 */
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import {
	type Circuit,
	type FieldName,
	type Instruction,
	type Register,
	SIGNED_BITS,
} from "#src/techniques/mpc/circuit.ts";
import { operandsOf } from "#src/techniques/mpc/execution/schedule.ts";

const MODULI: Readonly<Record<FieldName, bigint>> = { p61: 2n ** 61n - 1n, p127: 2n ** 127n - 1n };
/** As on shares: what is masked is hidden but for a chance of 2^-40. */
const HIDING_BITS = 40;

export interface ClearRun {
	readonly outputs: Readonly<Record<string, readonly bigint[]>>;
	/** Messages one after another, without the inputs and outputs. */
	readonly rounds: number;
	/** Elements that are opened on the way. */
	readonly openings: number;
}

export interface ClearInputs {
	/** By party and name. */
	readonly inputs?: readonly Readonly<Record<string, readonly bigint[]>>[];
	/** Draws from [0, 1): how numbers are rounded and masked. */
	readonly random?: () => number;
	/** Sets of parties whose carries each add an error to a rounding: 3 among three parties. By default there is one. */
	readonly roundingSets?: number;
}

export function runInTheClear(circuit: Circuit, given: ClearInputs = {}): ClearRun {
	const p = MODULI[circuit.field];
	const random = given.random ?? seededRandomForTests(1);
	const { instructions, lengths } = circuit;
	const values: bigint[][] = [];
	const depth: number[] = [];
	const isPublic: boolean[] = [];
	let openings = 0;
	const modulo = (value: bigint) => ((value % p) + p) % p;
	const signed = (value: bigint) => (value > p / 2n ? value - p : value);
	const bits = (count: number) => {
		let value = 0n;
		for (let left = count; left > 0; left -= 32) {
			const taken = Math.min(left, 32);
			value = (value << BigInt(taken)) + BigInt(Math.floor(random() * 2 ** taken));
		}
		return value;
	};
	const truncated = (value: bigint, shift: number) => {
		if (shift === 0) return value;
		const whole = signed(value);
		if (whole >= 2n ** BigInt(SIGNED_BITS - 1) || whole < -(2n ** BigInt(SIGNED_BITS - 1)))
			throw new Error(`${whole} has no room to be truncated`);
		const sets = given.roundingSets ?? 1;
		// Many sets' carries are drawn as 12 larger ones of the same total variance.
		const [drawn, weight] = sets > 12 ? [12, BigInt(Math.ceil(Math.sqrt(sets / 12)))] : [sets, 1n];
		let carries = ((1n - BigInt(drawn) * weight) << BigInt(shift)) / 2n;
		for (let set = 0; set < drawn; set++) carries += weight * bits(shift);
		return modulo((whole + carries) >> BigInt(shift));
	};
	/** A mask is an instruction of its own, or a weighted sum of random bits that hides a signed integer and its offset. */
	const bitsHiddenBy = (mask: Instruction) => {
		if (mask.op === "masks") return mask.bits;
		const isOfBits = mask.op === "matmul" && instructions[mask.a]!.op === "randomBits";
		return isOfBits ? mask.inner - HIDING_BITS + 1 : undefined;
	};
	/** A mask times a factor hides the other terms of a sum only if these have no more bits than it was drawn for. */
	const requireHidden = (opened: Register) => {
		const sum = instructions[opened]!;
		for (const { from, factor } of sum.op === "combine" ? sum.terms : []) {
			const hiddenBits = bitsHiddenBy(instructions[from]!);
			if (hiddenBits === undefined) continue;
			const room = BigInt(factor) << BigInt(hiddenBits);
			for (const [i, value] of values[opened]!.entries()) {
				const hidden = signed(modulo(value - BigInt(factor) * values[from]![i]!));
				if (hidden >= room || hidden <= -room) throw new Error(`${hidden} shows through its mask`);
			}
		}
	};

	for (const [register, instruction] of instructions.entries()) {
		const length = lengths[register]!;
		const of = (from: Register) => values[from]!;
		const operands = operandsOf(instruction);
		const allPublic = operands.every((from) => isPublic[from]) && operands.length > 0;
		let messages = 0;
		let shared = !allPublic;
		let result: bigint[];
		switch (instruction.op) {
			case "input": {
				result = [...given.inputs![instruction.party]![instruction.name]!];
				const [least, largest] = instruction.range?.map(BigInt) ?? [-p, p];
				if (result.some((value) => value < least! || value > largest!))
					throw new Error(`${instruction.name} of party ${instruction.party} is out of its range`);
				break;
			}
			case "constant":
				result = instruction.values.map(BigInt);
				shared = false;
				break;
			case "combine":
				result = Array.from({ length }, (_, i) =>
					instruction.terms.reduce(
						(sum, { from, factor }) => sum + BigInt(factor) * of(from)[i]!,
						BigInt(instruction.plus),
					),
				);
				break;
			case "gather":
				result = instruction.places.map((place) => of(instruction.from)[place]!);
				break;
			case "join":
				result = instruction.parts.flatMap(of);
				break;
			case "sums":
				result = Array.from({ length }, (_, i) =>
					of(instruction.from)
						.slice(i * instruction.group, (i + 1) * instruction.group)
						.reduce((sum, value) => sum + value, 0n),
				);
				break;
			case "multiply":
			case "matmul": {
				const [a, b] = [of(instruction.a), of(instruction.b)];
				if (instruction.op === "multiply") result = a.map((value, i) => value * b[i]!);
				else {
					const { rows, inner, columns } = instruction;
					result = Array.from({ length: rows * columns }, (_, place) => {
						const [row, column] = [Math.floor(place / columns), place % columns];
						let sum = 0n;
						for (let i = 0; i < inner; i++) sum += a[row * inner + i]! * b[i * columns + column]!;
						return sum;
					});
				}
				result = result.map((value) => truncated(modulo(value), instruction.shift));
				const bothShared = !isPublic[instruction.a] && !isPublic[instruction.b];
				if (bothShared || (shared && instruction.shift > 0)) messages = 1;
				break;
			}
			case "truncate":
				result = of(instruction.from).map((value) => truncated(value, instruction.shift));
				if (shared) messages = 1;
				break;
			case "randomBits":
				result = Array.from({ length }, () => bits(1));
				messages = 1;
				break;
			case "masks":
				result = Array.from({ length }, () => bits(instruction.bits + HIDING_BITS));
				break;
			case "random":
			case "coins":
				result = Array.from({ length }, () => bits(p.toString(2).length));
				shared = instruction.op === "random";
				break;
			case "require":
				if (of(instruction.zeros).some((value) => value !== 0n))
					throw new Error(`party ${instruction.party} fails a check`);
				result = [...of(instruction.from)];
				break;
			case "open":
				requireHidden(instruction.from);
				result = [...of(instruction.from)];
				messages = 1;
				shared = false;
				break;
			case "bitsOf":
				result = of(instruction.from).flatMap((value) =>
					Array.from({ length: instruction.count }, (_, i) => (value >> BigInt(instruction.first + i)) & 1n),
				);
				break;
			case "shiftRight":
				result = of(instruction.from).map((value) => value >> BigInt(instruction.shift));
				break;
		}
		if (result.length !== length) throw new Error(`register ${register} has ${result.length} elements`);
		values.push(result.map(modulo));
		isPublic.push(!shared);
		depth.push(Math.max(0, ...operands.map((from) => depth[from]!)) + messages);
		if (messages > 0) openings += length;
	}
	const named = (registers: Readonly<Record<string, Register>>) =>
		Object.fromEntries(Object.entries(registers).map(([name, from]) => [name, values[from]!.map(signed)]));
	return {
		outputs: named(
			Object.fromEntries(Object.entries(circuit.outputs).map(([name, { from }]) => [name, from])),
		),
		rounds: Math.max(0, ...depth),
		openings,
	};
}
