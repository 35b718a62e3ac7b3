/** Warns the operator if a binary model will treat an unexpected class as the event. */
import { quotedName, quotedText } from "#src/data/expressions/syntax.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { formatOption } from "#src/shell.ts";
import type { FileTallies } from "../../data/measuring/fileTallies.ts";
import { UNNAMED_CLASS } from "../../data/measuring/measuredSchema.ts";
import { isExactReading, type MeasuringPlan } from "../../data/measuring/measuringPlan.ts";

/** A class with a smaller share of the records is probably the outcome of interest. */
const RARE_SHARE = 1 / 3;
/** Everyone expects these classes to be the event, however frequent they are. */
const AFFIRMATIVE = /^(?:1|y|yes|t|true)$/i;

/**
 * Returns a warning if the first of two classes is rare, or was declared last. Classes are sorted so that all members get
 * the same schema. The warning depends on exact counts, so it must never reach a job, a model or its card.
 */
export function warnOfPositiveClass(
	plan: MeasuringPlan,
	tallies: FileTallies,
	{ label }: DatasetSchema,
): string[] {
	if (label.kind !== "class" || label.classes.length !== 2) return [];

	const [first, second] = label.classes as [string, string];
	if (AFFIRMATIVE.test(second) || label.classes.includes(UNNAMED_CLASS)) return [];

	const declared = plan.declared.get(label.column);
	const isReordered = declared?.kind === "category" && declared.values[0] === second;
	const tally = tallies.columns.get(label.column);
	const isFirstRare =
		tally !== undefined && tally.countOf([first]) < RARE_SHARE * tally.countOf([first, second]);
	if (!isReordered && !isFirstRare) return [];

	const condition = `is_event=${quotedName(label.column)} = ${quotedText(first)}`;
	const remedy = plan.isShared
		? `write it as 1 and "${second}" as 0 in every member's file`
		: `replace --label with ${formatOption("--derive", condition)} --label is_event`;
	const cost = isExactReading(plan) ? "" : " Another training spends privacy budget again.";
	return [
		`The positive class of label "${label.column}" is "${second}", because classes are sorted by name. Sensitivity, effects and \`althing model predict --threshold\` refer to that class. To make "${first}" the positive class, ${remedy}.${cost}`,
	];
}
