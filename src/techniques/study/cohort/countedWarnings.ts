/** Takes small counts out of the warnings that count records. */
import type { AnalysisResult } from "../contract/answer.ts";
import type { Warning } from "../contract/finding.ts";
import type { Behaviors } from "../contract/revisions.ts";
import type { StudySetting } from "../contract/table.ts";
import { isSmall } from "../regression/smallCounts.ts";
import { readFacts } from "../released/readAnswer.ts";

const COUNTED_TIMES = ["study.negative_times", "study.late_times", "study.rounded_times"];
/** The warnings whose fact `records` may be hidden. */
const COUNTED = [...COUNTED_TIMES, "study.bad_starts"];

/** Returns the codes of the warnings whose small counts a study leaves out of its certified answer. */
export function listCertifiedHidden({ hidesFewBadStarts }: Behaviors): readonly string[] {
	return hidesFewBadStarts ? COUNTED : COUNTED_TIMES;
}

/** @param codes the warnings to change. By default, all that count records */
export function withoutSmallCounts(
	{ warnings, records, flow }: Pick<AnalysisResult, "warnings" | "records" | "flow">,
	{ smallestCell, hasPersons }: StudySetting,
	codes: readonly string[] = COUNTED,
): Warning[] {
	// The count may include dropped rows, so the flow's counts could be subtracted from it.
	const others = [0, records, ...(flow ? [flow.selected, ...flow.dropped.map((one) => one.records)] : [])];
	// Any number of rows may be a few persons'.
	const isTelling = (count: number) =>
		hasPersons || others.some((other) => isSmall(Math.abs(count - other), smallestCell));

	return warnings.map((warning) => {
		if (!codes.includes(warning.code)) return warning;
		const { records: count, ...facts } = readFacts(warning) ?? {};
		// A sentence that the warning already has would still hold the count.
		return typeof count === "number" && isTelling(count) ? { code: warning.code, facts } : warning;
	});
}
