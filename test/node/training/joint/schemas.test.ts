import { describe, expect, it } from "vitest";
import { deriveJobName } from "#node/training/agree/proposing.ts";
import { matchFile } from "#node/training/match/matchFile.ts";
import { listSettledColumns, settleSchema } from "#node/training/measure/settledSchema.ts";
import { collectOwnTexts, findDifferences, listBucketLabels } from "#node/training/member/differences.ts";
import { describeUnits } from "#node/training/member/ownComparison.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, registeredSchemaShape } from "#src/data/schema.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { columnsAnswer } from "#src/techniques/queries/columnGrids.ts";
import { measuredColumnsOf } from "#src/techniques/queries/followedBy.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { sumRecords } from "#src/techniques/queries/streamedSums.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { bucketsOf, buildSchema, COLUMNS } from "./hashedProposal.ts";
import { type Habits, patientsCsv } from "./patients.ts";

const PATIENTS = patientsCsv({ seed: 1 });
/** What version 0.4.0 proposes for the patients. */
const open = buildSchema(COLUMNS);
const PROPOSAL = { schema: open, targets: ["ill"], ranges: [] };
const TERMS = { label: "ill", epsilon: 2, delta: 1e-6 };

function cellsOf(text: string) {
	const [header = [], ...rows] = text
		.trim()
		.split("\n")
		.map((line) => line.split(","));
	const counted = (place: number) =>
		new Map([...Map.groupBy(rows, (row) => row[place]!)].map(([cell, same]) => [cell, same.length]));
	return { header, rows, cells: new Map(header.map((name, place) => [name, counted(place)])) };
}

/** Returns each member's exact answer, and the noisy one of all. */
function measured(texts: readonly string[], sigma: number, schema: DatasetSchema = open) {
	const features = columnsOf(schema.features);
	const columns = measuredColumnsOf(schema);
	const query = parseQuerySpec({ kind: "columns", columns, privacy: { epsilon: 1 } });
	const vectors = texts.map(cellsOf).map(({ header, rows }) => {
		const readers = features.map((one) => [header.indexOf(one.name), codeOf(one)] as const);
		const codes = Float64Array.from(rows.flatMap((row) => readers.map(([place, read]) => read(row[place]!))));
		const names = features.map(({ name }) => name);
		const dataset = { features: codes, labels: codes, rows: rows.length, columns: names, labelNames: [] };
		return sumRecords({ dataset, label: schema.label, features }, query).totals.map(
			(sum) => sum / VALUE_STEPS,
		);
	});

	const random = seededRandomForTests(7);
	const noise = () => sigma * Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
	const sum = vectors[0]!.map((_, at) => vectors.reduce((total, one) => total + one[at]!, noise()));
	return {
		own: vectors.map((one) => columnsAnswer(columns, 0, one)),
		pooled: columnsAnswer(columns, sigma, sum),
	};
}

describe("a proposal", () => {
	it.each([
		["Länge (cm)", "lange-cm"],
		["dead", "predict-dead"],
		["結果", "training"],
	])("names the job for %s %s", (label, name) => expect(deriveJobName(label)).toBe(name));
});

describe("a member's file for a proposal of version 0.4.0", () => {
	function describeMismatches(text: string, mapping = {}): string {
		const cells = cellsOf(text).cells;
		const { mismatches } = matchFile(PROPOSAL, { header: [...cells.keys()], cells }, { mapping });
		return mismatches.map(({ status, message }) => `${status}: ${message}`).join("\n");
	}

	it("may have gaps, and is warned of for a column of another kind", () => {
		expect(describeMismatches(patientsCsv({ seed: 2, hasGaps: true }))).toBe("");
		expect(describeMismatches(PATIENTS.replace(/,(\d+\.\d),/g, ",$1 kg,"))).toMatch(
			/^warning: .*"weight", 100%/,
		);
	});

	it("is refused for another class, until a mapping says what it means", () => {
		const withNone = PATIENTS.replaceAll(",well", ",none");
		expect(describeMismatches(withNone)).toMatch(/^blocking: .*"none"/);
		expect(describeMismatches(withNone, { ill: { missingValues: ["none"] } })).toBe("");
		expect(describeMismatches(withNone, { ill: { values: { none: "well" } } })).toBe("");
	});
});

describe("the measured schema", () => {
	const files = [1, 2, 3].map((seed) => patientsCsv({ seed }));
	const named = (...values: string[]) => ({ kind: "category", values, codes: true });
	const proposed = buildSchema({ ...COLUMNS, sex: named("female", "male"), ward: named("east", "north") });

	it("keeps the codes of a hashed category, which lists none of the members' values", () => {
		const [, , sex, ward] = columnsOf(settleSchema(open, TERMS, measured(files, 20).pooled).features);
		expect([sex, ward]).toMatchObject([{ codes: true }, { codes: true }]);
	});

	it("is exactly this for a given answer", () => {
		const schema = settleSchema(proposed, TERMS, measured(files, 20, proposed).pooled);
		const lenient = { unreadable: "missing" };
		expect(columnsOf(registeredSchemaShape.parse(schema).features)).toEqual([
			{ name: "age", kind: "number", bounds: [0, 2048], missing: 48, ...lenient },
			{ name: "weight", kind: "number", bounds: [0, 512], missing: 96, ...lenient },
			{ name: "sex", kind: "category", values: ["female", "male"] },
			{ name: "ward", ...named("east", "north") },
			{
				...{ name: "admitted", kind: "timestamp", parts: ["hour", "weekday", "month"], ...lenient },
				...{ bounds: ["2018-01-01", "2028-01-01"], missing: "2022-07-01" },
			},
			{ name: "ill", kind: "category", values: ["sick", "well"] },
		]);
	});

	it("labels the frequent categories that a column with codes does not list", () => {
		const columns = [{ name: "ward", kind: "category", values: ["east"], codes: true }];
		const schema = { features: { scale: "unit", columns } } as never;
		const counts = new Map(Object.entries({ east: 500, west: 40, north: 90, rare: 3 }));
		const labels = listBucketLabels(
			schema,
			collectOwnTexts(schema, {}, { cells: new Map([["ward", counts]]) }),
		);
		expect(labels.map(({ text }) => text)).toEqual(["north", "west"]);
		expect(bucketOfText(labels[0]!.bucket)).toBe(bucketOfText("north"));
	});

	describe("with named categories", () => {
		const settle = (schema: DatasetSchema, terms = TERMS) =>
			columnsOf(settleSchema(schema, terms, measured(files, 20, schema).pooled).features).slice(2, 4);

		it("keeps the names, and codes only where the members hold other categories", () => {
			const expected = [
				{ name: "sex", kind: "category", values: ["female", "male"] },
				{ name: "ward", ...named("east", "north") },
			];
			expect(settle(proposed)).toEqual(expected);
			expect(settle(proposed, { ...TERMS, epsilon: 0.1 })).toEqual(expected);
		});

		it.each([
			[5.5, false],
			[5.6, true],
		])("with an unnamed bucket of %d standard errors, keeps codes: %s", (sigmas, keepsCodes) => {
			const { pooled } = measured(files, 20, proposed);
			const stray = { bucket: bucketOfText("other"), count: sigmas * 20 };
			const columns = pooled.columns.map((one) =>
				one.column === "sex" && one.grid === "buckets"
					? { ...one, buckets: [...one.buckets.slice(0, 2), stray] }
					: one,
			);
			const sex = columnsOf(settleSchema(proposed, TERMS, { ...pooled, columns }).features)[2]!;
			expect("codes" in sex).toBe(keepsCodes);
		});

		it("lists no bucket for a category of which the proposer has named no value", () => {
			expect(settle(buildSchema({ ...COLUMNS, ward: named() }))[1]).toEqual({
				name: "ward",
				...named(),
			});
		});
	});

	it("depends on the measurement in every column whose codes it decides, also in a table without numbers", () => {
		const columns = {
			sex: { kind: "category", values: ["female", "male"], codes: true },
			ward: { kind: "category", values: ["east"], codes: true },
			ill: { kind: "category", values: ["sick", "well"] },
		};
		const named = registeredSchemaShape.parse({ name: "open", features: { scale: "symmetric", columns } });
		const settled = settleSchema(named, TERMS, measured(files, 20, named).pooled);
		expect(columnsOf(settled.features).map((column) => "codes" in column)).toEqual([false, true, false]);
		expect(listSettledColumns(named)).toEqual(["sex", "ward"]);
	});

	it("reads stored columns as before", () => {
		const stored = { name: "ward", kind: "category" } as const;
		expect(codeOf({ ...stored, values: [], codes: true })("none")).toBeNaN();
		expect(codeOf({ ...stored, values: bucketsOf("west"), hashed: true })("none")).toBeNaN();
		expect(
			codeOf({ ...stored, values: bucketsOf("Na"), hashed: true, missingValues: ["NA"] })("Na"),
		).toBeNaN();
	});

	it("leaves open an amount that hides behind zeros, but not a rare flag", () => {
		const ageOf = (cell: (row: number) => number) => {
			let row = 0;
			const edited = files.map((text) => text.replace(/^(p[\d-]+),\d+/gm, (_, id) => `${id},${cell(row++)}`));
			return columnsOf(settleSchema(open, TERMS, measured(edited, 60).pooled).features)[0];
		};
		expect(ageOf((row) => (row % 6 ? 0 : 2 ** (2 + (row % 23))))).toHaveProperty("spacing");
		expect(ageOf((row) => Number(row % 100 === 0))).not.toHaveProperty("spacing");
	});

	it("leaves open what the noise hides, but not a label", () => {
		const [age] = columnsOf(settleSchema(open, TERMS, measured(files, 2000).pooled).features);
		expect(age).toMatchObject({ spacing: "logarithmic" });

		const { weight, ...others } = COLUMNS;
		const schema = buildSchema({ ...others, weight });
		const settled = (sigma: number) =>
			settleSchema(schema, { ...TERMS, label: "weight" }, measured(files, sigma, schema).pooled);
		expect(columnsOf(settled(20).features).at(-1)).not.toHaveProperty("spacing");
		expect(() => settled(2000)).toThrow("--bounds weight=MIN,MAX");
	});
});

describe("the comparison with the other members", () => {
	function warningsFor(third: Partial<Habits>, edit = (text: string) => text, sigma = 20): string[][] {
		const files = [
			patientsCsv({ seed: 1 }),
			patientsCsv({ seed: 2 }),
			edit(patientsCsv({ seed: 3, ...third })),
		];
		const { own, pooled } = measured(files, sigma);
		return own.map((one, at) => {
			const seen = cellsOf(files[at]!);
			const { ranges, warnings } = findDifferences(one, pooled, PROPOSAL, collectOwnTexts(open, {}, seen));
			return [...describeUnits({ ...PROPOSAL, ranges }, seen.cells, {}), ...warnings];
		});
	}

	it.each([5, 20, 100, 1000])("finds nothing in files that agree, with noise %d", (sigma) => {
		expect(warningsFor({ rows: 300 }, undefined, sigma).flat()).toEqual([]);
	});

	it.each<[string, Partial<Habits>, RegExp, ((text: string) => string)?]>([
		["pounds", { pounds: true }, /"weight" has a different range.*factor: 0\.4535/],
		[
			"grams",
			{},
			/"weight".*factor: 0\.001/,
			(text) => text.replace(/,(\d+)\.(\d),/g, (_, kilos, tenths) => `,${kilos}${tenths}00,`),
		],
		["letters", { letters: true }, /"sex".*"[FM]", "[FM]".*probably "(fe)?male"/],
		["one other value", {}, /"ward".*"E"/, (text) => text.replaceAll("east", "E")],
		["other years", {}, /"admitted" is mostly 2012 to 2013/, (text) => text.replaceAll(",202", ",201")],
	])("tells only the member with %s", (_, habits, message, edit) => {
		expect(warningsFor(habits, edit)).toEqual([[], [], [expect.stringMatching(message)]]);
	});
});
