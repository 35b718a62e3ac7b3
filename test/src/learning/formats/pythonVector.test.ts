/** The network by which the Python package checks its PyTorch modules answers here as its file says. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { importSafetensors } from "#src/learning/formats/safetensors.ts";
import { createTrainer } from "#src/learning/trainer.ts";

const TESTS = join(import.meta.dirname, "../../../../sdk/python/tests");

it("is the node's own", async () => {
	const { model, parameters } = importSafetensors(await readFile(join(TESTS, "network.safetensors")));
	const { features, outputs } = JSON.parse(await readFile(join(TESTS, "network.json"), "utf8"));
	const trainer = await createTrainer({ model });
	const answers = await trainer.predict(parameters, Float32Array.from(features));
	await trainer.dispose();
	expect(answers).toHaveLength(outputs.length);
	for (const [i, answer] of answers.entries()) expect(answer).toBeCloseTo(outputs[i], 5);
});
