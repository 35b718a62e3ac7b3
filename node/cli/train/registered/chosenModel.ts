/** The model of `althing train --data` if no flag names one. */
import type { DatasetSchema } from "../../../../src/data/schema.ts";
import { curveCount, MAX_CURVES } from "../../../../src/techniques/training/job/additiveChoice.ts";
import { networkFormats } from "../../../api/jobs/modelFormats.ts";
import { linearModel, type StatedModel } from "../models.ts";
import type { DatasetOptions } from "../options.ts";

export interface ChosenModel {
	readonly model: StatedModel;
	/** A clause that follows "because". */
	readonly reason: string;
}

/** Returns the models to try in order. A later one is for when the job of the earlier would be refused. */
export function chosenModels(
	schema: DatasetSchema,
	{ format }: Pick<DatasetOptions, "format">,
): ChosenModel[] {
	if (!networkFormats.some((held) => held === format))
		return [{ model: { kind: "explainable_boosting" }, reason: `--format ${format} holds only tree models` }];

	if (curveCount(schema) > MAX_CURVES)
		return [
			{ model: linearModel(schema), reason: `the dataset has more than ${MAX_CURVES} numbers and dates` },
		];
	return [
		{ model: { kind: "additive" }, reason: "it is the default" },
		{ model: linearModel(schema), reason: "an additive model would be refused" },
	];
}
