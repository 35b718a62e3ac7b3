/** A training settles which class is the event, and makes it the second class of the model's label. */
import { describe, expect, it } from "vitest";
import { listEventSecond } from "#node/training/agree/openSchema.ts";
import { trainedSchema } from "#node/training/cohort.ts";
import { buildLabelReader } from "#src/data/derivation/deriveChunk.ts";
import { derivationKeysOf, effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { recognizeEvent } from "#src/data/derivation/eventClass.ts";
import { type DatasetSchema, datasetSchemaShape, labelNamesOf } from "#src/data/schema.ts";

const AGE = { kind: "number", bounds: [0, 110] };

function listAsFeature(values: string[], keys: object = {}): DatasetSchema {
	const columns = { age: AGE, outcome: { kind: "category", values, ...keys } };
	return datasetSchemaShape.parse({ name: "stays", features: { scale: "unit", columns } });
}

function listAsLabel(classes: string[]): DatasetSchema {
	const label = { kind: "class", column: "outcome", classes };
	return datasetSchemaShape.parse({
		name: "stays",
		label,
		features: { scale: "unit", columns: { age: AGE } },
	});
}

function settle(registered: DatasetSchema, event?: string): DatasetSchema {
	return trainedSchema(registered, { label: "outcome", event });
}

/** Returns the class of each of the column's codes, of an unlisted value, and of a missing one. */
function readClasses(schema: DatasetSchema, count: number) {
	const codes = Float64Array.of(...new Array(count).keys(), -1, Number.NaN);
	return Array.from(
		buildLabelReader(schema)(() => codes, codes.length),
		(at) => labelNamesOf(schema.label)[at],
	);
}

it.for([
	["died", "survived"],
	["Dead", "ALIVE"],
	["yes", "no"],
	["ja", "nein"],
	["Sí", "NO"],
	["да", "нет"],
	["1", "0"],
	["1", "-1"],
	["abnormal", "normal"],
	["spam", "nonspam"],
	["Readmitted", "not readmitted"],
	["(other)", "no"],
	["died", "(other)"],
])("recognizes %s beside %s, in either order", ([event, other]) => {
	expect(recognizeEvent([event!, other!])).toBe(event);
	expect(recognizeEvent([other!, event!])).toBe(event);
});

it.for([
	["1", "2"],
	["F", "M"],
	["bad", "good"],
	["da", "non"],
	["attended", "no show"],
	["dead", "died"],
	["(other)", "flu"],
])("asks about %s and %s", (classes) => {
	expect(() => settle(listAsFeature(classes))).toThrow(
		expect.objectContaining({
			code: "train.unclear_event",
			message: expect.stringMatching(/--event .* or --event /),
		}),
	);
	for (const event of classes)
		expect(labelNamesOf(settle(listAsFeature(classes), event).label)[1]).toBe(event);
});

describe.for([
	{ form: "feature", list: listAsFeature },
	{ form: "label", list: listAsLabel },
])("a column that is registered as a $form", ({ list }) => {
	it.for([
		{ values: ["died", "survived"], event: undefined, classes: ["survived", "died"] },
		{ values: ["no", "yes"], event: undefined, classes: ["no", "yes"] },
		{ values: ["no", "yes"], event: "NO", classes: ["yes", "no"] },
	])("keeps each record's class if $values become $classes", ({ values, event, classes }) => {
		const schema = settle(list(values), event);
		expect(labelNamesOf(schema.label)).toEqual(classes);
		expect(readClasses(schema, 2)).toEqual([...values, undefined, undefined]);
		// The job's keys give every member the same schema.
		expect(effectiveSchema(list(values), derivationKeysOf(schema), "model")).toEqual(schema);
	});

	it("joins all other classes", () => {
		const registered = list(["cured", "died", "relapsed"]);
		const schema = settle(registered, "died");
		expect(readClasses(schema, 3)).toEqual(["not died", "died", "not died", undefined, undefined]);
		expect(effectiveSchema(registered, derivationKeysOf(schema), "model")).toEqual(schema);
		expect(labelNamesOf(settle(registered).label)).toHaveLength(3);
	});
});

it("keeps the order of a schema's own label, unless its names say otherwise", () => {
	const registered = listAsLabel(["good", "bad"]);
	expect(settle(registered)).toBe(registered);
});

it("keeps the class of unlisted values", () => {
	const schema = settle(listAsFeature(["(other)", "no"], { otherwise: "(other)" }));
	expect(labelNamesOf(schema.label)).toEqual(["no", "(other)"]);
	expect(readClasses(schema, 2)).toEqual(["(other)", "no", "(other)", undefined]);
});

it("refuses an event that is not a class", () => {
	expect(() => settle(listAsFeature(["a", "b"]), "c")).toThrow('--event: "c" is not a class of outcome');
	expect(() => trainedSchema(listAsFeature(["a", "b"]), { label: "age", event: "1" })).toThrow(
		/must have classes/,
	);
});

it("proposes a schema whose second class is the event", () => {
	const open = listAsFeature(["died", "survived"]);
	expect(listEventSecond(open, settle(open))).toEqual(listAsFeature(["survived", "died"]));

	const three = listAsFeature(["a", "b", "c"]);
	expect(() => listEventSecond(three, settle(three, "a"))).toThrow(
		"replace --event a with --categories outcome=a,b,c.",
	);
	expect(listEventSecond(three, settle(three))).toEqual(three);
});
