/** The sum of one column over all organizations' records. */
import { z } from "zod";
import { linearEstimate } from "../../../queries/estimate.ts";
import { sumScale } from "../../../queries/localVector.ts";
import { boundsSchema, columnName } from "../../../queries/spec.ts";
import type { Program } from "../../program.ts";
import { groupKeys, localGroups } from "../common/recordGroups.ts";
import { openedGroups, openGroups, revealedGroups, told } from "./groupSums.ts";

const schema = z.strictObject({
	name: z.literal("sum"),
	column: columnName,
	bounds: boundsSchema,
	...groupKeys,
});

export const sum: Program<z.infer<typeof schema>> = {
	name: "sum",
	summary: "the sum of one column over all organizations' records",
	schema,
	field: "p127",
	stages: (choice) => [(circuit) => openGroups(circuit, 1, ["deviations"], choice)],
	// Use deviations from 0, so that one record moves the sum by at most its largest value.
	inputs: (choice, records) => ({
		...localGroups(records, choice, { ...choice, centre: 0, halfWidth: sumScale(choice) }),
	}),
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
