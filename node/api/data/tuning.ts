/** Private hyperparameter tuning on this organization's own datasets. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import { chargedForAnswer, jsonObject, time } from "../common.ts";

/** A tuning of a job's settings on this organization's own records. */
export const tuningView = z.object({
	/** Under which the charge stands in the budget. */
	id: z.string(),
	dataset: z.string(),
	state: z.enum(["running", "done", "failed"]),
	charged: chargedForAnswer,
	/** When the outcome is told: later than it is found, so that the time does not tell how many trials there were. */
	toldAt: time.optional(),
	/** Absent while it runs, and where no trial was made. */
	chosen: z.object({ index: z.int().nonnegative(), settings: jsonObject }).optional(),
	/** Of the chosen trial, noised. */
	score: z.number().optional(),
	/** At 95 %, for the noise in the score and for its being the best of several. */
	scoreInterval: z.tuple([z.number(), z.number()]).optional(),
	/** Why it failed. */
	reason: z.string().optional(),
});

export type TuningView = z.infer<typeof tuningView>;

export interface TuningService {
	/** Throws `job.invalid`, `tuning.unsupported`, `tuning.unreachable_target`, `data.not_found`, `budget.exceeded`. */
	start(params: { spec: JsonObject; tuning: JsonObject }, context: CallContext): Promise<TuningView>;
	/** Throws `tuning.not_found`. */
	show(params: { tuning: string }): Promise<TuningView>;
}
