/** An analysis's counts as the tables show them, for the CSV and the SDKs' frames. A count that is not exact there is null. */
import { withoutSmallCounts } from "../cohort/countedWarnings.ts";
import type { AnalysisResult, TableOne } from "../contract/answer.ts";
import { type Context, countsText } from "../presentation/context.ts";
import { hidePearsonSize } from "../presentation/dispersionText.ts";
import { withoutSize } from "../presentation/sizes.ts";
import { hasFewDropped, shownEvents, shownGroupEvents } from "../presentation/smallCells.ts";
import { shownTable } from "../tableOne/section.ts";

/** The total of events would give a site's hidden ones away. */
export function hiddenTotals(result: AnalysisResult, context: Context) {
	const parts = [result, ...(result.kind === "meta_analysis" ? result.sites : [])];
	const hidesEvents = parts.some((one) => "events" in one && shownEvents(one, context) === null);
	const hidesDropped = hasFewDropped(result, context) || context.flowTexts?.incomplete !== undefined;
	return { ...(hidesDropped && { dropped: null }), ...(hidesEvents && { events: null }) };
}

/** Returns the fields that replace the answer's in a frame. Curves are in `groups`, without their points. */
export function shownFields(result: AnalysisResult, context: Context): Record<string, unknown> {
	const sized = (count: number) => (context.size ? null : count);
	return {
		countsText: countsText(result, context),
		warnings: withoutSmallCounts(result, context.setting),
		...hiddenTotals(result, context),
		...(context.size && { records: null, persons: null }),
		...(withoutSize(result, context) !== result && { deviance: null, nullDeviance: null }),
		...(context.size && "pearson" in result && { pearson: hidePearsonSize(result.pearson!, context) }),
		...(result.kind === "table_one" && shownRows(result, context)),
		...(result.kind === "kaplan_meier" && {
			groups: result.curves.map((curve) => ({
				group: curve.group,
				records: sized(curve.records),
				events: shownGroupEvents(curve, result.curves, context),
			})),
		}),
		...("groups" in result &&
			context.size && { groups: result.groups.map(({ group }) => ({ group, records: null })) }),
	};
}

function shownRows(table: TableOne, context: Context): { rows?: unknown } {
	const { rows } = shownTable(table, context);
	if (!context.size) return rows === table.rows ? {} : { rows };
	const isCount = (key: string) => key === "count" || key === "missing";
	return { rows: JSON.parse(JSON.stringify(rows), (key, value) => (isCount(key) && value ? null : value)) };
}
