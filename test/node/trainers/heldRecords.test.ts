import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { personSketchOfDigests } from "#node/data/overlap/personSketch.ts";
import { sketchOfDigests } from "#node/data/overlap/sketch.ts";
import { HeldRecords } from "#node/trainers/heldRecords.ts";
import { takeRows } from "#src/learning/batch.ts";
import { featureOfIndex, indicesOf } from "#src/techniques/training/local/recordIndices.ts";

const LIMIT = 100_000_000;

it("keeps indices that float32 cannot hold through sorting and sampling", () => {
	const indices = [0, 1, 2 ** 24 - 1, 2 ** 24, 2 ** 24 + 1, 2 ** 24 + 2, 2 ** 25 + 1, LIMIT - 2, LIMIT - 1];
	const features = Float32Array.from(indices.toReversed(), featureOfIndex).sort();
	const batch = { features, labels: new Float32Array(indices.length), rows: indices.length };
	expect([...indicesOf(batch)]).toEqual(indices);
	expect([...indicesOf({ features: features.subarray(4) })]).toEqual(indices.slice(4));
	expect([...indicesOf(takeRows(batch, Uint32Array.of(8, 4)))]).toEqual([LIMIT - 1, 2 ** 24 + 1]);
});

it("computes slots once for each split and cycle", async () => {
	const fresh = () => HeldRecords.of(new Uint32Array(8 * 100));
	const records = await fresh();
	for (const [key, cycle] of [
		[1, 4],
		[1, 5],
		[2, 5],
	] as const) {
		const split = { splitKey: new Uint8Array(32).fill(key), countsOccurrences: true };
		expect(await records.slots(split, cycle)).toEqual(await (await fresh()).slots(split, cycle));
		expect(await records.slots(split, cycle)).toBe(await records.slots(split, cycle));
	}
});

it("lets the event loop run in every pass, with the results that stored datasets rely on", async () => {
	async function yielding<T>(pass: () => Promise<T>): Promise<T> {
		let hasYielded = false;
		setImmediate(() => {
			hasYielded = true;
		});
		const result = await pass();
		expect(hasYielded).toBe(true);
		return result;
	}
	const bytes = createHash("shake128", { outputLength: 32 * 20_000 }).digest();
	const digests = new Uint32Array(new Uint8Array(Buffer.concat([bytes, bytes])).buffer);
	const split = { splitKey: new Uint8Array(32), countsOccurrences: true };
	const records = await yielding(() => HeldRecords.of(digests));
	const { train, heldOut } = await yielding(() => records.dealt(split));
	const results = createHash("sha256")
		.update(records.content)
		.update(train.features)
		.update(heldOut.features);
	results.update(await yielding(() => records.slots(split, 7)));
	results.update((await yielding(() => sketchOfDigests(split.splitKey, digests))).digests);
	results.update((await yielding(() => personSketchOfDigests(split.splitKey, digests))).digests);
	expect(results.digest("hex")).toBe("2e2227e0b8b251473b2c58c43442506526d1c768ece5421d34a9c125962a041f");
	await expect(HeldRecords.of(digests, undefined, "person")).rejects.toThrow("a digest is repeated");
});

it.each([8, 8000])("reads digests that follow %i other words of a message", async (before) => {
	const digests = Uint32Array.from({ length: 800 }, (_, word) => word % 24);
	const message = new Uint32Array(before + digests.length);
	message.set(digests, before);
	const split = { splitKey: new Uint8Array(32), countsOccurrences: true };
	const [alone, within] = [await HeldRecords.of(digests), await HeldRecords.of(message.subarray(before))];
	expect(within.equals(alone)).toBe(true);
	expect(await within.slots(split, 1000)).toEqual(await alone.slots(split, 1000));
});

it("refuses one record more than the limit", async () => {
	// These pages are never touched, so they take no memory.
	await expect(HeldRecords.of(new Uint32Array(8 * (LIMIT + 1)))).rejects.toThrow(
		`more than ${LIMIT} records`,
	);
});

it("puts each of more than 2^24 records on exactly one side", {
	tags: "slow",
	timeout: 120_000,
}, async () => {
	const count = 2 ** 24 + 1000;
	const digests = new Uint32Array(8 * count).fill(7, -8);
	const records = await HeldRecords.of(digests);
	const { train, heldOut } = await records.dealt({ splitKey: new Uint8Array(32), countsOccurrences: true });
	const seen = new Uint8Array(count);
	for (const part of [train, heldOut]) for (const index of indicesOf(part)) seen[index]!++;
	expect(seen.every((times) => times === 1)).toBe(true);
	expect(heldOut.rows / count).toBeCloseTo(0.2, 3);
	expect(records.content).toBe(createHash("sha256").update(digests).digest("hex"));
});
