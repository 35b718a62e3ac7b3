/** The use of a model on a file that the caller sends. No parameter names a path or a dataset of the node. */
import { z } from "zod";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import type { CallContext } from "../call.ts";
import { count } from "../common.ts";
import { modelWarnings } from "./models.ts";
import { MAX_UPLOAD_MIB } from "./uploadLimits.ts";
import { type Validation, validationRequest } from "./validation.ts";

const uploadedFile = z.strictObject({
	name: z.string().min(1).max(255).describe("The file name to use in messages"),
	base64: z
		.string()
		.describe(`The contents, of at most ${MAX_UPLOAD_MIB} MiB, in any format that \`data.add\` reads`),
});

// The keys are listed, so that one that is added to `model.validate` does not reach data scientists unreviewed.
const uploadRequest = validationRequest
	.pick({ job: true, analysis: true, horizons: true, mapping: true, sheet: true })
	.extend({ file: uploadedFile, ...statedFormatsSchema.shape });

export const uploadValidationRequest = uploadRequest.extend(
	validationRequest.pick({
		by: true,
		where: true,
		thresholds: true,
		weights: true,
		against: true,
		againstColumn: true,
		accept: true,
	}).shape,
);

export const uploadPredictionRequest = uploadRequest.extend({
	threshold: z
		.number()
		.gt(0)
		.lt(1)
		.optional()
		.describe("Adds a column that is 1 if the predicted probability is at least this, and otherwise 0"),
	accept: validationRequest.shape.accept,
});

export const predictedFile = z.object({
	model: z.string(),
	rows: count,
	csv: z
		.string()
		.describe(
			"A header, and one line for each row of the file, with its number and its IDs, as `althing model predict --csv` prints",
		),
	warnings: z.array(z.object({ code: z.string(), message: z.string() })),
	...modelWarnings.shape,
});

export type UploadedFile = z.infer<typeof uploadedFile>;
export type UploadValidationRequest = z.infer<typeof uploadValidationRequest>;
export type UploadPredictionRequest = z.infer<typeof uploadPredictionRequest>;
export type PredictedFile = z.infer<typeof predictedFile>;

/** Both methods throw `upload.too_large`, `upload.busy` and `upload.needs_images`, and keep no copy of the file. */
export interface UploadService {
	/** Only the data's owner learns whether the rows overlap the training data. */
	validate(params: UploadValidationRequest, context: CallContext): Promise<Validation>;
	predict(params: UploadPredictionRequest, context: CallContext): Promise<PredictedFile>;
}
