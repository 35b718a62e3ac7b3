/** The model card's statement of the whole command's privacy guarantee. */

import type { DatasetSchema } from "../../src/data/schema.ts";
import { privacyUnitOf } from "../../src/data/schema.ts";
import type { TrainOptions } from "./options.ts";
import type { Shares } from "./shares.ts";

/** The job's description. The card continues the last sentence with the schema's name. */
export function cardText(
	dataset: string,
	{ label, person }: DatasetSchema,
	{ epsilon, delta }: Pick<TrainOptions, "epsilon" | "delta">,
	shares: Shares,
): string {
	const figure = (value: number): number => Number(value.toPrecision(3));
	const schema =
		shares.schema !== undefined
			? `Kinds, bounds, categories and classes were measured with differential privacy for epsilon ${figure(shares.schema.epsilon)}, except those that the operator declared as public.`
			: "The schema (kinds, bounds, categories and classes) was declared as public or registered earlier, and this epsilon does not cover it.";
	const unit = privacyUnitOf({ person });
	const hasParts = Object.values(shares).some((part) => part !== undefined);
	return [
		`Trained by althing train for epsilon ${epsilon}${unit === "person" ? " per person" : ""} at delta ${delta} in all; the table below has the training's part.`,
		schema,
		...(shares.sizeEpsilon === undefined
			? []
			: [`Counting the ${unit}s took epsilon ${figure(shares.sizeEpsilon)}.`]),
		...(shares.medianEpsilon === undefined
			? []
			: [`The median number of rows per person took epsilon ${figure(shares.medianEpsilon)}.`]),
		...(hasParts ? ["The total composes these parts, so it can be below their sum."] : []),
		...(label.kind === "class" && label.otherwise !== undefined
			? [`Labels outside the listed classes, if any, were counted as "${label.otherwise}".`]
			: []),
		`Not protected: ${notProtected(unit)}.`,
		`Dataset "${dataset}"`,
	].join(" ");
}

/** Lists the facts about the file that are released without noise. */
export function notProtected(unit: "record" | "person"): string {
	return `whether any label is missing, the column names, the file's format (separator, encoding, decimal mark, order of day and month, labels or codes), its number of ${unit}s rounded to two digits, the kinds of column that the command suggested for declarations, and that the command accepted the file`;
}
