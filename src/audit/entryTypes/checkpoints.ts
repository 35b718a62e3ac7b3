/** Entries about the log as evidence: its checkpoints, its verification, and logs that contradict themselves. */
import { z } from "zod";
import { count, digest, label } from "./facts.ts";

/** A checkpoint with its signatures: c2sp.org/tlog-checkpoint. */
const note = z.string();

/**
 * `split_view`: two roots for one size, or two sets of keys. `rollback`: the log has become shorter. `fork`:
 * the log is longer but does not extend its earlier state.
 */
export const alarmReason = z.enum(["split_view", "rollback", "fork"]);

export const checkpointEntries = {
	"log.checkpoint": z
		.object({
			size: count,
			root: digest,
			note,
			/** Peer ids of the members that cosigned. */
			witnesses: z.array(label),
			/** The number of cosignatures required; 0 for a standalone node. */
			required: count,
		})
		.describe("A checkpoint of this log was signed, and cosigned by a quorum of other members."),
	"log.verified": z
		.object({
			size: count,
			checkpoints: count,
			holds: z.boolean(),
			/** The error code, if verification failed. */
			flaw: label.optional(),
			/** Present if only the entries from `newFrom` on, and from `olderFrom` up to `olderTo`, were read. */
			partial: z.object({ olderFrom: count, olderTo: count, newFrom: count }).optional(),
		})
		.describe(
			"The entries were rehashed and compared with their checkpoints: all of them, unless `partial` names a part.",
		),
	"log.alarm": z
		.object({
			/** Whose log it is. */
			peer: label,
			own: z.boolean(),
			reason: alarmReason,
			known: note,
			shown: note,
		})
		.describe("A log has signed checkpoints that contradict each other."),
	"log.exported": z
		.object({ from: count, to: count })
		.describe("Entries were exported to a caller, with proof."),
};
