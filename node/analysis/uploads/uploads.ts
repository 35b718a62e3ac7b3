/**
 * Applies a model to a file that the caller sends. The result depends only on the model and on the caller's own rows, so
 * every role that may predict may have it. The file is never registered.
 */
import { AlthingError } from "#crypto/error.ts";
import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { CallContext } from "../../api/call.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import type {
	PredictedFile,
	UploadedFile,
	UploadPredictionRequest,
	UploadService,
	UploadValidationRequest,
} from "../../api/jobs/uploads.ts";
import type { Validation } from "../../api/jobs/validation.ts";
import { ownsData } from "../../api/roles.ts";
import type { ModelsWithFits } from "../../models/fits/modelsWithFits.ts";
import { type ValidationParts, validateRecords } from "../evaluation/validation.ts";
import { type PredictionParts, predictFile, type ShownModel } from "./predictFile.ts";
import { type TemporaryFile, withTemporaryFile } from "./temporaryFile.ts";

/** Each has a thread, and its rows in memory. */
const MAX_OPEN_UPLOADS = 4;

const OVERLAP_NOT_CHECKED = {
	code: "evaluation.overlap_not_checked",
	message:
		"The node did not check whether these rows were in the model's training data, because the answer would reveal its records to your role. If they were, the metrics are too optimistic. The check is performed when an admin evaluates the file.",
};

interface UploadParts
	extends Omit<PredictionParts, "models" | "datasets">,
		Pick<ValidationParts, "audit" | "datasets"> {
	readonly models: PredictionParts["models"] & Pick<ModelsWithFits, "findFit">;
	readonly evaluated: ValidationParts["models"];
}

export class Uploads implements UploadService {
	readonly #parts: UploadParts;
	#open = 0;

	constructor(parts: UploadParts) {
		this.#parts = parts;
	}

	async validate({ file, ...request }: UploadValidationRequest, context: CallContext): Promise<Validation> {
		if (request.against === OWN_MODEL)
			throw new AlthingError(
				"rpc.invalid_params",
				"To compare with your own model, the node must fit it to registered records, so this comparison is not available for an uploaded file. Compare with a column of scores, or with another job's model.",
			);
		await this.#showModel(request.job, context);
		if (request.against !== undefined) await this.#showModel(request.against, context);

		const { audit, datasets, models, evaluated } = this.#parts;
		const parts = { audit, datasets, models: evaluated, findFit: (name: string) => models.findFit(name) };
		return this.#withFile(file, context, async ({ path, rename }) => {
			const found = await validateRecords({ ...request, path }, context, parts);
			const warnings = found.warnings.map(({ code, message }) => ({ code, message: rename(message) }));
			const notes = found.notes.map(rename);
			if (ownsData(context.caller.role)) return { ...found, warnings, notes };
			const others = warnings.filter(({ code }) => code !== "evaluation.overlap_unknown");
			return { ...found, warnings: [OVERLAP_NOT_CHECKED, ...others], notes };
		});
	}

	async predict(request: UploadPredictionRequest, context: CallContext): Promise<PredictedFile> {
		const model = await this.#showModel(request.job, context);
		return this.#withFile(request.file, context, (temporary) =>
			predictFile(request, { model, temporary }, context, this.#parts),
		);
	}

	/** Refuses a model of images, because its rows would name files on the node. */
	async #showModel(job: string, context: CallContext): Promise<ShownModel> {
		const model = await this.#parts.models.show({ job }, context);
		const schema = datasetSchemaShape.parse(model.records);
		if ("heldBy" in schema.features)
			throw new AlthingError(
				"model.cannot_predict",
				`The node has only the weights of model ${model.id}, so it cannot make its predictions. Download the weights, and use them in the model's trainer.`,
			);
		if (featureComputation(schema).inputs.some(({ kind }) => kind === "image"))
			throw new AlthingError(
				"upload.needs_images",
				`Model ${model.id} reads image files, which cannot be uploaded with a table. Ask an admin to use it on a file that is on the node's machine.`,
			);
		return { ...model, schema };
	}

	async #withFile<T>(
		file: UploadedFile,
		{ signal }: CallContext,
		use: (temporary: TemporaryFile) => Promise<T>,
	): Promise<T> {
		if (this.#open >= MAX_OPEN_UPLOADS)
			throw new AlthingError(
				"upload.busy",
				`The node is already reading ${MAX_OPEN_UPLOADS} uploaded files. Try again in a moment.`,
			);
		this.#open++;
		try {
			return await withTemporaryFile(file, this.#parts.datasets.settings, signal, use);
		} finally {
			this.#open--;
		}
	}
}
