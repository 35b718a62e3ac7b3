/**
 * Whether the common model still answers. It is public, and so are the records that it is asked about here: every
 * participant finds the same before it pays for another round.
 */
import { AlthingError } from "../../../../crypto/error.ts";
import type { Features } from "../../../data/features/featureColumns.ts";
import { FeatureEncoder } from "../../../data/features/featureEncoder.ts";
import type { Trainer } from "../../../learning/trainer.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";

/** Beside those at the bounds: spread between them without a pattern. */
const SPREAD = 6;
/** Steps of the golden ratio fill an interval evenly. */
const GOLDEN = (Math.sqrt(5) - 1) / 2;

/**
 * @param parameters of all common models, one after another
 * @throws AlthingError `training.diverged` for a model whose answers are not finite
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
			"The model has diverged: it answers with numbers that are not finite. Submit the job again with a lower learning rate or clipping norm.",
		);
	}
}

/** All columns at their lower bounds, at their upper ones, and in between. */
function publicRecords(features: Features): Float32Array {
	const encoder = new FeatureEncoder(features);
	const { layout, width } = encoder;
	const records = new Float32Array((2 + SPREAD) * width);
	for (let record = 0; record < 2 + SPREAD; record++)
		for (const [column, part] of layout.entries()) {
			const share = record < 2 ? record : (GOLDEN * (record * layout.length + column)) % 1;
			const [least, largest] = part.kind === "scaled" ? part.bounds : [0, part.values];
			const value = least + share * (largest - least);
			// Places of categories, and tokens, are whole.
			const isWhole = part.kind === "oneHot" || features.scale === "none";
			encoder.write(column, isWhole ? Math.round(value) : value, records, record * width);
		}
	return records;
}
