/** Prediction with the trees in a completed job's answer. */
import type { PartedModel } from "#src/jobs/partedModel.ts";
import { alignmentOf } from "../../psi/alignment.ts";
import { addPartScores, probabilitiesOf, type VerticalTreesModel } from "./model.ts";
import { verticalTreesSchema } from "./specification.ts";

export function partedTrees(spec: object, answer: object): PartedModel {
	const model = answer as VerticalTreesModel;
	const outputs = model.intercept.length;
	return {
		classes: model.classes,
		outputs,
		parts: model.parts.map((part) => ({
			description: part.description,
			score(features, rows) {
				const scores = new Float64Array(rows * outputs);
				addPartScores(part, { features, rows }, scores);
				return scores;
			},
		})),
		keyForms: () => alignmentOf(verticalTreesSchema.parse(spec)).keys,
		probabilities: (scores) => probabilitiesOf(model, scores),
	};
}
