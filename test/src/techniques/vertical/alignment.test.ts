import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { hashFields } from "#crypto/primitives/hash.ts";
import { alignmentVector, areAligned } from "#src/techniques/vertical/alignment.ts";

function summed(digests: readonly Uint8Array[]): Uint32Array {
	const vectors = digests.map(alignmentVector);
	return vectors[0]!.map((_, i) => vectors.reduce((sum, vector) => sum + vector[i]!, 0));
}

describe("the comparison of orders", () => {
	it("tells from sums whether all have the same records, for up to 127 organizations", async () => {
		const digest = hashFields("records");
		for (const count of [1, 3, 127])
			expect(areAligned(summed(Array.from({ length: count }, () => digest)), count)).toBe(true);
		await fc.assert(
			fc.property(fc.integer({ min: 2, max: 20 }), fc.nat(), fc.nat(), (count, at, seed) => {
				const digests = Array.from({ length: count }, () => digest);
				digests[at % count] = hashFields("other records", seed);
				return !areAligned(summed(digests), count);
			}),
		);
		// The largest words of the most organizations stay below 2^31.
		const largest = summed(Array.from({ length: 127 }, () => new Uint8Array(32).fill(255)));
		expect(Math.max(...largest)).toBeLessThan(2 ** 31);
	});
});
