/** The model that the options of a training name. */

import { AlthingError } from "../../crypto/error.ts";
import type { MODEL_KINDS } from "../../src/learning/modelKinds.ts";
import { TREE_KINDS } from "../../src/learning/treeKinds.ts";
import { networkFormats } from "../api/jobs/modelFormats.ts";

export type ModelKind = (typeof MODEL_KINDS)[number];

export interface ModelFlags {
	readonly model?: ModelKind | undefined;
	/** The number of hidden units of a perceptron. */
	readonly hidden?: number | undefined;
}

/** The `model` section of a job. */
type StatedModel = { readonly kind: ModelKind; readonly hidden?: number[] };

export function isTreeKind(kind: ModelKind | undefined): boolean {
	return TREE_KINDS.some((tree) => tree === kind);
}

/** Returns the model that the flags ask for, if they do. */
export function statedModel({ model, hidden }: ModelFlags): StatedModel | undefined {
	return hidden === undefined
		? model && { kind: model }
		: { kind: "multilayer_perceptron", hidden: [hidden] };
}

/** Returns the kind of label that a model needs, if it takes only one. */
export function labelKindFor({ model }: ModelFlags): "class" | "number" | undefined {
	if (model === "linear_regression") return "number";
	return model === "logistic_regression" || model === "softmax_regression" ? "class" : undefined;
}

/** Returns what the options ask of the planner's choice of model. */
export function buildWishes(options: ModelFlags & { readonly format?: string | undefined }) {
	const { format = "onnx" } = options;
	return { model: statedModel(options), needsTrees: !networkFormats.some((held) => held === format) };
}

/** Whether the flags leave the default model, which is the only one that learns codes. */
export function isForAdditive(options: Parameters<typeof buildWishes>[0]): boolean {
	const { model, needsTrees } = buildWishes(options);
	return model ? model.kind === "additive" : !needsTrees;
}

/** @throws AlthingError `usage.invalid` */
export function requireOneModel({ model = "multilayer_perceptron", hidden }: ModelFlags): void {
	if (hidden !== undefined && model !== "multilayer_perceptron")
		throw new AlthingError("usage.invalid", `--hidden cannot be used with --model ${model}.`);
}
