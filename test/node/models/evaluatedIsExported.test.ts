/** A job's metrics are those of the file that it exports, as ONNX Runtime computes them from raw test records. */
import { InferenceSession, Tensor } from "onnxruntime-node";
import { expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { JobNetwork } from "#node/models/networks/jobNetwork.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { exportLayersModel } from "#src/learning/formats/layersModel.ts";
import { exportOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { exportSafetensors, importSafetensors } from "#src/learning/formats/safetensors.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { withFinalEvaluation } from "#src/techniques/training/evaluation/evaluationBudget.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { appLoop } from "#src/techniques/training/ownLoop/localLoops.ts";
import { loopContribution } from "#src/techniques/training/ownLoop/loopRound.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import {
	encodeGlobalState,
	type GlobalState,
	initialState,
} from "#src/techniques/training/release/globalState.ts";
import { exportTreesOnnx } from "#src/techniques/trees/formats/onnx.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { dealt } from "#testnet/simulate/generatedTables.ts";
import { drawsOf, TWO_CLASSES } from "../../src/techniques/training/additive/fitting.ts";
import { digitsJob, TestFederation } from "../../src/techniques/training/federation.ts";
import { flowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";
import { treeJob, WHO } from "../../src/techniques/trees/training/treeJobs.ts";

const [ROWS, COLUMNS] = [600, 4];
const description = datasetSchemaShape.parse({
	name: "table",
	features: { count: COLUMNS, bounds: [0, 50], scale: "symmetric" },
	label: TWO_CLASSES,
});
const { uniform } = drawsOf(3);
const features = Float32Array.from({ length: ROWS * COLUMNS }, () => 50 * uniform());
const labels = Float32Array.from({ length: ROWS }, (_, row) =>
	Number(features[row * COLUMNS]! > 50 * uniform()),
);
const records = { features, labels, rows: ROWS, columns: [..."abcd"], labelNames: TWO_CLASSES.classes };
const { sites, pooled } = dealt({ description, records }, WHO.participants);

async function measureFile(file: Uint8Array, { features, labels, rows }: Dataset) {
	const session = await InferenceSession.create(file, { intraOpNumThreads: 1 });
	const outputs = await session.run({ features: new Tensor(features, [rows, COLUMNS]) });
	await session.release();

	const chances = Object.values(outputs)[0]!.data as Float32Array;
	const ofLabels = Array.from(labels, (label, row) => {
		const ofYes = chances[((row + 1) * chances.length) / rows - 1]!;
		return label === 1 ? ofYes : 1 - ofYes;
	});
	return {
		loss: expect.closeTo(-ofLabels.reduce((sum, chance) => sum + Math.log(chance), 0) / rows, 3),
		accuracy: expect.closeTo(ofLabels.filter((chance) => chance > 0.5).length / rows, 3),
	};
}

/** The model that a node exports from a stored state. */
async function storedModel(spec: ResolvedJobSpec, state: GlobalState) {
	const source = { jobId: "job", spec, state: async () => encodeGlobalState(state) };
	return (await new JobNetwork(source, {} as never).onlyCommon())!;
}

const PLAIN = { privacy: { mechanism: "none" }, training: { rounds: 3, expectedBatch: undefined } };
const AUTOMATIC = {
	privacy: { epsilon: 8, delta: 1e-6, samplingRate: 0.5 },
	training: { rounds: 60, optimizer: "automatic", serverLearningRate: 1, expectedBatch: 240 },
};
const LAYERS = [{ kind: "dense", units: 4 }, { kind: "layerNorm" }, { kind: "dropout", rate: 0.5 }];

it.for([
	{ model: { kind: "logistic_regression" }, keys: PLAIN },
	{ model: { kind: "softmax_regression" }, keys: AUTOMATIC },
	{ model: { kind: "additive" }, keys: AUTOMATIC },
	{ model: { kind: "additive", cells: 512 }, keys: AUTOMATIC },
	{ model: { kind: "multilayer_perceptron", hidden: [4] }, keys: AUTOMATIC },
	{ model: { kind: "layers", layers: LAYERS }, keys: PLAIN },
	{ model: { kind: "recurrent", inputShape: [2, 2], units: 2 }, keys: PLAIN },
	{ model: { kind: "convolutional", inputShape: [2, 2, 1], filters: [2] }, keys: PLAIN },
])("$model.kind", { tags: "slow" }, async ({ model, keys }) => {
	const spec = {
		...digitsJob({ data: { set: "table", description }, model, ...keys }),
	};
	const federation = await TestFederation.create(spec, sites, WHO);
	for (let round = 0; round < spec.training.rounds; round++) await federation.round();
	await federation.dispose();

	const { plan, state } = federation;
	const trainer = await createTrainer({ model: plan.model });
	const total = { lossSum: 0, correct: 0 };
	for (const data of sites) {
		const site = new LocalTrainer({ spec, plan, data, trainer });
		const { lossSum, correct } = await site.evaluate(spec.training.rounds, state);
		total.lossSum += lossSum;
		total.correct += correct;
	}
	await trainer.dispose();

	const { rows } = pooled.heldOut;
	const file = exportOnnx(await storedModel(spec, state), description);
	expect({ loss: total.lossSum / rows, accuracy: total.correct / rows }).toEqual(
		await measureFile(file, pooled.heldOut),
	);
});

it.for(TREE_KINDS)("%s", { tags: "slow" }, async (kind) => {
	const job = treeJob(description, { kind });
	const spec = withFinalEvaluation({ ...job, training: { ...job.training, finalMetrics: "basic" as const } });
	const { model, metrics } = trainTrees(spec, sites);
	expect(metrics).toMatchObject(await measureFile(exportTreesOnnx(model, description), pooled.heldOut));
});

it("hashes the exported files, and frees the state that it has read", async () => {
	const model = { kind: "multilayer_perceptron", hidden: [2048] };
	const spec = digitsJob({ data: { set: "table", description }, model, ...PLAIN });
	const state = initialState(spec, planTraining(spec, WHO), "job", new Uint8Array(32));
	const read = encodeGlobalState(state);

	const hashes = await new JobNetwork(
		{ jobId: "job", spec, state: async () => read },
		{} as never,
	).fileHashes();

	const trained = await storedModel(spec, state);
	expect(hashes).toMatchObject({
		"model.onnx": toHex(sha256(exportOnnx(trained, description))),
		"model.safetensors": toHex(sha256(exportSafetensors(trained, description))),
		"weights.bin": toHex(sha256(exportLayersModel(trained, description).weights)),
	});
	expect(read).toHaveLength(0);
});

it("a Flower app evaluates the exported arrays last", async () => {
	const spec = withFinalEvaluation(flowerJob());
	const plan = planTraining(spec, WHO);
	const state = initialState(spec, plan, "job", new Uint8Array(32), Float32Array.of(1, 2, 3));
	const asked: unknown[] = [];
	await loopContribution(
		{ spec, plan },
		spec.training.rounds,
		state.parameters,
		appLoop(spec, async ({ kind }, given) => {
			asked.push([kind, given]);
			return { weight: 1, metrics: new Map() };
		}),
	);

	const { parameters } = importSafetensors(exportSafetensors(await storedModel(spec, state)));
	expect(asked).toEqual([["evaluate", parameters]]);
});
