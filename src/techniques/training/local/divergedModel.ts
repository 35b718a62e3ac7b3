/**
 * Detects a diverged global model. The model and the probe records are public, so every participant reaches
 * the same verdict before it spends budget on another round.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Features } from "#src/data/features/featureColumns.ts";
import { codeAt, FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import type { Trainer } from "#src/learning/trainer.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";

/** The number of probe records between the bounds, in addition to the two at the bounds. */
const SPREAD = 6;
/** Steps of the golden ratio fill an interval evenly. */
const GOLDEN = (Math.sqrt(5) - 1) / 2;

/**
 * @param parameters all global models, concatenated
 * @throws AlthingError `training.diverged` if a model's outputs are not finite
 */
export async function requireAnswers(
	trainer: Trainer,
	parameters: Float32Array,
	{ data }: Pick<ResolvedJobSpec, "data">,
): Promise<void> {
	const features = publicRecords(data.description.features);
	const { parameterCount } = trainer;
	for (let first = 0; first < parameters.length; first += parameterCount) {
		const model = parameters.subarray(first, first + parameterCount);
		if ((await trainer.predict(model, features)).every(Number.isFinite)) continue;
		throw new AlthingError(
			"training.diverged",
			"The model has diverged, and its outputs are not finite. Submit the job again with a lower learning rate or clipping norm.",
		);
	}
}

/** Builds synthetic records with all columns at their lower bounds, at their upper bounds, and in between. */
function publicRecords(features: Features): Float32Array {
	const encoder = new FeatureEncoder(features);
	const { layout, width } = encoder;
	const records = new Float32Array((2 + SPREAD) * width);
	for (let record = 0; record < 2 + SPREAD; record++)
		for (const [column, part] of layout.entries()) {
			if (part.kind === "vector") continue;
			const share = record < 2 ? record : (GOLDEN * (record * layout.length + column)) % 1;
			const [least, largest] = part.kind === "scaled" ? part.bounds : [0, part.values];
			const position = least + share * (largest - least);
			const value = part.kind === "scaled" ? codeAt(part, position) : position;
			// Category indices and tokens are integers.
			const isWhole = part.kind === "oneHot" || features.scale === "none";
			encoder.write(column, isWhole ? Math.round(value) : value, records, record * width);
		}
	return records;
}
