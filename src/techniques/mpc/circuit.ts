/**
 * Arithmetic circuits: instructions over vectors of field elements. A program builds one (circuitBuilder.ts),
 * and every party evaluates it. A circuit is plain data, and its hash is part of the plan that all parties
 * agree on.
 *
 * A register holds a vector. It is *shared* if each party holds a share of each element, and *public* if all
 * parties know the elements. An instruction with a shared operand has a shared result, except for `open`.
 */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { FieldName } from "#crypto/mpc/fields/field.ts";
import { hashFields } from "#crypto/primitives/hash.ts";

export type { FieldName };

/** The index of a vector in a circuit. */
export type Register = number;

/** Integers from `least` to `largest`, both included. */
export interface Range {
	readonly least: bigint;
	readonly largest: bigint;
}

export type Instruction =
	/**
	 * A named input that one party shares.
	 * @property party the owner's index
	 * @property range minimum and maximum, in decimal. With three or more parties, such an input is shared bit
	 *   by bit, and no input is used before all bits are checked.
	 */
	| {
			readonly op: "input";
			readonly party: number;
			readonly name: string;
			readonly range?: readonly [string, string];
	  }
	/** Public values, in decimal because the canonical encoding has no integers this large. */
	| { readonly op: "constant"; readonly values: readonly string[] }
	/** A linear combination of registers plus a constant. Factors and constant are signed decimals. */
	| {
			readonly op: "combine";
			readonly terms: readonly { readonly from: Register; readonly factor: string }[];
			readonly plus: string;
	  }
	/** Elements selected by index, with omissions and repetitions allowed. */
	| { readonly op: "gather"; readonly from: Register; readonly places: readonly number[] }
	/** A concatenation of vectors. */
	| { readonly op: "join"; readonly parts: readonly Register[] }
	/** The sums of each `group` adjacent elements. */
	| { readonly op: "sums"; readonly from: Register; readonly group: number }
	/**
	 * An element-wise product.
	 * @property shift bits dropped from each product, as by `truncate`
	 */
	| { readonly op: "multiply"; readonly a: Register; readonly b: Register; readonly shift: number }
	/**
	 * The product of row-major matrices a (rows x inner) and b (inner x columns), at one opening per output
	 * element.
	 */
	| {
			readonly op: "matmul";
			readonly a: Register;
			readonly b: Register;
			readonly rows: number;
			readonly inner: number;
			readonly columns: number;
			readonly shift: number;
	  }
	/**
	 * Probabilistic truncation: division by 2^shift with stochastic rounding, for signed integers of at most
	 * {@link SIGNED_BITS} bits.
	 */
	| { readonly op: "truncate"; readonly from: Register; readonly shift: number }
	/** Secret, uniformly random field elements. */
	| { readonly op: "random" }
	/** Public, uniformly random field elements, unpredictable until all inputs are shared. */
	| { readonly op: "coins" }
	/**
	 * Yields `from` if the public vector `zeros` is all zeros. Otherwise the computation aborts and names
	 * `party`.
	 * @property bounds the check bounds every element of `from`, which then counts as validated
	 *   (openingCheck.ts)
	 */
	| {
			readonly op: "require";
			readonly from: Register;
			readonly zeros: Register;
			readonly party: number;
			readonly bounds?: true;
	  }
	/** Secret random bits. */
	| { readonly op: "randomBits" }
	/** Secret random integers that statistically mask any integer of `bits` bits. */
	| { readonly op: "masks"; readonly bits: number }
	/**
	 * Makes a shared vector public. openingCheck.ts requires a mask, or a verdict on one party's own inputs.
	 */
	| { readonly op: "open"; readonly from: Register }
	/** Bits `first` to `first + count - 1` of each public integer in [0, p), least significant first. */
	| { readonly op: "bitsOf"; readonly from: Register; readonly first: number; readonly count: number }
	/** Public integers in [0, p), divided by 2^shift and rounded down. */
	| { readonly op: "shiftRight"; readonly from: Register; readonly shift: number };

/** The widest integer that can be truncated or compared. The rest of the field is needed for its mask. */
export const SIGNED_BITS = 64;
/**
 * The most parties for which `masks` and `truncate` use pseudorandom secret sharing, whose number of keys
 * doubles with each party. Larger groups use shared random bits.
 */
export const MAX_PARTIES_WITH_INTEGERS = 16;

export interface Output {
	readonly from: Register;
	/** Indices of the recipients; all parties if absent. */
	readonly to?: readonly number[];
	/** Decodes each element as 1 if it is a square, and 0 otherwise. */
	readonly as?: "squares";
}

export interface Circuit {
	readonly format: "althing/circuit/1";
	readonly field: FieldName;
	readonly parties: number;
	/** Instruction i fills register i. */
	readonly instructions: readonly Instruction[];
	/** The number of elements in each register. */
	readonly lengths: readonly number[];
	/** The vectors that are opened at the end, by name. */
	readonly outputs: Readonly<Record<string, Output>>;
}

/** Whether inputs are validated. Two parties are semi-honest, and skip all input checks. */
export function checksInputs({ parties }: Pick<Circuit, "parties">): boolean {
	return parties > 2;
}

/** Returns the circuit's SHA-256 hash, with which parties detect a mismatch before they share anything. */
export function circuitHash(circuit: Circuit): Uint8Array {
	return hashFields("althing/circuit/1", encodeCanonical(circuit as never));
}
