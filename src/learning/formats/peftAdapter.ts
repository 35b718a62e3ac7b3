/**
 * A trainer's PEFT adapter (https://huggingface.co/docs/peft/developer_guides/checkpoint): how a job describes it, and the
 * two files that `PeftModel.from_pretrained` loads.
 */

import { z } from "zod";
import { sortKeys } from "../../json.ts";
import { parameterLayout } from "../model.ts";
import { type DescribedRecords, rehearsalMark } from "./describedRecords.ts";
import { writeSafetensors } from "./safetensors.ts";
import { requireTrainedModel, type TrainedModel } from "./trainedModel.ts";

const MAX_CONFIG_CHARACTERS = 65_536;
const MAX_NAMES = 4096;
/** Tied layers share a tensor. Without a limit, a small job could make every member write a huge file. */
const MAX_NAMES_OF_A_TENSOR = 8;
/** PEFT imports the modules and opens the paths that these settings name. The export sets `inference_mode` itself. */
const FORBIDDEN_SETTING = /^(auto_mapping|megatron_.*|revision|.*_(path|file|dir)|inference_mode)$/;

const text = z.string().regex(/^[^/]{0,1024}$/, "at most 1,024 characters, and no path");
const scalar = z.union([z.null(), z.boolean(), z.number(), text]);
const scalarOrList = z.union([scalar, z.array(scalar)]);

const configSchema = z
	.record(
		z.string().regex(/^[A-Za-z]\w{0,63}$/),
		z.union([scalar, z.array(scalarOrList), z.record(text, scalarOrList)]),
	)
	.refine(({ peft_type }) => /^[A-Z][A-Z0-9_]*$/.test(`${peft_type}`), "it needs a peft_type, such as LORA")
	.refine(
		(config) => !Object.keys(config).some((key) => FORBIDDEN_SETTING.test(key)),
		"it must not name a path, a revision or a module to import",
	)
	.refine(
		(config) => JSON.stringify(config).length <= MAX_CONFIG_CHARACTERS,
		`at most ${MAX_CONFIG_CHARACTERS} characters`,
	);

const tensorName = z.string().min(1).max(256);
const namePairs = z.array(z.tuple([tensorName, tensorName])).max(MAX_NAMES);

export const peftAdapterSchema = z
	.strictObject({
		config: configSchema.describe("The settings of `adapter_config.json` that differ from PEFT's defaults."),
		baseModel: z
			.string()
			.regex(/^[A-Za-z0-9][\w.-]{0,95}(\/[A-Za-z0-9][\w.-]{0,95})?$/, "a name on the Hugging Face Hub")
			.optional()
			.describe("The base model's name on the Hugging Face Hub. Absent if it was loaded from a folder."),
		tensors: namePairs.min(1).describe("Pairs of a name in the adapter's file and a name in `model.layout`."),
		buffers: namePairs.describe(
			"Pairs of a buffer's name in the adapter's file and its name in the model. Only those in `model.buffers` are exported.",
		),
	})
	.refine(({ tensors, buffers }) => {
		const names = ["__metadata__", ...[...tensors, ...buffers].map(([name]) => name)];
		return new Set(names).size === names.length;
	}, "the names in the adapter's file must be unique")
	.refine(({ tensors, buffers }) => {
		const byTensor = Map.groupBy([...tensors, ...buffers], ([, source]) => source);
		return [...byTensor.values()].every(({ length }) => length <= MAX_NAMES_OF_A_TENSOR);
	}, `a tensor may have at most ${MAX_NAMES_OF_A_TENSOR} names`);

export type PeftAdapter = z.infer<typeof peftAdapterSchema>;

/** Returns the text of `adapter_config.json`. Its keys are sorted, so that every member writes the same bytes. */
export function writeAdapterConfig({ config, baseModel }: PeftAdapter): string {
	const settings = { ...config, base_model_name_or_path: baseModel ?? null, inference_mode: true };
	return `${JSON.stringify(settings, sortKeys, 2)}\n`;
}

/**
 * Returns the bytes of `adapter_model.safetensors`.
 * @throws AlthingError as {@link requireTrainedModel}
 */
export function writeAdapterModel(
	trained: TrainedModel,
	{ tensors, buffers }: PeftAdapter,
	records: DescribedRecords,
): Uint8Array {
	const { model, parameters } = requireTrainedModel(trained);
	const slots = new Map(parameterLayout(model).map((slot) => [slot.name, slot]));
	const named = [...tensors, ...buffers].flatMap(([name, source]) => {
		// A buffer that the job did not train keeps the base model's value.
		const slot = slots.get(source);
		return slot === undefined ? [] : [{ ...slot, name }];
	});
	return writeSafetensors(named, parameters, { format: "pt", ...rehearsalMark(records) });
}
