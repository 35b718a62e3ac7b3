/** The schema of a stated disclosure. It is separate from the texts, which the CLI loads at every start. */
import { z } from "zod";

const statedItemSchema = z.object({
	id: z.string().describe("stable name of the item"),
	what: z.string(),
	details: z.array(z.string()).optional().describe("The details that `what` summarizes"),
	to: z.string().describe("who learns the item"),
	protection: z.enum(["exact", "differential_privacy", "public_size", "declared"]),
	protectionText: z.string(),
	assumes: z
		.array(z.string())
		.describe("The assumptions that the protection depends on. If one fails, more is revealed"),
});

export const statedDisclosureSchema = z.object({
	summary: z.string().describe("one-line summary that begins with the exact disclosures, if there are any"),
	status: z.enum(["stable", "experimental"]),
	statusReason: z.string().optional(),
	items: z
		.array(statedItemSchema)
		.describe("The items that the job reveals. Those without differential privacy come first"),
	keysQueried: z
		.number()
		.nonnegative()
		.optional()
		.describe(
			"maximum number of keys that others can test against this organization's records with an exact answer",
		),
	keysQueriedText: z.string().optional(),
});
