/** The `encryption` key of a job file. */
import { z } from "zod";

export const encryptionKeys = z
	.strictObject({
		securityBits: z
			.union([z.literal(128), z.literal(192), z.literal(256)])
			.default(128)
			.describe("security level in bits against the best known attack; levels above 128 take twice as long"),
	})
	.prefault({});
