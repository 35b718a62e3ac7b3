/** The effective schema that a job's keys give, and the keys that are refused. */
import { expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { MAX_SPEC_BYTES } from "#protocols/agreement/messages.ts";
import { catalog } from "#src/data/catalog.ts";
import { derivationFacts, sourceColumnsOf } from "#src/data/derivation/derivationText.ts";
import { ChunkDeriver } from "#src/data/derivation/deriveChunk.ts";
import {
	type ColumnUse,
	choosesRows,
	derivationKeysOf,
	effectiveSchema,
	MAX_POSITIONAL_COLUMNS,
} from "#src/data/derivation/effectiveSchema.ts";
import { evaluationKeys, followsDerivation } from "#src/data/derivation/narrowing.ts";
import {
	derivationKeys,
	MAX_DERIVATION_LENGTH,
	MAX_DERIVED_COLUMNS,
} from "#src/data/features/derivationKeys.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, registeredSchemaShape } from "#src/data/schema.ts";
import { isSameShape } from "#src/jobs/keys/describedRecords.ts";
import { ADMISSIONS, COHORT } from "./admissions.ts";

const derived = (keys: object, use: ColumnUse = "model", from = ADMISSIONS) =>
	effectiveSchema(from, derivationKeys.parse(keys), use);
const names = ({ features }: DatasetSchema) => columnsOf(features).map(({ name }) => name);

it("leaves a schema as it is without any key", () => {
	expect(derived({})).toBe(ADMISSIONS);
});

it("gives the chosen label and features, and accepts null in a derived feature", () => {
	const schema = derived(COHORT);
	expect(schema.label).toEqual({ kind: "class", column: "ill", classes: ["no", "yes"] });
	expect(names(schema)).toEqual(["age", "sex", "bmi"]);
	expect(columnsOf(schema.features)[2]).toEqual({
		name: "bmi",
		kind: "number",
		bounds: [10, 70],
		missing: 40,
	});
	expect(schema).toMatchObject({ key: "visit", derivation: { from: ADMISSIONS } });
	expect(derived(derivationKeysOf(schema), "statistics")).toEqual(schema);
});

it("hides the label's sources from a model by default, but not from statistics", () => {
	const derive = [COHORT.derive![0], { name: "obese", expression: "bmi >= 30" }];
	expect(names(derived({ derive, label: "obese" }))).toEqual(["age", "sex", "ward", "admitted"]);
	expect(names(derived({ derive, label: "obese" }, "statistics"))).toEqual([
		...names(ADMISSIONS),
		"severity",
		"bmi",
	]);
});

it("also hides what is computed from the label or its sources", () => {
	const derive = {
		ill: { expression: "severity > 0" },
		old: { expression: "age > 65" },
		both: { expression: "ill and old" },
		critical: { expression: "severity > 1" },
	};
	for (const label of ["ill", undefined])
		expect(names(derived({ derive, label }))).toEqual([...names(ADMISSIONS), "old"]);
});

it("names positional columns by their place, and keeps the shape of their models", () => {
	const from = catalog.get("mnist10k")!.description;
	const schema = derived({ where: 'digit in (0, 1) and "column 400" > 0' }, "model", from);
	expect(isSameShape(from, schema)).toBe(true);
	expect(isSameShape(from, derived({ features: names(from).reverse() }, "model", from))).toBe(false);
	const signed = encodeCanonical({ ...derivationKeysOf(schema), description: schema } as never);
	expect(signed.length).toBeLessThan(0.9 * MAX_SPEC_BYTES);
	const label = { kind: "number", column: "column 2", bounds: [0, 1] as [number, number] } as const;
	expect(() => derived({ where: "true" }, "model", { ...from, label })).toThrow(
		/the label does not have one of these names/,
	);
});

it("keeps the missing-value codes of a label that becomes a feature", () => {
	const label = { kind: "number", column: "stay", bounds: [0, 99], missingValues: ["99"] };
	const from = registeredSchemaShape.parse({ ...ADMISSIONS, label });
	const { features } = derived({ label: "age", features: ["stay"] }, "model", from);
	expect(columnsOf(features)[0]).toMatchObject({ missingValues: ["99"] });
});

it("limits the listed values of all expressions together", () => {
	const columns = { c: { kind: "category", values: Array.from({ length: 4000 }, (_, i) => `v${i}`) } };
	const from = registeredSchemaShape.parse({ name: "codes", features: { scale: "none", columns } });
	const flags = (count: number) => ({
		derive: Array.from({ length: count }, (_, i) => ({ name: `d${i}`, expression: `c = 'v${i}'` })),
	});
	expect(names(derived(flags(50), "model", from))).toHaveLength(51);
	expect(() => derived(flags(51), "model", from)).toThrow(/d50: .*listed category values/);
});

it("takes any column as the label, and the registered label as a feature", () => {
	const schema = derived({ label: "age", features: ["severity"] });
	expect(schema.label).toEqual({ kind: "number", column: "age", bounds: [0, 100] });
	expect(columnsOf(schema.features)).toEqual([
		{ name: "severity", kind: "category", values: ["0", "1", "2"] },
	]);
	const { label: _, ...unlabeled } = ADMISSIONS;
	expect(derived({ label: "Sex" }, "model", registeredSchemaShape.parse(unlabeled)).label).toEqual({
		kind: "class",
		column: "sex",
		classes: ["F", "M"],
	});
});

/** A schema whose last feature is its label, as `althing train` registers it. */
const withLastFeature = (ill: object) =>
	registeredSchemaShape.parse({
		name: "visits",
		features: {
			scale: "none",
			columns: { ward: { kind: "category", values: ["a", "b"] }, ill: { kind: "category", ...ill } },
		},
	});

it("counts a chosen label's unlisted values as `otherwise`, and still leaves out missing ones", () => {
	const labelsWith = (ill: object) => {
		const schema = derived({ label: "ill" }, "model", withLastFeature({ values: ["flu", "rare"], ...ill }));
		const columns = [new Float64Array(3), Float64Array.of(0, -1, Number.NaN)];
		return [...new ChunkDeriver(schema as never).derive({ rows: 3, columns, labels: columns[0]! }).labels];
	};

	expect(labelsWith({})).toEqual([0]);
	expect(labelsWith({ otherwise: "rare" })).toEqual([0, 1]);
	expect(() => labelsWith({ otherwise: "absent" })).toThrow(/must be one of the classes/);
});

it.each<[object, boolean]>([
	[{}, false],
	[{ label: "ill" }, false],
	[{ label: "ward" }, true],
	[{ label: "ill", where: "ward = 'a'" }, true],
	[{ label: "ill", derive: { first: { expression: "ward = 'a'" } } }, true],
])("tells whether the keys %j choose the rows", (keys, expected) => {
	expect(choosesRows(derived(keys, "model", withLastFeature({ values: ["no", "yes"] })))).toBe(expected);
});

const one = (column: object) => ({ derive: { x: column } });

it.each<[object, RegExp]>([
	[{ where: "age" }, /data\.where: must be a condition/],
	[{ where: "visit = 1" }, /data\.where: .*no column visit/],
	[{ where: "notes is null" }, /no column notes/],
	[{ features: ["visit"] }, /data\.features: there is no column "visit"/],
	[{ features: ["age", "Age"] }, /listed twice/],
	[{ features: ["severity"] }, /is the label/],
	[{ label: "admitted" }, /is a date/],
	[{ derive: { AGE: { expression: "age > 1" } } }, /another column has this name/],
	[{ derive: { notes: { expression: "age > 1" } } }, /another column has this name/],
	[{ derive: { a: { expression: "b" }, b: { expression: "age > 1" } } }, /data\.derive\.a: .*no column b/],
	[one({ expression: "age * 2" }), /needs public bounds/],
	[one({ expression: "admitted + 1", bounds: [0, 1] }), /gives a date/],
	[one({ expression: "age * 2", bounds: [0, 1], missing: 2 }), /within the bounds/],
	[one({ expression: "age > 2", bounds: [0, 1] }), /takes no `bounds`/],
	[one({ expression: "age > 2", missing: 0 }), /yes or no/],
	[one({ expression: "ward", missing: 0 }), /takes neither/],
	[{ ...one({ expression: "'same'" }), label: "x" }, /at least two values/],
])("refuses %j", (keys, message) => {
	expect(() => derived(keys)).toThrow(message);
});

it.each([
	[{ count: MAX_POSITIONAL_COLUMNS + 1, bounds: [0, 1], scale: "unit" }, /matches columns by position/],
	[{ heldBy: "trainer" }, /a trainer holds/],
])("refuses the keys for the features %j", (features, message) => {
	const from = registeredSchemaShape.parse({ name: "other", features });
	expect(() => derived({ where: "true" }, "model", from)).toThrow(message);
});

it("limits the number of derived columns and their total length", () => {
	const columns = (count: number, length = 0) => ({
		derive: Array.from({ length: count }, (_, i) => ({
			name: `c${i}`,
			expression: "age > 1".padEnd(length),
		})),
	});
	const longest = MAX_DERIVATION_LENGTH / MAX_DERIVED_COLUMNS;
	expect(derived(columns(MAX_DERIVED_COLUMNS, longest)).derivation?.columns).toHaveLength(
		MAX_DERIVED_COLUMNS,
	);
	expect(() => derived(columns(MAX_DERIVED_COLUMNS + 1))).toThrow(/64/);
	expect(() => derived(columns(MAX_DERIVED_COLUMNS, longest + 1))).toThrow(/limit is 16384/);
});

it("states the cohort and columns, and the registered columns behind them", () => {
	const schema = derived(COHORT);
	expect(derivationFacts(schema).map(({ label, value }) => `${label}: ${value}`)).toEqual([
		"cohort: rows where age > 50 and ward in ('cardiology', 'icu'), except those in which the label ill is null or unlisted",
		"derived bmi: weight_kg / (height_m * height_m); bounds 10 to 70",
		"derived ill: severity > 0",
		"label: ill",
		"features: age, sex, bmi",
	]);
	expect(sourceColumnsOf(schema)).toEqual(["age", "sex", "ward", "weight_kg", "height_m", "severity"]);
	expect(sourceColumnsOf(schema, ["sex"])).toEqual(["age", "sex", "ward", "severity"]);
});

it("evaluates a model on its own cohort or a part of it", () => {
	const model = derived(COHORT);
	expect(derived(evaluationKeys(model, {}))).toEqual(model);
	const keys = evaluationKeys(model, { where: "sex = 'F' or bmi > 30" });
	expect(keys.where).toBe(`(${COHORT.where}) and (sex = 'F' or bmi > 30)`);
	expect(evaluationKeys(model, keys)).toEqual(keys);
	expect(followsDerivation(derived(keys), model)).toBe(true);
	expect(followsDerivation(derived({ ...COHORT, where: `${COHORT.where} or sex = 'F'` }), model)).toBe(false);
	const otherLabel = [COHORT.derive![0], { name: "ill", expression: "severity > 1" }];
	expect(followsDerivation(derived({ ...COHORT, derive: otherLabel }), model)).toBe(false);
	expect(followsDerivation(ADMISSIONS, model)).toBe(false);
});
