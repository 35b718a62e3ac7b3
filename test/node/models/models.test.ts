import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { Role } from "#node/api/common.ts";
import type { JobState } from "#node/api/jobs/jobs.ts";
import { defaultFormatOf } from "#node/cli/models/modelExport.ts";
import { hashesOf } from "#node/models/exportedFiles.ts";
import { Models } from "#node/models/models.ts";
import type { FinishedRound } from "#node/models/recordedModels.ts";
import { StartingModels } from "#node/models/startingModels.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { prepare } from "#src/data/schema.ts";
import type { StartingModel } from "#src/jobs/traits.ts";
import { importLayersModel } from "#src/learning/formats/layersModelImport.ts";
import { importOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { importSafetensors } from "#src/learning/formats/safetensors.ts";
import { initialParameters, parameterCount, parametersHash } from "#src/learning/model.ts";
import { initialOptimizerState } from "#src/learning/optimizer.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { checkJobSpec, type ResolvedJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { encodeLocalState } from "#src/techniques/training/local/localState.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { sampleSize } from "../../sampleSize.ts";

const key = new Uint8Array(32).fill(5);
const jobId = "5b".repeat(32);
const otherJobId = `5b5b5b${"0c".repeat(29)}`;
const resultHash = "ab".repeat(32);

const classes = specOf({
	model: { kind: "softmax_regression" },
	description: {
		name: "beans",
		label: { kind: "class", column: "kind", classes: ["black", "white", "red"] },
		features: {
			count: 2,
			bounds: [
				[0, 10],
				[-5, 5],
			],
			scale: "symmetric",
		},
	},
	privacy: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-5, clippingNorm: 1, samplingRate: 0.1 },
});
const binary = specOf({
	model: { kind: "logistic_regression" },
	description: {
		name: "two",
		label: { kind: "class", column: "kind", classes: ["no", "yes"] },
		features: { count: 1, bounds: [0, 1], scale: "unit" },
	},
});
const values = specOf({
	model: { kind: "linear_regression" },
	description: {
		name: "prices",
		label: { kind: "number", column: "price", bounds: [100, 300] },
		features: { count: 1, bounds: [0, 4], scale: "symmetric" },
	},
});

function specOf(parts: { model: unknown; description: unknown; privacy?: unknown }): ResolvedJobSpec {
	return resolveJobSpec(
		checkJobSpec({
			name: "count-beans",
			technique: "federated_learning",
			data: { set: "beans", description: parts.description },
			model: parts.model,
			training: { algorithm: "fedsgd", rounds: 20, expectedBatch: 30 },
			privacy: parts.privacy ?? { mechanism: "none" },
		}),
	);
}

function parametersOf(spec: ResolvedJobSpec, fill: number): Float32Array {
	return initialParameters(modelOf(spec), new Uint8Array(32).fill(fill));
}

function stateOf(spec: ResolvedJobSpec, fill: number): Uint8Array {
	const parameters = parametersOf(spec, fill);
	const optimizer = initialOptimizerState({ learningRate: 1, momentum: 0 }, parameters.length);
	return encodeGlobalState({ parameters, optimizer });
}

/** What the worker pool does in the node. */
async function predict(
	spec: ResolvedJobSpec,
	parameters: Float32Array,
	features: Float32Array,
	form: "predict" | "logits" = "predict",
): Promise<Float32Array> {
	const model = modelOf(spec);
	const trainer = await createTrainer({ model });
	const outputs = await trainer[form](parameters, features);
	await trainer.dispose();
	return outputs;
}

let directory: string;
let store: Store;
let models: Models;
let clock = 0;
/** What the organization keeps for itself. */
let kept: Uint8Array | undefined;
const own = async () => kept;

const noTrees = { onModel: () => expect.fail("these are networks"), header: () => [] };

beforeEach(async () => {
	kept = undefined;
	directory = await mkdtemp(join(tmpdir(), "althing-models-"));
	store = await openStore({ directory, key });
	clock = Date.UTC(2026, 0, 1);
	models = new Models({ ...noTrees, store, predict, own, nowMs: () => clock++ });
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

async function finish(
	round: number,
	over: Partial<FinishedRound & { spec: typeof classes }> = {},
	fill = round,
): Promise<string> {
	const spec = over.spec ?? classes;
	const stateHash = await store.blobs.put(stateOf(spec, fill));
	await models.record({
		jobId,
		name: "count-beans",
		spec,
		round,
		stateHash,
		resultHash,
		metrics: { loss: 0.5, accuracy: 0.75 },
		federation: "growers",
		participants: 5,
		backend: "onnxruntime-node (CPU)",
		epsilonSpent: 0.1 * (round + 1),
		delta: 1e-5,
		...over,
	});
	return stateHash;
}

async function refusal(
	promise: Promise<unknown>,
): Promise<{ code: string; message: string; facts: unknown }> {
	return await promise.then(
		() => expect.fail("was not refused"),
		(error) => error,
	);
}

test("a model whose hash is known is recorded without reading its state", async () => {
	const modelHash = new Uint8Array(32).fill(7);
	store.blobs.get = () => expect.fail("the state was read");
	await finish(0, { modelHash });
	expect(await models.list()).toMatchObject([{ hash: toHex(modelHash) }]);
	await expect(finish(1, { modelHash, stateHash: "00".repeat(32) })).rejects.toThrow("the state was read");
});

test("checkpoints outlive later rounds and a restart, with the evaluation that followed them", async () => {
	const spec = { ...classes, training: { ...classes.training, keep: { every: 2 } } };
	// This node misses the model of round 4.
	for (const round of [0, 1, 2, 4, 5]) await finish(round, { spec, metrics: { loss: round / 2 } });
	models = new Models({ ...noTrees, store, predict, own });
	for (const round of [6, 7, 8]) await finish(round, { spec, metrics: { loss: round / 2 } });

	const { checkpoints = [] } = await models.show({ job: jobId });
	expect(checkpoints.map(({ round, evaluationLoss }) => [round, evaluationLoss])).toEqual([
		[2, 1],
		[6, 3],
		[8, 4],
		[9, undefined],
	]);
	expect(await models.show({ job: `${jobId}-r2` })).toMatchObject({ round: 2, epsilon: 0.2 });
	const [file] = await models.artifacts({ model: checkpoints[0]!.id, format: "safetensors" });
	expect(importSafetensors(file!.bytes).parameters).toEqual(parametersOf(spec, 1));
	await expect(models.show({ job: `${jobId}-r4` })).rejects.toThrow("This node missed that round");
	await expect(models.show({ job: `${jobId}-best` })).rejects.toThrow("keeps no best model");
});

test("an uncertified round is never released, and gives way to the certified one", async () => {
	const certified = [await finish(17), await finish(18)];
	const uncertified = await finish(19, { isUncertified: true });
	expect((await models.show({ job: jobId })).card).toContain("before the participants had certified");
	expect(await models.releasedJobs()).toEqual([]);
	for (const state of certified) expect(await store.blobs.has(state)).toBe(true);

	await finish(18);
	await finish(19, {}, 99);
	const { card, hash } = await models.show({ job: jobId });
	expect(hash).toBe(toHex(parametersHash(modelOf(classes), parametersOf(classes, 99))));
	expect(card).not.toContain("before the participants had certified");
	expect(await models.releasedJobs()).toEqual([jobId]);
	expect(await Promise.all([...certified, uncertified].map((state) => store.blobs.has(state)))).toEqual([
		false,
		true,
		false,
	]);
});

test("the card of an earlier version's model says so, and has the statement that was approved", async () => {
	const now = stateDisclosure(classes, { nameOf: (peer) => peer });
	const disclosure = { ...now, items: [{ ...now.items[0]!, what: "the approved wording" }] };
	const job = async () => ({ state: "completed" as const, rounds: 3, disclosure });
	const entries = { "job.proposed": { index: 1 }, "node.started": { facts: { software: "althing 0.4.0" } } };
	const latest = async (_: number, { types }: { types: [keyof typeof entries] }) =>
		[entries[types[0]] ?? []].flat();
	vi.spyOn(store.audit, "latest").mockImplementation(latest as never);
	models = new Models({ ...noTrees, store, predict, own, job });
	await finish(2);

	const { card } = await models.show({ job: jobId });
	expect(card).toMatch(/the approved wording/i);
	expect(card).toMatch(/## Summary\s+.*computed by Althing 0.4.0/);

	// A node that has left its federation no longer knows the job.
	models = new Models({ ...noTrees, store, predict, own });
	expect((await models.show({ job: jobId })).card).toContain("computed by Althing 0.4.0");
	expect((await models.progress({ job: jobId })).versionWarning).toContain("computed by Althing 0.4.0");
});

test("a model warns of its unfinished job, also as a starting model, and has no empty metrics table", async () => {
	let state: JobState = "failed";
	models = new Models({ ...noTrees, store, predict, own, job: async () => ({ state, rounds: 20 }) });
	await finish(2, { metrics: {} });
	const { unfinishedWarning, card, hash } = await models.show({ job: jobId });
	const startWarnings = () => models.starting.warnings({ hash } as StartingModel, classes.data.description);
	expect(unfinishedWarning).toBe("The job is failed, so this is its model after 3 of 20 rounds.");
	expect(await models.progress({ job: jobId.slice(0, 8) })).toMatchObject({ job: jobId, unfinishedWarning });
	expect(await startWarnings()).toEqual([expect.stringContaining(unfinishedWarning!)]);
	expect(card).toContain(
		"## Metrics\n\nThis model has no metrics, because its job has not completed all rounds.\n\n##",
	);

	state = "completed";
	expect(await models.show({ job: jobId })).not.toHaveProperty("unfinishedWarning");
	expect(await models.progress({ job: jobId })).toEqual({ id: expect.any(String), job: jobId });
	expect(await startWarnings()).toEqual([]);
});

test("a stopped job's cost is that of its latest model, even if its history lacks the last round", async () => {
	await finish(4);
	const costAfter = async (round: number, isRunning: boolean) =>
		await models.computeCost(jobId, { round, epsilonSpent: 0.1 * (round + 1), isRunning });
	expect(await costAfter(3, false)).toMatchObject({ epsilon: 0.5 });
	// A running job may have finished a round since its history was read.
	expect(await costAfter(3, true)).toMatchObject({ epsilon: 0.4 });
	expect(await costAfter(7, false)).toMatchObject({ epsilon: 0.8 });
});

test("an export has the federation's signature, though the last one came before it", {
	tags: "core",
}, async () => {
	const signatures: { statement: string; signature: string; publicKey: string }[] = [];
	models = new Models({ ...noTrees, store, predict, own, signature: async () => signatures[0] });
	await finish(19);
	const exported = async () => {
		const { id } = await models.show({ job: jobId });
		return (await models.artifacts({ model: id, format: "onnx" })).map(({ name }) => name);
	};
	expect(await exported()).not.toContain("signed.txt");
	signatures.push({ statement: "signed", signature: "00".repeat(64), publicKey: "58".padEnd(64, "6") });
	expect(await exported()).toContain("signed.txt");
});

test("a listed card keeps its bytes after the model is signed", async () => {
	const signatures: { statement: string; signature: string; publicKey: string }[] = [];
	models = new Models({ ...noTrees, store, predict, own, signature: async () => signatures[0] });
	await finish(19);
	const fetchHashes = async (sha256?: string) => {
		const { id } = await models.show({ job: jobId });
		return hashesOf(await models.artifacts({ model: id, format: "onnx", sha256 }));
	};
	const unsigned = await fetchHashes();
	signatures.push({ statement: "signed", signature: "00".repeat(64), publicKey: "58".padEnd(64, "6") });
	expect((await fetchHashes())["model-card.json"]).not.toBe(unsigned["model-card.json"]);
	expect(await fetchHashes(unsigned["model-card.json"])).toEqual(unsigned);
});

describe("the export of a running job's model", () => {
	let rounds: number;
	const list = async () => {
		const { id } = await models.show({ job: jobId });
		return { id, hashes: await download(id) };
	};
	const download = async (model: string) => hashesOf(await models.artifacts({ model, format: "onnx" }));

	beforeEach(async () => {
		// The card says in how many of the rounds so far a member took part, so it changes as the job advances.
		const member = { peer: "north", organization: "North", extent: "part", rounds: 2 } as const;
		const job = async () => {
			const coverage = { members: [member], rounds: rounds++, summary: "", warnings: [] };
			return { state: "running" as const, rounds: 20, coverage };
		};
		rounds = 3;
		models = new Models({ ...noTrees, store, predict, own, job });
		await finish(2);
	});

	test("keeps its files while another client exports a later round", async () => {
		const first = await list();
		await finish(3);
		const second = await list();

		expect(second.id).not.toBe(first.id);
		expect(await download(first.id)).toEqual(first.hashes);
		expect(await download(second.id)).toEqual(second.hashes);
	});

	test("has the same files for two clients that list them at once", async () => {
		const { id } = await models.show({ job: jobId });
		const listed = await Promise.all([download(id), download(id)]);
		expect(listed).toEqual([await download(id), await download(id)]);
	});

	test("is written again ten minutes after its last use", async () => {
		vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
		onTestFinished(() => void vi.useRealTimers());
		const first = await list();
		await finish(3);
		await list();
		vi.advanceTimersByTime(9 * 60_000);
		await models.show({ job: first.id });
		vi.advanceTimersByTime(60_000);

		const again = await download(first.id);
		expect(again["model.onnx"]).toBe(first.hashes["model.onnx"]);
		expect(again["model-card.md"]).not.toBe(first.hashes["model-card.md"]);
	});
});

describe("recording", () => {
	test("a job has one current model; its state and the one before are kept, older ones go", async () => {
		const hashes = [];
		for (const round of [0, 1, 2, 3]) hashes.push(await finish(round));
		const [summary, ...others] = await models.list();
		expect(others).toEqual([]);
		const model = modelOf(classes);
		expect(summary).toEqual({
			cost: expect.objectContaining({ status: "known", epsilon: 0.4, delta: 1e-5 }),
			evaluatedRounds: 3,
			id: `${jobId.slice(0, 12)}-r4`,
			job: jobId,
			name: "count-beans",
			round: 4,
			unit: "record",
			parameterCount: 9,
			hash: toHex(parametersHash(model, initialParameters(model, new Uint8Array(32).fill(3)))),
			createdAt: "2026-01-01T00:00:00.003Z",
			evaluationLoss: 0.5,
			accuracy: 0.75,
			epsilon: 0.4,
			delta: 1e-5,
		});
		expect(await Promise.all(hashes.map((hash) => store.blobs.has(hash)))).toEqual([
			false,
			false,
			true,
			true,
		]);
	});

	test("a state that returns unchanged is not deleted as an old one", async () => {
		await finish(0, {}, 7);
		await finish(1, {}, 8);
		const current = await finish(2, {}, 7);
		expect(await store.blobs.has(current)).toBe(true);
		expect((await models.show({ job: jobId })).round).toBe(3);
	});

	test("a model stays for its job when another that began alike, and has the same states, goes on", async () => {
		const model = await finish(0);
		await store.close();
		store = await openStore({ directory, key });
		models = new Models({ ...noTrees, store, predict, own, nowMs: () => clock++ });
		const later = { jobId: "cd".repeat(32) };
		const [, second] = [await finish(0, later), await finish(1, later), await finish(2, later)];
		expect(await store.blobs.has(model)).toBe(true);
		await finish(3, later);
		expect(await store.blobs.has(second)).toBe(false);
		expect((await models.parameters(jobId)).length).toBeGreaterThan(0);
	});

	test("the model outlives a restart; rounds reported again change nothing", async () => {
		await finish(0);
		await finish(1);
		const before = await models.show({ job: jobId });
		await store.close();
		store = await openStore({ directory, key });
		models = new Models({ ...noTrees, store, predict, own, nowMs: () => clock++ });
		await finish(0);
		await finish(1);
		expect(await models.show({ job: jobId })).toEqual(before);
	});

	test("two states of one round are refused aloud, and the first stays", async () => {
		const first = await finish(0, {}, 1);
		const refused = await refusal(finish(0, {}, 2));
		expect(refused).toMatchObject({ code: "model.conflicting_round", facts: { job: jobId, round: 0 } });
		expect((await store.models.get(jobId))?.parametersHash).toBe(first);
	});

	test("a state that is not there, or of another model, is refused and leaves nothing behind", async () => {
		const missing = "00".repeat(32);
		expect((await refusal(finish(0, { stateHash: missing }))).code).toBe("model.missing_state");
		const foreign = await store.blobs.put(stateOf(binary, 1));
		expect((await refusal(finish(0, { stateHash: foreign }))).code).toBe("training.bad_state");
		expect(await models.list()).toEqual([]);
	});

	test("a round without an evaluation keeps the latest one, and the card says which model it measured", async () => {
		await finish(0);
		await finish(4, { metrics: { loss: 0.3 } });
		await finish(5, { metrics: {} });
		const { evaluationLoss, accuracy, card } = await models.show({ job: jobId });
		expect({ evaluationLoss, accuracy }).toEqual({ evaluationLoss: 0.3, accuracy: undefined });
		expect(card).toContain("after 4 rounds");
	});
});

describe("finding", () => {
	beforeEach(async () => {
		await finish(0);
		await finish(0, { jobId: otherJobId });
	});

	test.each([
		["the job's id", jobId],
		["an unambiguous prefix", jobId.slice(0, 8)],
		["the model's id", `${jobId.slice(0, 12)}-r1`],
	])("by %s", async (_, name) => {
		expect((await models.show({ job: name })).job).toBe(jobId);
		expect((await models.artifacts({ model: name, format: "onnx" }))[0]?.name).toBe("model.onnx");
	});

	test.each([
		["an unknown job", "ffff"],
		["a prefix of two jobs", "5b5b5b"],
		["too short a prefix", "5b"],
		["a model that a newer one replaced", `${jobId.slice(0, 12)}-r0`],
		["nothing", ""],
	])("%s is not found", async (_, name) => {
		for (const ask of [
			() => models.show({ job: name }),
			() => models.artifacts({ model: name, format: "tfjs" }),
			() => models.predict({ job: name, rows: [[1, 1]] }),
		]) {
			expect((await refusal(ask())).code).toBe("model.not_found");
		}
	});

	test("many values far outside the model's range stop a prediction, and one unusual row does not", async () => {
		await finish(0);
		const far = Array.from({ length: 5 }, (_, i) => [100 + i, 0]);
		expect(await refusal(models.predict({ job: jobId, rows: far }))).toMatchObject({
			code: "data.unlikely_values",
			message: expect.stringContaining("set accept to true"),
		});
		expect((await models.predict({ job: jobId, rows: far, accept: true })).outputs).toHaveLength(5);

		for (const usual of [0, 1, 4]) {
			const rows = [far[0]!, ...Array(usual).fill([5, 0])];
			expect((await models.predict({ job: jobId, rows })).inputWarning).toContain(`1 of ${rows.length}`);
		}
	});

	test("the newest model is listed first", async () => {
		await finish(1);
		expect((await models.list()).map(({ job }) => job)).toEqual([jobId, otherJobId]);
	});
});

describe("files", () => {
	const full = { records: 900, accuracy: 0.7, accuracyLow: 0.66, accuracyHigh: 0.74, baselineAccuracy: 0.4 };
	const curve = { bin0Predicted: 0.5, bin0Rate: 0.6, bin0RateLow: 0.5, bin0RateHigh: 0.7 };
	const textOf = async (name: string) => {
		const files = await models.artifacts({ model: jobId, format: "onnx" });
		return new TextDecoder().decode(files.find((file) => file.name === name)?.bytes);
	};

	test("a network's card shows full metrics beside their baselines, with its curves and effects", async () => {
		const spec = { ...classes, training: { ...classes.training, finalEvaluationShare: 0.8 } };
		await finish(19, { spec });
		await finish(20, { spec, metrics: { ...full, ...curve } }, 19);
		const card = await textOf("model-card.md");
		expect(card).toContain("| Accuracy | 70.0 % (66.0 to 74.0 %) | 40.0 %, the majority class |");
		expect(card).toContain("cover the privacy noise and the sampling error of about 900 test records");
		for (const name of ["quality.svg", "importances.svg", "curves.svg"]) {
			expect(card).toContain(`](${name})`);
			expect(await textOf(name)).toMatch(/^<svg/);
		}
		expect(await textOf("model-card.json")).not.toContain("<svg");
	});

	test("a network whose outputs are not finite is exported without effects", async () => {
		await finish(0);
		models = new Models({
			...noTrees,
			store,
			own,
			predict: async (...given) => (await predict(...given)).fill(Number.NaN),
		});
		expect(await textOf("model-card.md")).toContain(
			"not plotted, because the model's outputs are not finite",
		);
	});

	test("each format reads back as the model, with a card that names its hashes", async () => {
		await finish(0);
		const model = modelOf(classes);
		const trained = { model, parameters: initialParameters(model, new Uint8Array(32).fill(0)) };
		const text = (bytes: Uint8Array | undefined) => new TextDecoder().decode(bytes);
		const readers = {
			onnx: (files: Uint8Array[]) => importOnnx(files[0] as Uint8Array),
			safetensors: (files: Uint8Array[]) => importSafetensors(files[0] as Uint8Array),
			tfjs: (files: Uint8Array[]) =>
				importLayersModel({ modelJson: text(files[0]), weights: files[1] as Uint8Array }),
		};
		for (const format of ["onnx", "safetensors", "tfjs"] as const) {
			const artifacts = await models.artifacts({ model: jobId, format });
			expect(readers[format](artifacts.map(({ bytes }) => bytes))).toEqual(trained);
			const cards = artifacts.filter(({ name }) => name.startsWith("model-card."));
			expect(cards.map(({ name }) => name)).toEqual(["model-card.md", "model-card.json"]);
			const { files, hashes } = JSON.parse(text(cards[1]?.bytes));
			const expected = artifacts.slice(0, -2).map(({ name, bytes }) => [name, toHex(sha256(bytes))]);
			expect(files).toEqual(Object.fromEntries(expected));
			expect(hashes.parameters).toBe(toHex(parametersHash(model, trained.parameters)));
		}
	});

	test("files already named stay to be fetched while the job goes on", async () => {
		await finish(0);
		const { id } = await models.show({ job: jobId });
		const named = await models.artifacts({ model: id, format: "tfjs" });
		await finish(1);
		expect(await models.artifacts({ model: id, format: "tfjs" })).toBe(named);

		await finish(2);
		await finish(3);
		await models.artifacts({ model: jobId, format: "onnx" });
		expect((await models.artifacts({ model: id, format: "tfjs" }))[1]).toEqual(named[1]);
		const unseen = { model: id.replace(/r1$/, "r2"), format: "onnx" } as const;
		expect((await refusal(models.artifacts(unseen))).code).toBe("model.not_found");
	});

	test.each(["tfjs", "onnx"] as const)(
		"no shown model or export stays in memory after its job's removal, if %s is asked for",
		async (format) => {
			await finish(0);
			await finish(0, { jobId: otherJobId }, 9);
			const other = await models.show({ job: otherJobId });
			const { id } = await models.show({ job: jobId });
			await models.artifacts({ model: id, format: "tfjs" });
			await finish(1);
			await finish(1, { jobId: otherJobId }, 10);

			// Without the removal's mark, which would refuse the request, whatever the node still holds is served.
			await models.stored.forgetJob(jobId);
			expect((await refusal(models.artifacts({ model: id, format }))).code).toBe("model.not_found");
			expect((await models.show({ job: other.id })).hash).toBe(other.hash);
		},
	);

	test("a state that is lost or not finite is an error, not a file", async () => {
		const stateHash = await finish(0);
		const model = modelOf(classes);
		const parameters = new Float32Array(parameterCount(model)).fill(Number.NaN);
		const optimizer = initialOptimizerState({ learningRate: 1, momentum: 0 }, parameters.length);
		const broken = await store.blobs.put(encodeGlobalState({ parameters, optimizer }));
		await finish(1, { stateHash: broken });
		expect((await refusal(models.artifacts({ model: jobId, format: "onnx" }))).code).toBe(
			"learning.not_finite",
		);
		await store.blobs.delete(broken);
		expect((await refusal(models.artifacts({ model: jobId, format: "onnx" }))).code).toBe(
			"model.missing_state",
		);
		expect(await store.blobs.has(stateHash)).toBe(true);
	});

	test("a state that the disk has lost is none that the federation could sign, until it is back", async () => {
		expect(await models.released(jobId)).toBeUndefined();
		const stateHash = await finish(19);
		await store.blobs.delete(stateHash);
		expect(await models.released(jobId)).toBeUndefined();
		await finish(19);
		expect(await models.released(jobId)).toMatchObject({ jobId, rounds: 20, name: "count-beans" });
	});

	test("a state that the disk has lost comes from the job that still holds it", async () => {
		const state = stateOf(classes, 0);
		const stateHash = await finish(0);
		const held = (hash: string) => (hash === stateHash ? state : undefined);
		const before = await models.artifacts({ model: jobId, format: "onnx" });
		await store.blobs.delete(stateHash);
		const again = new Models({ ...noTrees, store, predict, own, held });
		expect(await again.artifacts({ model: jobId, format: "onnx" })).toEqual(before);
		expect(await store.blobs.has(stateHash)).toBe(true);
	});
});

describe("the card", () => {
	test("with privacy: what was spent, whose noise it rests on, how inputs are scaled", async () => {
		await finish(1);
		const { card, architecture, formats } = await models.show({ job: jobId });
		expect(architecture).toEqual({ kind: "softmax_regression" });
		expect(formats).toEqual(["onnx", "tfjs", "safetensors"]);
		for (const part of [
			"| Rounds | 2 of 20 |",
			"growers (5 members)",
			"| one record added or removed | 0.2000 | 1.00e-5 |",
			"add the noise jointly",
			"A person with several records",
			"column 2 clamped to \\[-5, 5\\], scaled to \\[-1, 1\\]",
			"black, white, red",
		]) {
			expect(card).toContain(part);
		}
	});

	test("without privacy it says so and claims none", async () => {
		await finish(0, { spec: values, metrics: {} });
		const { card } = await models.show({ job: jobId });
		expect(card).toContain("## Privacy spent\n\nThis model has no privacy guarantee");
		expect(card).toContain("may reveal records");
		expect(card).toContain("contain no noise");
		expect(card).toMatch(/## What the training revealed\n[^#]*global model.*exact, no differential privacy/);
		expect(card).not.toContain("stated epsilon");
	});
});

describe("the organization's own model", () => {
	const ditto: ResolvedJobSpec = {
		...classes,
		personalization: { method: "ditto", weight: 0.1, epochs: 1 },
	};
	const evaluation = {
		rounds: 1,
		records: 40,
		personal: { loss: 0.25, accuracy: 0.9 },
		common: { loss: 0.5, accuracy: 0.75 },
	};

	const as = (role: Role) => ({ caller: { role } });
	const admin = as("admin");
	const scientist = as("data_scientist");

	test("is exported and predicts by itself, and its card says that epsilon does not cover this model", async () => {
		const parameters = parametersOf(classes, 9);
		kept = encodeLocalState({ parameters, evaluation });
		await finish(0, { spec: ditto });
		const { id, personal, card } = await models.show({ job: jobId }, admin);
		expect(personal).toEqual({
			id: `${id}-personal`,
			...evaluation,
			measured: { personal: evaluation.personal, common: evaluation.common },
		});
		expect(card).not.toContain("one organization's personal model");
		const [file, , text] = await models.artifacts({ model: `${id}-personal`, format: "safetensors" }, admin);
		expect(importSafetensors(file!.bytes).parameters).toEqual(parameters);
		expect(new TextDecoder().decode(text!.bytes)).toContain("epsilon does not cover this model");
		const [common] = await models.artifacts({ model: id, format: "safetensors" });
		expect(importSafetensors(common!.bytes).parameters).toEqual(parametersOf(classes, 0));
		const rows = [[5, 0]];
		const { outputs } = await models.predict({ job: jobId, rows, personal: true }, admin);
		expect(outputs.flat()).toEqual([...(await predict(classes, parameters, new Float32Array(2)))]);
	});

	test("is exact on its card, whose figures of held-out records a data scientist does not get", async () => {
		kept = encodeLocalState({ parameters: parametersOf(classes, 9), evaluation });
		await finish(0, { spec: { ...ditto, privacy: { mechanism: "none" } } });
		const { id } = await models.show({ job: jobId });
		const cardFor = async (role: "admin" | "data_scientist") => {
			const asked = { model: `${id}-personal`, format: "safetensors" } as const;
			const json = (await models.artifacts(asked, { caller: { role } })).at(-1);
			return JSON.parse(new TextDecoder().decode(json!.bytes));
		};
		const whole = await cardFor("admin");
		expect(whole.metrics).toMatchObject({ "own held-out records": 40 });
		expect((await cardFor("data_scientist")).metrics).toEqual({});
		expect(await cardFor("admin")).toEqual(whole);
		expect(whole.disclosure.items[0]).toMatchObject({ id: "personal_model", protection: "exact" });
		expect(whole.disclosure.summary).toMatch(/^exact, no differential privacy: this personal model/);
	});

	test("is the common one with own layers, or the one of the cluster that was chosen here", async () => {
		const hidden: ResolvedJobSpec = {
			...classes,
			model: { kind: "multilayer_perceptron", hidden: [2], activation: "tanh" },
			training: { ...classes.training, algorithm: "fedavg" },
			privacy: { mechanism: "none" },
		};
		const spec: ResolvedJobSpec = { ...hidden, personalization: { method: "fedper", ownLayers: 1 } };
		const own = parametersOf(hidden, 9);
		kept = encodeLocalState({ parameters: own });
		await finish(0, { spec });
		const [file] = await models.artifacts({ model: `${jobId}-personal`, format: "safetensors" });
		const merged = importSafetensors(file!.bytes).parameters;
		expect(merged.subarray(0, 6)).toEqual(parametersOf(hidden, 0).subarray(0, 6));
		expect(merged.subarray(6)).toEqual(own.subarray(6));

		const clustered: ResolvedJobSpec = {
			...classes,
			privacy: { mechanism: "none" },
			personalization: { method: "clustered", clusters: 2 },
		};
		const both = Float32Array.of(...parametersOf(classes, 1), ...parametersOf(classes, 2));
		const optimizer = initialOptimizerState({ learningRate: 1, momentum: 0 }, both.length);
		const stateHash = await store.blobs.put(encodeGlobalState({ parameters: both, optimizer }));
		kept = encodeLocalState({ cluster: 1 });
		await finish(0, { spec: clustered, jobId: otherJobId, stateHash });
		const [second] = await models.artifacts({ model: `${otherJobId}-personal`, format: "safetensors" });
		expect(importSafetensors(second!.bytes).parameters).toEqual(parametersOf(classes, 2));
		const refused = await refusal(models.artifacts({ model: otherJobId, format: "onnx" }));
		expect(refused).toMatchObject({ code: "model.clustered" });
	});

	test("of a private job is refused to a data scientist", { tags: "core" }, async () => {
		await finish(0, { spec: ditto });
		const { id } = await models.show({ job: jobId });
		const asked = { model: `${id}-personal`, format: "safetensors" } as const;
		const refused = { code: "job.not_disclosed", message: expect.stringContaining("Ask an administrator") };
		// The refusal does not show whether the model exists.
		kept = undefined;
		expect(await refusal(models.artifacts(asked, scientist))).toMatchObject(refused);

		kept = encodeLocalState({ parameters: parametersOf(classes, 9), evaluation });
		// This export stays in the cache.
		await models.artifacts(asked, admin);
		expect(await refusal(models.artifacts(asked, scientist))).toMatchObject(refused);
		expect(await refusal(models.artifacts(asked))).toMatchObject(refused);
		const predicted = models.predict({ job: jobId, rows: [[1, 1]], personal: true }, scientist);
		expect(await refusal(predicted)).toMatchObject(refused);
		expect(await models.show({ job: jobId }, scientist)).not.toHaveProperty("personal");
	});

	test("of a job without noise is shown to a data scientist, but not its evaluation", {
		tags: "core",
	}, async () => {
		kept = encodeLocalState({ parameters: parametersOf(classes, 9), evaluation });
		await finish(0, { spec: { ...ditto, privacy: { mechanism: "none" } } });
		const { id, personal } = await models.show({ job: jobId }, scientist);
		expect(personal).toEqual({ id: `${id}-personal` });
		const { outputs } = await models.predict({ job: jobId, rows: [[1, 1]], personal: true }, scientist);
		expect(outputs).toHaveLength(1);
		expect(await models.predict({ job: jobId, rows: [[1, 1]] })).not.toHaveProperty("warning");
	});

	test("is recommended for predictions if the global model has untrained layers", {
		tags: "core",
	}, async () => {
		const asked = { job: jobId, rows: [[1, 1]] };
		const spec: ResolvedJobSpec = {
			...classes,
			model: { kind: "multilayer_perceptron", hidden: [2], activation: "tanh" },
			training: { ...classes.training, algorithm: "fedavg" },
			privacy: { mechanism: "none" },
			personalization: { method: "fedper", ownLayers: 1 },
		};
		await finish(0, { spec });
		expect((await models.predict(asked)).warning).toContain("--personal");
	});

	test("is refused where there is none", async () => {
		await finish(0);
		expect(await refusal(models.artifacts({ model: `${jobId}-personal`, format: "onnx" }))).toMatchObject({
			code: "model.no_personal",
			message: expect.stringContaining("does not set personalization.method"),
		});
		await finish(1, { spec: ditto });
		expect(
			await refusal(models.predict({ job: jobId, rows: [[1, 1]], personal: true }, admin)),
		).toMatchObject({
			code: "model.no_personal",
		});
	});
});

describe("predictions", () => {
	test("raw rows are clamped and scaled as the training records were", async () => {
		await finish(0);
		const rows = [
			[2.5, 5],
			[99, -99],
		];
		expect(await refusal(models.predict({ job: jobId, rows }))).toMatchObject({
			code: "data.unlikely_values",
		});
		const { outputs, classes: named } = await models.predict({ job: jobId, rows, accept: true });
		const { features } = prepare(
			{
				features: Float32Array.from(rows.flat()),
				labels: new Float32Array(2),
				rows: 2,
				columns: ["a", "b"],
				labelNames: ["red"],
			},
			classes.data.description,
		);
		expect([...features]).toEqual([-0.5, 1, 1, -1]);
		const expected = await predict(classes, parametersOf(classes, 0), features);
		expect(outputs.flat()).toEqual([...expected]);
		for (const [row, probabilities] of outputs.entries()) {
			expect(probabilities.reduce((sum, value) => sum + value)).toBeCloseTo(1, 5);
			const likeliest = probabilities.indexOf(Math.max(...probabilities));
			expect(named?.[row]).toBe(["black", "white", "red"][likeliest]);
		}
	});

	test("gaps in the rows are counted, and the card names the version that wrote it", async () => {
		const features = {
			scale: "unit",
			columns: [{ kind: "category", name: "town", values: ["east", "west"] }],
		};
		const description = { ...binary.data.description, features };
		models = new Models({ ...noTrees, store, own, predict: async () => Float32Array.of(0.25, 0.75) });
		await finish(0, { spec: { ...binary, data: { ...binary.data, description } } as typeof binary });
		expect(await models.predict({ job: jobId, rows: [["east"], ["north"]] })).toMatchObject({
			inputGaps: [{ column: "town", unknown: 1, unreadable: 0, missing: 0 }],
			inputWarning: expect.stringContaining('("town": 1 unknown)'),
		});
		expect((await models.show({ job: jobId })).card).toMatch(/\| Card generated by \| althing \d+\.\d+\.\d+/);
	});

	test("the member that lacked a column is warned when its rows have it, and the card says why", async () => {
		const features = {
			scale: "unit",
			columns: [{ kind: "category", name: "town", values: ["east", "west"] }],
		};
		const description = { ...binary.data.description, features };
		const participants = [{ peer: "full" }, { peer: "lacking", absentColumns: ["town"] }];
		const job = async () => ({ state: "completed", rounds: 1, participants }) as never;
		const openAt = (self: string) =>
			new Models({ ...noTrees, store, own, self, job, predict: async () => Float32Array.of(0.25, 0.75) });
		const warnAbout = async (town: string | null) =>
			(await models.predict({ job: jobId, rows: [[town], [null]] })).warning;

		models = openAt("lacking");
		await finish(0, { spec: { ...binary, data: { ...binary.data, description } } as typeof binary });
		expect(await warnAbout("east")).toMatch(/values in "town".*unreliable/);
		expect(await warnAbout(null)).toBeUndefined();
		expect((await models.show({ job: jobId })).card).toMatch(/lacked the column "town".*are unreliable/);
		models = openAt("full");
		expect(await warnAbout("east")).toBeUndefined();
	});

	test("a model of two classes tells the probability of both", async () => {
		models = new Models({ ...noTrees, store, own, predict: async () => Float32Array.of(0.25, 0.75) });
		await finish(0, { spec: binary });
		expect(await models.predict({ job: jobId, rows: [[0], [1]] })).toEqual({
			names: ["no", "yes"],
			outputs: [
				[0.75, 0.25],
				[0.25, 0.75],
			],
			classes: ["no", "yes"],
		});
	});

	test("a regression's values are in the label's own unit", async () => {
		const price = (label: number) =>
			prepare(
				{
					features: new Float32Array(1),
					labels: Float32Array.of(label),
					rows: 1,
					columns: ["a"],
					labelNames: [],
				},
				values.data.description,
			).labels;
		let scaled = new Float32Array();
		models = new Models({ ...noTrees, store, own, predict: async () => scaled });
		await finish(0, { spec: values });
		await fc.assert(
			fc.property(fc.integer({ min: 100, max: 300 }), async (label) => {
				scaled = Float32Array.from(price(label));
				const answer = await models.predict({ job: jobId, rows: [[1]] });
				expect(answer.outputs[0]?.[0]).toBeCloseTo(label, 3);
				expect(answer.classes).toBeUndefined();
			}),
			{ numRuns: sampleSize(20) },
		);
	});

	test.each([
		["too few numbers", [[1, 2], [1]], { row: 2, column: 2 }],
		["too many numbers", [[1, 2, 3]], { row: 1, column: 3 }],
		[
			"not a number",
			[
				[1, 2],
				[3, Number.NaN],
			],
			{ row: 2, column: 2 },
		],
		["beyond float32", [[1e39, 0]], { row: 1, column: 1 }],
		["no rows", [], { rows: 0 }],
	])("%s are refused, naming row and column", async (_, rows, facts) => {
		models = new Models({ ...noTrees, store, own, predict: () => expect.fail("must not be computed") });
		await finish(0);
		const refused = await refusal(models.predict({ job: jobId, rows }));
		expect(refused).toMatchObject({ code: "model.bad_input", facts });
	});

	test("a model that diverged has no answer, and the caller hears why", async () => {
		models = new Models({ ...noTrees, store, own, predict: async () => Float32Array.of(Number.NaN) });
		await finish(0, { spec: binary });
		expect(await refusal(models.predict({ job: jobId, rows: [[0]] }))).toMatchObject({
			code: "model.not_finite",
			message: expect.stringContaining("diverged"),
		});
	});

	test("an error of the worker reaches the caller", async () => {
		models = new Models({ ...noTrees, store, own, predict: () => Promise.reject(new Error("worker gone")) });
		await finish(0);
		expect((await refusal(models.predict({ job: jobId, rows: [[1, 1]] }))).message).toBe("worker gone");
	});
});

describe("a trainer's model", () => {
	const hash = "ab".repeat(32);
	const specWith = (label: object) =>
		specOf({
			model: { kind: "trainer", name: "ward", code: hash, base: hash, start: hash, layout: [["w", [3]]] },
			description: { name: "held", label, features: { heldBy: "trainer" } },
		});

	test.each([
		["binary classification", { kind: "class", column: "use", classes: ["N", "Y"] }],
		["multiclass classification", { kind: "class", column: "use", classes: ["N", "Y", "Z"] }],
		["regression", { kind: "number", column: "dose", bounds: [0, 9] }],
	])("has a card that states only what the node knows: %s", async (task, label) => {
		await finish(0, { spec: specWith(label) });
		const { card } = await models.show({ job: jobId });
		for (const part of [
			`| Task | ${task} |`,
			"| Tensors | 1 |",
			"does not know them",
			"cannot determine whether",
		])
			expect(card).toContain(part);
		expect(card).not.toMatch(/continued from|0 inputs|onnx|probability of|clamped/);
	});

	test("is exported as safetensors by default, and a built-in one as ONNX", async () => {
		const client = { call: (_: string, params: { job: string }) => models.show(params) } as never;
		await finish(0, { spec: specWith({ kind: "number", column: "dose", bounds: [0, 9] }) });
		await finish(0, { jobId: otherJobId });
		expect(await defaultFormatOf(client, jobId)).toBe("safetensors");
		expect(await defaultFormatOf(client, otherJobId)).toBe("onnx");
	});
});

describe.each(["onnx", "safetensors", "tfjs"] as const)("a model that is exported as %s", (format) => {
	test.each([
		["rehearsal-only", true],
		["public", false],
	])("with the schema %s has a warning on its card and at import: %s", async (name, warns) => {
		const starting = new StartingModels({ store, trained: async () => undefined, largestBytes: 2 ** 20 });
		await finish(0, {
			spec: specOf({ model: binary.model, description: { ...binary.data.description, name } }),
		});
		const files = await models.artifacts({ model: jobId, format });
		for (const file of files) await writeFile(join(directory, file.name), file.bytes);

		const { warning = "" } = await starting.import({ path: join(directory, files[0]!.name) });
		const { card } = await models.show({ job: jobId });
		expect([warning, card].map((text) => text.includes("in a rehearsal"))).toEqual([warns, warns]);
	});
});
