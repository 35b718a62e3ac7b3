/** The parts of a quality tally's shape that jobs of version 0.4.0 lack. */
import type { DatasetSchema } from "#src/data/schema.ts";
import { isEdition5, type WithEdition } from "#src/jobs/edition.ts";
import type { QualityShape } from "#src/learning/measures/quality/qualityTally.ts";

/** The log loss of a probability of 2^-52, to which scikit-learn also raises smaller ones. */
const MAX_EXACT_LOG_LOSS = 52 * Math.LN2;

interface EvaluatedJob extends WithEdition {
	readonly data: { readonly description: DatasetSchema };
	readonly privacy: { readonly mechanism: string; readonly unit?: string };
}

export function describeEdition(spec: EvaluatedJob): Omit<QualityShape, "classes" | "width"> {
	if (!isEdition5(spec)) return {};

	const { label, person } = spec.data.description;
	const isExact = spec.privacy.mechanism === "none";
	// A person's rows resemble each other, so intervals that counted rows would be too narrow even without noise.
	const isByPerson = isExact ? person !== undefined : spec.privacy.unit === "person";
	return {
		edition: 5,
		...(label.kind === "number" && { lowestLabel: label.bounds[0] }),
		...(isExact && label.kind === "class" && { maxLogLoss: MAX_EXACT_LOG_LOSS }),
		...(isByPerson && { isByPerson }),
	};
}
