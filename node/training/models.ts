/** The kinds of model that `althing train` offers, and the one that its flags name. */

import type { DatasetSchema } from "../../src/data/schema.ts";
import { TREE_KINDS } from "../../src/learning/treeKinds.ts";

export const MODEL_KINDS = [
	"additive",
	"linear_regression",
	"logistic_regression",
	"softmax_regression",
	"multilayer_perceptron",
	...TREE_KINDS,
] as const;

export type ModelKind = (typeof MODEL_KINDS)[number];

export interface ModelFlags {
	readonly model?: ModelKind | undefined;
	/** The number of hidden units of a perceptron. */
	readonly hidden?: number | undefined;
}

/** The `model` section of a job. */
export type StatedModel = { readonly kind: ModelKind; readonly hidden?: number[] };

export function isTreeKind(kind: ModelKind | undefined): boolean {
	return TREE_KINDS.some((tree) => tree === kind);
}

/** Returns the model that the flags ask for, if they do. */
export function statedModel({ model, hidden }: ModelFlags): StatedModel | undefined {
	return hidden === undefined
		? model && { kind: model }
		: { kind: "multilayer_perceptron", hidden: [hidden] };
}

/** Returns the linear model for a label, with one output for each class. */
export function linearModel({ label }: Pick<DatasetSchema, "label">): StatedModel {
	return { kind: label.kind === "class" ? "softmax_regression" : "linear_regression" };
}

/** Returns the kind of label that a model needs, if it takes only one. */
export function labelKindFor({ model }: ModelFlags): "class" | "number" | undefined {
	if (model === "linear_regression") return "number";
	return model === "logistic_regression" || model === "softmax_regression" ? "class" : undefined;
}
