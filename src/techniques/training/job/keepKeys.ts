/** `training.keep` and `training.patience`: the earlier models that a job keeps, and when it stops early. */
import { z } from "zod";
import { metricName } from "../evaluation/namedMetrics.ts";

/** Each checkpoint is a whole global state on every participant's disk. */
export const MAX_CHECKPOINTS = 100;

export const keepSchema = z
	.strictObject({
		every: z
			.int()
			.min(1)
			.max(100_000)
			.optional()
			.describe(
				`The number of rounds between saved model checkpoints, for use with \`althing model export --round\`. A job keeps at most ${MAX_CHECKPOINTS}.`,
			),
		best: z
			.union([z.boolean(), z.strictObject({ lowest: metricName }), z.strictObject({ highest: metricName })])
			.optional()
			.describe(
				"Keeps the model with the best evaluation, such as `{highest: accuracy}`; `true` means `{lowest: loss}`. It needs a trainer that runs its own loop, and is the default for `model.loop: epoch`.",
			),
	})
	.optional()
	.describe("The models to keep besides the last one.");

export const patienceSchema = z
	.int()
	.min(1)
	.max(100_000)
	.optional()
	.describe(
		"Stops the job after this many evaluations in a row that do not improve on the best model of `keep.best`, or on the lowest `loss`. It needs a trainer that runs its own loop.",
	);
