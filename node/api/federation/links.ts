/** Pairs of members that cannot connect to each other directly. */

import { z } from "zod";
import { count, peerId } from "../common.ts";

const member = z.object({ organization: z.string(), peer: peerId });

export const brokenLink = z.object({
	code: z.literal("link_broken"),
	pair: z.array(member).describe("The two members, which are both running."),
	via: member.optional().describe("The member that relays between them. Absent if none does."),
	reportedBy: z
		.array(peerId)
		.describe("Which of the two members report the broken link. Other members cannot verify it."),
	message: z.string(),
	remedy: z.string(),
});

/** A link that this node relays for two other members, with the bytes that it has forwarded. */
export const carriedLink = z.object({ pair: z.array(member), sizeBytes: count });

/** Two running members that have no direct link. */
export type BrokenLink = z.infer<typeof brokenLink>;
export type CarriedLinkView = z.infer<typeof carriedLink>;
