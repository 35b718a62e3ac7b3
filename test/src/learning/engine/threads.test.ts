import { expect, test } from "vitest";
import { parameterCount, parseModel } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { recordsFor } from "../layerModels.ts";
import { randomParameters, relativeDistance } from "../reference.ts";

test("several threads lose no term of an embedding's gradient", async () => {
	const model = parseModel({
		inputs: 64,
		layers: [
			{ kind: "embedding", vocabulary: 3, units: 64 },
			{ kind: "globalAveragePool" },
			{ kind: "dense", units: 3 },
		],
		task: "multiclass",
	});
	const parameters = randomParameters(parameterCount(model), 1, 0.4);
	const batch = recordsFor(model, 256, 2);
	const [one, several] = [await createTrainer({ model }), await createTrainer({ model, threads: 4 })];
	const { sum } = await one.gradientSum(parameters, batch);
	for (let step = 0; step < 30; step++)
		expect(relativeDistance((await several.gradientSum(parameters, batch)).sum, sum)).toBeLessThan(1e-6);
	await Promise.all([one.dispose(), several.dispose()]);
});
