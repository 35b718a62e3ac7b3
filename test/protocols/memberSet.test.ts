import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeMembers, encodeMembers } from "../../protocols/memberSet.ts";

// Spec: ENC-4
test("a subset has one encoding, in whatever order it comes, with repetitions and strangers", async () => {
	const cohort = [..."abcdefghijk"];
	await fc.assert(
		fc.property(fc.array(fc.constantFrom(...cohort, "z")), (subset) => {
			const expected = cohort.filter((member) => subset.includes(member));
			for (const given of [subset, expected])
				expect(decodeMembers(cohort, encodeMembers(cohort, given))).toEqual(expected);
		}),
	);
});
