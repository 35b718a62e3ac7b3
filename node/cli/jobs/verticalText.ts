/** The answer of a vertical job, for a terminal. */
import type { VerticalTreesModel } from "../../../src/techniques/vertical/trees/model.ts";
import type { JobDetail } from "../../api/services.ts";
import type { Output } from "../common/output.ts";
import { table } from "../common/text.ts";
import { warningBlocks } from "./warningText.ts";

export function isVerticalTrees({ technique, spec }: Pick<JobDetail, "technique" | "spec">): boolean {
	return technique === "vertical_learning" && (spec.model as { kind: string }).kind === "boosted_trees";
}

/** The parts of a trees model, or the warnings of a split model. Nothing for other jobs. */
export function verticalText(job: JobDetail, out: Output): string[] {
	if (job.technique !== "vertical_learning" || job.answer === undefined) return [];
	if (!isVerticalTrees(job)) return warningBlocks(job.answer, out);
	const { parts, absent } = job.answer as unknown as VerticalTreesModel;
	const rows = parts.map(({ description, trees }, i) => [i + 1, description.name, trees.length]);
	return [
		table(["PART", "DESCRIPTION", "TREES"], rows, "No parts.", out.colors.bold),
		...(absent === 0
			? []
			: [`The model lacks the trees of ${absent} of ${parts.length + absent} organizations.`]),
		"To predict with it: althing vertical --help",
	];
}
