import { expect, it } from "vitest";
import { compareMany } from "../../bench/computing/multiPartyPsi.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";

it("finds what all have, or enough of them, when it measures that", () => {
	const [common, ofThree, own] = [4, 3, 2].map((keys) => randomBytes(32 * keys)) as [
		Uint8Array,
		Uint8Array,
		Uint8Array,
	];
	const others = [ofThree, ofThree, randomBytes(32 * 3)];
	const hashes = [
		Buffer.concat([common, ofThree, own]),
		...others.map((more) => Buffer.concat([common, more])),
	];
	expect([undefined, 3, 4].map((atLeast) => compareMany(hashes, atLeast).common)).toEqual([4, 7, 4]);
	const { hub, other } = compareMany(hashes, 3);
	expect(hub.sentBytes).toBeGreaterThan(9 * 32);
	expect(other.sentBytes).toBeGreaterThan(9 * 32);
});
