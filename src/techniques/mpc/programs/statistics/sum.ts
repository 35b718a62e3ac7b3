/** The sum of one column over all organizations' records. */

import { z } from "zod";
import { matchingRows } from "#src/data/persons/contributions.ts";
import { linearEstimate } from "#src/techniques/queries/estimate.ts";
import { numberOf, type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";
import { boundsSchema, columnName } from "#src/techniques/queries/spec.ts";
import { clamp, sumScale } from "#src/techniques/queries/values.ts";
import type { Program } from "../../program.ts";
import { deviationOf, groupKeys, localGroups, type Measure, STEPS } from "../common/recordGroups.ts";
import { openedGroups, openGroups, revealedGroups, told } from "./groupSums.ts";

const schema = z.strictObject({
	name: z.literal("sum"),
	column: columnName,
	bounds: boundsSchema,
	...groupKeys,
});
type Choice = z.infer<typeof schema>;

export const sum: Program<Choice> = {
	name: "sum",
	summary: "the sum of one column over all organizations' records",
	schema,
	field: "p127",
	write: (circuit, choice) => openGroups(circuit, 1, ["deviations"], choice),
	inputs: (choice, records) => {
		// Use deviations from 0, so that one record moves the sum by at most its largest value.
		const measure = { ...choice, centre: 0, halfWidth: sumScale(choice) };
		if (choice.rowLimits === undefined) return localGroups(records, choice, measure);
		return { deviations: Float64Array.of(sumOfTotals(records, measure, choice.rowLimits.rowsPerPerson)) };
	},
	revealed: (choice, isPrivate) =>
		revealedGroups(`the sum of ${choice.column} over all organizations' records`, choice, isPrivate),
	result: (choice, opened) => {
		const { law, isOpen, value } = openedGroups(opened, ["deviations"]);
		if (!isOpen(0)) return { sum: null, fewerRecordsThan: choice.minimumRecords };
		const scale = sumScale(choice);
		const estimate = { value: value("deviations", 0) * scale, standardError: law.standardDeviation * scale };
		return { sum: told(linearEstimate(law, estimate)) };
	},
};

/** Returns the sum of the persons' totals in {@link STEPS}, each clamped to what `maxRows` rows can add, as in a query. */
function sumOfTotals(records: QueryRecords, measure: Choice & Measure, maxRows: number): number {
	const meets = rowFilter(records, measure.where, [measure.column]);
	const value = numberOf(records, measure.column);
	let steps = 0;
	for (const rows of matchingRows(records.dataset, meets)) {
		const total = rows.reduce((sum, row) => sum + deviationOf(value(row), measure), 0);
		steps += Math.round(clamp(total, [-maxRows, maxRows]) * STEPS);
	}
	return steps;
}
