/** A training that can learn only a constant fails. The additive model and boosted splines have their own cases. */
import { describe, expect, it } from "vitest";
import { drawRecords, drawSample, type Population } from "#bench/metrics/populations.ts";
import { MODEL_KINDS, type Training, trainModel } from "#bench/metrics/trainedModels.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

type Model = Pick<Training, "kind" | "epsilon" | "keys">;

/** Trains a model, and ends with its final evaluation. */
async function train(
	model: Model,
	label: Population["label"],
	drawLabel: Population["drawLabel"],
	testRows = 5000,
): Promise<void> {
	const random = seededRandomForTests(1);
	const words = (target: Uint32Array) => target.set(target.map(() => random() * 2 ** 32));
	const records = drawRecords({ name: "generated", label, drawLabel }, 10_000, random);
	const draw = (rows: number) => drawSample(records, rows, random).dataset;
	const sites = [0, 1, 2].map(() => ({ train: draw(1200), heldOut: draw(testRows) }));
	const trained = await trainModel({ ...model, schema: records.schema, sites, words });
	await trained.finish().finally(() => trained.dispose());
}

const FAILURE = { code: "training.constant_label", message: expect.stringContaining('the label "label"') };
const keys = {
	training: { optimizer: "sgd", rounds: 100, serverLearningRate: 0.3, expectedBatch: 900 },
	privacy: { samplingRate: 0.25 },
};
const HAND_TUNED = [0, 8].map((epsilon): Model => ({ kind: "multilayer_perceptron", epsilon, keys }));

describe("a regression", { tags: "slow" }, () => {
	it.each<Model>([
		{ kind: "boosted_trees", epsilon: 0 },
		{ kind: "boosted_trees", epsilon: 2 },
		{ kind: "linear", epsilon: 0 },
		{ kind: "linear", epsilon: 8 },
	])("fails for equal labels, but not for narrow ones: $kind at epsilon $epsilon", async (model) => {
		for (const label of [0, 700])
			await expect(train(model, [0, 20_000], () => label)).rejects.toMatchObject(FAILURE);
		await train(model, [0, 20_000], ([first = 0]) => 120 + first);
	});

	it.each(HAND_TUNED)(
		"fails for equal labels, but not for rare others: a hand-tuned $kind at epsilon $epsilon",
		async (model) => {
			for (const label of [0, 70])
				await expect(train(model, [0, 200], () => label)).rejects.toMatchObject(FAILURE);
			await train(model, [0, 200], ([first = 0]) => 120 + 10 * first);
			await train(model, [0, 200], ([first = 0]) => (first > 1.7 ? 100 : 0));
		},
	);
});

describe("a classifier", { tags: "slow" }, () => {
	it.each<Model>([
		...MODEL_KINDS.map((kind) => ({ kind, epsilon: 2 })),
		{ kind: "linear", epsilon: 0 },
		{ kind: "boosted_trees", epsilon: 0 },
		...HAND_TUNED,
	])("fails for one class, but not for a rare outcome: $kind at epsilon $epsilon", async (model) => {
		await expect(train(model, 2, () => 0)).rejects.toMatchObject(FAILURE);
		await expect(train(model, 3, () => 1)).rejects.toMatchObject(FAILURE);
		await train(model, 2, ([first = 0]) => Number(first > 1.9));
	});

	it.each([
		[0, 34],
		[0.5, 1500],
		[1, 750],
		[2, 500],
	])(
		"keeps a rare class that the noise or chance hides: epsilon %d, %d test rows a site",
		async (epsilon, rows) => {
			for (const kind of ["boosted_trees", "linear"] as const)
				await train({ kind, epsilon }, 2, ([first = 0]) => Number(first > 2.5), rows);
		},
	);

	it("is not judged by 1,800 test records or fewer", async () => {
		await train({ kind: "boosted_trees", epsilon: 0 }, 2, () => 1, 599);
		await expect(train({ kind: "boosted_trees", epsilon: 0 }, 2, () => 1, 601)).rejects.toMatchObject(
			FAILURE,
		);
	});
});
