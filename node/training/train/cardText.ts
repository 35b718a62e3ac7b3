/** The description of the job of a training on a file, which its model card repeats. */

import { type DatasetSchema, privacyUnitOf } from "../../../src/data/schema.ts";
import type { TrainOptions } from "../options.ts";
import type { Shares } from "../shares.ts";

/**
 * Returns the job's description. The card continues the last sentence with the schema's name. It states every term of
 * the command, because the node finds them by it (node/models/cost/fileTrainings.ts).
 */
export function cardText(
	dataset: string,
	{ label, person }: DatasetSchema,
	{ epsilon, delta }: Pick<TrainOptions, "epsilon" | "delta">,
	{ schema, sizeEpsilon, medianEpsilon }: Shares,
): string {
	const unit = privacyUnitOf({ person });
	const sentences = [
		`Trained by althing train, which could spend epsilon ${epsilon}${unit === "person" ? " per person" : ""} at delta ${delta} in all.`,
		schema === undefined
			? "The schema (kinds, bounds, categories and classes) was declared as public or registered earlier."
			: "Kinds, bounds, categories and classes were measured with differential privacy, except those that the operator declared as public.",
		sizeEpsilon !== undefined && `Counting the ${unit}s took epsilon ${sizeEpsilon}.`,
		medianEpsilon !== undefined && `The median number of rows per person took epsilon ${medianEpsilon}.`,
		label.kind === "class" &&
			label.otherwise !== undefined &&
			`Labels outside the listed classes, if any, were counted as "${label.otherwise}".`,
		`Dataset "${dataset}"`,
	];
	return sentences.filter(Boolean).join(" ");
}
