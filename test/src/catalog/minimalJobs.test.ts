/** A job that states only a dataset, a kind of model and an epsilon, for every built-in kind. */
import { describe, expect, it } from "vitest";
import { declaresSize } from "#node/jobs/admission/declaredSize.ts";
import { withChosenPrivacy } from "#src/catalog/openPrivacy.ts";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import {
	checkAnyJob,
	checkSignedJob,
	resolveSpecification,
	specificationHash,
} from "#src/catalog/specification.ts";
import { asProposed, disclosureOf, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { DECLARED_SIZE } from "#src/jobs/commonDisclosures.ts";
import { TREE_KINDS } from "#src/learning/treeKinds.ts";
import { modelChoiceSchema, modelFor } from "#src/techniques/training/job/modelChoice.ts";
import type { TreePlan } from "#src/techniques/trees/rounds/treePlan.ts";

const KINDS = [...modelChoiceSchema.options.map(({ shape }) => shape.kind.value), ...TREE_KINDS];
/** The kinds whose model the user supplies, and the key that they cannot do without. */
const NEEDS: Readonly<Record<string, string>> = { layers: "model.layers", trainer: "model.name" };
const FOUR = { participants: 4, corruption: 1, minimumSurvivors: 3, largestSize: 2000 };
const ALONE = { participants: 1, corruption: 0, minimumSurvivors: 1, largestSize: 2000 };

function schemaOf(count: number, isNumeric = false, bounds: unknown = [0, 255]): DatasetSchema {
	const label = isNumeric ? { kind: "number", bounds: [0, 1] } : { kind: "class", classes: ["no", "yes"] };
	const features = { count, bounds, scale: "unit" };
	return datasetSchemaShape.parse({ name: "records", label: { column: "y", ...label }, features });
}

function minimal(kind: string, more = "", privacy = "epsilon: 2") {
	const text = `data: {set: records}\nmodel: {kind: ${kind}}\nprivacy: {${privacy}}\n${more}`;
	const schema = schemaOf(kind === "additive" ? 100 : 14 * 14, kind === "linear_regression");
	return resolveSpecification(asProposed(checkAnyJob(parseOpenJob(text, "job.yaml"))), schema);
}

describe.each([
	["federated_learning", "", FOUR],
	["differential_privacy", "technique: differential_privacy", ALONE],
])("a minimal job of %s", (name, line, who) => {
	it.each(KINDS.filter((kind) => !(kind in NEEDS)))("plans %s", { tags: "slow" }, (kind) => {
		const spec = minimal(kind, line);
		const technique = techniqueOf(spec);
		expect(spec.technique).toBe(name);
		expect(declaresSize(spec)).toBe(true);
		expect(traitsOf(spec).promise).toMatchObject({ epsilon: 2, delta: 1e-6 });
		expect(specificationHash(checkSignedJob(spec))).toEqual(specificationHash(spec));
		expect(technique.jobPlan(spec, who, technique.plan(spec, who)).total).not.toEqual([]);
		const own = { description: spec.data.description!, trainingRows: 5e6, heldOutRows: 1e6, submitted: true };
		expect(technique.unfit(spec, own)).toBeUndefined();
	});

	it.each(Object.entries(NEEDS))("of kind %s names the key %s", (kind, key) => {
		expect(() => minimal(kind, line)).toThrow(key);
	});
});

it("still needs a technique in a job without a model", () => {
	expect(() => parseOpenJob("name: job\ndata: {set: records}", "job.yaml")).toThrow(/technique/);
});

describe.each(["logistic_regression", "boosted_trees"])("the privacy of a %s job", (kind) => {
	const persons = { ...schemaOf(4), person: "patient" };
	const strict = { maximumDelta: 1e-8, minimumSitesPerPerson: 2 };
	const promiseOf = (privacy: string, schema: DatasetSchema, floor: { maximumDelta: number }) => {
		const open = parseOpenJob(
			`data: {set: records}\nmodel: {kind: ${kind}}\nprivacy: {${privacy}}`,
			"job.yaml",
		);
		const spec = withChosenPrivacy(checkAnyJob(open), open, schema, floor);
		const { delta, person } = traitsOf(resolveSpecification(spec, schema)).promise!;
		return [delta, person?.sitesPerPerson];
	};

	it.each([
		["epsilon: 2", schemaOf(4), { maximumDelta: 1e-5 }, [1e-6, undefined]],
		["epsilon: 2", persons, { maximumDelta: 1e-5 }, [1e-6, 1]],
		["epsilon: 2", persons, strict, [1e-8, 2]],
		["epsilon: 2, delta: 1.0e-6, unit: record", persons, strict, [1e-6, undefined]],
		["epsilon: 2, unit: person, sitesPerPerson: 1", persons, strict, [1e-8, 1]],
		["epsilon: 2, delta: 1.0e-6, mechanism: distributed_gaussian", persons, strict, [1e-6, undefined]],
	])(
		"follows the schema and the charter where {%s} leaves it open (%#)",
		(privacy, schema, floor, chosen) => {
			expect(promiseOf(privacy, schema, floor)).toEqual(chosen);
		},
	);
});

describe("the shape of a record", () => {
	const shapeOf = (kind: string, schema: DatasetSchema) =>
		modelFor(modelChoiceSchema.parse({ kind }), schema, "records").inputShape;

	it.each([
		["convolutional", 64, [8, 8, 1]],
		["convolutional", 3072, [32, 32, 3]],
		["recurrent", 48, [4, 12]],
		["recurrent", 9, [9, 1]],
	])("of a %s network with %d like features is %j", (kind, count, shape) => {
		expect(shapeOf(kind, schemaOf(count))).toEqual(shape);
	});

	it("is asked for if the features are no square, or differ in their bounds", () => {
		const table = schemaOf(16, false, [...new Array(15).fill([0, 1]), [0, 2]]);
		expect(() => shapeOf("convolutional", schemaOf(60))).toThrow("model.inputShape");
		expect(() => shapeOf("convolutional", table)).toThrow("model.inputShape");
		expect(() => shapeOf("recurrent", table)).toThrow("model.inputShape");
	});
});

describe("the record cap of a tree job", () => {
	it("follows the declared sizes, and the job discloses that", () => {
		const spec = minimal("boosted_trees");
		const plan = techniqueOf(spec).plan(spec, { ...FOUR, largestSize: 2 ** 20 }) as TreePlan;
		expect(plan.step.scale * 2 ** 20).toBe(plan.coordinateBound);
		expect(disclosureOf(spec).items).toContain(DECLARED_SIZE);
	});

	it("stays as it was in a job that states its mechanism and delta", () => {
		const spec = minimal("boosted_trees", "", "mechanism: distributed_gaussian, epsilon: 2, delta: 1.0e-6");
		expect(spec).toMatchObject({ data: { maximumRecordsPerSite: 100_000 }, privacy: { clippingNorm: 0.5 } });
		expect(spec).not.toHaveProperty("model.growth");
		expect(disclosureOf(spec).items).not.toContain(DECLARED_SIZE);
	});
});
