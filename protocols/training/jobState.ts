/**
 * A job's global state: the bytes themselves or, for a large state, a reference to the copy on disk. Keeping
 * several large models per job in memory would leave no room for the sums.
 */
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { ValidationRules } from "../aggregation/configuration/validationRules.ts";

export type JobState = Uint8Array | StoredState;

/** A reference to a persisted state. The driver reads it for each use. */
export interface StoredState {
	/** SHA-256 of the bytes. */
	readonly hash: Uint8Array;
	/** The input validation rules of the round that starts from this state. */
	readonly screening: ValidationRules | undefined;
}

interface Screened {
	readonly screening?: ((state: Uint8Array) => ValidationRules) | undefined;
}

/**
 * Returns a reference to a state.
 * @param hash the state's hash if known, since hashing a large state is slow
 */
export function storedState(
	state: Uint8Array,
	{ screening }: Screened,
	hash: Uint8Array = sha256(state),
): StoredState {
	return { hash, screening: screening?.(state) };
}

export function hashOfState(state: JobState): Uint8Array {
	return state instanceof Uint8Array ? sha256(state) : state.hash;
}

export function validationRulesFrom(state: JobState, { screening }: Screened): ValidationRules | undefined {
	return state instanceof Uint8Array ? screening?.(state) : state.screening;
}
