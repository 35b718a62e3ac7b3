/** The held-out metrics of a round or a model. */
import { z } from "zod";

/** At 95 %, for the true value on the held-out records. It covers the noise, and is absent where there is none. */
const interval = z.tuple([z.number(), z.number()]).optional();

export const heldOutMetrics = z.object({
	evaluationLoss: z.number().optional(),
	evaluationLossInterval: interval,
	accuracy: z.number().min(0).max(1).optional(),
	accuracyInterval: interval,
	/** Regression: how far predictions are from held-out labels on average, in the label's unit. */
	meanError: z.number().nonnegative().optional(),
	meanErrorInterval: interval,
	/** Standard error that noise leaves in it. */
	meanErrorMargin: z.number().nonnegative().optional(),
	/** The metrics are mostly noise and should not be shown. They are absent if the noisy record count is not positive. */
	tooNoisy: z.boolean().optional(),
	/** The loss is mostly noise and should not be shown. */
	lossTooNoisy: z.boolean().optional(),
});

export type HeldOutMetrics = z.infer<typeof heldOutMetrics>;
