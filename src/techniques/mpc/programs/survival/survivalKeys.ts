/** The job file keys of the `survival` program. */

import { z } from "zod";
import { categoricalSchema, columnName } from "#src/techniques/queries/spec.ts";
import type { PersonKeys } from "../../countedRows.ts";
import { groupKeys } from "../common/recordGroups.ts";

const MAX_INTERVALS = 512;

export const survivalSchema = z
	.strictObject({
		name: z.literal("survival"),
		time: columnName.describe("column with the time to the event or to censoring; negative times count as 0"),
		until: z
			.number()
			.positive()
			.describe(
				"End of follow-up for the curves and the log-rank test; longer follow-up is censored at this time",
			),
		step: z
			.number()
			.positive()
			.default(1)
			.describe(
				"spacing of the reported times, from 0. S(t) includes events at t, and records censored at t are at risk for them. Exact jobs order the times in between on a grid of about 256 intervals, with events before censorings in each; differentially private jobs move censorings to the nearest step. The median is the first reported time with S(t) <= 0.5",
			),
		event: z
			.strictObject({
				column: columnName,
				equals: z.union([z.string().min(1).max(200), z.number()]).describe("value that marks an event"),
			})
			.describe("condition that marks an event; all other records are censored"),
		by: categoricalSchema
			.optional()
			.describe(
				"Grouping column, with a separate curve for each category; two categories are compared by the log-rank test",
			),
		...groupKeys,
		minimumRecords: groupKeys.minimumRecords.describe(
			"A point of a survival curve is null if fewer than this many records were at risk at the start of its interval. logRank is null if a group has fewer records or there are no events. No effect with differential privacy",
		),
	})
	.refine(({ until, step }) => until / step < MAX_INTERVALS, `at most ${MAX_INTERVALS} intervals`);
export type SurvivalChoice = z.infer<typeof survivalSchema> & PersonKeys;
