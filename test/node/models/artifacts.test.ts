import { describe, expect, test } from "vitest";
import { fileHashesOf } from "#node/models/networks/artifacts.ts";
import { parameterCount, parseModel } from "#src/learning/model.ts";

const classes = { kind: "class" as const, column: "outcome", classes: ["home", "stays"] };

describe("the files that a federation signs", () => {
	test("are those of the formats that a model can be written in", async () => {
		const attached = parseModel({
			inputs: 0,
			layers: [],
			tensors: [["head.weight", [3]]],
			task: "multiclass",
		});
		const held = { name: "held-v1", label: classes, features: { heldBy: "trainer" as const } };
		const files = await fileHashesOf({ model: attached, parameters: new Float32Array(3) }, held as never);
		expect(Object.keys(files)).toEqual(["model.safetensors", "records.json"]);
	});

	test("leave out no format but for want of a layer", async () => {
		const model = parseModel({ inputs: 2, layers: [{ kind: "dense", units: 2 }], task: "multiclass" });
		const parameters = new Float32Array(parameterCount(model)).fill(Number.NaN);
		await expect(fileHashesOf({ model, parameters }, {} as never)).rejects.toMatchObject({
			code: "learning.not_finite",
		});
	});
});
