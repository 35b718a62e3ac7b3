/** The description of the job of a training on a file, which its model card repeats. */

import { type DatasetSchema, privacyUnitOf } from "#src/data/schema.ts";
import type { CommonOptions } from "../options.ts";
import type { Shares } from "../shares.ts";

/**
 * Returns the job's description. The card continues the last sentence with the schema's name, and says by itself where the
 * schema comes from. The description states every term of the command, because the node finds them by it
 * (node/models/cost/fileTrainings.ts).
 */
export function buildJobDescription(
	dataset: string,
	{ label, person }: DatasetSchema,
	{ epsilon, delta }: Pick<CommonOptions, "epsilon" | "delta">,
	{ sizeEpsilon }: Omit<Shares, "measurements">,
): string {
	const unit = privacyUnitOf({ person });
	const sentences = [
		epsilon === undefined
			? "Trained by althing train --exact, without differential privacy."
			: `Trained by althing train, which could spend epsilon ${epsilon}${unit === "person" ? " per person" : ""} at delta ${delta} in all.`,
		sizeEpsilon !== undefined && `Counting the ${unit}s took epsilon ${sizeEpsilon}.`,
		label.kind === "class" &&
			label.otherwise !== undefined &&
			`Labels outside the listed classes, if any, were counted as "${label.otherwise}".`,
		`Dataset "${dataset}"`,
	];
	return sentences.filter(Boolean).join(" ");
}
