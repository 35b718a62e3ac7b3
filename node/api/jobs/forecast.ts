/** How good a job's model is going to be, and how that turned out. */
import { z } from "zod";

/** The lower end first. */
const interval = z.array(z.number()).length(2);

export const forecastKeys = {
	standIn: z
		.string()
		.max(4096)
		.startsWith("/", "must be an absolute path")
		.optional()
		.describe("a file of public records like the job's, to forecast on; for the role admin"),
	ceiling: z
		.number()
		.gt(0)
		.max(1)
		.optional()
		.describe("the accuracy that the job would have without noise, to forecast from"),
};

export const forecast = z.object({
	measure: z.enum(["accuracy", "meanAbsoluteError"]),
	value: z.number(),
	/** For one run: at 95 % on public records, a rule of thumb on synthetic ones. */
	band: interval,
	basis: z.enum(["public_records", "earlier_job", "ceiling"]),
	/** The basis in words. */
	restsOn: z.string(),
	trials: z.int(),
	participants: z.int(),
	/** Of all participants together, by public numbers. */
	trainingRecords: z.int(),
	/** That a trial trained on. With fewer than the job has, the forecast is pessimistic. */
	simulatedRecords: z.int(),
	madeAt: z.string(),
});

export const checkedForecast = forecast.extend({
	/** Absent while nothing is released about the finished model. */
	outcome: z
		.object({
			value: z.number(),
			/** At 95 %: noise and sampling. */
			interval,
			/** The job that released it: the training itself, or an evaluation. */
			releasedBy: z.string(),
			/** `undecided`: the value is outside the band, and its interval reaches into it. */
			verdict: z.enum(["held", "undecided", "missed"]),
		})
		.optional(),
});

export type ForecastView = z.infer<typeof forecast>;
export type CheckedForecast = z.infer<typeof checkedForecast>;
