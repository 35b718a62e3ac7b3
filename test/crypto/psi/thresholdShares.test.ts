import { expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { VALUE_BYTES } from "#crypto/psi/keyedValues.ts";
import {
	isBearable,
	namesOfEnough,
	setsWithKeys,
	type Threshold,
	thresholdShares,
} from "#crypto/psi/thresholdShares.ts";

/** Keys by set, and from them the shares of a holder. */
function sharing(threshold: Threshold, names: Uint8Array) {
	const sets = setsWithKeys(threshold);
	const keys = sets.map(() => randomBytes(32));
	return (place: number) =>
		thresholdShares(
			place,
			threshold,
			keys.filter((_, i) => sets[i]?.includes(place)),
			names,
		);
}

it.each([
	[1, 1],
	[3, 1],
	[2, 2],
	[4, 2],
	[5, 3],
	[9, 5],
	[5, 5],
])("finds the names that enough of %i holders have, %i at least, and no others", (holders, fewest) => {
	// The i-th name is with i holders, begun at another one each time.
	const count = holders + 1;
	const names = randomBytes(count * VALUE_BYTES);
	const shareOf = sharing({ holders, fewest }, names);
	const values = Array.from({ length: holders }, (_, holder) => {
		const shares = shareOf(holder + 1);
		for (let name = 0; name < count; name++)
			if ((holder + name) % holders >= name) shares.set(randomBytes(VALUE_BYTES), name * VALUE_BYTES);
		return shares;
	});
	const enough = Array.from({ length: count }, (_, name) => name).filter((name) => name >= fewest);
	expect(namesOfEnough(values, fewest)).toEqual(enough);
});

it("gives so many as are too few nothing that fits together, also with the keys that they have", () => {
	const threshold = { holders: 5, fewest: 4 };
	// Any two lack the key of the other three.
	const sets = setsWithKeys(threshold);
	expect(sets).toHaveLength(10);
	expect(sets.some((set) => !set.includes(2) && !set.includes(5))).toBe(true);
	const shareOf = sharing(threshold, randomBytes(VALUE_BYTES));
	expect(namesOfEnough([1, 2, 3].map(shareOf), 3)).toEqual([]);
});

it("takes what can be told apart in bearable time, and the keys of all sets", () => {
	for (let organizations = 3; organizations <= 13; organizations++)
		for (let fewest = 1; fewest < organizations; fewest++)
			expect(isBearable({ holders: organizations - 1, fewest })).toBe(true);
	expect(isBearable({ holders: 50, fewest: 2 })).toBe(true);
	expect(isBearable({ holders: 20, fewest: 10 })).toBe(false);
	expect(isBearable({ holders: 3, fewest: 4 })).toBe(false);
	expect(() => thresholdShares(1, { holders: 3, fewest: 2 }, [], new Uint8Array())).toThrow("0 keys");
});
