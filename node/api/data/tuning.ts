/** Private hyperparameter tuning on this organization's own datasets. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import { chargedForAnswer, jsonObject, time } from "../common.ts";
import { deliveryRange } from "./deliveries.ts";

/** One tuning run. */
export const tuningView = z.object({
	/** The ID of the charge in the budget. */
	id: z.string(),
	dataset: z.string(),
	state: z.enum(["running", "done", "failed"]),
	charged: chargedForAnswer,
	/** The deliveries that are read, if data was added after registration. */
	deliveries: deliveryRange.optional(),
	/** When the result is revealed. It is delayed so that the timing does not reveal the number of trials. */
	toldAt: time.optional(),
	/** The chosen settings. Absent while the run is in progress, or if it made no trials. */
	chosen: z.object({ index: z.int().nonnegative(), settings: jsonObject }).optional(),
	/**
	 * The metric that `score` holds: the AUC, the number of correct predictions, or a regression's total loss
	 * divided by -8. Absent for runs from older versions, which used one of the last two.
	 */
	measure: z.enum(["auc", "accuracy", "loss"]).optional(),
	/** The noisy score of the chosen trial. */
	score: z.number().optional(),
	/** A 95% interval that accounts for the noise and for selecting the best of several trials. */
	scoreInterval: z.tuple([z.number(), z.number()]).optional(),
	/** Why it failed. */
	reason: z.string().optional(),
});

/** The state and cost of a private hyperparameter search, and its choice once it has ended. */
export type TuningView = z.infer<typeof tuningView>;

/** Runs private hyperparameter searches on this organization's own datasets. */
export interface TuningService {
	/** Throws `job.invalid`, `tuning.unsupported`, `tuning.unreachable_target`, `data.not_found`, `budget.exceeded`. */
	start(params: { spec: JsonObject; tuning: JsonObject }, context: CallContext): Promise<TuningView>;
	/** Throws `tuning.not_found`. */
	show(params: { tuning: string }): Promise<TuningView>;
}
