import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Models } from "#node/models/models.ts";
import { RecordedModels } from "#node/models/recordedModels.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { initialOptimizerState } from "#src/learning/optimizer.ts";
import { encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { flowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";

const HASH = "ab".repeat(32);
const TRAINER = { kind: "trainer", name: "app", code: HASH, base: HASH, start: HASH, layout: [["w", [3]]] };

describe("kept models", () => {
	const jobId = "5b".repeat(32);
	const specWith = (keep: object) =>
		flowerJob({
			model: { ...TRAINER, loop: "epoch" },
			training: { algorithm: "fedavg", optimizer: "sgd", rounds: 4, finalEvaluationShare: 0.8, keep },
		});
	let directory: string;
	let store: Store;
	let models: Models;

	beforeEach(async () => {
		directory = await mkdtemp(join(tmpdir(), "althing-kept-"));
		store = await openStore({ directory, key: new Uint8Array(32).fill(5) });
		models = new Models({ store, own: async () => undefined, header: () => [] } as never);
	});
	afterEach(async () => {
		await store.close();
		await rm(directory, { recursive: true });
	});

	it("says that a job without a model was missed", async () => {
		const unfinished = async () => [{ id: jobId, name: "cox", state: "missed" as const }];
		const recorded = new RecordedModels({ store, unfinished }, () => expect.unreachable());
		for (const name of [jobId, "5b5b", "cox"])
			await expect(recorded.find(name)).rejects.toThrow(/missed job 5b5b5b5b5b5b.*Ask a participant/);
		await expect(recorded.find("6c6c")).rejects.toThrow("`althing model ls`");
	});

	it.each([
		["running", /is running, and has no model yet/],
		["aborted", /ended before it produced one \(state: aborted\)/],
	] as const)("says why a %s job has no model", async (state, message) => {
		const unfinished = async () => [{ id: jobId, name: "stays", state }];
		const recorded = new RecordedModels({ store, unfinished }, () => expect.unreachable());
		await expect(recorded.find("stays")).rejects.toThrow(message);
	});

	/** The model after n rounds has the parameters n, and the loss `LOSSES[n]`. */
	const LOSSES = [5, 3, 1, 2, 4];
	async function finish(spec: ReturnType<typeof specWith>, round: number) {
		const [rounds, best] = [Math.min(4, round + 1), Math.min(round, 2)];
		const filled = (value: number) => new Float32Array(3).fill(value);
		const state = encodeGlobalState({
			parameters: filled(rounds),
			optimizer: initialOptimizerState({ learningRate: 1, momentum: 0 }, 3),
			...(best > 0 && {
				best: {
					rounds: best,
					metrics: { loss: LOSSES[best]! },
					evaluationsSince: 0,
					parameters: filled(best),
				},
			}),
		});
		const facts = { name: "app", resultHash: HASH, federation: "f", participants: 3, backend: "b" };
		const stateHash = await store.blobs.put(state);
		await models.record({ ...facts, jobId, spec, round, stateHash, metrics: { loss: LOSSES[round]! } });
	}

	it("shows the best model's metrics at a node that missed the round of its evaluation", async () => {
		for (const round of [0, 1, 3, 4]) await finish(specWith({ every: 2, best: true }), round);
		expect(await models.show({ job: `${jobId}-best` })).toMatchObject({ round: 2, evaluationLoss: 1 });
	});

	it("exports a checkpoint with its current card", async () => {
		const spec = specWith({ every: 1, best: true });
		const card = async () => {
			const { id } = await models.show({ job: `${jobId}-r1` });
			const files = await models.artifacts({ model: id, format: "safetensors" });
			return new TextDecoder().decode(files.find(({ name }) => name.endsWith(".md"))!.bytes);
		};
		for (const round of [0, 1]) await finish(spec, round);
		expect(await card()).toContain("This is the job's best model");
		for (const round of [2, 3, 4]) await finish(spec, round);
		expect((await models.show({ job: `${jobId}-best` })).round).toBe(2);
		expect(await card()).not.toContain("This is the job's best model");
	});
});
