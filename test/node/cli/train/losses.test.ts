import { expect, it } from "vitest";
import { ColumnTally } from "#node/data/measuring/columnTally.ts";
import { lossWarnings } from "#node/training/propose/losses.ts";
import { listSchemaLosses } from "#node/training/read/describedLosses.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { RecordSurvey } from "#src/data/survey/recordSurvey.ts";

function warningsFor(values: number, kind: "number" | "class", labelKind?: "class") {
	const classes = Array.from({ length: values }, (_, value) => String(value));
	const tally = new ColumnTally({ format: {}, publicRows: values, asValues: true });
	for (const value of classes) tally.add(value);
	const estimate = {
		plan: { label: "y", labelKind, declared: new Map(), columns: [] },
		tallies: {
			formats: [],
			rows: values,
			missingLabels: 0,
			readable: new Map(),
			columns: new Map([["y", tally]]),
		},
		schema: { label: { kind, column: "y", classes, bounds: [0, 64] }, features: { columns: [] } },
	};
	return lossWarnings(estimate as never, {});
}

it("says how a label of a few integers was read", () => {
	expect(warningsFor(3, "class")).toEqual([expect.stringMatching(/3 different .* as classes.* --bounds/)]);
	expect(warningsFor(20, "number")).toEqual([expect.stringMatching(/as a quantity.* --categories/)]);
});

it("says nothing of two integers, of many, or if the model decides", () => {
	expect(
		[warningsFor(2, "class"), warningsFor(21, "number"), warningsFor(3, "class", "class")].flat(),
	).toEqual([]);
});

it.each([
	[[-1, -2, 0, 16], '2 in "bill" (below 0)'],
	[[0, 16, 17], '1 in "bill" (above 16)'],
	[[-1, 17, -1, 5], '3 in "bill" (2 below 0 and 1 above 16)'],
])("says on which side %j are clamped", async (values, text) => {
	const features = { scale: "unit", columns: { bill: { kind: "number", bounds: [0, 16] } } };
	const schema = datasetSchemaShape.parse({ name: "bills", features });
	const survey = new RecordSurvey(schema);
	for (const value of values) {
		const part = new RecordSurvey(schema);
		part.add({ rows: 1, columns: [Float64Array.of(value)], labels: new Float64Array(1) });
		survey.merge(part.part());
	}

	const tallies = { formats: [], readable: new Map(), columns: new Map(), timedDates: new Set() };
	const estimate = { plan: { declared: new Map() }, tallies, schema };
	const registered = { summary: await survey.summary([], undefined) };
	expect(lossWarnings(estimate as never, registered as never)).toEqual([expect.stringContaining(text)]);
});

it.each([
	[false, "Some values are merged into one category"],
	[true, "Some values may be merged into one category"],
])("says whether unlisted categories are certain to be merged, if shared is %s", (isShared, text) => {
	const features = { scale: "unit", columns: { region: { kind: "category", values: ["other", "west"] } } };
	const schema = datasetSchemaShape.parse({ name: "regions", features });
	const tallies = { formats: [], readable: new Map(), columns: new Map(), timedDates: new Set() };
	const summary = { rows: 900, columns: [{ name: "region", outside: 300 }] };

	expect(
		lossWarnings({ plan: { declared: new Map(), isShared }, tallies, schema } as never, { summary } as never),
	).toEqual([expect.stringContaining(text)]);
});

it("says what a given schema loses", () => {
	const columns = [
		{ name: "crp", kind: "number", outside: 153, madeMissing: 9 },
		{ name: "age", kind: "number", outside: 0 },
	];
	expect(listSchemaLosses({ name: "lab", summary: { rows: 900, columns } } as never)).toEqual([
		expect.stringContaining('153 clamped in "crp", 9 made missing in "crp".'),
	]);
	expect(listSchemaLosses({ name: "lab", summary: { rows: 900, columns: [columns[1]] } } as never)).toEqual(
		[],
	);
});

it("passes on the warnings about single files", () => {
	const estimate = {
		plan: { declared: new Map() },
		tallies: { formats: [], readable: new Map(), columns: new Map() },
	};
	const schema = { label: { kind: "none" }, features: { columns: [] } };
	const summary = { columns: [], fileWarnings: ["Many cells of single files are empty."] };
	expect(lossWarnings({ ...estimate, schema } as never, { summary } as never)).toEqual(summary.fileWarnings);
});

it.each([
	[{ highschool: 771, none: 273, bachelor: 288, other: 95, master: 73, ged: 59, phd: 25, "": 9 }, 540],
	[{ highschool: 771, none: 273, phd: 25, "": 500 }, undefined],
])("names a column with codes if many of its records are unlisted: %j", (counts, unlisted) => {
	const cells = Object.entries(counts).flatMap(([value, count]) => new Array<string>(count).fill(value));
	const tally = new ColumnTally({ format: {}, publicRows: cells.length, asValues: true });
	for (const cell of cells) tally.add(cell);
	const columns = { education: { kind: "category", values: ["highschool", "none"], codes: true } };
	const estimate = {
		plan: { declared: new Map(), columns: [], repeatFloor: 50 },
		tallies: {
			formats: [],
			rows: cells.length,
			readable: new Map(),
			timedDates: new Set(),
			columns: new Map([["education", tally]]),
		},
		schema: datasetSchemaShape.parse({ name: "people", features: { scale: "unit", columns } }),
	};
	expect(lossWarnings(estimate as never, {}).filter((text) => text.includes("does not list"))).toEqual(
		unlisted ? [expect.stringMatching(`: ${unlisted} in "education" \\(2 listed\\).*--categories`)] : [],
	);
});
