import { expect, it } from "vitest";
import { parse } from "yaml";
import { parseAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { catalog } from "../../src/data/catalog.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../src/data/schema.ts";
import { exactTrainingSchema } from "../../src/techniques/training/job/exactTraining.ts";
import type { Typed } from "../../web/pages/forms/fields.ts";
import { formOf, withTyped } from "../../web/pages/newJob/form.ts";
import { MEMBERS, problemsIn, resolvedFile, resolvedJob, surroundingsOf } from "./jobForm.ts";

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

const formFor = (typed: Typed, records: DatasetSchema = STAYS) => formOf(surroundingsOf(records), typed);

/** Of every way through the form's choices, up to seven at each. Studies and survival have their own tests. */
function filesFor(records: DatasetSchema, typed: Typed = { waitFor: "all" }): string[] {
	const { fields, file } = formFor(typed, records);
	const open = fields.find(
		({ key, options, value }) => options && typeof value === "string" && !(key in typed),
	);
	if (open === undefined) return [file];
	return [...open.options!.keys()]
		.filter((value) => value !== "study" && value !== "survival")
		.slice(0, open.key === "data.label" && "count" in records.features ? 2 : 7)
		.flatMap((value) => filesFor(records, { ...typed, [open.key]: value }));
}

it.each([STAYS, catalog.get("breast-cancer")!.description, catalog.get("digits-8x8")!.description])(
	"every choice for $name makes a valid private job",
	(records) => {
		const files = filesFor(records);
		expect(files.length).toBeGreaterThan(20);
		for (const file of files) {
			const { promise, model } = traitsOf(resolvedFile(file, records));
			const isPlanned = model !== undefined && parse(file).model === undefined;
			expect(promise).toMatchObject({ epsilon: isPlanned ? expect.closeTo(0.8, 0) : 1, delta: 1e-6 });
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

it("leaves what is no number for the node to refuse, and finds the field again", async () => {
	const typed = { "model.kind": "multilayer_perceptron", "model.hidden": "8, x", "privacy.epsilon": "0,5" };
	const problems = await problemsIn(STAYS, typed);
	expect(problems.map(({ place }) => place)).toMatchObject([
		{ label: "Hidden layers" },
		{ label: "Epsilon" },
	]);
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
	const resolved = (given: Typed) => resolvedJob(records, given);
	for (const technique of ["federated_learning", "differential_privacy", "query"])
		expect(resolved({ ...typed, technique }).data.description?.derivation?.where).toBe(typed["data.where"]);
	expect(traitsOf(resolved(typed)).promise?.person?.rowsPerPerson).toBe(3);
	expect(resolved(withTyped(typed, "data.set", "other")).data.description?.derivation).toBeUndefined();
});

it("trains on the chosen label and features, and states neither by default", () => {
	const chosen = (typed: Typed) => {
		const { label, features } = resolvedJob(STAYS, typed).data.description!;
		return { label, features: "columns" in features && features.columns.map(({ name }) => name) };
	};
	expect(parse(formFor({}).file).data).toEqual({ set: "stays" });
	expect(chosen({ "data.label": "smokes" })).toMatchObject({
		label: { column: "smokes" },
		features: ["weight: kg", "ward"],
	});
	expect(chosen({ "data.label": "ward", "data.features": ["smokes", "ward", "days"] })).toMatchObject({
		label: { column: "ward" },
		features: ["days", "smokes"],
	});
});

it("never trains on all features when none is chosen", async () => {
	expect(await problemsIn(STAYS, { "data.features": [] })).toMatchObject([{ place: { label: "Features" } }]);
});

it("asks for the label if the schema has none", async () => {
	const records = datasetSchemaShape.parse({ ...STAYS, label: undefined });
	expect(await problemsIn(records, {})).toMatchObject([{ place: { label: "Label" } }]);
	expect(await problemsIn(records, { "data.label": "smokes" })).toEqual([]);
});

it("leaves the model to the node, unless one is chosen", () => {
	expect(parse(formFor({}).file)).not.toHaveProperty("model");
	expect(resolvedJob(STAYS, {})).toMatchObject({ model: { kind: "additive" } });
	expect(parse(formFor({ "model.kind": "additive" }).file).model).toEqual({ kind: "additive" });
});

it("trains without noise only where that is allowed and was chosen for the training", () => {
	const write = (typed: Typed, refusals = {}) => parse(formOf(surroundingsOf(STAYS, refusals), typed).file);
	const exact = { protection: "exact", "model.kind": "additive", "training.rounds": "5" };
	const alone = { ...exact, technique: "differential_privacy" };
	expect(exactTrainingSchema.parse(write(exact)).technique).toBe("federated_learning");
	expect(exactTrainingSchema.parse(write(alone, { together: "no" })).technique).toBe("local_training");

	for (const file of [
		write(exact, { together: "no" }),
		write(alone, { alone: "no" }),
		write({ "privacy.mechanism": "none" }),
		write(withTyped(exact, "data.set", "other")),
	])
		expect(file.privacy).toEqual({ epsilon: 1, delta: 1e-6 });
});

it("asks for a time and an event, and never falls back to the schema's label", async () => {
	const timed = { outcome: "survival", "data.time": "days" };
	const typed = {
		...timed,
		"data.eventColumn": "ward",
		"data.eventValue": "=a, b",
		"data.horizons": "7, 30",
	};
	expect(resolvedJob(STAYS, typed).data.description).toMatchObject({
		label: { kind: "survival", column: "days", event: "ward=a, b", horizons: [7, 30] },
		features: { columns: [{ name: "weight: kg" }, { name: "smokes" }] },
	});
	expect(parse(formFor(withTyped(typed, "data.eventColumn", "weight: kg")).file).data.event).toBe(
		"weight: kg",
	);

	const places = async (given: Typed) =>
		(await problemsIn(STAYS, given)).map(({ text }) => text.split(":")[0]);
	expect(await places({ outcome: "survival" })).toContain("Time");
	expect(await places(timed)).toEqual(["Event"]);
	expect(await places({ ...timed, "data.eventColumn": "ward" })).toEqual(["Value of the event"]);
	expect(await places({ ...typed, "data.horizons": "90" })).toEqual(["Horizons"]);
});

it("waits for all members for 14 days, or as chosen", async () => {
	const { peer } = MEMBERS[1]!;
	expect(resolvedJob(STAYS, {})).toMatchObject({ waitFor: "all", expires: "14d" });
	expect(resolvedJob(STAYS, { waitFor: "quorum", expires: "2099-03-31" })).toMatchObject({
		waitFor: "quorum",
		expires: "2099-03-31",
	});
	expect(resolvedJob(STAYS, { waitFor: "named", members: [peer] })).toMatchObject({ waitFor: [peer] });
	expect(await problemsIn(STAYS, { waitFor: "named", expires: "soon" })).toMatchObject([
		{ place: { label: "Members" } },
		{ place: { label: "Expires" } },
	]);
});
