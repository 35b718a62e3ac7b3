/** What will soon expire or run out on a node, each with the command that mends it. */
import { z } from "zod";
import { time } from "../common.ts";
import type { Rule } from "./alertRules.ts";

const RULES = [
	"agreement.expiring",
	"approval.expiring",
	"approval.low",
	"budget.expiring",
	"certificate.expiring",
	"deliveries.many",
	"proposals.many",
	"quota.low",
	"request.lapsing",
	"retention.ending",
	"token.expiring",
] as const satisfies readonly Rule[];

export const expiry = z.object({
	rule: z.enum(RULES).describe("The alert rule that this item triggers"),
	name: z.string().describe("The name of the item, such as `token ann`. It is unique within the rule"),
	detail: z.string(),
	remedy: z.string(),
	endsAt: time
		.optional()
		.describe("When the item expires. Absent for a limit that is reached through use, such as a quota"),
});

export type Expiry = z.infer<typeof expiry>;
