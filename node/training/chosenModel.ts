/** The model of `althing train`, and what it falls back to. */
import type { DatasetSchema } from "../../src/data/schema.ts";
import { curveCount, MAX_CURVES } from "../../src/techniques/training/job/additiveChoice.ts";
import { networkFormats } from "../api/jobs/modelFormats.ts";
import { linearModel, type ModelFlags, type StatedModel, statedModel } from "./models.ts";
import type { CommonOptions } from "./options.ts";

type Flags = ModelFlags & Pick<CommonOptions, "format">;

interface ChosenModel {
	readonly model: StatedModel;
	/** A clause that follows "because". */
	readonly reason: string;
}

/**
 * Returns the job of the first model that the node would accept, why it was chosen, and any refusal of the one before.
 * @param checkedJob builds a model's job and has the node check it
 * @param isRefusal whether an error allows another model. One that depends on records must not, or the model would publish it
 * @throws what `checkedJob` throws for the last model that is tried
 */
export async function firstAccepted<Job>(
	schema: DatasetSchema,
	flags: Flags,
	checkedJob: (model: StatedModel) => Promise<Job>,
	isRefusal: (error: unknown) => error is Error,
): Promise<ChosenModel & { readonly job: Job; readonly refusal: Error | undefined }> {
	let refusal: Error | undefined;
	for (const chosen of modelsToTry(schema, flags))
		try {
			return { ...chosen, job: await checkedJob(chosen.model), refusal };
		} catch (error) {
			if (!isRefusal(error)) throw error;
			refusal = error;
		}
	throw refusal;
}

function modelsToTry(schema: DatasetSchema, flags: Flags): ChosenModel[] {
	const stated = statedModel(flags);
	if (stated !== undefined) return [{ model: stated, reason: "you asked for it" }];

	const { format } = flags;
	if (!networkFormats.some((held) => held === format))
		return [{ model: { kind: "explainable_boosting" }, reason: `--format ${format} holds only tree models` }];

	// Columns without names are mostly pixels, for which the linear model is tuned.
	const { features } = schema;
	if (("count" in features ? features.count : curveCount(schema)) > MAX_CURVES)
		return [
			{ model: linearModel(schema), reason: `the dataset has more than ${MAX_CURVES} numbers and dates` },
		];
	return [
		{ model: { kind: "additive" }, reason: "it is the default" },
		{ model: linearModel(schema), reason: "an additive model would be refused" },
	];
}
