/** `model.buffers`: the tensors of a trainer's model that training sets without gradients, such as running means. */
import { type Model, tensorsSchema } from "#src/learning/model.ts";
import { sizeOf } from "#src/learning/shapes.ts";
import { isMapping } from "#src/yaml/schemaForms.ts";

type Tensors = NonNullable<Model["tensors"]>;

export const buffersSchema = tensorsSchema
	.optional()
	.describe(
		"The names and shapes of buffers that training changes, such as the statistics of batch normalization. Each round averages them, without clipping and without an optimizer step. They need `privacy.mechanism: none`.",
	);

/** The sections of a job that decide whether it can average buffers. They may be as written, without defaults. */
interface Sections {
	readonly privacy?: unknown;
	readonly robustness?: unknown;
	readonly training?: unknown;
}

interface ModelWithBuffers {
	readonly kind: string;
	readonly buffers?: Tensors | undefined;
}

/** Returns the number of values in a job's buffers. They are the last of each model's parameters. */
export function bufferCount({ model }: { readonly model: ModelWithBuffers }): number {
	return (model.buffers ?? []).reduce((count, [, shape]) => count + sizeOf(shape), 0);
}

/** Returns the setting that a job lacks to average buffers, and why it needs it. */
export function buffersNeed({ privacy, robustness, training }: Sections): string | undefined {
	if (!isMapping(privacy) || privacy.mechanism !== "none")
		return "privacy.mechanism none, because they get no noise";
	if (isMapping(robustness) && !["none", "norm_bound", undefined].includes(robustness.mode as string))
		return "robustness.mode norm_bound or none, because no robust rule covers their mean";
	if (isMapping(training) && training.optimizer === "append") return "a training.optimizer other than append";
	return undefined;
}

/** Returns the conflict between `model.buffers` and a job's other keys, and how to resolve it. */
export function buffersContradiction(
	spec: Sections & { readonly model: ModelWithBuffers },
): string | undefined {
	if (spec.model.buffers === undefined) return undefined;
	const need = buffersNeed(spec);
	return need && `model.buffers needs ${need}.`;
}
