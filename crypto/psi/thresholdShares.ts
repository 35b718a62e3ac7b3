/**
 * Threshold sharing of zero, for multi-party PSI. For each name, a holder's share is the value at its index
 * of a random polynomial with constant term zero (Shamir 1979). The shares of `fewest` holders are
 * consistent. Fewer shares, or a set that includes a holder without the name, look random.
 *
 * There is no dealer. The polynomial is derived by pseudorandom secret sharing (Cramer, Damgard and Ishai
 * 2005), with one key for each set of all holders but `fewest` - 2. Holders who all lack one of the keys
 * learn nothing about the other shares.
 */
import { AlthingError } from "../error.ts";
import { multiplyByPublic, weightsAtZero } from "../sharing/gf256.ts";
import { encrypted, VALUE_BYTES, wordsOf } from "./keyedValues.ts";

const VALUE_WORDS = VALUE_BYTES / 4;
/** The maximum number of holder subsets to try per name. */
const MAX_TRIED = 2000;
/** The maximum total number of set keys. */
const MAX_SETS = 1000;

export interface Threshold {
	/** The number of holders, indexed from 1. */
	readonly holders: number;
	/** The number of holders whose shares must agree. */
	readonly fewest: number;
}

/** Whether these parameters are feasible in running time, with keys that fit in a message. */
export function isBearable({ holders, fewest }: Threshold): boolean {
	return (
		fewest >= 1 &&
		fewest <= holders &&
		waysToTake(fewest, holders) <= MAX_TRIED &&
		(fewest < 3 || waysToTake(fewest - 2, holders) <= MAX_SETS)
	);
}

/**
 * Returns the sets of holder indices that share a key, each ascending. There are none if one holder suffices.
 */
export function setsWithKeys({ holders, fewest }: Threshold): readonly (readonly number[])[] {
	return fewest < 2 ? [] : placesTaken(holders - (fewest - 2), holders);
}

/**
 * Returns a holder's share for each name.
 * @param keys the 32-byte keys of the holder's sets, in the order of {@link setsWithKeys}; never reuse them
 *   across sessions
 * @param names `VALUE_BYTES` each
 * @throws AlthingError `crypto.bad_value` for the wrong number of keys
 */
export function thresholdShares(
	place: number,
	threshold: Threshold,
	keys: readonly Uint8Array[],
	names: Uint8Array,
): Uint8Array {
	const sets = setsWithKeys(threshold).filter((set) => set.includes(place));
	if (sets.length !== keys.length)
		throw new AlthingError(
			"crypto.bad_value",
			`${keys.length} keys are given for ${sets.length} sets of holders.`,
		);
	const shares = new Uint8Array(names.length);
	const to = wordsOf(shares);
	for (const [i, set] of sets.entries()) {
		const value = valueAt(place, set, threshold.holders);
		const random = wordsOf(encrypted(keys[i] as Uint8Array, names));
		for (let word = 0; word < to.length; word++)
			to[word] = (to[word] as number) ^ multiplyByPublic(random[word] as number, value);
	}
	return shares;
}

/** Evaluates the polynomial that vanishes at zero and at every index outside the set. */
function valueAt(place: number, set: readonly number[], holders: number): number {
	let value = place;
	for (let other = 1; other <= holders; other++)
		if (!set.includes(other)) value = multiplyByPublic(value, place ^ other);
	return value;
}

/**
 * Finds the names for which enough holders have consistent shares. Random bytes pass with probability 2^-128
 * per subset of holders.
 * @param values for each holder, `VALUE_BYTES` per name
 * @returns ascending name indices
 */
export function namesOfEnough(values: readonly Uint8Array[], fewest: number): readonly number[] {
	const words = values.map(wordsOf);
	const names = (words[0]?.length ?? 0) / VALUE_WORDS;
	const isFound = new Uint8Array(names);
	for (const places of placesTaken(fewest, values.length)) {
		const weights = weightsAtZero(places);
		const shares = places.map((place) => words[place - 1] as Int32Array);
		for (let name = 0; name < names; name++)
			if (isFound[name] === 0 && isZeroAtZero(shares, weights, name * VALUE_WORDS)) isFound[name] = 1;
	}
	return [...isFound.keys()].filter((name) => isFound[name] === 1);
}

/** Whether the shares interpolate to zero. The first word almost always settles a mismatch. */
function isZeroAtZero(shares: readonly Int32Array[], weights: readonly number[], at: number): boolean {
	for (let word = at; word < at + VALUE_WORDS; word++) {
		let sum = 0;
		for (let i = 0; i < weights.length; i++)
			sum ^= multiplyByPublic((shares[i] as Int32Array)[word] as number, weights[i] as number);
		if (sum !== 0) return false;
	}
	return true;
}

function waysToTake(taken: number, all: number): number {
	let ways = 1;
	for (let i = 0; i < taken; i++) ways = (ways * (all - i)) / (i + 1);
	return Math.round(ways);
}

/** Returns all subsets of size `taken` of the indices 1 to `all`. */
function placesTaken(taken: number, all: number): readonly (readonly number[])[] {
	const ways: (readonly number[])[] = [];
	const extend = (places: readonly number[], next: number): void => {
		if (places.length === taken) {
			ways.push(places);
			return;
		}
		const last = all - (taken - places.length) + 1;
		for (let place = next; place <= last; place++) extend([...places, place], place + 1);
	};
	extend([], 1);
	return ways;
}
