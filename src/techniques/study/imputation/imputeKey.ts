/** The key `impute` of `glm` and `cox`. */
import { z } from "zod";

const DEFAULT_COPIES = 20;
export const [MIN_SWEEPS, DEFAULT_MAX_SWEEPS, MAX_SWEEPS] = [5, 100, 1000];

export const imputeKey = z
	.union([
		z.boolean(),
		z.strictObject({
			copies: z.int().min(2).max(100).optional().describe("The number of imputations. The default is 20."),
			auxiliary: z
				.array(z.string().min(1).max(256))
				.max(50)
				.optional()
				.describe("Further columns that help to predict the missing values."),
			maxSweeps: z
				.int()
				.min(MIN_SWEEPS)
				.max(MAX_SWEEPS)
				.optional()
				.describe(
					"The maximum number of chained-equation iterations. Imputation stops when it has converged, and warns if it reaches this limit first. The default is 100, or fewer if the iterations would add more than 32 MiB to the study's state.",
				),
		}),
	])
	.describe(
		"Imputes missing values of the terms' columns by chained equations, and pools the fits by Rubin's rules. Records without an outcome are still dropped. Exact studies only.",
	);

export interface Imputing {
	readonly impute?: z.infer<typeof imputeKey> | undefined;
}

/** Returns undefined if the analysis uses complete records. */
export function imputingOf({ impute }: Imputing) {
	if (!impute) return undefined;
	const { copies = DEFAULT_COPIES, auxiliary = [], maxSweeps } = impute === true ? {} : impute;
	return { copies, auxiliary, maxSweeps };
}
