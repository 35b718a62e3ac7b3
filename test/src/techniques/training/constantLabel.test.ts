/** A training that can learn only a constant fails. The additive model and boosted splines have their own cases. */
import { expect, it } from "vitest";
import { drawRecords, drawSample, type Population } from "#bench/metrics/populations.ts";
import { type ModelKind, trainModel } from "#bench/metrics/trainedModels.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

async function train(kind: ModelKind, epsilon: number, drawLabel: Population["drawLabel"]): Promise<void> {
	const random = seededRandomForTests(1);
	const words = (target: Uint32Array) => target.set(target.map(() => random() * 2 ** 32));
	const records = drawRecords({ name: "costs", label: [0, 20_000], drawLabel }, 3000, random);
	const draw = (rows: number) => drawSample(records, rows, random).dataset;
	const sites = [0, 1, 2].map(() => ({ train: draw(600), heldOut: draw(100) }));
	await (await trainModel({ kind, schema: records.schema, epsilon, sites, words })).dispose();
}

it.each<[ModelKind, number]>([
	["boosted_trees", 0],
	["boosted_trees", 2],
	["linear", 0],
	["linear", 8],
])(
	"%s at epsilon %d fails for equal labels, but not for narrow ones",
	{ tags: "slow" },
	async (kind, epsilon) => {
		for (const label of [0, 700])
			await expect(train(kind, epsilon, () => label)).rejects.toMatchObject({
				code: "training.constant_label",
			});
		await train(kind, epsilon, ([first = 0]) => 120 + first);
	},
);
