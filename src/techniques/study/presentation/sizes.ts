/** Rounds or removes what would restate a size for which a range stands (printedTotals.ts). */
import type { AnalysisAnswer, Fit } from "../contract/answer.ts";
import { countText } from "./numbers.ts";
import type { Rules } from "./smallCells.ts";

/** The size of a group or a site. It is rounded if the whole is bounded. */
export function partText(count: number, { size, setting: { smallestCell } }: Rules): string {
	return size && count > 0
		? `≈${countText(smallestCell * Math.round(count / smallestCell))}`
		: countText(count);
}

export function sizeNotes({ size, flowTexts, events }: Rules): string[] {
	return size || flowTexts || events
		? [
				"Counts are shown as bounds or rounded, because comparing them with the counts of another analysis would reveal a small cell.",
			]
		: [];
}

/** Whether the degrees of freedom of t and F would restate a bounded size. Those of clusters do not. */
export function hidesDegrees(answer: AnalysisAnswer | Fit, { size }: Rules): boolean {
	return size !== undefined && !("errorClusters" in answer);
}
