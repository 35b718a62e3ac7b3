/** The mean and variance of one column over all organizations' records. */
import { z } from "zod";
import { warningsField } from "#src/jobs/results/answerWarnings.ts";
import { meanAnswer, varianceAnswer } from "#src/techniques/queries/moments.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import { boundsSchema, columnName } from "#src/techniques/queries/spec.ts";
import { rangeOf } from "#src/techniques/queries/values.ts";
import type { Program } from "../../program.ts";
import { groupKeys, type LocalGroups, localGroups } from "../common/recordGroups.ts";
import { openedGroups, openGroups, revealedGroups, told } from "./groupSums.ts";

const keys = { column: columnName, bounds: boundsSchema, ...groupKeys };
type Column = Omit<z.infer<typeof meanSchema>, "name">;
const meanSchema = z.strictObject({ name: z.literal("mean"), ...keys });
const varianceSchema = z.strictObject({ name: z.literal("variance"), ...keys });

export const mean: Program<z.infer<typeof meanSchema>> = {
	name: "mean",
	summary: "the mean of one column and the number of records, over all organizations",
	schema: meanSchema,
	field: "p127",
	write: (circuit, choice) => openGroups(circuit, 1, ["records", "deviations"], choice),
	inputs: localSums,
	revealed: (choice, isPrivate) =>
		revealedGroups(
			`the number of records and the sum and mean of ${choice.column} over all organizations`,
			choice,
			isPrivate,
		),
	result: (choice, opened) => {
		const { law, isOpen, value } = openedGroups(opened, ["records", "deviations"]);
		if (!isOpen(0)) return { mean: null, fewerRecordsThan: choice.minimumRecords };
		const { estimate, records } = meanAnswer(choice, law, [value("records", 0), value("deviations", 0)]);
		return { mean: estimate && told(estimate), records: told(records) };
	},
};

export const variance: Program<z.infer<typeof varianceSchema>> = {
	name: "variance",
	summary: "the variance and mean of one column and the number of records, over all organizations",
	schema: varianceSchema,
	field: "p127",
	write: (circuit, choice) => openGroups(circuit, 1, ["records", "deviations", "squares"], choice),
	inputs: localSums,
	revealed: (choice, isPrivate) =>
		revealedGroups(
			`the number of records and the sum, mean and variance of ${choice.column} over all organizations`,
			choice,
			isPrivate,
		),
	result: (choice, opened) => {
		const { law, isOpen, value, precisionWarning } = openedGroups(opened, [
			"records",
			"deviations",
			"squares",
		]);
		if (!isOpen(0)) return { variance: null, fewerRecordsThan: choice.minimumRecords };
		const [count, deviations, squares] = [value("records", 0), value("deviations", 0), value("squares", 0)];
		const answer = varianceAnswer(choice, law, [count, deviations, squares]);
		const { estimate } = meanAnswer(choice, law, [count, deviations]);
		return {
			variance: answer.estimate && told(answer.estimate),
			mean: estimate && told(estimate),
			records: told(answer.records),
			...warningsField([precisionWarning(choice.column)]),
		};
	},
};

function localSums(choice: Column, records: QueryRecords): LocalGroups {
	return localGroups(records, choice, { ...choice, ...rangeOf(choice) });
}
