import { expect, test } from "vitest";
import { applyMasks } from "#crypto/masking/maskStream.ts";
import { toWide } from "#crypto/masking/wideRing.ts";
import { add, additionFlaw } from "#protocols/aggregation/hierarchy/combination.ts";
import { CohortSimulation } from "./cohortSimulation.ts";

test.each([3, 2 ** 16 + 9])("sums %i totals of ten billion records a site as BigInt does", (length) => {
	const total = (site: number, i: number) => (-1) ** i * (1e10 * 1023 + site * i);
	const input = (site: number) => toWide(Float64Array.from({ length }, (_, i) => total(site, i)));
	const cohort = new CohortSimulation({ modulusBits: 64, length, input });
	cohort.runUntilEnded();
	const expected = BigInt64Array.from({ length }, (_, i) =>
		cohort.peers.reduce((sum, _, site) => sum + BigInt(total(site, i)), 0n),
	);
	expect(new BigInt64Array(cohort.released(1)!.sum.buffer).join()).toBe(expected.join());
});

test("a cohort tree carries between words and wraps at 2^64", () => {
	const packed = (...values: bigint[]) => new Uint8Array(BigInt64Array.from(values).buffer);
	const shape = { length: 2, modulusBits: 64 };
	const parts = [packed(2n ** 32n - 1n, -1n), packed(1n, 3n)];
	const total = add(
		parts.map((one) => ({ packed: one, survivors: 3 })),
		shape,
	);
	expect(total.packed).toEqual(packed(2n ** 32n, 2n));
	expect(additionFlaw(total.addition, { index: 0, packed: parts[0]! }, total.packed, shape)).toBeUndefined();
});

// Spec: KEY-4
test("a slice is masked with its own part of the keystream", () => {
	const key = new Uint8Array(32).fill(1);
	const [stream, slice] = [new Uint32Array(40_016), new Uint32Array(40_000)];
	applyMasks(stream, 32, [key], []);
	applyMasks(slice, 64, [key], [], 8);
	expect(slice).toEqual(stream.slice(16));
});
