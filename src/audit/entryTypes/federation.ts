/** Entries about the federation: its charter, its key, and members that break a protocol. */
import { z } from "zod";
import { count, digest, label, settings } from "./facts.ts";

const amendment = z.object({
	/** One line for each rule that changes. */
	changes: z.array(z.string().max(500)).max(64),
	/** Whether any change weakens privacy or security. */
	weakens: z.boolean(),
});

export const federationEntries = {
	"charter.changed": z
		.object({
			federationId: label,
			federation: label,
			version: count,
			charterHash: digest,
			members: z.array(z.object({ peer: label, organization: label })),
			rules: settings,
		})
		.describe("A new version of the charter took effect on this node."),
	"charter.confirmed": z
		.object({ version: count, charterHash: digest })
		.describe("A person confirmed that another member has this version of the charter."),
	"charter.abandoned": z
		.object({ federationId: label, version: count, charterHash: digest })
		.describe(
			"An operator ended this node's membership without the other members, at this version of the charter.",
		),
	"charter.proposed": z
		.object({ request: label, charterVersion: count, ...amendment.shape })
		.describe("A person proposed an amendment of the charter's rules, and thereby approved it."),
	"charter.answered": z
		.object({
			request: label,
			kind: label,
			subject: label,
			approves: z.boolean(),
			reason: z.string().max(500).optional(),
			...amendment.partial().shape,
		})
		.describe("A person approved or refused a change of the charter."),
	"key.changed": z
		.object({
			change: z.enum(["made", "refreshed", "reshared", "recovered", "destroyed"]),
			epoch: count.optional(),
			threshold: count.optional(),
			holders: z.array(label).optional(),
		})
		.describe(
			"The federation's key was generated, refreshed or reshared, or this node's share was recovered or destroyed.",
		),
	"key.repair": z
		.object({ step: z.enum(["requested", "approved"]), peer: label, epoch: count })
		.describe("A member asked for a repair of its share that needs approval, or a person approved it."),
	"key.used": z
		.object({ use: z.enum(["signature", "opening"]), request: label, asker: label })
		.describe("This node used its key share to sign or decrypt."),
	"peer.blamed": z
		.object({
			peer: label,
			code: label,
			/** Whether others can verify the fault, because the member signed the offending message. */
			proven: z.boolean(),
			/** Repeated faults are counted instead of being logged individually. */
			faults: count,
		})
		.describe("A member violated a protocol."),
};
