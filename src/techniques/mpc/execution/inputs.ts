/** The inputs that a circuit requires from each participant, and their wire encoding. */
import { AlthingError } from "#crypto/error.ts";
import type { Field } from "#crypto/mpc/fields/field.ts";
import { type Circuit, checksInputs, type Range, type Register } from "../circuit.ts";
import { bitWeights, encodeBits } from "./inputBits.ts";

export interface CircuitInput {
	/** The owner's index. */
	readonly party: number;
	readonly name: string;
	readonly register: Register;
	readonly length: number;
	/** Set if the input is shared bit by bit and checked. */
	readonly range: Range | undefined;
	/**
	 * The number of elements that the owner shares: the input's bits if it has a range, and otherwise its
	 * values.
	 */
	readonly sharedLength: number;
}

/** Returns the inputs of all parties, in order. */
export function allInputs(circuit: Circuit): CircuitInput[] {
	return circuit.instructions.flatMap((instruction, register) => {
		if (instruction.op !== "input") return [];
		const { party, name, range: ends } = instruction;
		const length = circuit.lengths[register] as number;
		const range =
			ends && checksInputs(circuit) ? { least: BigInt(ends[0]), largest: BigInt(ends[1]) } : undefined;
		const sharedLength = length * (range === undefined ? 1 : bitWeights(range).length);
		return { party, name, register, length, range, sharedLength };
	});
}

/** Returns the inputs of one party, in order. */
export function inputsOf(circuit: Circuit, place: number): CircuitInput[] {
	return allInputs(circuit).filter(({ party }) => party === place);
}

/** The number of elements that are shared for these inputs. */
export function sharedElements(inputs: readonly CircuitInput[]): number {
	return inputs.reduce((sum, { sharedLength }) => sum + sharedLength, 0);
}

/** Input bits are checked in batches of this many, which bounds the memory of the check. */
export const BITS_PER_CHECK = 2 ** 20;

/** Masked inputs larger than this are sent in several turns, so that they fit the message limit. */
export const INPUT_BYTES_PER_TURN = 2 ** 22;

/** The number of input bits that the parties check. */
export function checkedBits(circuit: Circuit): number {
	return sharedElements(allInputs(circuit).filter(({ range }) => range !== undefined));
}

/** Returns the number of input clients. Their indices follow those of the computing parties. */
export function clientsOf({ instructions, parties }: Circuit): number {
	return instructions.reduce(
		(clients, one) => (one.op === "input" ? Math.max(clients, one.party + 1 - parties) : clients),
		0,
	);
}

/** Inputs are integers below 2^53, plus a sign. */
const INPUT_BITS = 54;

/**
 * Returns the size, in bits, of the integers that an input's masks must hide. Bitwise inputs get one more bit
 * for each doubling of their count, so that the statistical distance of 2^-40 holds for all of them together.
 */
export function bitsToHide({ range, sharedLength }: CircuitInput): number {
	return range === undefined ? INPUT_BITS : 1 + Math.ceil(Math.log2(sharedLength));
}

/**
 * Encodes masked inputs as fixed-width integers, which are shorter than field elements.
 * @throws AlthingError `crypto.bad_length` if the number of bytes does not match
 */
export class InputEncoding {
	readonly #field: Field;
	/** The bytes per input. */
	readonly #bytes: number;
	/** An offset that makes all values nonnegative. */
	readonly #offset: bigint;

	/** @param bits including the sign; a whole field element if absent */
	constructor(field: Field, bits?: number) {
		const whole = 8 * field.words;
		this.#field = field;
		this.#bytes = bits === undefined ? whole : Math.min(whole, Math.ceil(bits / 8));
		this.#offset = this.#bytes === whole ? 0n : 1n << BigInt(8 * this.#bytes - 1);
	}

	/** The size of this many encoded inputs. */
	bytesOf(length: number): number {
		return length * this.#bytes;
	}

	encode(inputs: BigUint64Array): Uint8Array {
		return resized(
			this.#field.encode(this.#field.addConstant(inputs, this.#offset)),
			8 * this.#field.words,
			this.#bytes,
		);
	}

	decode(bytes: Uint8Array, length: number): BigUint64Array {
		if (bytes.length !== length * this.#bytes)
			throw new AlthingError(
				"crypto.bad_length",
				`${length} inputs must have ${length * this.#bytes} bytes, not ${bytes.length}.`,
			);
		const elements = this.#field.decode(resized(bytes, this.#bytes, 8 * this.#field.words), length);
		return this.#field.addConstant(elements, -this.#offset);
	}
}

/** Pads or truncates little-endian integers from `from` bytes to `to` bytes each. */
function resized(numbers: Uint8Array, from: number, to: number): Uint8Array {
	if (from === to) return numbers;
	const count = numbers.length / from;
	const all = new Uint8Array(count * to);
	const kept = Math.min(from, to);
	for (let i = 0; i < count; i++)
		for (let byte = 0; byte < kept; byte++) all[i * to + byte] = numbers[i * from + byte] as number;
	return all;
}

/**
 * Returns the elements that an owner shares for an input: its bits if it has a range, and otherwise its
 * values.
 * @throws AlthingError `mpc.bad_input` if the number of values differs from what the circuit expects, or a
 *   value is too large
 */
export function elementsToShare(
	field: Field,
	{ name, length, range }: CircuitInput,
	inputs: Readonly<Record<string, Float64Array>>,
): BigUint64Array {
	const values = inputs[name];
	if (values?.some((value) => Math.abs(value) >= 2 ** (INPUT_BITS - 1)))
		throw new AlthingError(
			"mpc.bad_input",
			`Values of the input "${name}" must be below 2^${INPUT_BITS - 1} in magnitude.`,
		);
	if (values?.length === length)
		return field.fromFloat64(range === undefined ? values : encodeBits(values, range), 1);
	throw new AlthingError(
		"mpc.bad_input",
		`This organization has ${values?.length ?? 0} numbers for "${name}", but the program expects ${length}.`,
	);
}
