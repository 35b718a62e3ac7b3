/**
 * A job's global state: the bytes themselves or, for a large state, a reference to the copy on disk. Keeping
 * several large models per job in memory would leave no room for the sums.
 */
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { NarrowRound } from "../../src/jobs/sumRounds.ts";
import type { ValidationRules } from "../aggregation/configuration/validationRules.ts";

export type JobState = Uint8Array | StoredState;

/** A reference to a persisted state. The driver reads it for each use. */
export interface StoredState {
	/** SHA-256 of the bytes. */
	readonly hash: Uint8Array;
	/** The input validation rules of the round that starts from this state. */
	readonly screening: ValidationRules | undefined;
	/** The length of that round's vector, if it depends on the state. */
	readonly length?: number;
	/** The narrow ring that this round may use. */
	readonly narrow?: NarrowRound | undefined;
}

interface Screened {
	readonly screening?: ((state: Uint8Array) => ValidationRules) | undefined;
	readonly lengthFrom?: ((state: Uint8Array) => number) | undefined;
	readonly narrowFrom?: ((state: Uint8Array) => NarrowRound | undefined) | undefined;
}

/**
 * Returns a reference to a state.
 * @param hash the state's hash if known, since hashing a large state is slow
 */
export function storedState(
	state: Uint8Array,
	{ screening, lengthFrom, narrowFrom }: Screened,
	hash: Uint8Array = sha256(state),
): StoredState {
	return {
		hash,
		screening: screening?.(state),
		...(lengthFrom && { length: lengthFrom(state) }),
		...(narrowFrom && { narrow: narrowFrom(state) }),
	};
}

export function hashOfState(state: JobState): Uint8Array {
	return state instanceof Uint8Array ? sha256(state) : state.hash;
}

/** Returns the length of the vector in the round that starts from a state, if the job's rounds differ in it. */
export function findVectorLength(state: JobState, { lengthFrom }: Screened): number | undefined {
	return state instanceof Uint8Array ? lengthFrom?.(state) : state.length;
}

export function findNarrowRound(state: JobState, { narrowFrom }: Screened): NarrowRound | undefined {
	return state instanceof Uint8Array ? narrowFrom?.(state) : state.narrow;
}

export function validationRulesFrom(state: JobState, { screening }: Screened): ValidationRules | undefined {
	return state instanceof Uint8Array ? screening?.(state) : state.screening;
}
