/** The scaling between a model's inputs and the columns' original units. */

import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { rangeOf } from "#src/techniques/queries/values.ts";
import type { TrainingChoice } from "./trainingRecords.ts";

/** A model's input is (value - centre) / halfWidth. */
export interface FeatureScale {
	readonly centre: number;
	readonly halfWidth: number;
}

const INDICATOR: FeatureScale = { centre: 0, halfWidth: 1 };

/** In the order of `featureNames`. Yes-no columns have the values 0 and 1, and dates are days since 1970. */
export function featureScales(
	{ features }: Pick<TrainingChoice, "features">,
	description: DatasetSchema,
): readonly FeatureScale[] {
	if (features !== undefined) return features.map(rangeOf);
	const { layout, width } = new FeatureEncoder(description.features);
	const scales = new Array<FeatureScale>(width).fill(INDICATOR);
	for (const column of layout)
		if (column.kind === "scaled") scales[column.first] = rangeOf({ bounds: [...column.bounds] });
	return scales;
}
