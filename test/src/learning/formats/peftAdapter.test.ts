import { describe, expect, it } from "vitest";
import {
	type PeftAdapter,
	peftAdapterSchema,
	writeAdapterConfig,
	writeAdapterModel,
} from "#src/learning/formats/peftAdapter.ts";
import { parseModel } from "#src/learning/model.ts";
import { findAdapterContradiction } from "#src/techniques/training/job/adapterChoice.ts";

const layout: [string, number[]][] = [
	["q.lora_A.wards.weight", [1, 2]],
	["q.lora_B.wards.weight", [3, 1]],
];
const adapter: PeftAdapter = {
	config: { peft_type: "LORA", r: 1, rank_pattern: { v: 2, k: 3 } },
	baseModel: "distilbert/distilgpt2",
	tensors: [
		["q.lora_B.weight", "q.lora_B.wards.weight"],
		["q.lora_A.weight", "q.lora_A.wards.weight"],
	],
	buffers: [["norm.running_mean", "norm.running_mean"]],
};
const repeatTensor = (length: number) => Array.from({ length }, (_, index) => [`copy${index}`, "head"]);

describe("a PEFT adapter", () => {
	it("has the job's tensors under PEFT's names, and no buffer that the job did not train", () => {
		const model = parseModel({ inputs: 0, layers: [], tensors: layout, task: "multiclass" });
		const file = writeAdapterModel(
			{ model, parameters: Float32Array.of(1, 2, 3, 4, 5) },
			adapter,
			{} as never,
		);
		const dataAt = 8 + Number(new DataView(file.buffer).getBigUint64(0, true));

		expect(JSON.parse(new TextDecoder().decode(file.subarray(8, dataAt)))).toEqual({
			__metadata__: { format: "pt" },
			"q.lora_B.weight": { dtype: "F32", shape: [3, 1], data_offsets: [0, 12] },
			"q.lora_A.weight": { dtype: "F32", shape: [1, 2], data_offsets: [12, 20] },
		});
		expect([...new Float32Array(file.buffer, dataAt)]).toEqual([3, 4, 5, 1, 2]);
	});

	it("has the same configuration file whatever the order of its settings", () => {
		const config = { rank_pattern: { k: 3, v: 2 }, r: 1, peft_type: "LORA" };
		expect(writeAdapterConfig({ ...adapter, config })).toBe(writeAdapterConfig(adapter));
	});

	it.each([
		["an absolute path", { baseModel: "/data/gpt2" }],
		["a parent folder", { baseModel: "../gpt2" }],
		["a path in a setting", { config: { peft_type: "XLORA", adapters: { one: "/data/one" } } }],
		["a setting for a path", { config: { peft_type: "LORA", base_model_name_or_path: "gpt2" } }],
		["a module to import", { config: { peft_type: "LORA", auto_mapping: { parent_library: "os" } } }],
		["no type", { config: { r: 4 } }],
		["a huge configuration", { config: { peft_type: "LORA", layers: new Array(40_000).fill(1) } }],
		["a repeated name", { tensors: [adapter.tensors[0], adapter.tensors[0]] }],
		["the name of the file's metadata", { tensors: [["__metadata__", "head"]] }],
		["nine copies of a tensor", { tensors: repeatTensor(9) }],
	])("is refused with %s", (_, change) => {
		expect(peftAdapterSchema.safeParse({ ...adapter, tensors: repeatTensor(8) }).success).toBe(true);
		expect(peftAdapterSchema.safeParse({ ...adapter, ...change }).success).toBe(false);
	});

	it("must name only tensors of its job", () => {
		const model = { kind: "trainer", layout, adapter };
		expect(findAdapterContradiction({ model })).toBeUndefined();
		expect(findAdapterContradiction({ model: { ...model, layout: layout.slice(1) } })).toContain(
			"q.lora_A.wards",
		);
	});
});
