/**
 * Arithmetic circuits: instructions over vectors of field elements. A program builds one (circuitBuilder.ts),
 * and every party evaluates it. A circuit is plain data, and its hash is part of the plan that all parties
 * agree on.
 *
 * A register holds a vector. It is *shared* if each party holds a share of each element, and *public* if all
 * parties know the elements. An instruction with a shared operand has a shared result, except for `open`.
 */
import { encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import type { FieldName } from "../../../crypto/mpc/fields/field.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";

export type { FieldName };

/** Place of a vector among all of a circuit. */
export type Register = number;

/** Integers from `least` to `largest`, both included. */
export interface Range {
	readonly least: bigint;
	readonly largest: bigint;
}

export type Instruction =
	/**
	 * What one party shares with all under a name.
	 * @property party its place among the parties
	 * @property range least and largest value, decimal. Three or more parties share such an input bit by bit, and use no
	 *   input before all bits are checked
	 */
	| {
			readonly op: "input";
			readonly party: number;
			readonly name: string;
			readonly range?: readonly [string, string];
	  }
	/** What the stage before kept on shares. */
	| { readonly op: "carried"; readonly name: string }
	/** Public. Decimal: canonical encodings have no integers of this size. */
	| { readonly op: "constant"; readonly values: readonly string[] }
	/** The sum of registers, each times a factor, and of one constant (both decimal, may be negative). */
	| {
			readonly op: "combine";
			readonly terms: readonly { readonly from: Register; readonly factor: string }[];
			readonly plus: string;
	  }
	/** Elements in another order, some perhaps left out or repeated. */
	| { readonly op: "gather"; readonly from: Register; readonly places: readonly number[] }
	/** One vector after another. */
	| { readonly op: "join"; readonly parts: readonly Register[] }
	/** Sums of so many neighbouring elements each. */
	| { readonly op: "sums"; readonly from: Register; readonly group: number }
	/** Element by element. @property shift drops so many bits of each product: see `truncate` */
	| { readonly op: "multiply"; readonly a: Register; readonly b: Register; readonly shift: number }
	/** a, rows x inner, times b, inner x columns, both by rows: one opening for each element of the product. */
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
	 * Divided by 2^shift and rounded up or down at random, nearer neighbours more often: for integers of at most
	 * {@link SIGNED_BITS} bits, sign included.
	 */
	| { readonly op: "truncate"; readonly from: Register; readonly shift: number }
	/** Shared elements that nobody knows, uniform in the field. */
	| { readonly op: "random" }
	/** Public elements, uniform in the field, that nobody knew before all had shared their inputs. */
	| { readonly op: "coins" }
	/**
	 * `from`, once the public vector `zeros` is 0 throughout. Otherwise the computation ends and names `party`.
	 * @property bounds the check bounds every element of `from`, which then counts as validated (openingCheck.ts)
	 */
	| {
			readonly op: "require";
			readonly from: Register;
			readonly zeros: Register;
			readonly party: number;
			readonly bounds?: true;
	  }
	/** Shared bits, 0 or 1, that nobody knows. */
	| { readonly op: "randomBits" }
	/** Shared integers that nobody knows, which hide any integer of so many bits when they are added to it. */
	| { readonly op: "masks"; readonly bits: number }
	/** What was shared becomes public. openingCheck.ts requires a mask, or a verdict on one party's own inputs. */
	| { readonly op: "open"; readonly from: Register }
	/** Of public integers in [0, p): bits `first` to `first + count - 1`, lowest first, one element after another. */
	| { readonly op: "bitsOf"; readonly from: Register; readonly first: number; readonly count: number }
	/** Public integers in [0, p), divided by 2^shift and rounded down. */
	| { readonly op: "shiftRight"; readonly from: Register; readonly shift: number };

/** Of integers that are truncated or compared: the rest of the field hides them. */
export const SIGNED_BITS = 64;
/** That have `masks` and `truncate`, from keys of sets of them, which double with every party; others make do with bits. */
export const MAX_PARTIES_WITH_INTEGERS = 16;

export interface Output {
	readonly from: Register;
	/** Places of the parties that learn it; all of them where left out. */
	readonly to?: readonly number[];
	/** Told is of each element whether it is a square: 1, or 0. */
	readonly as?: "squares";
}

export interface Circuit {
	readonly format: "althing/circuit/1";
	readonly field: FieldName;
	readonly parties: number;
	/** Instruction i fills register i. */
	readonly instructions: readonly Instruction[];
	/** Elements of each register. */
	readonly lengths: readonly number[];
	/** By name: what stays on shares for the next stage. */
	readonly kept: Readonly<Record<string, Register>>;
	/** By name: what is opened at the end. */
	readonly outputs: Readonly<Record<string, Output>>;
}

/** Whether inputs are validated. Two parties are semi-honest, and skip all input checks. */
export function checksInputs({ parties }: Pick<Circuit, "parties">): boolean {
	return parties > 2;
}

/** SHA-256: two parties that compute differently find out before they share anything. */
export function circuitHash(circuit: Circuit): Uint8Array {
	return hashFields("althing/circuit/1", encodeCanonical(circuit as never));
}
