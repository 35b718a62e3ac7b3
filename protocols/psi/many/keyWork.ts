/**
 * The computations of multi-party PSI on hashed keys. They depend only on their arguments, so any thread can
 * run them.
 */
import { valuesOf } from "#crypto/psi/blindedFunction.ts";
import { commonList } from "#crypto/psi/commonList.ts";
import { addTo, keyedSums, namesOf, VALUE_BYTES } from "#crypto/psi/keyedValues.ts";
import { encodeTable, valuesIn } from "#crypto/psi/keyValueStore.ts";
import { namesOfEnough, type Threshold, thresholdShares } from "#crypto/psi/thresholdShares.ts";
import { multiplyPoints, pointsOfHashes } from "#crypto/psi/x25519Points.ts";

/** The source of this party's shares: its pairwise secrets, or the keys of the sets that it belongs to. */
export type Shared = readonly Uint8Array[] | HeldKeys;

export interface HeldKeys {
	readonly place: number;
	readonly threshold: Threshold;
	readonly keys: readonly Uint8Array[];
}

/** A computation. Its byte arrays have one entry per hash, in the same order. */
export type KeyWork =
	/** Maps hashes to blinded points. */
	| { readonly kind: "blind"; readonly secret: Uint8Array; readonly hashes: Uint8Array }
	| { readonly kind: "multiply"; readonly secret: Uint8Array; readonly points: Uint8Array }
	/** Evaluates this party's OPRF on its own keys. */
	| { readonly kind: "evaluate"; readonly secret: Uint8Array; readonly hashes: Uint8Array }
	/**
	 * Completes another party's OPRF on this party's keys.
	 * @property unblind the inverse of the blinding scalar
	 */
	| {
			readonly kind: "unblind";
			readonly unblind: Uint8Array;
			readonly hashes: Uint8Array;
			readonly points: Uint8Array;
	  }
	/** Encodes this party's shares, masked by the OPRF values, in a key-value store. */
	| {
			readonly kind: "encode";
			readonly hashes: Uint8Array;
			readonly values: Uint8Array;
			readonly shared: Shared;
	  }
	/** Decodes another party's shares at the local keys, and adds them to `sums`. */
	| {
			readonly kind: "add";
			readonly hashes: Uint8Array;
			readonly values: Uint8Array;
			readonly table: Uint8Array;
			readonly sums?: Uint8Array | undefined;
	  }
	/** Finds the keys whose shares add up to zero. */
	| {
			readonly kind: "compare";
			readonly hashes: Uint8Array;
			readonly sums: Uint8Array;
			readonly shared: readonly Uint8Array[];
	  }
	/**
	 * Finds the keys that enough spokes hold.
	 * @property sums each spoke's shares separately, as `add` returns them
	 */
	| {
			readonly kind: "find";
			readonly hashes: Uint8Array;
			readonly sums: readonly Uint8Array[];
			readonly fewest: number;
	  };

/** @throws AlthingError `psi.bad_point`, `psi.bad_table` for invalid data from another party */
export function runKeyWork(work: KeyWork): Uint8Array {
	switch (work.kind) {
		case "blind":
			return multiplyPoints(work.secret, pointsOfHashes(work.hashes));
		case "multiply":
			return multiplyPoints(work.secret, work.points);
		case "evaluate":
			return valuesOf(work.hashes, multiplyPoints(work.secret, pointsOfHashes(work.hashes)));
		case "unblind":
			return valuesOf(work.hashes, multiplyPoints(work.unblind, work.points));
		case "encode": {
			const names = namesOf(work.hashes);
			const shares = sharesOf(work.shared, names);
			addTo(shares, work.values);
			return encodeTable(names, shares);
		}
		case "add": {
			const sums = valuesIn(work.table, namesOf(work.hashes));
			addTo(sums, work.values);
			if (work.sums !== undefined) addTo(sums, work.sums);
			return sums;
		}
		case "compare":
			return commonOf(work);
		case "find": {
			const names = namesOf(work.hashes);
			return listOf(names, namesOfEnough(work.sums, work.fewest));
		}
	}
}

function sharesOf(shared: Shared, names: Uint8Array): Uint8Array {
	return "place" in shared
		? thresholdShares(shared.place, shared.threshold, shared.keys, names)
		: keyedSums(shared, names);
}

function commonOf({ hashes, sums, shared }: Extract<KeyWork, { kind: "compare" }>): Uint8Array {
	const names = namesOf(hashes);
	const all = keyedSums(shared, names);
	addTo(all, sums);
	const places: number[] = [];
	for (let i = 0; i * VALUE_BYTES < all.length; i++) if (isZero(all, i * VALUE_BYTES)) places.push(i);
	return listOf(names, places);
}

function listOf(names: Uint8Array, places: readonly number[]): Uint8Array {
	const common = new Uint8Array(places.length * VALUE_BYTES);
	for (const [i, place] of places.entries())
		common.set(names.subarray(place * VALUE_BYTES, (place + 1) * VALUE_BYTES), i * VALUE_BYTES);
	return commonList(common);
}

function isZero(values: Uint8Array, at: number): boolean {
	for (let i = at; i < at + VALUE_BYTES; i++) if (values[i] !== 0) return false;
	return true;
}
