/** `model.adapter`: how the tensors of a trainer's model form a PEFT adapter. It changes only the export. */
import { type PeftAdapter, peftAdapterSchema } from "#src/learning/formats/peftAdapter.ts";
import type { Model } from "#src/learning/model.ts";

export const adapterSchema = peftAdapterSchema
	.optional()
	.describe(
		"The model's PEFT adapter, such as LoRA, which the export then includes. The submitting node fills it in.",
	);

interface WithModel {
	readonly model: {
		readonly kind: string;
		readonly layout?: Model["tensors"];
		readonly adapter?: PeftAdapter | undefined;
	};
}

export function findAdapter({ model }: WithModel): PeftAdapter | undefined {
	return model.adapter;
}

/** Returns the conflict between `model.adapter` and `model.layout`. */
export function findAdapterContradiction({ model }: WithModel): string | undefined {
	if (model.adapter === undefined) return undefined;
	const trained = new Set(model.layout?.map(([name]) => name));
	const unknown = model.adapter.tensors.find(([, source]) => !trained.has(source));
	return unknown && `model.adapter names ${unknown[1]}, which model.layout does not have.`;
}
