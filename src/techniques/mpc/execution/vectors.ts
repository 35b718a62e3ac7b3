/**
 * A party's registers during circuit evaluation. Each is known + hidden: a public part, and a part that is
 * shared with degree `threshold`. A part that is zero is omitted.
 */
import type { Field } from "#crypto/mpc/fields/field.ts";
import { type Circuit, type Instruction, type Register, SIGNED_BITS } from "../circuit.ts";
import { gathered, joined } from "./elements.ts";
import { type Factors, multiplied } from "./preparation.ts";
import type { Schedule } from "./schedule.ts";

export interface Split {
	readonly known?: BigUint64Array | undefined;
	readonly hidden?: BigUint64Array | undefined;
}

type Part = keyof Split;
type Product = Extract<Instruction, { op: "multiply" | "matmul" }>;

export class Vectors {
	readonly #field: Field;
	readonly #circuit: Circuit;
	readonly #schedule: Schedule;
	readonly #parts: { known?: BigUint64Array | undefined; hidden?: BigUint64Array | undefined }[];
	/** Factors, re-expressed with fresh hidden parts. */
	readonly #remasked = new Map<Register, Split>();
	/** The preprocessed products of hidden parts. */
	readonly #prepared = new Map<Register, BigUint64Array>();

	constructor(circuit: Circuit, field: Field, schedule: Schedule) {
		this.#circuit = circuit;
		this.#field = field;
		this.#schedule = schedule;
		this.#parts = circuit.instructions.map(() => ({}));
	}

	lengthOf(register: Register): number {
		return this.#circuit.lengths[register] as number;
	}

	set(register: Register, part: Part, vector: BigUint64Array): void {
		this.#at(register)[part] = vector;
	}

	/** Sets the parts of a factor's remasked form. */
	setRemasked(register: Register, split: Split): void {
		this.#remasked.set(register, { ...this.#remasked.get(register), ...split });
	}

	/** Returns the hidden part of a factor's remasked form. */
	remask(register: Register): BigUint64Array {
		return this.#remasked.get(register)?.hidden ?? this.#zeros(register);
	}

	setPrepared(register: Register, product: BigUint64Array): void {
		this.#prepared.set(register, product);
	}

	/** Returns both parts, with zeros for an omitted part. */
	split(register: Register): { readonly known: BigUint64Array; readonly hidden: BigUint64Array } {
		const { known, hidden } = this.#at(register);
		return { known: known ?? this.#zeros(register), hidden: hidden ?? this.#zeros(register) };
	}

	/**
	 * Returns this party's share of the value to open. For a truncation, that is the value before truncating.
	 */
	share(register: Register): BigUint64Array {
		const instruction = this.#instruction(register);
		const from =
			instruction.op === "open" || instruction.op === "truncate"
				? this.#at(instruction.from)
				: isProduct(instruction)
					? this.#product(register, instruction)
					: this.#at(register);
		return this.#sum(from.known, from.hidden) ?? this.#zeros(register);
	}

	/** Returns this party's share of the vector itself. */
	value(register: Register): BigUint64Array {
		const { known, hidden } = this.#at(register);
		return this.#sum(known, hidden) ?? this.#zeros(register);
	}

	/** Returns the hidden parts of a product's factors and their shape, for preprocessing. */
	hiddenFactors(register: Register): Factors {
		const instruction = this.#instruction(register) as Product;
		const [a, b] = [instruction.a, instruction.b].map(
			(factor) => this.#factor(factor).hidden ?? this.#zeros(factor),
		) as [BigUint64Array, BigUint64Array];
		return { left: a, right: b, shape: instruction.op === "matmul" ? instruction : undefined };
	}

	/** Computes the public parts that do not depend on inputs. */
	computeEarly(): void {
		for (const [register, { isKnownEarly }] of this.#schedule.timings.entries())
			if (isKnownEarly) this.#compute(register, "known");
	}

	/** Computes the hidden parts that become available after `rounds` preprocessing rounds. */
	computePrepared(rounds: number): void {
		for (const [register, { isPublic, preparedAfter }] of this.#schedule.timings.entries())
			if (!isPublic && preparedAfter === rounds) this.#compute(register, "hidden");
	}

	/** Computes the parts of a register that depend on inputs. */
	computeLate(register: Register): void {
		const { isPublic, isKnownEarly, preparedAfter } = this.#schedule.timings[
			register
		] as Schedule["timings"][0];
		if (!isKnownEarly) this.#compute(register, "known");
		if (!isPublic && preparedAfter === undefined) this.#compute(register, "hidden");
	}

	#compute(register: Register, part: Part): void {
		const instruction = this.#instruction(register);
		const computed = this.#computed(register, instruction, part);
		if (computed !== undefined) this.#at(register)[part] = computed;
	}

	/** Returns undefined for zero, and for values that are set elsewhere: randomness, inputs and openings. */
	#computed(register: Register, instruction: Instruction, part: Part): BigUint64Array | undefined {
		const field = this.#field;
		const { words } = field;
		switch (instruction.op) {
			case "constant":
				return field.fromIntegers(instruction.values.map(BigInt));
			case "combine": {
				const terms = instruction.terms.flatMap(({ from, factor }) => {
					const vector = this.#at(from)[part];
					return vector === undefined ? [] : [{ vector, factor: BigInt(factor) }];
				});
				const plus = part === "known" ? BigInt(instruction.plus) : 0n;
				if (terms.length === 0 && plus === 0n) return undefined;
				const sum =
					terms.length === 0
						? this.#zeros(register)
						: field.combine(
								terms.map(({ vector }) => vector),
								terms.map(({ factor }) => factor),
							);
				return plus === 0n ? sum : field.addConstant(sum, plus);
			}
			case "require":
				return this.#at(instruction.from)[part];
			case "gather": {
				const vector = this.#at(instruction.from)[part];
				return vector && gathered(vector, words, instruction.places);
			}
			case "join": {
				const parts = instruction.parts.map((from) => this.#at(from)[part]);
				if (parts.every((vector) => vector === undefined)) return undefined;
				return joined(parts.map((vector, i) => vector ?? this.#zeros(instruction.parts[i] as Register)));
			}
			case "sums": {
				const vector = this.#at(instruction.from)[part];
				return vector && field.sums(vector, instruction.group);
			}
			case "multiply":
			case "matmul": {
				const { isPublic } = this.#schedule.timings[register] as Schedule["timings"][0];
				if (instruction.shift > 0 && !isPublic) return undefined;
				const product = this.#product(register, instruction, part)[part];
				return product && this.#truncated(product, instruction.shift);
			}
			case "truncate": {
				const { isPublic } = this.#schedule.timings[register] as Schedule["timings"][0];
				const { known } = this.#at(instruction.from);
				return isPublic && known !== undefined ? this.#truncated(known, instruction.shift) : undefined;
			}
			case "bitsOf":
				return field.splitBits(this.split(instruction.from).known, instruction.first, instruction.count);
			case "shiftRight":
				return field.shiftRight(this.split(instruction.from).known, instruction.shift);
			default:
				return undefined;
		}
	}

	/** @param wanted the part that is needed; the other may be omitted */
	#product(register: Register, instruction: Product, wanted?: Part): Split {
		const [a, b] = [instruction.a, instruction.b].map((factor) => this.#at(factor)) as [Split, Split];
		const isShared = (factor: Register) => this.#schedule.timings[factor]?.isPublic === false;
		if (isShared(instruction.a) && isShared(instruction.b)) {
			if (wanted === "known") return {};
			const [left, right] = [this.#factor(instruction.a), this.#factor(instruction.b)];
			return {
				hidden: [
					this.#multiplied(instruction, left.known, this.#sum(right.known, right.hidden)),
					this.#multiplied(instruction, left.hidden, right.known),
					this.#prepared.get(register),
				].reduce((sum, term) => this.#sum(sum, term)),
			};
		}
		const hidden = () =>
			isShared(instruction.a)
				? this.#multiplied(instruction, a.hidden, b.known)
				: this.#multiplied(instruction, a.known, b.hidden);
		return {
			known: wanted === "hidden" ? undefined : this.#multiplied(instruction, a.known, b.known),
			hidden: wanted === "known" ? undefined : hidden(),
		};
	}

	#multiplied(
		instruction: Product,
		a: BigUint64Array | undefined,
		b: BigUint64Array | undefined,
	): BigUint64Array | undefined {
		if (a === undefined || b === undefined) return undefined;
		return multiplied(this.#field, a, b, instruction.op === "matmul" ? instruction : undefined);
	}

	/** Divides public numbers, interpreted as signed, and rounds down. */
	#truncated(vector: BigUint64Array, shift: number): BigUint64Array {
		if (shift === 0) return vector;
		const field = this.#field;
		const offset = 1n << BigInt(field.words === 1 ? 59 : SIGNED_BITS);
		const shifted = field.shiftRight(field.addConstant(vector, offset), shift);
		return field.addConstant(shifted, -(offset >> BigInt(shift)));
	}

	#sum(a: BigUint64Array | undefined, b: BigUint64Array | undefined): BigUint64Array | undefined {
		return a === undefined || b === undefined ? (a ?? b) : this.#field.add(a, b);
	}

	#factor(register: Register): Split {
		return this.#remasked.get(register) ?? this.#at(register);
	}

	#zeros(register: Register): BigUint64Array {
		return new BigUint64Array(this.lengthOf(register) * this.#field.words);
	}

	#instruction(register: Register): Instruction {
		return this.#circuit.instructions[register] as Instruction;
	}

	#at(register: Register): { known?: BigUint64Array | undefined; hidden?: BigUint64Array | undefined } {
		return this.#parts[register] as Split;
	}
}

function isProduct(instruction: Instruction): instruction is Product {
	return instruction.op === "multiply" || instruction.op === "matmul";
}
