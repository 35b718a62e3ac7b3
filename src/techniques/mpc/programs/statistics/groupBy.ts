/**
 * The `histogram` and `group_by` programs: the number of records in each group, and a column's mean and
 * standard deviation.
 */
import { z } from "zod";
import { warningsField } from "#src/jobs/results/answerWarnings.ts";
import { countEstimate } from "#src/techniques/queries/estimate.ts";
import { meanAnswer, varianceAnswer } from "#src/techniques/queries/moments.ts";
import { boundsSchema, columnName } from "#src/techniques/queries/spec.ts";
import { rangeOf } from "#src/techniques/queries/values.ts";
import type { Program } from "../../program.ts";
import { columnList } from "../../revealed.ts";
import {
	type GroupSum,
	groupCount,
	groupKeys,
	groupNames,
	groupsSchema,
	localGroups,
} from "../common/recordGroups.ts";
import { openedGroups, openGroups, revealedGroups, told } from "./groupSums.ts";

const histogramSchema = z.strictObject({ name: z.literal("histogram"), by: groupsSchema, ...groupKeys });
const groupBySchema = z.strictObject({
	name: z.literal("group_by"),
	by: groupsSchema,
	column: columnName,
	bounds: boundsSchema,
	...groupKeys,
});

export const histogram: Program<z.infer<typeof histogramSchema>> = {
	name: "histogram",
	summary: "the number of records in each group, over all organizations",
	schema: histogramSchema,
	field: "p127",
	write: (circuit, choice) => openGroups(circuit, groupCount(choice.by), ["records"], choice),
	inputs: (choice, records) => localGroups(records, choice),
	revealed: (choice, isPrivate) =>
		revealedGroups(
			`the number of records in each group of ${columnList(choice.by)} over all organizations`,
			choice,
			isPrivate,
		),
	result: (choice, opened) => {
		const { law, isOpen, value, closedWarning } = openedGroups(opened, ["records"]);
		return {
			groups: groupNames(choice.by).map((name, group) => ({
				...name,
				records: isOpen(group) ? told(countEstimate(law, value("records", group))) : null,
			})),
			fewerRecordsThan: choice.minimumRecords,
			...warningsField([closedWarning]),
		};
	},
};

const SUMS: readonly GroupSum[] = ["records", "deviations", "squares"];

export const groupBy: Program<z.infer<typeof groupBySchema>> = {
	name: "group_by",
	summary: "number of records, mean and standard deviation of a column in each group",
	schema: groupBySchema,
	field: "p127",
	write: (circuit, choice) => openGroups(circuit, groupCount(choice.by), SUMS, choice),
	inputs: (choice, records) => localGroups(records, choice, { ...choice, ...rangeOf(choice) }),
	revealed: (choice, isPrivate) =>
		revealedGroups(
			`the number of records and the sum, mean and variance of ${choice.column} in each group of ${columnList(choice.by)} over all organizations`,
			choice,
			isPrivate,
		),
	result: (choice, opened) => {
		const { law, isOpen, value, closedWarning, precisionWarning } = openedGroups(opened, SUMS);
		return {
			groups: groupNames(choice.by).map((name, group) => {
				if (!isOpen(group)) return { ...name, records: null };
				const [count, deviations, squares] = SUMS.map((sum) => value(sum, group)) as [number, number, number];
				const { estimate, records } = meanAnswer(choice, law, [count, deviations]);
				const variance = varianceAnswer(choice, law, [count, deviations, squares]).estimate;
				return {
					...name,
					records: told(records),
					mean: estimate && told(estimate),
					standardDeviation: variance === null || count === 0 ? null : Math.sqrt(variance.value),
				};
			}),
			fewerRecordsThan: choice.minimumRecords,
			...warningsField([closedWarning, precisionWarning(choice.column)]),
		};
	},
};
