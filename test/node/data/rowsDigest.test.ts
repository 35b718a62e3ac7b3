import { expect, it } from "vitest";
import { RowsDigest } from "#node/data/streaming/rowsDigest.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { jobOf, schemaOf } from "../../src/techniques/study/trial/trying.ts";

const SCHEMA = schemaOf({ age: [20, 30] });
type Row = [age: number, label: number, person: number];
const ROWS: Row[] = [
	[20, 0, 1],
	[30, 1, 2],
	[Number.NaN, 0, 3],
];

async function digestOf(rows: Row[], schema: DatasetSchema = SCHEMA): Promise<string> {
	const chunks = () =>
		rows.map(([age, label, person]) => ({
			rows: 1,
			columns: [Float64Array.of(age)],
			labels: Float64Array.of(label),
			persons: Uint32Array.of(0, 0, 0, person),
		}));
	const digest = new RowsDigest();
	const source = await digest.watch(schema, async () => ({ columns: ["age"], chunks }) as never);
	await Array.fromAsync(source.chunks());
	return digest.hex;
}

it("depends on neither the rows' order nor the job's cohort", async () => {
	const { data } = jobOf(SCHEMA, {
		where: "age > 25",
		analyses: [{ kind: "table_one", columns: ["age"] }],
	});
	expect(data.description).toHaveProperty("derivation");
	expect(await digestOf(ROWS.toReversed(), data.description)).toBe(await digestOf(ROWS));
});

it.each<[string, Row[]]>([
	["a removed row", ROWS.slice(1)],
	["two more copies of a row", [...ROWS, ROWS[0]!, ROWS[0]!]],
	["a filled gap", ROWS.with(2, [0, 0, 3])],
	["swapped labels", ROWS.with(0, [20, 1, 1]).with(1, [30, 0, 2])],
	["another person", ROWS.with(0, [20, 0, 2])],
])("notices %s", async (_, rows) => {
	expect(await digestOf(rows)).not.toBe(await digestOf(ROWS));
});
