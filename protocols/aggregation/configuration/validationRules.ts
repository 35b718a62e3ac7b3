/** The rules and the outcome of input validation. */

import type { ValidationRules } from "#crypto/aggregation/validationRules.ts";
import type { ModulusBits } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import { LENGTH_CLASSES } from "../wire/limits.ts";

export type { ValidationRules };

/**
 * Whether each input's projections are public, as reputation requires. Otherwise inputs are proven short in
 * zero knowledge.
 */
export function revealsProjections({ reputation }: ValidationRules): boolean {
	return reputation !== undefined;
}

/** Returns the L2 norm of the validated coordinates, as centered residues. */
export function validatedNorm(
	values: Uint32Array,
	{ coordinates }: ValidationRules,
	modulusBits: ModulusBits,
): number {
	// As signed words, which V8 keeps as small integers.
	const words = new Int32Array(values.buffer, values.byteOffset, values.length);
	const shift = 32 - modulusBits;
	let squares = 0;
	let i = 0;
	for (; i < coordinates % 4; i++) squares += squareOf(words[i]!, shift);
	for (; i < coordinates; i += 4) {
		squares += squareOf(words[i]!, shift);
		squares += squareOf(words[i + 1]!, shift);
		squares += squareOf(words[i + 2]!, shift);
		squares += squareOf(words[i + 3]!, shift);
	}
	return Math.sqrt(squares);
}

function squareOf(word: number, shift: number): number {
	const centred = (word << shift) >> shift;
	return centred * centred;
}

/** Returns the width of the ring in which projections are stated. */
export function projectionBits({ isNarrow }: ValidationRules, modulusBits: ModulusBits): ModulusBits {
	return isNarrow ? 32 : modulusBits;
}

/** Returns the number of bounds that a proof can choose from. */
export function lengthClassesOf({ hidesLengths }: ValidationRules): number {
	return hidesLengths === true ? 1 : LENGTH_CLASSES;
}

/** Lowers the assumed number of attackers by the number that were convicted and excluded. */
export function rulesWithout(rules: ValidationRules, excluded: number): ValidationRules {
	const { reputation } = rules;
	if (excluded === 0 || reputation === undefined) return rules;
	return { ...rules, reputation: { ...reputation, attackers: Math.max(0, reputation.attackers - excluded) } };
}

/**
 * Large enough that rounding matters little, and small enough that no input within the bound wraps the ring.
 */
export const DIRECTION_LENGTH = 32;

export type Offence = "too_long" | "wrong_mask" | "wrong_self_mask" | "wrong_input";

/** A participant that provably broke the validation rules. */
export interface Offender {
	readonly peer: PeerId;
	readonly offence: Offence;
}

export interface ValidationOutcome {
	/**
	 * False if unmasking exposed a false statement or the sum exceeds the combined bounds. The sum must then be
	 * discarded.
	 */
	readonly sound: boolean;
	/** Sorted by peer, and identical at every member. */
	readonly offenders: readonly Offender[];
	/** The survivors' estimated norms or proven bounds, in ring units and survivor order. */
	readonly norms: readonly number[];
	/** With reputation: each bounded input's alignment with the direction, in [-1, 1]. */
	readonly alignments?: ReadonlyMap<PeerId, number> | undefined;
	/** The sorted members that satisfied the bound but were excluded by reputation. */
	readonly leftOut?: readonly PeerId[] | undefined;
}

/** Returns the fault message for an offense. */
export function accusation({ peer, offence }: Offender): string {
	switch (offence) {
		case "too_long":
			return `${peer} sent an input that exceeds the round's norm bound, as its own statement shows.`;
		case "wrong_mask":
			return `${peer} misstated a pairwise mask.`;
		case "wrong_self_mask":
			return `${peer} stated a self mask that does not match its commitment.`;
		case "wrong_input":
			return `${peer} proposed a sum that does not match the stated inputs.`;
	}
}
