/** Entries about the node itself. */
import { z } from "zod";
import { count, digest, label, settings } from "./facts.ts";

export const nodeEntries = {
	"log.began": z
		.object({
			/** Journal records from before there was a log, of which it says nothing; 0 for a new node. */
			earlierRecords: count,
		})
		.describe("The first entry, with the number of journal records that predate the log."),
	"node.started": z
		.object({
			software: label,
			peer: label,
			organization: label,
			/** node.yaml with its defaults filled in; of alert routes neither paths nor mailboxes. */
			configuration: settings,
			configurationHash: digest,
			/** The run before did not stop in order: its last counted calls and messages may be missing. */
			afterCrash: z.boolean(),
		})
		.describe("The node started, with this release and configuration."),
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
