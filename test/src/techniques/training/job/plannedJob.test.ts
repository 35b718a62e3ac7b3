/** The planner's choices, and its cost against the charges of the real plan. */
import { describe, expect, it } from "vitest";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, techniqueOf } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { composed, gaussian } from "#src/privacy/accounting/events.ts";
import { RdpFilter } from "#src/privacy/accounting/filter.ts";
import { gaussianNoiseMultiplier } from "#src/privacy/accounting/gaussian.ts";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import { cellsFor } from "#src/techniques/training/job/additiveChoice.ts";
import { trainingPlanHash } from "#src/techniques/training/job/openTraining.ts";
import { modelChoices, plannedJob, type TrainingRequest } from "#src/techniques/training/job/plannedJob.ts";

type Asked = Partial<TrainingRequest>;

const number = { kind: "number", bounds: [0, 110] };
const schemaWith = (keys: object = {}) =>
	datasetSchemaShape.parse({
		name: "table",
		label: { kind: "class", column: "y", classes: ["no", "yes"] },
		features: { scale: "symmetric", columns: { age: number, weight: number } },
		...keys,
	});
const withNumbers = (count: number) =>
	schemaWith({ features: { scale: "symmetric", count, bounds: [0, 1] } });
const LEDGER = { epsilonLimit: 10, deltaLimit: 1e-5, weights: "broad" } as const;
const PERSONS = schemaWith({ person: "patient" });

function requestOf(asked: Asked = {}): TrainingRequest {
	const usual = { dataset: "table", schema: schemaWith(), isFederated: false, trainingRows: 1000 };
	return { ...usual, ledger: LEDGER, epsilon: 2, delta: 1e-6, ...asked };
}

function measured(epsilon: number) {
	return [{ event: gaussian(gaussianNoiseMultiplier(epsilon, 1e-7)), epsilon, delta: 1e-7 }];
}

function resolvedOf(request: TrainingRequest, keys: object = {}) {
	return resolveSpecification(
		asProposed(checkAnyJob({ ...plannedJob(request).job, ...keys })),
		request.schema,
	);
}

describe("the model", () => {
	it.each<[string[], Asked]>([
		[["additive", "softmax_regression"], {}],
		[["additive", "softmax_regression"], { schema: withNumbers(128) }],
		[["softmax_regression"], { schema: withNumbers(129) }],
		[["explainable_boosting"], { needsTrees: true }],
		[["boosted_trees"], { model: { kind: "boosted_trees" } }],
	])("is one of %j", (kinds, asked) => {
		expect([...new Set(modelChoices(requestOf(asked)).map(({ model }) => model.kind))]).toEqual(kinds);
	});

	it("has cells only if every member supports them, and then fewer and fewer", () => {
		const request = requestOf({ trainingRows: 50_000 });
		const cellsOf = (asked: Asked) => modelChoices({ ...request, ...asked }).map(({ model }) => model.cells);
		const cells = cellsFor(request.schema, 50_000);

		expect(cellsOf({}).slice(-2)).toEqual([undefined, undefined]);
		expect(plannedJob(request).job.model).toEqual({ kind: "additive", cells });
		expect(cellsOf({ model: { kind: "additive" } })[0]).toBe(cells);
	});
});

it.each<[number, Asked]>([
	[1, { trainingRows: 4000 }],
	[0.5, { trainingRows: 8000 }],
	[0.5, { isFederated: true }],
	[0.2, { trainingRows: 30_000 }],
	[0.2, { trainingRows: undefined }],
	[0.2, { model: { kind: "softmax_regression" } }],
	[1, { trainingRows: 1e6, countedRows: 1000 }],
])("samples at rate %d for %j", (samplingRate, asked) => {
	expect(plannedJob(requestOf(asked)).job.privacy).toMatchObject({ samplingRate });
});

it("protects the schema's persons, alone or in the federation", () => {
	expect(plannedJob(requestOf({ schema: PERSONS, rowsPerPerson: 3 })).job).toMatchObject({
		technique: "differential_privacy",
		privacy: { unit: "person", rowsPerPerson: 3 },
	});
	expect(plannedJob(requestOf({ schema: PERSONS, isFederated: true })).job).toMatchObject({
		technique: "federated_learning",
		privacy: { unit: "person", rowsPerPerson: 8, sitesPerPerson: 1 },
	});
});

describe("the cost", { tags: "slow", timeout: 120_000 }, () => {
	/** Returns what the ledger counts for the real plan's charges, and their tight epsilon at the request's delta. */
	function countedFor(asked: Asked) {
		const request = requestOf(asked);
		const spec = resolvedOf(request);
		const participants = request.isFederated ? 3 : 1;
		const who = {
			participants,
			corruption: 0,
			minimumSurvivors: participants,
			largestSize: request.trainingRows!,
		};
		const { total } = techniqueOf(spec).jobPlan(spec, who, techniqueOf(spec).plan(spec, who));

		const charges = total.map(({ event }) => event);
		const before = (request.before ?? []).map(({ event }) => event);
		const parts = (request.sitesPerPerson ? [composed(...charges)] : charges).map((one) =>
			composed(...before, one),
		);
		const filter = new RdpFilter(request.ledger!);
		return {
			ledger: Math.max(...parts.map((event) => filter.epsilonOf(rdpOf(event)))),
			tight: Math.max(...parts.map((event) => pldEpsilon(event, request.delta).upper)),
			stated: plannedJob(request).cost,
		};
	}

	it.each<[string, Asked]>([
		["a job alone", {}],
		["a measured schema", { before: measured(0.46) }],
		["a small table's measurement", { before: measured(0.9) }],
		["a sampled job", { before: measured(0.46), trainingRows: 200_000 }],
		["a huge file", { before: measured(0.46), trainingRows: 8e8 }],
		["a perceptron", { model: { kind: "multilayer_perceptron", hidden: [4] } }],
		["trees", { before: measured(0.46), model: { kind: "boosted_trees" } }],
		["persons at two sites", { schema: PERSONS, isFederated: true, sitesPerPerson: 2 }],
		["a small account", { ledger: { epsilonLimit: 2, deltaLimit: 1e-6, weights: "peaked" } }],
	])("in the ledger is 1.95 to 2 of epsilon 2 for %s", (_, asked) => {
		const { ledger, tight, stated } = countedFor(asked);
		expect(ledger).toBeGreaterThan(1.95);
		expect(ledger).toBeLessThanOrEqual(2);
		expect(stated.ledgerEpsilon).toBeCloseTo(ledger, 2);
		expect(tight).toBeLessThanOrEqual(stated.epsilon + 1e-3);
	});

	it.each<Asked>([
		{ delta: 1e-10, before: measured(0.46) },
		{ epsilon: 1, before: measured(0.7) },
		{ epsilon: 8, before: measured(1.8) },
		{ epsilon: 0.1, before: measured(0.023) },
		{ ledger: { ...LEDGER, deltaLimit: 1e-2 } },
	])("holds at the user's own delta for %j", (asked) => {
		const { epsilon } = requestOf(asked);
		const { ledger, tight } = countedFor(asked);
		expect(Math.max(ledger, tight)).toBeLessThanOrEqual(epsilon + 1e-3);
		expect(Math.max(ledger, tight)).toBeGreaterThan(0.9 * epsilon);
	});
});

it.each<Asked>([{ epsilon: 0.009 }, { before: measured(2) }, { before: measured(2), trainingRows: 1e6 }])(
	"refuses an epsilon that leaves no job, as in %j",
	(asked) => {
		expect(() => plannedJob(requestOf(asked))).toThrow(
			expect.objectContaining({ code: "train.epsilon_too_small" }),
		);
	},
);

it("hashes what a job computes, and not its name or purpose", () => {
	const hashOf = (asked: Asked, keys = {}) => trainingPlanHash(resolvedOf(requestOf(asked), keys));
	expect(hashOf({}, { name: "other", description: "Why" })).toBe(hashOf({}));
	expect(hashOf({ epsilon: 3 })).not.toBe(hashOf({}));
	expect(hashOf({}, { data: { set: "table", where: "age > 1" } })).not.toBe(hashOf({}));
});

describe("a job file without a model", () => {
	const parsed = (more: string) => parseOpenJob(`data: { set: table }\n${more}`, "job.yaml");

	it("stays open for the node, and trains in the federation by default", () => {
		expect(parsed("privacy: { epsilon: 2 }")).toEqual({
			name: "training",
			technique: "federated_learning",
			data: { set: "table" },
			privacy: { epsilon: 2 },
		});
	});

	it.each([
		["privacy: { epsilon: -1 }", /job.yaml:2:\d+: privacy.epsilon/],
		["technique: federated_learning\nprivacy: { epsilon: 2, clipping: flat }", /model: is missing/],
		[
			"technique: differential_privacy\nprivacy: { epsilon: 2 }\ntraining: { momentum: 0 }",
			/model: is missing/,
		],
	])("is refused with %j", (more, message) => {
		expect(() => parsed(more)).toThrow(message);
	});
});
