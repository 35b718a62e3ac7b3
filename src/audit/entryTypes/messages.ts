/** Entries about the messages of jobs, which two members compare by hash (protocols/audit/reconciliation). */
import { z } from "zod";
import { count, digest, label } from "./facts.ts";

const traffic = z.object({
	peer: label,
	messages: count,
	/** Rounded up to two digits, because an exact size could reveal a record count. */
	bytesAtMost: count,
	/** A digest of the message hashes, with a salt that only the two members know. */
	digest,
});

export const messageEntries = {
	"messages.sent": traffic.describe("Job messages sent to a member since the previous such entry."),
	"messages.received": traffic
		.extend({ senderIndex: count, senderLeafHash: digest })
		.describe("The counterpart of a member's `messages.sent`, with that entry's index and hash."),
	"messages.unconfirmed": z
		.object({ peer: label, messages: count })
		.describe("Messages could not be reconciled, for example after a crash. This is not an alarm."),
	"messages.disputed": z
		.object({
			peer: label,
			/** Messages that this node received and the sender did not log. */
			omitted: count,
			/** Messages that the sender claims to have delivered and this node never received. */
			invented: count,
		})
		.describe("An alarm: a member's log disagrees with what this node received."),
};
