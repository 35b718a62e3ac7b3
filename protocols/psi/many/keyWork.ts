/**
 * The computations of multi-party PSI on hashed keys. They depend only on their arguments, so any thread can
 * run them.
 */
import { valuesOf } from "../../../crypto/psi/blindedFunction.ts";
import { commonList } from "../../../crypto/psi/commonList.ts";
import { addTo, keyedSums, namesOf, VALUE_BYTES } from "../../../crypto/psi/keyedValues.ts";
import { encodeTable, valuesIn } from "../../../crypto/psi/keyValueStore.ts";
import { namesOfEnough, type Threshold, thresholdShares } from "../../../crypto/psi/thresholdShares.ts";
import { multiplyPoints, pointsOfHashes } from "../../../crypto/psi/x25519Points.ts";

/** What this party's shares follow from: secrets with each other one, or the keys of sets of parties that it is in. */
export type Shared = readonly Uint8Array[] | HeldKeys;

export interface HeldKeys {
	readonly place: number;
	readonly threshold: Threshold;
	readonly keys: readonly Uint8Array[];
}

/** All bytes are for as many keys as there are hashes, in their order. */
export type KeyWork =
	/** Points that tell nothing of the keys. */
	| { readonly kind: "blind"; readonly secret: Uint8Array; readonly hashes: Uint8Array }
	| { readonly kind: "multiply"; readonly secret: Uint8Array; readonly points: Uint8Array }
	/** Values of own keys, by the own secret. */
	| { readonly kind: "evaluate"; readonly secret: Uint8Array; readonly hashes: Uint8Array }
	/** Values of own keys, by another's secret. @property unblind inverse of what the keys were blinded with */
	| {
			readonly kind: "unblind";
			readonly unblind: Uint8Array;
			readonly hashes: Uint8Array;
			readonly points: Uint8Array;
	  }
	/** A table in which whoever has the values finds this party's shares. */
	| {
			readonly kind: "encode";
			readonly hashes: Uint8Array;
			readonly values: Uint8Array;
			readonly shared: Shared;
	  }
	/** Adds what another's table has for own keys. */
	| {
			readonly kind: "add";
			readonly hashes: Uint8Array;
			readonly values: Uint8Array;
			readonly table: Uint8Array;
			readonly sums?: Uint8Array | undefined;
	  }
	/** The keys whose shares add up to zero. */
	| {
			readonly kind: "compare";
			readonly hashes: Uint8Array;
			readonly sums: Uint8Array;
			readonly shared: readonly Uint8Array[];
	  }
	/** The keys that enough others have. @property sums of each other one alone, as `add` gives them */
	| {
			readonly kind: "find";
			readonly hashes: Uint8Array;
			readonly sums: readonly Uint8Array[];
			readonly fewest: number;
	  };

/** @throws AlthingError `psi.bad_point`, `psi.bad_table` for what another party sent */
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
