/** Timestamps, codes, hashed categories and logarithmic numbers in files, mappings, cohorts and queries. */
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { cellWriter } from "#node/models/cells.ts";
import { codesOf } from "#node/models/rows.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfText, unlistedCode } from "#src/data/features/buckets.ts";
import type { DerivationKeys } from "#src/data/features/derivationKeys.ts";
import { columnsOf, dayOf } from "#src/data/features/featureColumns.ts";
import { timestampText } from "#src/data/features/timestamps.ts";
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import { cellOf, rowFilter } from "#src/techniques/queries/records.ts";
import { schemaOf, scratch } from "./files/tables.ts";
import { partsIn, recordsIn, surveyed, unread } from "./reading.ts";

const { saved } = scratch();
const AT = { kind: "timestamp", bounds: ["1960-01-01", "2024-03-03"], missing: "2000-01-01" };
const named = (text: string) => bucketName(bucketOfText(text));
const COLUMNS = {
	at: AT,
	out: AT,
	code: { kind: "category", values: ["I10"], codes: true },
	ward: { kind: "category", values: ["surgery", "Röntgen"].map(named), hashed: true },
};
const SCHEMA = schemaOf(COLUMNS);
const FILE = `at,out,code,ward
1969-12-31 23:59,1970-01-01 00:01,i10,SURGERY
2024-03-03T05:00Z,2024-03-03 11 PM,E11,Röntgen
,,,
2024-03-02 6:00 PM,2024-03-03 05:00,J45,icu
`.replace("\n,,,", "\nNA,NA,NA,none");

async function derived(keys: DerivationKeys, file = FILE): Promise<number[]> {
	const schema = effectiveSchema(SCHEMA, keys, "statistics");
	return [...(await recordsIn(unread(saved(file)), schema)).features];
}

const computed = (expression: string, bounds?: [number, number]) =>
	derived({ derive: [{ name: "x", expression, ...(bounds && { bounds }) }], features: ["x"] });

describe("files", () => {
	const stays = schemaOf(
		{ ward: { kind: "category", values: [], codes: true }, seen: AT },
		{ ignore: "remark smoker dose age admitted score outcome income".split(" ") },
	);
	async function cellsIn(name: string): Promise<string[]> {
		const { location } = await surveyed(unread(join(import.meta.dirname, "sameTable", name)), stays);
		const { features, rows } = await recordsIn(location as never, stays);
		return Array.from(
			{ length: rows },
			(_, row) => `${features[2 * row]} ${timestampText(features[2 * row + 1]!)}`,
		).sort();
	}

	it.each([
		"excel-us.csv",
		"excel-german.csv",
		"pandas.csv",
		"r.csv",
		"postgres.csv",
		"table.xlsx",
		"table.parquet",
	])("give the same hours and buckets as %s", async (name) => {
		const expected = await cellsIn("plain.csv");
		expect(expected).toContain(`${unlistedCode(bucketOfText("surgery"))} 2022-03-08T22:00`);
		expect(await cellsIn(name)).toEqual(expected);
	});

	it("have no finding for an unlisted code or the last day's evening", async () => {
		const { summary } = await surveyed(unread(saved(FILE)), SCHEMA);
		expect(summary.columns.map(({ outside }) => outside)).toEqual([0, 0, 0, 1]);
	});

	it("are refused for a time that cannot be read", async () => {
		const file = saved(FILE.replace("23:59", "25:00"));
		await expect(surveyed(unread(file), SCHEMA)).rejects.toThrow('"at": 1 of 4 cells are not timestamps');
	});

	it("are split as under a schema of dates and plain categories", async () => {
		const label = { kind: "number", column: "y", bounds: [0, 100] };
		const lines = Array.from({ length: 100 }, (_, y) => `2020-01-01 ${y % 24}:00,c${y},${y}`);
		const file = unread(saved(["at,code,y", ...lines].join("\n")));
		const heldOut = async (columns: Record<string, object>) =>
			(await partsIn(file, schemaOf(columns, { label }), new Uint8Array(32))).heldOut.labels;
		expect(await heldOut({ at: AT, code: COLUMNS.code })).toEqual(
			await heldOut({ at: { ...AT, kind: "date" }, code: { kind: "category", values: ["I10"] } }),
		);
	});

	it("give the same codes through the cells that a prediction is sent", async () => {
		const { features, rows } = await recordsIn(unread(saved(FILE)), SCHEMA);
		const writers = columnsOf(SCHEMA.features).map(cellWriter);
		const cells = Array.from({ length: rows }, (_, row) =>
			writers.map((write, i) => write(features[4 * row + i]!)),
		);
		expect(codesOf(cells, SCHEMA)).toEqual(features);
	});

	it.each([undefined, { ward: { values: { Kalium: "K" } } }])(
		"keep a hashed Na apart from NA, with the mapping %j",
		async (given) => {
			const values = ["Na", "none", "K"].map(named);
			const schema = schemaOf({
				ward: { kind: "category", values, hashed: true, missingValues: ["NA", "na", "nA"] },
			});
			const file = {
				...unread(saved("ward\nNa\nNA\nNone\nna\nK\n")),
				...(given && { mapping: mappingShapeFor(schema).parse(given) }),
			};
			const { location } = await surveyed(file, schema);
			expect([...(await recordsIn(location as never, schema)).features]).toEqual([0, NaN, 1, NaN, 2]);
		},
	);

	it("can be mapped to listed values, unlisted codes and buckets", async () => {
		const mapping = mappingShapeFor(SCHEMA).parse({
			at: { column: "Zeit", dateFormat: "dmy" },
			code: { values: { Hochdruck: "I10", Zucker: "E11" } },
			ward: { values: { Chirurgie: "surgery" } },
		});
		const local = FILE.replace("at,", "Zeit,")
			.replace("1969-12-31", "31/12/1969")
			.replace("i10,SURGERY", "Hochdruck,Chirurgie")
			.replace("E11", "zucker");
		const { location } = await surveyed({ ...unread(saved(local)), mapping }, SCHEMA);
		const expected = await recordsIn(unread(saved(FILE)), SCHEMA);
		expect((await recordsIn(location as never, SCHEMA)).features).toEqual(expected.features);
	});
});

describe("expressions", () => {
	it.each([
		["hour(at)", [23, 5, Number.NaN, 18]],
		["date_part('hour', out)", [0, 23, Number.NaN, 5]],
		["weekday(at)", [3, 0, Number.NaN, 6]],
		["month(at)", [12, 3, Number.NaN, 3]],
		["out - at", [1, 0, Number.NaN, 1]],
	])("compute %s", async (expression, expected) => {
		expect(await computed(expression, [0, 24])).toEqual(expected);
	});

	it.each([
		["at = '2024-03-03'", [0, 1, Number.NaN, 0]],
		["cast(at as date) < cast(out as date)", [1, 0, Number.NaN, 1]],
		["code <> 'I10'", [0, 1, Number.NaN, 1]],
		["coalesce(code, 'I10') = 'I10'", [1, 0, 1, 0]],
		["ward in ('Surgery')", [1, 0, Number.NaN, 0]],
	])("test %s", async (expression, expected) => expect(await computed(expression)).toEqual(expected));

	it("keep the hours and buckets of a cohort's features", async () => {
		expect(await derived({ where: "hour(at) = 18", features: ["at", "code"] })).toEqual([
			dayOf("2024-03-02") + 18 / 24,
			unlistedCode(bucketOfText("J45")),
		]);
	});

	it("compare timestamps without hours as dates", () => {
		const day = { ...AT, parts: ["weekday", "month"] };
		const days = schemaOf({ at: day, out: day });
		expect(effectiveSchema(days, { where: "out > at" }, "model").derivation?.where).toBe("out > at");
		expect(() => effectiveSchema(days, { where: "hour(at) > 1" }, "model")).toThrow("no time of day");
	});

	it.each([
		[{ where: "out > at" }, "two timestamps cannot be compared"],
		[{ where: "hour(at + 1) = 3" }, "no time of day"],
		[{ where: "code = 'E11'" }, "not in the list"],
		[{ where: "ward = 'icu'" }, "not in the list"],
		[{ where: "coalesce(ward, 'surgery') = 'surgery'" }, "is hashed"],
		[{ label: "ward" }, "ward is hashed"],
		[{ label: "at" }, "at is a timestamp"],
	])("refuse %j", (keys, message) => expect(() => effectiveSchema(SCHEMA, keys, "model")).toThrow(message));
});

it("a query reads a timestamp's day, and a hashed category by its text", async () => {
	const dataset = await recordsIn(unread(saved(FILE)), SCHEMA);
	const records = { dataset, label: SCHEMA.label, features: columnsOf(SCHEMA.features) };
	const last = dayOf("2024-03-03");
	const rows = [0, 1, 2, 3];
	expect(rows.filter(rowFilter(records, [{ column: "at", between: [last, last] }]))).toEqual([1]);
	expect(rows.map(cellOf(records, { column: "ward", categories: ["röntgen", named("surgery")] }))).toEqual([
		1, 0, -1, -1,
	]);
	expect(() => cellOf(records, { column: "code", categories: ["E11"] })).toThrow("public list");
});
