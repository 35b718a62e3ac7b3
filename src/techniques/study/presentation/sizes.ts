/** Rounds and marks what would restate a size for which a range stands (printedTotals.ts). */
import type { AnalysisResult } from "../contract/answer.ts";
import { countText } from "./numbers.ts";
import type { Rules } from "./smallCells.ts";

/** The fields that count a part of an analysis's records. */
export const SIZE_FIELDS = ["records", "persons", "effectiveRecords", "count", "missing", "atRisk"];

/** @param key names the count's group, as in {@link Rules.anchors} */
export function roundPart(
	count: number,
	{ setting: { smallestCell }, anchors = {} }: Rules,
	key: unknown[] = [],
): number {
	const printed = anchors[JSON.stringify(key)] ?? anchors[count] ?? count;
	return smallestCell * Math.round(printed / smallestCell);
}

/** Writes the size of a group or a site, which is approximate if the whole is bounded. */
export function partText(count: number, rules: Rules): string {
	return rules.size && count > 0 ? `≈${countText(roundPart(count, rules))}` : countText(count);
}

/** Whether the gate has rounded a result's estimates, which its warning says. */
export function isRounded({ warnings }: Pick<AnalysisResult, "warnings">): boolean {
	return warnings.some(({ code }) => code === "study.rounded_fit" || code === "study.rounded_table");
}

export function sizeNotes({ size, flowTexts, events }: Rules): string[] {
	return size || flowTexts || events
		? [
				"Counts are shown as bounds or rounded, because comparing them with the counts of another analysis would reveal a small cell.",
			]
		: [];
}

/** Whether the degrees of freedom of t and F follow from a bounded size, and so are approximate. Those of clusters do not. */
export function hidesDegrees(answer: object, { size }: Rules): boolean {
	return size !== undefined && !("errorClusters" in answer);
}
