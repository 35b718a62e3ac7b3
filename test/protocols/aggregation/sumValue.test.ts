import { expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { isWellFormed, type SumValue, valueHash } from "#protocols/aggregation/sum/sumValue.ts";

// Spec: RND-1
test("no two well-formed values have one hash", () => {
	const hash = new Uint8Array(32).fill(1);
	const fields = [
		{ sum: { iteration: 1, proposalHash: hash } },
		{ givenUp: 1 },
		{ generation: 1 },
		{ beaconKey: hash },
	];
	const values = fields.reduce<SumValue[]>(
		(all, field) => all.flatMap((value) => [value, { ...value, ...field }]),
		[{ from: hash }],
	);
	const hashes = values.filter(isWellFormed).map((value) => toHex(valueHash(value)));
	// The last step, a step that is given up with or without a key, and a sum with or without a key and a generation.
	expect(hashes).toHaveLength(7);
	expect(new Set(hashes).size).toBe(7);
});
