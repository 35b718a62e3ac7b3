/** The key `impute` of `glm` and `cox`. */
import { z } from "zod";

const DEFAULT_COPIES = 20;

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
	const { copies = DEFAULT_COPIES, auxiliary = [] } = impute === true ? {} : impute;
	return { copies, auxiliary };
}
