import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { logModel } from "#node/compliance/registers/descent.ts";
import type { RegisteredDataset } from "#node/data/registered.ts";
import { SchemaHistory } from "#node/data/schemaHistory.ts";
import { Models } from "#node/models/models.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { stampSchema } from "#src/data/fieldSources.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { exportOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { initialParameters } from "#src/learning/model.ts";
import { initialOptimizerState } from "#src/learning/optimizer.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { gaussianEpsilon, gaussianNoiseMultiplier } from "#src/privacy/accounting/gaussian.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState } from "#src/techniques/training/release/globalState.ts";

const DELTA = 1e-6;
const LABEL = { kind: "class", column: "ill", classes: ["no", "yes"] };
const schemaWith = (age: object) => ({
	name: "visits",
	label: LABEL,
	features: { scale: "symmetric", columns: [{ name: "age", kind: "number", ...age }] },
});
const MEASURED = schemaWith({ bounds: [16, 128], missing: 48, unreadable: "missing" });
const DECLARED = schemaWith({ bounds: [0, 110] });

let directory: string;
let store: Store;
let budgets: Budgets;
let models: Models;
let clockMs: number;
let specs: Map<string, object>;
let jobCount: number;

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-costs-"));
	store = await openStore({ directory, key: new Uint8Array(32).fill(5) });
	clockMs = Date.UTC(2026, 0, 1);
	specs = new Map();
	jobCount = 0;
	const journal = { append: async () => 0 };
	budgets = new Budgets({
		journal,
		records: [],
		defaults: { epsilon: 24, delta: 1e-5 },
		nowMs: () => clockMs,
	});
	await budgets.openAccount("visits", { dealing: "a" });
	await budgets.openAccount("copy", { dealing: "a", sameAs: "visits" });
	await budgets.openAccount("other", { dealing: "b" });
	const readSpec = async (id: string) => specs.get(id) as Specification | undefined;
	const predict = async (_: unknown, __: unknown, features: Float32Array) =>
		new Float32Array(features.length);
	models = new Models({ store, budgets, readSpec, predict, header: () => [] } as never);
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

const noiseFor = (epsilon: number, delta = DELTA) => gaussianNoiseMultiplier(epsilon, 0.99 * delta);

/** Gaussian releases whose parameters are fixed in advance compose into one. No valid total is below its epsilon. */
function composeExactly(delta: number, ...multipliers: number[]): number {
	return gaussianEpsilon(1 / Math.hypot(...multipliers.map((one) => 1 / one)), delta);
}

async function charge(dataset: string, id: string, noiseMultiplier: number): Promise<void> {
	clockMs += 1000;
	const costs = PARTITIONS.map((partition) => ({
		partition,
		event: gaussian(noiseMultiplier),
		extraDelta: 0,
	}));
	await budgets.chargeForGood(dataset, id, "admin", costs);
}

async function release(id: string, epsilon: number, parameters: object = {}, dataset = "visits") {
	const noiseMultiplier = noiseFor(epsilon, id.startsWith("schema") ? DELTA / 10 : DELTA);
	await charge(dataset, id, noiseMultiplier);
	await store.mechanismExecutions.put(`${id}/train`, {
		id: `${id}/train`,
		budgetId: dataset,
		mechanism: "test",
		parameters: { event: { ...gaussian(noiseMultiplier) }, ...parameters },
		epsilonConsumed: epsilon,
		deltaConsumed: DELTA,
		utilityMetrics: {},
		durationMs: 0,
		executedAt: new Date(clockMs).toISOString(),
	});
}

function recordJob(id: string, technique: string, set: string, more: object = {}): Promise<void> {
	const createdAt = new Date(clockMs).toISOString();
	const job = { id, name: "ill", technique, status: "completed", createdBy: "a", createdAt };
	return store.jobs.put(id, { ...job, dataSet: { set }, privacyParameters: {}, modelConfig: {}, ...more });
}

async function measureJointly(
	total: number,
	spec: object = { followedBy: { epsilon: total, delta: DELTA } },
) {
	const id = "ee".repeat(16);
	await charge("visits", id, noiseFor(0.6, 1e-7));
	const privacyParameters = { epsilon: 0.6, delta: 1e-7 };
	await recordJob(id, "query", "visits", { privacyParameters, modelConfig: { kind: "columns" } });
	specs.set(id, { technique: "query", ...spec });
}

interface Training {
	readonly set?: string;
	readonly schema?: object;
	readonly start?: string;
	readonly description?: string;
	readonly participants?: number;
	readonly privacy?: object;
	readonly rounds?: number;
	readonly isCharged?: boolean;
}

/** Records a job whose whole cost is one Gaussian release. An epsilon of 0 stands for no noise. */
async function train(epsilon: number, options: Training = {}) {
	const { set = "visits", schema = MEASURED, start, description, participants = 1, rounds = 1 } = options;
	const jobId = (++jobCount).toString(16).padStart(2, "0").repeat(16);
	const noise = { epsilon, delta: DELTA, clippingNorm: 1, samplingRate: 1, ...options.privacy };
	const job = {
		name: "ill",
		description,
		technique: "federated_learning",
		data: { set, description: schema },
		model: { kind: "logistic_regression", start },
		training: { algorithm: "fedsgd", rounds, expectedBatch: 30 },
		privacy: epsilon === 0 ? { mechanism: "none" } : { mechanism: "distributed_gaussian", ...noise },
	};
	const spec = resolveJobSpec(checkJobSpec(JSON.parse(JSON.stringify(job))));
	if (epsilon > 0 && options.isCharged !== false) await charge(set, jobId, noiseFor(epsilon));
	await recordJob(jobId, participants === 1 ? "differential_privacy" : "federated_learning", set);

	const hashes: string[] = [];
	for (let round = 0; round < rounds; round++) {
		const parameters = initialParameters(modelOf(spec), new Uint8Array(32)).fill(jobCount + round / 10);
		const optimizer = initialOptimizerState({ learningRate: 1, momentum: 0 }, parameters.length);
		const stateHash = await store.blobs.put(encodeGlobalState({ parameters, optimizer }));
		const facts = { name: "ill", federation: "f", backend: "js", resultHash: "ab".repeat(32), metrics: {} };
		const spent = epsilon === 0 ? {} : { epsilonSpent: epsilon, delta: DELTA };
		const record = await models.record({ ...facts, ...spent, jobId, spec, round, stateHash, participants });
		logModel(store.audit, record, set);
		hashes.push(String(record.metrics.canonicalHash));
	}
	return { ...(await models.show({ job: jobId })), hashes, spec };
}

const kindsOf = ({ cost }: Awaited<ReturnType<typeof train>>) => cost.parts.map(({ kind }) => kind);

async function exportCard(job: string) {
	const files = await models.artifacts({ model: job, format: "onnx" });
	return JSON.parse(Buffer.from(files.find(({ name }) => name === "model-card.json")!.bytes).toString());
}

/** Records a schema's registration as `Datasets` does, just before the next charge. */
async function register(name: string, schema: object, findSource?: Parameters<typeof stampSchema>[1]) {
	clockMs += 1000;
	const description = datasetSchemaShape.parse(schema);
	const dataset = { name, account: budgets.ledger.account(name)!.id, description };
	const added = { ...dataset, addedAt: new Date(clockMs).toISOString() } as RegisteredDataset;
	await new SchemaHistory(store).record(added, findSource && stampSchema(description, findSource));
}

const measuredBy = (release: string) => () => ({ kind: "measured" as const, release });

describe("a schema with sources", () => {
	it("costs the release that it names, whatever its form and whatever was measured later", async () => {
		await release("schema-first", 0.3);
		const schema = { ...DECLARED, ignore: ["patient id"] };
		await register("visits", schema, measuredBy("schema-first"));
		await release("schema-second", 0.4);
		const { cost, card, job } = await train(1, { schema });

		expect(card).not.toContain("patient id");
		expect(cost.parts.slice(1)).toMatchObject([{ id: "schema-first", epsilon: expect.closeTo(0.3, 6) }]);
		expect(cost.epsilon).toBeGreaterThan(composeExactly(DELTA, noiseFor(0.3, 1e-7), noiseFor(1)));
		expect(card).toMatch(
			/Where the information in the schema came from:\n\n- measured with noise .*first.*: names, kinds, bounds, classes/,
		);
		expect((await exportCard(job)).data.sources).toContainEqual({
			source: { kind: "measured", release: "schema-first" },
			field: "bounds",
			columns: ["age"],
		});
	});

	it("costs nothing if it was declared, although it looks measured and the file was measured", async () => {
		await release("schema-a", 0.4);
		await register("visits", MEASURED, () => ({ kind: "declared" }));
		expect(await train(1)).toMatchObject({ epsilon: 1, cost: { parts: { length: 1 } } });
	});

	it("keeps a model's cost when its name is registered again", async () => {
		await release("schema-a", 0.4);
		await register("visits", MEASURED, measuredBy("schema-a"));
		const { job, cost } = await train(1);
		await register("visits", MEASURED, () => ({ kind: "declared" }));
		expect(await new Models({ store, budgets } as never).computeCost(job)).toEqual(cost);
	});

	it("passes them on to an edited copy, and not to a schema that a person wrote", async () => {
		await release("schema-a", 0.4);
		await register("visits", MEASURED, measuredBy("schema-a"));
		const edited = { ...schemaWith({ bounds: [0, 99], missing: 48, unreadable: "missing" }), name: "copy" };
		await register("copy", edited);
		const copy = await train(1, { set: "copy", schema: edited });
		await register("visits", DECLARED);

		expect(kindsOf(copy)).toEqual(["training", "schema"]);
		expect(copy.card).toContain("declared as public: bounds");
		expect(kindsOf(await train(1, { schema: DECLARED }))).toEqual(["training"]);
	});

	it("costs this organization the joint measurement, and not the proposer's", async () => {
		await measureJointly(2);
		const proposed = { kind: "measured", member: "Clinic A" } as const;
		await register("visits", MEASURED, ({ field }) =>
			field === "bounds" ? measuredBy("ee".repeat(16))() : proposed,
		);
		const { cost, card } = await train(1.6, { participants: 3 });

		expect(cost).toMatchObject({ status: "known", parts: [{ epsilon: 1.6 }, { epsilon: 0.6 }] });
		expect(card).toContain("measured with noise at Clinic A, according to its proposal");
	});

	it("composes the joint measurement within the limit at a member that missed its round", async () => {
		const id = "ee".repeat(16);
		const privacyParameters = { epsilon: 0.6, delta: 1e-7 };
		await recordJob(id, "query", "visits", { privacyParameters, modelConfig: { kind: "columns" } });
		await register("visits", MEASURED, measuredBy(id));
		const { job, epsilon } = await train(1.6, { participants: 3 });
		expect(epsilon).toBeGreaterThan(composeExactly(DELTA, noiseFor(0.6, 1e-7), noiseFor(1.6)));

		await models.costs.fileTrainings.recordLimit(job, { epsilon: 2, delta: DELTA });
		expect((await models.show({ job })).cost).toMatchObject({ epsilon: 2, delta: DELTA });
	});

	it("has no total if it names a release that this node lacks, or came from an unknown measurement", async () => {
		await register("visits", DECLARED, measuredBy("schema-lost"));
		expect((await train(1, { schema: DECLARED })).cost.status).toBe("unknown");
		const foreign = { ...MEASURED, name: "theirs" };
		await register("other", foreign);
		expect((await train(1, { set: "other", schema: foreign })).cost.status).toBe("unknown");
	});

	it("counts a measurement of release 0.4.0 that a person has copied", async () => {
		await release("schema-old", 0.4);
		await register("copy", MEASURED);
		expect((await train(1, { set: "copy" })).cost.parts[1]).toMatchObject({ id: "schema-old" });
	});

	it("says that epsilon does not cover the fields that were read without noise", async () => {
		await register("visits", DECLARED, ({ field }) => ({ kind: field === "bounds" ? "exact" : "declared" }));
		const { cost, job } = await train(1, { schema: DECLARED });
		const fields = "the schema's fields that were read from records without noise: bounds (age)";

		expect(cost.notProtected[0]).toBe(fields);
		const { limits, disclosure } = await exportCard(job);
		expect(limits).toContain(`Epsilon does not cover ${fields}.`);
		expect(disclosure.items[0]).toMatchObject({ what: fields, protection: "exact" });
	});
});

it.each([
	[2, 2],
	[1.7, 1.78],
])("a job of epsilon 1.78 with the limit %s states %s", async (limit, stated) => {
	const { job } = await train(1.78, { schema: DECLARED });
	await models.costs.fileTrainings.recordLimit(job, { epsilon: limit, delta: DELTA });
	expect(await models.show({ job })).toMatchObject({ epsilon: stated, cost: { parts: [{ epsilon: 1.78 }] } });
});

describe("a schema that release 0.4.0 measured", () => {
	it("counts in the list, the card and its JSON of a joint training, as approved", async () => {
		await measureJointly(2);
		const model = await train(1.6, { participants: 3 });

		expect(model).toMatchObject({ epsilon: 2, delta: DELTA, cost: { status: "known", epsilon: 2 } });
		expect(model.cost.parts).toMatchObject([{ epsilon: 1.6 }, { kind: "schema", epsilon: 0.6, delta: 1e-7 }]);
		expect(await models.list()).toMatchObject([{ epsilon: 2, cost: model.cost }]);
		expect(model.card).toMatch(
			/\| 2\.000 \|.*epsilon 0\.6 at delta 1e-7.*- the names and kinds of the columns/s,
		);
		expect(await exportCard(model.job)).toMatchObject({ privacy: [{ epsilon: 2 }], cost: model.cost });
	});

	it("is not stated at an approved total that the charges exceed", async () => {
		await measureJointly(1.65);
		const { epsilon } = await train(1.6, { participants: 3 });
		expect(epsilon).toBeGreaterThan(composeExactly(DELTA, noiseFor(0.6, 1e-7), noiseFor(1.6)));
		expect(epsilon).toBeLessThan(2);
	});

	it("counts in a later training, without the trainings between", async () => {
		await measureJointly(2);
		await train(1.6, { participants: 3 });
		const { epsilon } = await train(1.2, { participants: 3 });
		const exact = composeExactly(DELTA, noiseFor(0.6, 1e-7), noiseFor(1.2));
		expect(epsilon).toBeGreaterThan(exact);
		expect(epsilon).toBeLessThan(1.15 * exact);
	});

	it("does not count a query of columns that settled no schema", async () => {
		await measureJointly(2, {});
		expect(await train(1, { schema: DECLARED })).toMatchObject({ epsilon: 1 });
	});

	it("is the file's latest before the job", async () => {
		await release("schema-first", 0.3);
		await release("schema-second", 0.4);
		const { job } = await train(1);
		await release("schema-third", 0.5);

		const restarted = new Models({ store, budgets } as never);
		expect((await restarted.computeCost(job))?.parts[1]).toMatchObject({
			id: "schema-second",
			epsilon: expect.closeTo(0.4, 6),
			delta: 1e-7,
		});
	});

	it.each([
		["under its first name", "other", MEASURED],
		["renamed, on the same records", "copy", { ...MEASURED, name: "copy" }],
	])("counts in a copy %s", async (_, set, schema) => {
		await release("schema-a", 0.4);
		expect(kindsOf(await train(1, { set, schema }))).toEqual(["training", "schema"]);
	});

	it("does not count in a schema that a person wrote", async () => {
		await release("schema-a", 0.4);
		const model = await train(1, { schema: DECLARED });
		expect(model.epsilon).toBe(1);
		expect(model.cost.notProtected[0]).toContain("treats as public");
	});

	it("makes the total unknown at a node that did not measure it", async () => {
		const model = await train(1, { participants: 3 });
		expect(model.cost).toMatchObject({ status: "unknown", parts: [{}, { kind: "schema", gap: "unknown" }] });
		expect(model.epsilon).toBeUndefined();
	});

	it("gives no total per person if it was measured per record", async () => {
		await release("schema-a", 0.4, { privacyUnit: "record" });
		const privacy = { unit: "person", rowsPerPerson: 1 };
		const { cost } = await train(1, { schema: { ...MEASURED, person: "patient" }, privacy });
		expect(cost).toMatchObject({ status: "unknown", parts: [{}, { gap: "other_unit" }] });
	});

	it("is added to a training whose charges the ledger lacks", async () => {
		await measureJointly(2);
		const { cost } = await train(1.6, { participants: 3, isCharged: false });
		expect(cost.counted).toEqual({ epsilon: 2.2, delta: 1.1e-6, method: "sum" });
	});
});

describe("a training on a file", () => {
	const OF_0_4_0 =
		'Trained by althing train for epsilon 2 per person at delta 0.000001 in all; the table below has the training\'s part. Kinds, bounds, categories and classes were measured with differential privacy for epsilon 0.46, except those that the operator declared as public. Counting the persons took epsilon 0.04. The median number of rows per person took epsilon 0.05. The total composes these parts, so it can be below their sum. Dataset "visits"';

	it("has its counts and its total", async () => {
		await release("schema-a", 0.46);
		const terms = { epsilon: 2, delta: DELTA, sizeEpsilon: 0.04 };
		await models.costs.fileTrainings.record({ dataset: "visits", description: "Mine", terms });
		const model = await train(1.7, { description: "Mine" });
		expect(model.epsilon).toBe(2);
		expect(model.cost.parts[2]).toEqual({ kind: "count", epsilon: 0.04, delta: 0 });
		expect(model.cost.notProtected).toContain("whether any label is missing");
	});

	it("protects whether a label is missing, unless an earlier release measured its schema", async () => {
		await release("schema-a", 0.46, { hidesMissingLabels: true });
		await register("visits", MEASURED, measuredBy("schema-a"));

		const { notProtected } = (await train(1.7)).cost;
		expect(notProtected).toContain("the fact that the command accepted the file");
		expect(notProtected).not.toContain("whether any label is missing");
	});

	it("has them if release 0.4.0 stored it", async () => {
		await release("schema-a", 0.46);
		const model = await train(1.65, { description: OF_0_4_0 });
		expect(model.epsilon).toBe(2);
		expect(model.cost.parts.slice(2)).toMatchObject([{ epsilon: 0.04 }, { epsilon: 0.05 }]);
	});

	it("is not what another member's description claims", async () => {
		const model = await train(3, { schema: DECLARED, description: OF_0_4_0, participants: 3 });
		expect(model).toMatchObject({ epsilon: 3, cost: { parts: { length: 1 } } });
	});
});

describe("a starting model", () => {
	it("counts with its ancestors, and their shared measurement once", async () => {
		await release("schema-a", 0.5);
		const first = await train(1);
		const second = await train(1, { start: first.hash });
		const third = await train(1, { start: second.hash });

		expect(kindsOf(third)).toEqual(["training", "schema", "starting_model", "starting_model"]);
		const exact = composeExactly(DELTA, noiseFor(0.5, 1e-7), noiseFor(1), noiseFor(1), noiseFor(1));
		expect(third.epsilon).toBeGreaterThan(exact);
		expect(third.epsilon).toBeLessThan(1.15 * exact);
	});

	it("counts if it is of other records, or of a round that is no longer stored", async () => {
		const first = await train(2, { set: "other", schema: DECLARED, rounds: 3 });
		await store.audit.append({ type: "data.removed", dataset: "other", facts: {} });
		const second = await train(1, { schema: DECLARED, start: first.hashes[0]! });
		expect(second.cost.parts[1]).toEqual({ kind: "starting_model", id: first.job, epsilon: 2, delta: DELTA });
		expect(second.epsilon).toBeGreaterThan(composeExactly(DELTA, noiseFor(2), noiseFor(1)));
	});

	it("without noise leaves its descendants without a guarantee", async () => {
		const exact = await train(0, { schema: DECLARED });
		const child = await train(1, { schema: DECLARED, start: exact.hash });
		const { cost, epsilon, card, job } = await train(1, { schema: DECLARED, start: child.hash });

		expect(exact.cost.status).toBe("not_private");
		expect([cost.status, epsilon]).toEqual(["unbounded", undefined]);
		expect(card).toContain(
			"Total: no guarantee, because a component was trained without differential privacy",
		);
		expect((await exportCard(job)).privacy).toEqual([]);
	});

	it("from elsewhere makes the total unknown", async () => {
		const model = modelOf((await train(1, { schema: DECLARED })).spec);
		const parameters = initialParameters(model, new Uint8Array(32)).fill(-1);
		const path = join(directory, "model.onnx");
		await writeFile(path, exportOnnx({ model, parameters }));
		const { hash } = await models.import({ path });

		const { cost, epsilon, card } = await train(1, { schema: DECLARED, start: hash });
		expect(epsilon).toBeUndefined();
		expect(cost).toMatchObject({ status: "unknown", counted: { epsilon: 1 }, parts: [{}, { id: hash }] });
		expect(card).toMatch(/Total: unknown.*No epsilon can be stated/s);
		expect(card).not.toContain("trained without differential privacy");
	});
});

describe("a tuning", () => {
	const tuned = (clippingNorm: number, more: object = {}) => ({
		candidates: [{ clippingNorm: 0.3 }, { clippingNorm: 3 }],
		outcome: { state: "done", chosen: { settings: { clippingNorm } } },
		...more,
	});
	const job = { schema: DECLARED, privacy: { clippingNorm: 0.3 } };

	it("counts in a job on the same records that has its choice", async () => {
		await release("tuning-a", 2, tuned(0.3), "copy");
		const model = await train(1, job);
		expect(model.cost.parts[1]).toMatchObject({ kind: "tuning", id: "tuning-a", epsilon: 2 });
		expect(model.epsilon).toBeGreaterThan(composeExactly(DELTA, noiseFor(2), noiseFor(1)));
	});

	it.each([
		["chose another value", tuned(3), "visits"],
		["read other records", tuned(0.3), "other"],
		["has not revealed its choice", tuned(0.3, { hiddenUntil: "2999-01-01T00:00:00.000Z" }), "visits"],
	])("does not count if it %s", async (_, parameters, dataset) => {
		await release("tuning-a", 2, parameters, dataset);
		expect(kindsOf(await train(1, job))).toEqual(["training"]);
	});
});
