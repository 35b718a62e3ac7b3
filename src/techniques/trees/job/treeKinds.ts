/**
 * Recognizes tree jobs. This is separate from their schema, so that commands that only show a job need not
 * load it.
 */
import { TREE_KINDS } from "#src/learning/treeKinds.ts";
import type { TreeJob } from "./treeJob.ts";

/**
 * Whether a validated job trains trees or an explainable boosting machine on horizontally partitioned data.
 */
export function isTreeJob<Spec extends { technique: string; model?: unknown }>(
	spec: Spec,
): spec is Spec & TreeJob {
	const kind = (spec.model as { kind?: unknown } | undefined)?.kind;
	return spec.technique !== "vertical_learning" && TREE_KINDS.some((known) => known === kind);
}
