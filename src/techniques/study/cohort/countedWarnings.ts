/** Takes small counts out of the warnings that count records. */
import type { AnalysisResult } from "../contract/answer.ts";
import type { Warning } from "../contract/finding.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { isSmall } from "../regression/smallCounts.ts";

/** The warnings whose fact `records` may be hidden. */
const COUNTED = ["study.negative_times", "study.late_times", "study.rounded_times", "study.bad_starts"];

export function withoutSmallCounts(
	{ warnings, records, flow }: Pick<AnalysisResult, "warnings" | "records" | "flow">,
	{ setting: { smallestCell, hasPersons }, size }: Pick<Rules, "setting" | "size">,
): Warning[] {
	// The count may include dropped rows, so the flow's counts could be subtracted from it.
	const others = [0, records, ...(flow ? [flow.selected, ...flow.dropped.map((one) => one.records)] : [])];
	// Any number of rows may be a few persons', and a bounded size must not be restated.
	const isTelling = (count: number) =>
		hasPersons ||
		size !== undefined ||
		others.some((other) => isSmall(Math.abs(count - other), smallestCell));

	return warnings.map((warning) => {
		if (!COUNTED.includes(warning.code)) return warning;
		const { records: count, ...facts } = warning.facts ?? {};
		// A sentence that the warning already has would still hold the count.
		return typeof count === "number" && isTelling(count) ? { code: warning.code, facts } : warning;
	});
}
