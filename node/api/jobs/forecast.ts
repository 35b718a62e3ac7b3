/** Forecasts of a model's quality, and their comparison with the actual result. */
import { z } from "zod";
import { absolutePath } from "../common.ts";

/** [lower, upper] */
const interval = z.array(z.number()).length(2);

export const forecastKeys = {
	standIn: absolutePath
		.optional()
		.describe(
			"A file of public records that resemble the job's data, to base the forecast on. Requires the admin role",
		),
	ceiling: z
		.number()
		.gt(0)
		.max(1)
		.optional()
		.describe("The accuracy that the job would reach without noise, to base the forecast on"),
};

export const forecast = z.object({
	measure: z.enum(["accuracy", "meanAbsoluteError"]),
	value: z.number(),
	/** The expected range for one run: a 95% interval on public records, and a heuristic on synthetic ones. */
	band: interval,
	basis: z.enum(["public_records", "earlier_job", "ceiling"]),
	/** A description of what the forecast is based on. */
	restsOn: z.string(),
	trials: z.int(),
	participants: z.int(),
	/** The total over all participants, from public sizes. */
	trainingRecords: z.int(),
	/** The number of records in each simulation. If the job has more, the forecast is pessimistic. */
	simulatedRecords: z.int(),
	madeAt: z.string(),
});

export const checkedForecast = forecast.extend({
	/** How the final model compares with the forecast. Absent until its metrics are released. */
	outcome: z
		.object({
			value: z.number(),
			/** A 95% interval that covers noise and sampling error. */
			interval,
			/** The job that released the value: the training job or an evaluation. */
			releasedBy: z.string(),
			/** `undecided` means that the value is outside the band but its interval overlaps the band. */
			verdict: z.enum(["held", "undecided", "missed"]),
		})
		.optional(),
});

export type ForecastView = z.infer<typeof forecast>;
export type CheckedForecast = z.infer<typeof checkedForecast>;
