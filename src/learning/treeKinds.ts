/** The values of `model.kind` that name tree ensembles rather than networks. */

export const TREE_KINDS = ["explainable_boosting", "boosted_trees"] as const;
