/** The shape of a record, for a convolutional or recurrent network whose job leaves out `model.inputShape`. */
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ImageShape } from "#src/learning/architectures.ts";

const GRAY_OR_COLOR = [1, 3];
/** Smaller squares, such as 4 or 9 measurements, are more likely a table than an image. */
const MIN_SIDE = 4;

/** Returns the square image, gray or in color, that a schema's features fill; undefined if they do not look like one. */
export function impliedImage(schema: DatasetSchema): ImageShape | undefined {
	const values = uniformCount(schema) ?? 0;
	const shapes = GRAY_OR_COLOR.map((channels): ImageShape => {
		const side = Math.sqrt(values / channels);
		return [side, side, channels];
	});
	return shapes.find(([side]) => Number.isInteger(side) && side >= MIN_SIDE);
}

/** Returns the steps and features per step: the rows of an image, or else one value in each step. */
export function impliedSequence(schema: DatasetSchema): readonly [number, number] | undefined {
	const image = impliedImage(schema);
	if (image !== undefined) return [image[0], image[1] * image[2]];
	const values = uniformCount(schema);
	return values === undefined ? undefined : [values, 1];
}

/** Returns the number of inputs if each is one column with the same bounds, as pixels and the samples of a signal are. */
function uniformCount({ features }: DatasetSchema): number | undefined {
	const { layout, width } = new FeatureEncoder(features);
	const bounds = new Set(layout.map((part) => (part.kind === "scaled" ? part.bounds.join() : undefined)));
	return bounds.size === 1 && !bounds.has(undefined) && width === layout.length ? width : undefined;
}
