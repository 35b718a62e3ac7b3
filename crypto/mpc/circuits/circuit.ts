/**
 * Boolean circuits for garbling, in SIMD form. A row is one wire across many instances (its lanes), and a
 * gate operates on whole rows: comparing a thousand pairs of 32-bit numbers needs 32 AND gates, not 32,000.
 */
import { AlthingError } from "../../error.ts";
import { hashFields } from "../../primitives/hash.ts";

/** The index of the gate that produces the row. */
export type Row = number;

/** A gate with `lanes` output bits. Only `and` has a garbling cost. */
export type Gate =
	| { readonly op: "input"; readonly lanes: number }
	| { readonly op: "xor"; readonly a: Row; readonly b: Row; readonly lanes: number }
	| { readonly op: "and"; readonly a: Row; readonly b: Row; readonly lanes: number }
	| { readonly op: "not"; readonly a: Row; readonly lanes: number }
	/** The lanes of `a` starting at `from`. */
	| { readonly op: "part"; readonly a: Row; readonly from: number; readonly lanes: number }
	/** Concatenates the lanes of `a` and `b`. */
	| { readonly op: "join"; readonly a: Row; readonly b: Row; readonly lanes: number };

export interface BooleanCircuit {
	readonly gates: readonly Gate[];
	/** The rows that are revealed at the end, by name. */
	readonly outputs: ReadonlyMap<string, readonly Row[]>;
	/** The total lanes of all `and` gates, which is the circuit's cost. */
	readonly ands: number;
}

/** A row, or the same known bit in every lane. */
export type Bit = Row | boolean;

/** Binary numbers, one per lane, least significant bit first. */
export type Bits = readonly Bit[];

/** The hash's 32-bit tweak limits the number of AND gates. */
const MAX_ANDS = 2 ** 32 - 1;

/** Builds a circuit gate by gate, folding constants. */
export class BooleanCircuitBuilder {
	readonly #gates: Gate[] = [];
	readonly #outputs = new Map<string, readonly Row[]>();
	#ands = 0;

	input(lanes: number): Row {
		return this.#add({ op: "input", lanes });
	}

	/** @throws AlthingError `circuits.malformed` for rows of different lengths */
	xor(a: Bit, b: Bit): Bit {
		if (typeof a === "boolean") return a ? this.not(b) : b;
		if (typeof b === "boolean") return b ? this.not(a) : a;
		return this.#add({ op: "xor", a, b, lanes: this.#commonLanes(a, b) });
	}

	/** @throws AlthingError `circuits.malformed` for rows of different lengths */
	and(a: Bit, b: Bit): Bit {
		if (typeof a === "boolean") return a && b;
		if (typeof b === "boolean") return b && a;
		const lanes = this.#commonLanes(a, b);
		this.#ands += lanes;
		if (this.#ands > MAX_ANDS)
			throw new AlthingError(
				"circuits.too_large",
				"A circuit must have fewer than 2^32 AND gates. Split the computation.",
			);
		return this.#add({ op: "and", a, b, lanes });
	}

	not(a: Bit): Bit {
		return typeof a === "boolean" ? !a : this.#add({ op: "not", a, lanes: this.lanesOf(a) });
	}

	/** Returns `a` in lanes where the condition is true, and `b` in the others. */
	select(condition: Bit, a: Bit, b: Bit): Bit {
		return this.xor(b, this.and(condition, this.xor(a, b)));
	}

	part(a: Bit, from: number, lanes: number): Bit {
		if (typeof a === "boolean") return a;
		if (from < 0 || lanes < 1 || from + lanes > this.lanesOf(a))
			throw malformed(`lanes ${from} to ${from + lanes} of a row that has ${this.lanesOf(a)}`);
		return from === 0 && lanes === this.lanesOf(a) ? a : this.#add({ op: "part", a, from, lanes });
	}

	join(a: Row, b: Row): Row {
		return this.#add({ op: "join", a, b, lanes: this.lanesOf(a) + this.lanesOf(b) });
	}

	/** Turns a constant bit into a row with as many lanes as `other`. */
	rowLike(bit: Bit, other: Row): Row {
		if (typeof bit !== "boolean") return bit;
		const zero = this.#add({ op: "xor", a: other, b: other, lanes: this.lanesOf(other) });
		return bit ? (this.not(zero) as Row) : zero;
	}

	output(name: string, rows: readonly Row[]): void {
		if (this.#outputs.has(name)) throw malformed(`two outputs "${name}"`);
		this.#outputs.set(name, rows);
	}

	lanesOf(row: Row): number {
		const gate = this.#gates[row];
		if (gate === undefined) throw malformed(`row ${row}, which no gate makes`);
		return gate.lanes;
	}

	build(): BooleanCircuit {
		return { gates: this.#gates, outputs: this.#outputs, ands: this.#ands };
	}

	#commonLanes(a: Row, b: Row): number {
		const lanes = this.lanesOf(a);
		if (this.lanesOf(b) === lanes) return lanes;
		throw malformed(`rows of ${lanes} and ${this.lanesOf(b)} lanes in one gate`);
	}

	#add(gate: Gate): Row {
		return this.#gates.push(gate) - 1;
	}
}

function malformed(what: string): AlthingError {
	return new AlthingError("circuits.malformed", `A circuit cannot have ${what}.`);
}

const OPS: readonly Gate["op"][] = ["input", "xor", "and", "not", "part", "join"];

/** Returns the SHA-256 of a circuit's gates and outputs. Garbler and evaluator must agree on it. */
export function booleanCircuitHash({ gates, outputs }: BooleanCircuit): Uint8Array {
	const words = new Uint32Array(gates.length * 4);
	for (const [row, gate] of gates.entries()) {
		const second = "b" in gate ? gate.b : "from" in gate ? gate.from : 0;
		words.set([OPS.indexOf(gate.op), gate.lanes, "a" in gate ? gate.a : 0, second], row * 4);
	}
	const told = Array.from(outputs, ([name, rows]) => [name, rows.length, ...rows]).flat();
	return hashFields("althing/boolean-circuit/1", new Uint8Array(words.buffer), ...told);
}
