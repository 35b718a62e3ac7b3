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
};
