import { expect, test } from "vitest";
import { applyMasks } from "#crypto/masking/maskStream.ts";
import { toWide } from "#crypto/masking/wideRing.ts";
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

// Spec: KEY-4
test("a slice is masked with its own part of the keystream", () => {
	const key = new Uint8Array(32).fill(1);
	const [stream, slice] = [new Uint32Array(40_016), new Uint32Array(40_000)];
	applyMasks(stream, 32, [key], []);
	applyMasks(slice, 64, [key], [], 8);
	expect(slice).toEqual(stream.slice(16));
});
