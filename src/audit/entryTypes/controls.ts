/** Entries that controls are assessed by: what people declare, and what the node observes of itself. */
import { z } from "zod";
import { CONTROL_STATES } from "../declarations/laws.ts";
import { agreementSchema, documentSchema, profileSchema, reason } from "../declarations/organization.ts";
import { count, label } from "./facts.ts";

const time = z.iso.datetime();

export const controlEntries = {
	"attestation.filed": z
		.object({
			attestation: label,
			/** As it was attested: a catalog that words it otherwise asks anew. */
			statement: z.string(),
			role: label,
			expiresAt: time,
			...documentSchema.shape,
		})
		.describe("A person attests a statement of a control."),
	"attestation.withdrawn": z.object({ attestation: label }).describe("An attestation was taken back."),
	"compliance.profile": profileSchema.describe("What the organization says of itself."),
	"compliance.applicability": z
		.object({ subject: label, excludedBecause: reason.optional() })
		.describe("A law or a control is declared not applicable, or applicable again."),
	"compliance.agreement": agreementSchema
		.extend({ peer: label })
		.describe("The contract with another member, and that member's country."),
	"compliance.reviewed": documentSchema
		.extend({ through: count })
		.describe("A person has reviewed the alarms up to this index."),
	"compliance.due": z.object({}).describe("An expiry or a deadline has passed: the log's time moves on."),
	"compliance.changed": z
		.object({ states: z.record(label, z.enum(CONTROL_STATES)) })
		.describe("Controls whose state has changed."),
	"observed.storage": z
		.object({
			argon2id: z.object({ memoryKiB: count, passes: count }),
			/** Names in the data directory; `.` is itself. */
			openToOthers: z.array(label),
			inClear: z.array(label),
		})
		.describe("The keystore's cost, files that others may reach, and files of the store with plaintext."),
	"observed.tokens": z
		.object({
			live: z.array(
				z.object({ id: label, name: label, role: label, createdAt: time, expiresAt: time.nullable() }),
			),
		})
		.describe("The access tokens that work."),
	"observed.cryptography": z
		.object({ failed: z.array(label) })
		.describe("Known-answer tests were run; these failed."),
	"observed.connections": z
		.object({ encryption: z.array(label) })
		.describe("The security protocols that open connections have negotiated."),
	"observed.clock": z
		.object({ offsetMinutes: count })
		.describe("Whole minutes between this clock and the median of the other members' clocks."),
	"observed.dataset": z
		.object({
			/** Size and time of its file; absent where it is no local file. */
			unchanged: z.boolean().optional(),
			/** Columns described as dates, or as ages with a bound above 90; absent where columns have no names. */
			datesAndHighAges: z.array(label).optional(),
		})
		.describe("Whether a data set's file is as it was registered, and what its public description allows."),
	"observed.ledger": z
		.object({ differences: count, overdrawn: count, logSize: count })
		.describe("The privacy ledger was replayed against the releases, from when the log had this size."),
	"observed.attack": z
		.object({
			attacker: z.enum(["sums", "model"]),
			canaries: count,
			significance: z.number(),
			claimedEpsilon: z.number(),
			violated: z.boolean(),
		})
		.describe("Whether an audit with canaries refuted a privacy claim. Never the attack's rates."),
};
