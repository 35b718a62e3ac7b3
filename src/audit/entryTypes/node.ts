/** Entries about the node itself. */
import { z } from "zod";
import { count, digest, label, settings } from "./facts.ts";

export const nodeEntries = {
	"log.began": z
		.object({
			/** The number of journal records that predate the log and are not covered by it; 0 for a new node. */
			earlierRecords: count,
		})
		.describe("The first entry, with the number of journal records that predate the log."),
	"node.started": z
		.object({
			software: label,
			peer: label,
			organization: label,
			/** node.yaml with defaults filled in. The paths and email addresses of alert routes are omitted. */
			configuration: settings,
			configurationHash: digest,
			/** Whether the previous run ended uncleanly. Its last counts of calls and messages may be missing. */
			afterCrash: z.boolean(),
		})
		.describe("The node started, with this release and configuration."),
	"node.policy_widened": z
		.object({ techniques: z.array(label) })
		.describe("The operator consented to more techniques, with `althing start --allow-technique`."),
	"node.stopped": z.object({}).describe("The node shut down cleanly."),
	"node.failed": z.object({ code: label }).describe("The node stopped because of an error."),
	"store.damaged": z.object({ part: label }).describe("Damage was found in a part of the store."),
	"backup.made": z.object({ takenAt: z.iso.datetime(), sizeBytes: count }).describe("A backup was made."),
	"backup.restored": z
		.object({ takenAt: z.iso.datetime(), formerPeer: label })
		.describe(
			"This node was restored from a backup. Earlier entries are the former node's, up to the backup.",
		),
	"backup.member_reported": z
		.object({ member: label, jobs: count, restoredAt: z.iso.datetime().optional(), unreadableRecords: count })
		.describe("A member has reported all jobs of this node's former identities that it knows of."),
	"backup.job_missed": z
		.object({
			name: label,
			reportedBy: label,
			/** The charges for what the backup lacked of its whole cost. */
			chargeIds: z.array(label),
			exact: z.boolean(),
			/** The most that the job allows. */
			keysQueried: count,
		})
		.describe("A job went on after the backup, and now counts toward the budgets and yearly limits."),
	"backup.confirmed": z
		/** Unless it was `complete`, the person overrode missing reports or charges. */
		.object({ account: label, complete: z.boolean(), unreported: z.array(label) })
		.describe(
			"A person accepted what a restored node has charged for missed jobs, to unfreeze this account.",
		),
};
