/** Test set metrics of a round or a model. */
import { z } from "zod";

/** A 95% interval for the exact value on the test set. It covers the noise, and is absent without noise. */
const interval = z.tuple([z.number(), z.number()]).optional();

export const heldOutMetrics = z.object({
	evaluationLoss: z.number().optional(),
	evaluationLossInterval: interval,
	accuracy: z.number().min(0).max(1).optional(),
	accuracyInterval: interval,
	/** For regression, the mean absolute error in the label's unit. */
	meanError: z.number().nonnegative().optional(),
	meanErrorInterval: interval,
	/** The standard error of `meanError` due to noise. */
	meanErrorMargin: z.number().nonnegative().optional(),
	/** The metrics are mostly noise and should not be shown. They are absent if the noisy record count is not positive. */
	tooNoisy: z.boolean().optional(),
	/** The loss is mostly noise and should not be shown. */
	lossTooNoisy: z.boolean().optional(),
});

export type HeldOutMetrics = z.infer<typeof heldOutMetrics>;
