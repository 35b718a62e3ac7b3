import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { type Features, withNames } from "#src/data/features/featureColumns.ts";
import { FeatureEncoder, inputCount } from "#src/data/features/featureEncoder.ts";
import { type DatasetSchema, datasetSchemaShape, prepare } from "#src/data/schema.ts";
import { sampleSize } from "#test/sampleSize.ts";

const written = {
	name: "patients",
	label: { kind: "class", column: "readmitted", classes: ["no", "yes"] },
	features: {
		scale: "unit",
		columns: {
			weight: { kind: "number", bounds: [0, 200], unit: "kg", missing: 50 },
			ward: { kind: "category", values: ["surgery", "medicine"] },
			smoker: { kind: "yes-no" },
			born: { kind: "date", bounds: ["1970-01-01", "1970-01-11"] },
		},
	},
};
const description = datasetSchemaShape.parse(written);
const encoder = new FeatureEncoder(description.features);

function inputsOf(...codes: number[]): number[] {
	const inputs = new Float32Array(encoder.width);
	for (const [column, code] of codes.entries()) expect(encoder.write(column, code, inputs)).toBe(true);
	return [...inputs];
}

describe("FeatureEncoder", () => {
	it("names an input for each number, category and missing value", () => {
		expect(encoder.inputs).toEqual([
			"weight",
			"weight: missing",
			"ward = surgery",
			"ward = medicine",
			"ward: other",
			"smoker",
			"born",
		]);
		expect(encoder.width).toBe(7);
		expect(inputCount(description)).toBe(7);
	});

	it("scales numbers and dates by public bounds, and opens one input for a category", () => {
		expect(inputsOf(100, 1, 1, 5)).toEqual([0.5, 0, 0, 1, 0, 1, 0.5]);
		expect(inputsOf(1e9, 0, 0, -7)).toEqual([1, 0, 1, 0, 0, 0, 0]);
	});

	it("puts the public value where one is missing, and other categories at the last place", () => {
		expect(inputsOf(Number.NaN, -1, 0, 0)).toEqual([0.25, 1, 0, 0, 1, 0, 0]);
		expect(inputsOf(Number.NaN, Number.NaN, 0, 0)).toEqual([0.25, 1, 0, 0, 1, 0, 0]);
	});

	it("refuses a missing value that the description has nothing for, and an infinite one", () => {
		const inputs = new Float32Array(encoder.width);
		expect(encoder.write(3, Number.NaN, inputs)).toBe(false);
		expect(encoder.write(0, Number.POSITIVE_INFINITY, inputs)).toBe(false);
	});

	it("is what prepare does to every record", () => {
		const dataset: Dataset = {
			features: Float32Array.of(100, 1, 1, 5, Number.NaN, -1, 0, 0),
			labels: Float32Array.of(0, 1),
			rows: 2,
			columns: ["weight", "ward", "smoker", "born"],
			labelNames: ["yes", "no"],
		};
		const prepared = prepare(dataset, description);
		expect([...prepared.features]).toEqual([...inputsOf(100, 1, 1, 5), ...inputsOf(Number.NaN, -1, 0, 0)]);
		expect(prepared.columns).toEqual(encoder.inputs);
		expect([...prepared.labels]).toEqual([1, 0]);
		const holed = { ...dataset, features: Float32Array.of(1, 1, Number.NaN, 5, 1, 1, 1, 1) };
		expect(() => prepare(holed, description)).toThrow(
			expect.objectContaining({ code: "data.not_numeric", facts: { record: 1, column: "smoker" } }),
		);
	});

	it("keeps every input within the scale's range", async () => {
		const symmetric = new FeatureEncoder({ ...description.features, scale: "symmetric" });
		await fc.assert(
			fc.property(
				fc.integer({ min: 0, max: 3 }),
				fc.oneof(fc.float({ noNaN: true, noDefaultInfinity: true }), fc.constant(Number.NaN)),
				(column, code) => {
					const inputs = new Float32Array(symmetric.width);
					const isWritten = symmetric.write(column, code, inputs);
					return (
						isWritten === (column < 2 || !Number.isNaN(code)) && inputs.every((one) => Math.abs(one) <= 1)
					);
				},
			),
			{ seed: 7, numRuns: sampleSize(200) },
		);
	});
});

describe("a description that names its columns", () => {
	it("keeps their order through a canonical encoding, and reads its own form again", () => {
		expect(datasetSchemaShape.parse(JSON.parse(JSON.stringify(description)))).toEqual(description);
		const { columns } = written.features;
		const { ward, ...others } = columns;
		const turned = datasetSchemaShape.parse({
			...written,
			features: { scale: "unit", columns: { ward, ...others } },
		});
		expect(encodeCanonical(turned as never)).not.toEqual(encodeCanonical(description as never));
	});

	it("takes numbers and truth values in lists of texts for texts", () => {
		const classesOf = (classes: unknown) => {
			const { label } = datasetSchemaShape.parse({ ...written, label: { ...written.label, classes } });
			return label.kind === "class" ? label.classes : [];
		};
		expect(classesOf([0, 1])).toEqual(["0", "1"]);
		expect(classesOf([true, false])).toEqual(["true", "false"]);
	});

	const wrong: [string, Record<string, unknown>, RegExp][] = [
		[
			"a fill value beyond the bounds",
			{ a: { kind: "number", bounds: [0, 1], missing: 2 } },
			/a: .*within the bounds/,
		],
		["bounds the wrong way round", { a: { kind: "number", bounds: [1, 0] } }, /columns: a: bounds: .*below/],
		[
			"no such day",
			{ a: { kind: "date", bounds: ["2020-01-01", "2020-02-31"] } },
			/a: bounds: 1: .*1980-12-31/,
		],
		["a category listed twice", { a: { kind: "category", values: ["x", " x"] } }, /a: .*twice/],
		["a word for both", { a: { kind: "yes-no", yes: ["no"] } }, /a: .*both yes and no/],
		["an unknown key", { a: { kind: "number", bounds: [0, 1], least: 2 } }, /a: .*"least"/],
		["no columns", {}, /columns: /],
		["the label among them", { readmitted: { kind: "yes-no" } }, /"readmitted" is already used/],
	];
	it.each(wrong)("is refused with %s", (_, columns, message) => {
		const parsed = datasetSchemaShape.safeParse({ ...written, features: { scale: "unit", columns } });
		const told = parsed.error?.issues.map((issue) => [...issue.path, issue.message].join(": "));
		expect(told?.join("\n")).toMatch(message);
	});

	it("is one with names in either of Unicode's forms", () => {
		const named = (name: string): DatasetSchema =>
			datasetSchemaShape.parse({
				...written,
				features: { scale: "unit", columns: { [name]: { kind: "yes-no" } } },
			});
		expect(named("gr\u00f6\u00dfe")).toEqual(named("gro\u0308\u00dfe"));
	});
});

it("names columns that are only counted as the file does, for people", () => {
	const counted: Features = { count: 2, bounds: [0, 16], scale: "unit" };
	const inputs = (header: readonly string[]) => new FeatureEncoder(withNames(counted, header)).inputs;
	expect(inputs(["age", "weight"])).toEqual(["age", "weight"]);
	// Of another file, or at who has none.
	expect(inputs(["age"])).toEqual(["column 1", "column 2"]);
	expect(inputs([])).toEqual(["column 1", "column 2"]);
});
