import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { HeldRecords } from "../../../node/trainers/heldRecords.ts";
import { takeRows } from "../../../src/learning/batch.ts";
import { featureOfIndex, indicesOf } from "../../../src/techniques/training/local/recordIndices.ts";

const LIMIT = 100_000_000;

it("keeps indices that float32 cannot hold through sorting and sampling", () => {
	const indices = [0, 1, 2 ** 24 - 1, 2 ** 24, 2 ** 24 + 1, 2 ** 24 + 2, 2 ** 25 + 1, LIMIT - 2, LIMIT - 1];
	const features = Float32Array.from(indices.toReversed(), featureOfIndex).sort();
	const batch = { features, labels: new Float32Array(indices.length), rows: indices.length };
	expect([...indicesOf(batch)]).toEqual(indices);
	expect([...indicesOf({ features: features.subarray(4) })]).toEqual(indices.slice(4));
	expect([...indicesOf(takeRows(batch, Uint32Array.of(8, 4)))]).toEqual([LIMIT - 1, 2 ** 24 + 1]);
});

it("computes slots once for each split and cycle", () => {
	const fresh = () => new HeldRecords(new Uint32Array(8 * 100));
	const records = fresh();
	for (const [key, cycle] of [
		[1, 4],
		[1, 5],
		[2, 5],
	] as const) {
		const split = { splitKey: new Uint8Array(32).fill(key), countsOccurrences: true };
		expect(records.slots(split, cycle)).toEqual(fresh().slots(split, cycle));
		expect(records.slots(split, cycle)).toBe(records.slots(split, cycle));
	}
});

it("refuses one record more than the limit", () => {
	// These pages are never touched, so they take no memory.
	expect(() => new HeldRecords(new Uint32Array(8 * (LIMIT + 1)))).toThrow(`more than ${LIMIT} records`);
});

it("puts each of more than 2^24 records on exactly one side", { tags: "release", timeout: 120_000 }, () => {
	const count = 2 ** 24 + 1000;
	const digests = new Uint32Array(8 * count).fill(7, -8);
	const records = new HeldRecords(digests);
	const { train, heldOut } = records.dealt({ splitKey: new Uint8Array(32), countsOccurrences: true });
	const seen = new Uint8Array(count);
	for (const part of [train, heldOut]) for (const index of indicesOf(part)) seen[index]!++;
	expect(seen.every((times) => times === 1)).toBe(true);
	expect(heldOut.rows / count).toBeCloseTo(0.2, 3);
	expect(records.content).toBe(createHash("sha256").update(digests).digest("hex"));
});
