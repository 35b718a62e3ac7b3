/**
 * A job's global state: the bytes themselves or, for a large state, a reference to the copy on disk. Keeping
 * several large models per job in memory would leave no room for the sums.
 */
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { ValidationRules } from "../aggregation/configuration/validationRules.ts";

export type JobState = Uint8Array | StoredState;

/** Among what was persisted: whoever drives the machine reads it for each use. */
export interface StoredState {
	/** SHA-256 of the bytes. */
	readonly hash: Uint8Array;
	/** What the inputs of the round that starts from it are screened by. */
	readonly screening: ValidationRules | undefined;
}

interface Screened {
	readonly screening?: ((state: Uint8Array) => ValidationRules) | undefined;
}

/**
 * @param options of the participants that work on the round that starts from the state
 * @param hash of the state, where it is known: a large one takes a while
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

export function screeningFrom(state: JobState, { screening }: Screened): ValidationRules | undefined {
	return state instanceof Uint8Array ? screening?.(state) : state.screening;
}
