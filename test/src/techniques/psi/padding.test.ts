/** The other organization sees the length of a list without noise, so it must not depend on the records. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { namesIn, tableBytes } from "#crypto/psi/keyValueStore.ts";
import { comparedKeysSchema } from "#src/data/keys/keyForms.ts";
import { addedKeys, planCountNoise } from "#src/techniques/psi/countNoise.ts";
import { KEYS_AS_WRITTEN, keyRecords } from "#src/techniques/psi/keyRecords.ts";
import { hashesFrom, type KeyListRequest, listKeys } from "#src/techniques/psi/lists/keyList.ts";
import { sampleSize } from "#test/sampleSize.ts";

const directory = await mkdtemp(join(tmpdir(), "althing-padding-"));
afterAll(() => rm(directory, { recursive: true }));

const context = new Uint8Array(32);
const NOISE = { sigma: 2, reach: 10, extraDelta: 0 };
type Row = readonly [key: string, value: number];

function list(rows: readonly Row[], changes: Partial<KeyListRequest>) {
	const blocks = async function* () {
		yield rows.map(([key]) => key);
	};
	const forms = comparedKeysSchema.parse({});
	const told = { self: false, other: true };
	const request = { directory, maximumRecords: 30, context, forms, noise: null, place: 0, told, ...changes };
	return listKeys(blocks(), request, (record) => rows[record]![1]);
}

const sumOf = (steps: number, largest: number) => ({ steps, value: { column: "visits", largest } });

it("pads every list to the public size, whatever the keys and values are", async () => {
	const row = fc.tuple(
		fc.constantFrom("", "a", "A", "b", "c", "d", "e"),
		fc.oneof(fc.integer({ min: 0, max: 20 }), fc.double()),
	);
	const property = fc.property(
		fc.array(row, { maxLength: 30, size: "max" }),
		fc.integer({ min: 1, max: 100 }),
		async (rows, steps) => {
			const summed = await list(rows, { noise: NOISE, sum: sumOf(steps, 20) });
			expect(summed.keys).toBe(30 * steps + addedKeys(NOISE));
			expect((await list(rows, { noise: NOISE })).keys).toBe(30 + addedKeys(NOISE));
			expect((await list(rows, {})).keys).toBe(30);
			const keys = rows.map(([key]) => key);
			expect(keyRecords(keys, KEYS_AS_WRITTEN, context, 30).hashes).toHaveLength(30 * 32);
		},
	);
	await fc.assert(property, { seed: 1, numRuns: sampleSize(25) });
});

it("refuses more records than the public size", async () => {
	const rows = Array.from({ length: 31 }, (_, i): Row => [`patient ${i}`, 1]);
	expect((await list(rows.slice(1), {})).keys).toBe(30);
	await expect(list(rows, {})).rejects.toMatchObject({ code: "data.changed" });
	expect(() => keyRecords(["a", "b"], KEYS_AS_WRITTEN, context, 1)).toThrow("beyond its public size");
});

it("rounds the largest value of a key without bias, however many records the key has", async () => {
	const hashesOf = async (rows: readonly Row[], sum: KeyListRequest["sum"]) => {
		const { keys } = await list(rows, { maximumRecords: 8000, sum });
		return Buffer.from(await hashesFrom(directory, 0, keys))
			.toString("hex")
			.match(/.{64}/g)!;
	};
	const rows = Array.from({ length: 8000 }, (_, i): Row => [`patient ${i % 2000}`, 0.5]);
	const all = new Set(await hashesOf(rows, { steps: 1 }));
	const sum = (await hashesOf(rows, sumOf(1, 1))).filter((hash) => all.has(hash)).length;
	// Eight standard deviations. Independent roundings would give 1875.
	expect(Math.abs(sum - 1000)).toBeLessThan(180);
});

it("does not fail a noised sum because one key is very frequent", {
	tags: "slow",
	timeout: 60_000,
}, async () => {
	// 2.2 million entries would be more than one partition can sort.
	const rows = Array.from({ length: 22_000 }, (): Row => ["everybody", 1]);
	const noise = planCountNoise({ epsilon: 100, delta: 1e-6 }, 100);
	const { keys } = await list(rows, { maximumRecords: 22_000, noise, sum: sumOf(100, 1) });
	expect(keys).toBe(2_200_000 + addedKeys(noise));
});

it("reads the number of keys from the size of a table", () => {
	for (let names = 0; names < 100; names++) expect(namesIn(tableBytes(names))).toBe(names);
});
