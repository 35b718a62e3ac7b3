import { expect, it } from "vitest";
import { parse } from "yaml";
import { parseAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { catalog } from "../../src/data/catalog.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../src/data/schema.ts";
import { formOf, type Typed, withTyped } from "../../web/pages/newJob/form.ts";
import { fieldAt } from "../../web/pages/newJob/jobFile.ts";

const STAYS = datasetSchemaShape.parse({
	name: "stays",
	label: { kind: "number", column: "days", bounds: [0, 60] },
	features: {
		scale: "unit",
		columns: {
			"weight: kg": { kind: "number", bounds: [30, 200] },
			ward: { kind: "category", values: ["007", "no", "a, b"] },
			smokes: { kind: "yes-no" },
		},
	},
});

function formFor(typed: Typed, records: DatasetSchema = STAYS) {
	const columns = columnsOf(records.features).map(({ name }) => ({ name, kind: "feature" }));
	return formOf(
		{ dataset: { name: records.name, columns, records }, datasets: [records.name], members: 3 },
		typed,
	);
}

/** Of every way through the form's choices, up to six at each. */
function filesFor(records: DatasetSchema, typed: Typed = {}): string[] {
	const { fields, file } = formFor(typed, records);
	const open = fields.find(({ key, options }) => options !== undefined && !(key in typed));
	if (open === undefined) return [file];
	return [...open.options!.keys()]
		.slice(0, 6)
		.flatMap((value) => filesFor(records, { ...typed, [open.key]: value }));
}

it.each([STAYS, catalog.get("breast-cancer")!.description, catalog.get("digits-8x8")!.description])(
	"every choice for $name makes a valid private job",
	(records) => {
		const files = filesFor(records);
		expect(files.length).toBeGreaterThan(20);
		for (const file of files) {
			const { promise, model } = traitsOf(resolveSpecification(parseAnyJob(file, "form"), records));
			expect(promise).toMatchObject({ epsilon: 1, delta: 1e-6 });
			if (model !== undefined) expect(model.parameters()).toBeGreaterThan(0);
		}
	},
);

it.each(["null", "1e3", 'a: "b" # c', "x\nprivacy: { mechanism: none }", "*a"])(
	"keeps %j as text",
	(description) => {
		expect(parse(formFor({ description }).file)).toEqual({ ...parse(formFor({}).file), description });
	},
);

it("leaves what is no number for the node to refuse, and finds the field again", () => {
	const { file, fields } = formFor({
		"model.kind": "multilayer_perceptron",
		"model.hidden": "8, x",
		"privacy.epsilon": "0,5",
	});
	expect(() => parseAnyJob(file, "form")).toThrow(/model\.hidden\.1.*privacy\.epsilon/s);
	const labels = ["model.hidden.1", "model", "privacy.epsilon", "privacy.eps", undefined].map(
		(key) => fieldAt(fields, key)?.label,
	);
	expect(labels).toEqual(["Hidden layers", "Model", "Epsilon", undefined, undefined]);
});

it("leaves the training settings to the defaults", () => {
	const specOf = (kind: string) => parseAnyJob(formFor({ "model.kind": kind }).file, "form");
	expect(specOf("linear_regression")).toMatchObject({ training: { optimizer: "automatic" } });
	expect(specOf("boosted_trees")).toMatchObject({ data: { maximumRecordsPerSite: "declared" } });
});

it("suggests the bounds of the column that is chosen", () => {
	const typed = withTyped(
		{ technique: "query", "query.kind": "mean", "query.bounds": "0, 7" },
		"query.column",
		"weight: kg",
	);
	expect(parse(formFor(typed).file).query.bounds).toEqual([30, 200]);
});

it("suggests distinct edges for a column of timestamps", () => {
	const label = { kind: "number", column: "seen", bounds: [1_700_000_050, 1_700_000_650] };
	const records = datasetSchemaShape.parse({ ...STAYS, label });
	const { edges } = parse(formFor({ technique: "query", "query.kind": "histogram" }, records).file).query.by;
	expect(new Set(edges).size).toBe(edges.length);
	expect([edges[0], edges.at(-1)]).toEqual(label.bounds);
});

it("makes the person the unit of every query on a dataset that names one", () => {
	const records = { ...STAYS, person: "patient" };
	const files = ["count", "histogram", "mean", "persons", "rowsPerPerson"].map(
		(kind) =>
			formFor({ technique: "query", "query.kind": kind, "query.privacy.rowsPerPerson": "4" }, records).file,
	);
	const promises = files.map(
		(file) => traitsOf(resolveSpecification(parseAnyJob(file, "form"), records)).promise,
	);
	expect(promises.map((promise) => promise?.person?.rowsPerPerson)).toEqual([4, 4, 4, 1, 1]);
});

it("writes the cohort and the rows per person, and forgets the cohort with its dataset", () => {
	const records = { ...STAYS, person: "patient" };
	const typed = { "data.where": "ward = 'a, b' and smokes", "privacy.rowsPerPerson": "3" };
	const resolved = (given: Typed) =>
		resolveSpecification(parseAnyJob(formFor(given, records).file, "form"), records);
	for (const technique of ["federated_learning", "differential_privacy", "query"])
		expect(resolved({ ...typed, technique }).data.description?.derivation?.where).toBe(typed["data.where"]);
	expect(traitsOf(resolved(typed)).promise?.person?.rowsPerPerson).toBe(3);
	expect(resolved(withTyped(typed, "data.set", "other")).data.description?.derivation).toBeUndefined();
});
