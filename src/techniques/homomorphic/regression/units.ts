/** Recovers a schema's scaling of columns and label, so that weights can be reported in the file's units. */

import type { Bounds } from "#src/data/features/featureColumns.ts";
import { FeatureEncoder, rangeOf } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Part } from "./messages.ts";

/** Returns the affine map from one range to another. */
function mapping([fromLow, fromHigh]: Bounds, [toLow, toHigh]: Bounds): { slope: number; offset: number } {
	const slope = (toHigh - toLow) / (fromHigh - fromLow);
	return { slope, offset: toLow - slope * fromLow };
}

/** The slope and offset of each input, and of a numeric label. Indicators are 0 or 1 and are not scaled. */
export function unitsOf(
	{ features, label }: DatasetSchema,
	hasConstant: boolean,
	holdsLabels: boolean,
): Pick<Part, "slopes" | "offsets" | "labelScale"> {
	const { layout, width, scale } = new FeatureEncoder(features);
	const slopes = new Float64Array(width + (hasConstant ? 1 : 0)).fill(1).fill(0, width);
	const offsets = new Float64Array(slopes.length).fill(1, width);
	for (const inputs of layout) {
		if (inputs.kind !== "scaled") continue;
		const { slope, offset } = mapping(inputs.bounds, rangeOf(inputs.bounds, scale));
		slopes[inputs.first] = slope;
		offsets[inputs.first] = offset;
	}
	if (!holdsLabels || label.kind !== "number") return { slopes, offsets };
	return { slopes, offsets, labelScale: mapping(rangeOf(label.bounds, scale), label.bounds) };
}
