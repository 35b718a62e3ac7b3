/** The key `encryption` of a job's file. */
import { z } from "zod";

export const encryptionKeys = z
	.strictObject({
		securityBits: z
			.union([z.literal(128), z.literal(192), z.literal(256)])
			.default(128)
			.describe("work of the best known attack, as a power of two; above 128 everything takes twice as long"),
	})
	.prefault({});
