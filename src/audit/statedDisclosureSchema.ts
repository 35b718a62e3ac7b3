/** The schema of a stated disclosure. It is apart from its texts, which the command line loads at every start. */
import { z } from "zod";

const statedItemSchema = z.object({
	id: z.string().describe("stable name of the item"),
	what: z.string(),
	to: z.string().describe("who learns it"),
	protection: z.enum(["exact", "differential_privacy", "public_size"]),
	protectionText: z.string(),
	assumes: z.array(z.string()).describe("conditions without which more is revealed"),
});

export const statedDisclosureSchema = z.object({
	summary: z.string().describe("one line, which begins with the exact disclosures if there are any"),
	status: z.enum(["stable", "experimental"]),
	statusReason: z.string().optional(),
	items: z.array(statedItemSchema).describe("exact ones first"),
	keysQueried: z
		.number()
		.nonnegative()
		.optional()
		.describe("most keys that others can test against this organization's records, with an exact answer"),
	keysQueriedText: z.string().optional(),
});
