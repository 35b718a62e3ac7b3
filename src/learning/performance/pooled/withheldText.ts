/** Says what a pooled result leaves out because of small cells. */
import type { Withheld } from "./result.ts";

const MAX_LISTED = 8;

/**
 * Returns a sentence for the figures that are withheld, and one for calibration groups that were merged.
 * @param subject whose figures they are, such as `the subgroups`
 */
export function describeWithheld(
	withheld: Withheld | undefined,
	smallestCell: number,
	subject?: string,
): string[] {
	if (withheld === undefined) return [];
	const { thresholds, decisionThresholds, horizons } = withheld;
	const items = [
		thresholds && listValues("threshold", thresholds),
		decisionThresholds && `${decisionThresholds.length} of the decision curve's points`,
		horizons && listValues("horizon", horizons),
		withheld.accuracy && "the accuracy",
		withheld.classes && "the figures of each class",
		withheld.events && "the total number of events",
		withheld.eventFree && "the number of event-free records at each horizon",
	].filter((item) => item !== undefined);
	const few = `fewer than ${smallestCell} records or persons`;
	return [
		...(items.length > 0
			? [
					`Withheld${subject ? ` for ${subject}` : ""}, to avoid revealing a count of ${few}: ${items.join("; ")}.`,
				]
			: []),
		...(withheld.calibrationGroups
			? [
					`A calibration curve has fewer than ten groups, because tied predictions stay together and groups are merged until no outcome has ${few}.`,
				]
			: []),
	];
}

function listValues(noun: string, values: readonly number[]): string {
	if (values.length > MAX_LISTED) return `${values.length} ${noun}s`;
	return `the ${noun}${values.length === 1 ? "" : "s"} ${values.join(", ")}`;
}
