/** One record for each person, in lists of keys and in alignments. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { collectRecords } from "#src/data/collect.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { personHashes } from "#src/data/persons/personIds.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { keyedRecords, withDrawnRows } from "#src/techniques/psi/keyedRecords.ts";
import { keyBlocks } from "#src/techniques/psi/lists/keyBlocks.ts";

type Row = readonly [id: string, cost: number];

const features = { scale: "none", columns: { cost: { kind: "number", bounds: [0, 10] } } };
const SCHEMA = registeredSchemaShape.parse({ name: "visits", key: "id", person: "id", features });

function sourceOf(rows: readonly Row[], hasPersons = true): RecordSource {
	async function* chunks() {
		for (let first = 0; first < rows.length; first += 7) {
			const some = rows.slice(first, first + 7);
			const keys = some.map(([id]) => id);
			yield {
				rows: some.length,
				keys,
				...(hasPersons && { persons: personHashes(keys, { source: "", name: "id", type: "text" }, first) }),
				columns: [Float64Array.from(some, ([, cost]) => cost)],
				labels: new Float64Array(some.length),
			};
		}
	}
	return { name: "visits", columns: ["cost"], chunks, interrupt() {}, close: async () => {} };
}

async function listed(rows: readonly Row[], where?: string) {
	const schema = effectiveSchema(SCHEMA, { where }, "statistics");
	const blocks = await Array.fromAsync(keyBlocks(sourceOf(rows), schema, "cost"));
	return blocks.flatMap(({ keys, positions, values }) =>
		keys.map((key, i) => [key, positions[i], values[i]]),
	);
}

it("lists each person of a cohort once, with the first row and the largest value", async () => {
	const id = fc
		.tuple(fc.constantFrom("", "0", "00"), fc.integer({ min: 1, max: 6 }))
		.map((parts) => parts.join(""));
	const property = fc.property(fc.array(fc.tuple(id, fc.nat(10)), { maxLength: 30 }), async (rows) => {
		const cohort = [...rows.entries()].filter(([, [, cost]]) => cost < 8);
		const expected = [...Map.groupBy(cohort, ([, [key]]) => Number(key)).values()].map((own) => [
			own[0]![1][0],
			own[0]![0],
			Math.max(...own.map(([, [, cost]]) => cost)),
		]);
		expect(await listed(rows, "cost < 8")).toEqual(expected);
	});
	await fc.assert(property, { seed: 30, numRuns: 50 });
});

it("loses one key, and changes no other, without a person who has 1,000 extreme rows", async () => {
	const others: Row[] = [
		["1", 2],
		["2", Number.NaN],
		["1", 3],
	];
	const extreme = Array.from({ length: 1000 }, (_, i): Row => [`${"0".repeat(i % 50)}7`, 1e30]);
	expect(await listed([...others, ...extreme])).toEqual([...(await listed(others)), ["7", 3, 1e30]]);
});

it("aligns one row of each person, drawn among all of theirs", async () => {
	const rows: Row[] = [
		["1", 0],
		["2", 1],
		["01", 2],
		["1", 3],
	];
	const dataset = await collectRecords(sourceOf(rows), SCHEMA);
	const records = keyedRecords(dataset.keys!, dataset.personStarts);
	expect(records.keys).toEqual(["1", "2"]);
	const order = { rows: Int32Array.of(1, 0), digest: new Uint8Array(32) };
	const draw = () => Array.from(withDrawnRows(order, records).rows, (row) => dataset.features[row]).join();
	expect(new Set(Array.from({ length: 200 }, draw))).toEqual(new Set(["1,0", "1,2", "1,3"]));
});

it("does not reveal through an error that a cohort repeats a key", async () => {
	const { person: _, ...byRecord } = SCHEMA;
	const source = sourceOf(
		[
			["1", 0],
			["1", 1],
		],
		false,
	);
	await expect(collectRecords(source, byRecord)).rejects.toMatchObject({ code: "data.duplicate_key" });
	const cohort = effectiveSchema(byRecord, { where: "cost < 8" }, "model");
	expect((await collectRecords(source, cohort)).keys).toEqual(["1", "1"]);
});
