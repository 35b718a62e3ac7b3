/** A data frame cannot mark a number as approximate, so the clients' frames leave such cells empty. */
import type { AnalysisResult } from "../contract/answer.ts";
import { type Context, countsText } from "../presentation/context.ts";
import { SIZE_FIELDS } from "../presentation/sizes.ts";

/** Returns the fields that replace the answer's in a frame, and the sentence about its counts. */
export function listFrameFields(result: AnalysisResult, context: Context): Record<string, unknown> {
	const blanked = context.size === undefined ? {} : blankRounded(result);
	const changed = Object.entries(blanked).filter(
		([key, value]) => JSON.stringify(value) !== JSON.stringify(result[key as keyof AnalysisResult]),
	);
	return {
		countsText: countsText(result, context),
		...Object.fromEntries(changed),
		...(context.events && "events" in result && { events: null }),
		...(context.countsOnlyPersons && { records: null }),
	};
}

function blankRounded(result: AnalysisResult): object {
	return JSON.parse(JSON.stringify(result), (key, value) => {
		if (key === "pearson") return { dispersion: value.dispersion };
		return SIZE_FIELDS.includes(key) && typeof value === "number" && value !== 0 ? null : value;
	});
}
