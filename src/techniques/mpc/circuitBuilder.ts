/**
 * Builds an arithmetic circuit, one instruction at a time. Fixed-point numbers and comparisons are built on
 * top of it, in arithmetic/.
 *
 * @example
 * ```ts
 * const circuit = new CircuitBuilder("p61", 3);
 * const [a, b, c] = [0, 1, 2].map((party) => circuit.input(party, "count", 1));
 * circuit.output("total", circuit.combine([[a, 1n], [b, 1n], [c, 1n]]));
 * circuit.build();
 * ```
 */
import { AlthingError } from "#crypto/error.ts";
import { STATISTICAL_BITS } from "#crypto/mpc/fields/pseudorandomSharing.ts";
import {
	type Circuit,
	checksInputs,
	type FieldName,
	type Instruction,
	MAX_PARTIES_WITH_INTEGERS,
	type Output,
	type Range,
	type Register,
	SIGNED_BITS,
} from "./circuit.ts";

/** Inputs are doubles, which represent integers exactly up to this value. */
const WIDEST_RANGE = 2n ** 53n;

/** The widest integers, sign included, that a mask of shared bits hides in p127 without wrapping around. */
export const WIDE_BITS = 125 - STATISTICAL_BITS;

/** A vector in a circuit under construction. */
export interface Vector {
	readonly register: Register;
	readonly length: number;
	readonly isPublic: boolean;
}

export class CircuitBuilder {
	readonly field: FieldName;
	readonly parties: number;
	readonly #instructions: Instruction[] = [];
	readonly #lengths: number[] = [];
	readonly #outputs: Record<string, Output> = {};

	constructor(field: FieldName, parties: number) {
		this.field = field;
		this.parties = parties;
	}

	/** False between two parties, who are semi-honest. */
	get checksInputs(): boolean {
		return checksInputs(this);
	}

	/** @param range validated for each element. Without one, the input may only be added into outputs (openingCheck.ts) */
	input(party: number, name: string, length: number, range?: Range): Vector {
		if (range === undefined) return this.#add({ op: "input", party, name }, length, false);
		const { least, largest } = range;
		if (largest < least || largest - least > WIDEST_RANGE)
			throw new AlthingError(
				"mpc.number_too_large",
				`The input "${name}" has an empty range, or one wider than 2^53. Narrow the bounds, or ask for fewer records.`,
			);
		return this.#add({ op: "input", party, name, range: [String(least), String(largest)] }, length, false);
	}

	/** An input that is validated to be 0s and 1s. */
	inputBits(party: number, name: string, length: number): Vector {
		return this.input(party, name, length, { least: 0n, largest: 1n });
	}

	constant(values: readonly bigint[]): Vector {
		return this.#add({ op: "constant", values: values.map(String) }, values.length, true);
	}

	/** The sum of vectors, each times its factor, and of one constant. */
	combine(terms: readonly (readonly [Vector, bigint])[], plus = 0n): Vector {
		const [first] = terms;
		if (first === undefined) throw malformed("a combination of no vectors");
		for (const [vector] of terms) requireAlike(vector, first[0]);
		return this.#add(
			{
				op: "combine",
				terms: terms.map(([{ register: from }, factor]) => ({ from, factor: String(factor) })),
				plus: String(plus),
			},
			first[0].length,
			terms.every(([{ isPublic }]) => isPublic),
		);
	}

	add(a: Vector, b: Vector): Vector {
		return this.combine([
			[a, 1n],
			[b, 1n],
		]);
	}

	subtract(a: Vector, b: Vector): Vector {
		return this.combine([
			[a, 1n],
			[b, -1n],
		]);
	}

	gather(from: Vector, places: readonly number[]): Vector {
		if (places.some((place) => !Number.isInteger(place) || place < 0 || place >= from.length))
			throw malformed(`indices outside a vector of length ${from.length}`);
		return this.#add({ op: "gather", from: from.register, places }, places.length, from.isPublic);
	}

	join(parts: readonly Vector[]): Vector {
		return this.#add(
			{ op: "join", parts: parts.map(({ register }) => register) },
			parts.reduce((sum, { length }) => sum + length, 0),
			parts.every(({ isPublic }) => isPublic),
		);
	}

	/** Sums groups of adjacent elements, or all elements by default. */
	sums(from: Vector, group = from.length): Vector {
		if (group < 1 || from.length % group !== 0)
			throw malformed(`groups of ${group} in a vector of ${from.length}`);
		return this.#add({ op: "sums", from: from.register, group }, from.length / group, from.isPublic);
	}

	/** @param shift the number of low bits dropped from each product */
	multiply(a: Vector, b: Vector, shift = 0): Vector {
		requireAlike(a, b);
		if (shift > 0 && this.#makesIntegersOfBits) return this.truncate(this.multiply(a, b), shift);
		return this.#add(
			{ op: "multiply", a: a.register, b: b.register, shift },
			a.length,
			a.isPublic && b.isPublic,
		);
	}

	matmul(
		a: Vector,
		b: Vector,
		shape: { readonly rows: number; readonly inner: number; readonly columns: number },
		shift = 0,
	): Vector {
		const { rows, inner, columns } = shape;
		if (a.length !== rows * inner || b.length !== inner * columns)
			throw malformed(`a product of ${a.length} and ${b.length} elements as ${rows} x ${inner} x ${columns}`);
		if (shift > 0 && this.#makesIntegersOfBits) return this.truncate(this.matmul(a, b, shape), shift);
		return this.#add(
			{ op: "matmul", a: a.register, b: b.register, ...shape, shift },
			rows * columns,
			a.isPublic && b.isPublic,
		);
	}

	truncate(from: Vector, shift: number): Vector {
		if (this.#makesIntegersOfBits && !from.isPublic) return this.truncateByBits(from, shift, SIGNED_BITS);
		return this.#add({ op: "truncate", from: from.register, shift }, from.length, from.isPublic);
	}

	/**
	 * Truncates with a mask of shared bits. The error is below one unit among any number of parties, and wider
	 * integers are supported. The carry of the mask's low bits rounds up or down. Each element costs its own
	 * width plus 40 in random bits.
	 * @param signedBits the integers' width, at least `shift` and at most {@link WIDE_BITS}
	 */
	truncateByBits(from: Vector, shift: number, signedBits: number): Vector {
		const count = signedBits + STATISTICAL_BITS;
		const bits = this.randomBits(from.length * count);
		// The opened value must not be negative.
		const offset = 2n ** BigInt(signedBits);
		const hidden = this.combine(
			[
				[from, 1n],
				[this.#integersOf(bits, count, 0), 1n],
			],
			offset,
		);
		return this.combine(
			[
				[this.shiftRight(this.open(hidden), shift), 1n],
				[this.#integersOf(bits, count, shift), -1n],
			],
			-(offset >> BigInt(shift)),
		);
	}

	random(length: number): Vector {
		return this.#add({ op: "random" }, length, false);
	}

	/** Returns public random coins, which are drawn after the inputs are fixed. */
	coins(length: number): Vector {
		return this.#add({ op: "coins" }, length, true);
	}

	/**
	 * The vector, released only if `zeros` is 0 throughout. Otherwise the computation ends and names the party.
	 * @param zeros opened, and computed from that party's inputs alone
	 */
	require(from: Vector, zeros: Vector, party: number): Vector {
		return this.#required(from, zeros, { party });
	}

	/** As {@link require}, for a check that bounds every element of an input without a range. */
	requireBounded(from: Vector, zeros: Vector, party: number): Vector {
		return this.#required(from, zeros, { party, bounds: true });
	}

	randomBits(length: number): Vector {
		return this.#add({ op: "randomBits" }, length, false);
	}

	masks(length: number, bits: number): Vector {
		if (this.#makesIntegersOfBits) {
			const count = bits + STATISTICAL_BITS;
			return this.#integersOf(this.randomBits(length * count), count, 0);
		}
		return this.#add({ op: "masks", bits }, length, false);
	}

	open(from: Vector): Vector {
		return from.isPublic ? from : this.#add({ op: "open", from: from.register }, from.length, true);
	}

	bitsOf(from: Vector, first: number, count: number): Vector {
		requirePublic(from);
		return this.#add({ op: "bitsOf", from: from.register, first, count }, from.length * count, true);
	}

	shiftRight(from: Vector, shift: number): Vector {
		requirePublic(from);
		return this.#add({ op: "shiftRight", from: from.register, shift }, from.length, true);
	}

	/** @param to indices of the recipients; all parties if absent */
	output(name: string, from: Vector, to?: readonly number[]): void {
		this.#outputs[name] = { from: from.register, ...(to === undefined ? {} : { to }) };
	}

	/** An output for all parties that is decoded as 1 for each square element, and 0 otherwise. */
	outputSquares(name: string, from: Vector): void {
		this.#outputs[name] = { from: from.register, as: "squares" };
	}

	build(): Circuit {
		return {
			format: "althing/circuit/1",
			field: this.field,
			parties: this.parties,
			instructions: this.#instructions,
			lengths: this.#lengths,
			outputs: this.#outputs,
		};
	}

	#required(from: Vector, zeros: Vector, check: { readonly party: number; readonly bounds?: true }): Vector {
		requirePublic(zeros);
		const instruction = { op: "require", from: from.register, zeros: zeros.register, ...check } as const;
		return this.#add(instruction, from.length, from.isPublic);
	}

	get #makesIntegersOfBits(): boolean {
		return this.parties > MAX_PARTIES_WITH_INTEGERS;
	}

	/** Composes integers from `count` bits each, least significant first, dropping the lowest `shift` bits. */
	#integersOf(bits: Vector, count: number, shift: number): Vector {
		const weights = Array.from({ length: count }, (_, bit) => (bit < shift ? 0n : 2n ** BigInt(bit - shift)));
		const shape = { rows: bits.length / count, inner: count, columns: 1 };
		return this.matmul(bits, this.constant(weights), shape);
	}

	#add(instruction: Instruction, length: number, isPublic: boolean): Vector {
		if (!Number.isInteger(length) || length < 1) throw malformed(`a vector of ${length} elements`);
		this.#lengths.push(length);
		return { register: this.#instructions.push(instruction) - 1, length, isPublic };
	}
}

function requireAlike(a: Vector, b: Vector): void {
	if (a.length !== b.length)
		throw malformed(`an element-wise operation on vectors of ${a.length} and ${b.length} elements`);
}

function requirePublic({ isPublic }: Vector): void {
	if (!isPublic)
		throw malformed("the value of a secret-shared vector, which must be masked and opened first");
}

/** Signals a bug in a program. Circuits never depend on private data. */
function malformed(what: string): AlthingError {
	return new AlthingError("mpc.malformed_program", `A program asks for ${what}.`);
}
