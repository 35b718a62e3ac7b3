/** Presents a job of vertical boosted trees, and reads its model from the job's answer. */
import { answerDetails } from "#src/jobs/results/listing.ts";
import type { JobOutcome, Presentation, ResultView } from "#src/jobs/results/presentation.ts";
import { type ModelJob, presentModel } from "../presentation.ts";
import type { VerticalTreesModel } from "./model.ts";

export function presentVerticalTrees(job: ModelJob, { answer }: JobOutcome): Presentation {
	return { ...presentModel(job), result: answer && resultOf(answer as VerticalTreesModel) };
}

/** Summarizes the model. Its trees and schemas are in the job's answer. */
function resultOf({ classes, intercept, parts, absent }: VerticalTreesModel): ResultView {
	const rows = parts.map(({ description, trees }, i) => [i + 1, description.name, trees.length]);
	return {
		tables: [{ columns: ["part", "schema", "trees"], rows }],
		summary: [
			...(absent === 0
				? []
				: [`The model lacks the trees of ${absent} of ${parts.length + absent} organizations.`]),
			"To predict with it: althing vertical --help",
		],
		details: answerDetails({ classes, intercept, absentOrganizations: absent }),
	};
}
