import { expect, test, vi } from "vitest";
import { linearRegression } from "#src/learning/model.ts";
import { checkBackend, createTrainer } from "#src/learning/trainer.ts";

vi.mock("onnxruntime-node", () => {
	throw new Error("no binary for this platform");
});

test("a runtime that does not load is a clear error of the trainer that asks for it, and of no other", async () => {
	const model = linearRegression(1);
	await expect(createTrainer({ model })).rejects.toMatchObject({
		code: "learning.backend_unavailable",
		facts: { backend: "onnx" },
	});
	const trainer = await createTrainer({ model, backend: "sparse" });
	expect(await trainer.predict(Float32Array.of(2, 1), Float32Array.of(3))).toEqual(Float32Array.of(7));
	await trainer.dispose();
});

test("checkBackend says which runtime is missing", async () => {
	await expect(checkBackend()).rejects.toThrow("ONNX Runtime does not load");
});
