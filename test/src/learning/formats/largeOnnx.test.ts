import { expect, it } from "vitest";
import { exportOnnx, importOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { multilayerPerceptron, parameterCount } from "#src/learning/model.ts";

it("a file with over a megabyte of weights gives them back", () => {
	const model = multilayerPerceptron(600, [500], 3, "relu");
	const parameters = new Float32Array(parameterCount(model)).map((_, i) => i);

	const imported = importOnnx(exportOnnx({ model, parameters })).parameters;

	expect(imported.length).toBe(parameters.length);
	expect(imported.every((value, i) => value === i)).toBe(true);
});
