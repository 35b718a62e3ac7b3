/** What a session screens its inputs by, and what it finds. */
import type { ModulusBits } from "../../../crypto/masking/ringPacking.ts";
import { centredResidue } from "../../../crypto/masking/signProjection.ts";
import type { PeerId } from "../../contract.ts";
import { LENGTH_CLASSES } from "../wire/limits.ts";

export interface ScreeningRules {
	/** The first so many coordinates of the vector are held to the bound. */
	readonly coordinates: number;
	/** L2 norm of an honest input over these coordinates at most, in the ring's integer units, rounding included. */
	readonly normBound: number;
	/**
	 * Whether each input is private by noise of its own: then numbers of it may be told however short it is.
	 * Others have to be long enough (src/techniques/training/robustness/leakageBound.ts), where numbers are told.
	 */
	readonly privateInputs?: boolean | undefined;
	/** Noise covers the sum alone: not even a class of lengths may be told. */
	readonly hidesLengths?: boolean | undefined;
	/** Of those that keep to the bound, who has agreed too little or too much with earlier sums is left out. */
	readonly reputation?: ReputationRules | undefined;
}

/**
 * Whether projections of every input are told to everybody: a reputation is made by them. Elsewhere
 * inputs are proven to be short, and nothing else of them is told.
 */
export function tellsProjections({ reputation }: ScreeningRules): boolean {
	return reputation !== undefined;
}

/** L2 norm of a vector's screened coordinates, read as centred residues. */
export function validatedNorm(
	values: Uint32Array,
	{ coordinates }: ScreeningRules,
	modulusBits: ModulusBits,
): number {
	let squares = 0;
	for (let i = 0; i < coordinates; i++) {
		const centred = centredResidue(values[i] as number, modulusBits);
		squares += centred * centred;
	}
	return Math.sqrt(squares);
}

/** Bounds that a proof may be for. */
export function lengthClassesOf({ hidesLengths }: ScreeningRules): number {
	return hidesLengths === true ? 1 : LENGTH_CLASSES;
}

/** The rules once so many attackers are proven and not asked any more: that many fewer are left. */
export function rulesWithout(rules: ScreeningRules, excluded: number): ScreeningRules {
	const { reputation } = rules;
	if (excluded === 0 || reputation === undefined) return rules;
	return { ...rules, reputation: { ...reputation, attackers: Math.max(0, reputation.attackers - excluded) } };
}

interface ReputationRules {
	/** f: so many are left out at most. */
	readonly attackers: number;
	/** Of the electorate's members, in their order. */
	readonly scores: Float64Array;
	/** Of the same; absent in a job's first rounds. */
	readonly standings?: Float64Array | undefined;
	/**
	 * That of the last certified aggregate over the screened coordinates, {@link DIRECTION_LENGTH} long; absent
	 * as long as there is none.
	 */
	readonly direction?: Float64Array | undefined;
}

/** So long that rounding to integers is little of it, and that no input within the largest bound wraps the ring. */
export const DIRECTION_LENGTH = 32;

export type Offence = "too_long" | "wrong_mask" | "wrong_self_mask" | "wrong_input";

/** A participant that is proven to have broken the rules of the screening. */
export interface Offender {
	readonly peer: PeerId;
	readonly offence: Offence;
}

export interface ValidationOutcome {
	/**
	 * False: a statement in the screening was a lie that only the opening shows, or the sum is longer than its
	 * inputs may be; it must not be used.
	 */
	readonly sound: boolean;
	/** Sorted by peer; everybody that verifies the sum names the same. */
	readonly offenders: readonly Offender[];
	/** L2 norms of the survivors' inputs, estimated or the bounds that they are proven to keep to, in integer units, in their order. */
	readonly norms: readonly number[];
	/** With a reputation that has a direction: agreement with it, in [-1, 1], of each input within the bound. */
	readonly alignments?: ReadonlyMap<PeerId, number> | undefined;
	/** Sorted; whose inputs kept to the bound and were left out of the sum for their reputation. */
	readonly leftOut?: readonly PeerId[] | undefined;
}

/** What an offence says of its author, for people. */
export function accusation({ peer, offence }: Offender): string {
	switch (offence) {
		case "too_long":
			return `${peer} sent an input beyond the norm that the round allows, by its own statement.`;
		case "wrong_mask":
			return `${peer} stated another mask than the one it shares with a mate.`;
		case "wrong_self_mask":
			return `${peer} stated another self mask than the one it committed to.`;
		case "wrong_input":
			return `${peer} proposed a sum whose inputs are not the ones that were stated.`;
	}
}
