/** The kinds of model that a training can ask for. Kept apart from the schemas so that the CLI starts without loading them. */
import { TREE_KINDS } from "./treeKinds.ts";

export const MODEL_KINDS = [
	"additive",
	"linear_regression",
	"logistic_regression",
	"softmax_regression",
	"multilayer_perceptron",
	...TREE_KINDS,
] as const;
