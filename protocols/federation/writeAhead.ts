/** Write-ahead records of the membership protocol. They keep a restarted member from contradicting itself. */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { keptSchema, signedStatementSchema } from "../decision/index.ts";
import { changeRequestSchema, verdictSchema } from "./charter/changeRequest.ts";
import { organizationName } from "./charter/declaration.ts";
import { proposalSchema } from "./version/proposal.ts";

const version = z.int().min(1);

const writeAheadSchema = z.discriminatedUnion("kind", [
	/** This member's statement or a certificate. A vote includes its proposal, if known. */
	z.strictObject({
		kind: z.literal("decision"),
		version,
		kept: keptSchema,
		proposal: proposalSchema.optional(),
	}),
	/** Another member's statement, received while no quorum was linked. */
	z.strictObject({ kind: z.literal("heard"), version, signed: signedStatementSchema }),
	/**
	 * The Unix time in ms at which this member entered an iteration. Time offline counts toward the timeout.
	 */
	z.strictObject({ kind: z.literal("iteration"), version, iteration: z.int().min(0), sinceMs: z.int() }),
	/** A received request, kept so that it survives a restart of all members. */
	z.strictObject({
		kind: z.literal("request"),
		request: changeRequestSchema,
		/** For an amendment, the version whose rules were in force when it arrived. */
		rulesVersion: version.optional(),
	}),
	/** This organization's verdict, or another member's that arrived while no quorum was connected. */
	z.strictObject({ kind: z.literal("verdict"), verdict: verdictSchema }),
	/** This member's consent to a handover. */
	z.strictObject({ kind: z.literal("consent"), version, request: changeRequestSchema }),
	/** This node's own request to join, repeated until it is a member. */
	z.strictObject({ kind: z.literal("joining"), request: changeRequestSchema }),
	/** Written before protocol 2, when a version was decided in one phase. They bind nobody. */
	z.looseObject({ kind: z.enum(["vote", "dead"]) }),
]);

/** Earlier releases stored their own expulsions unchecked. No member read one with an invalid reason, so it binds nobody. */
const unreadExpulsionSchema = z.object({
	kind: z.literal("request"),
	request: z.object({
		change: z.object({
			kind: z.literal("expel"),
			reason: z.string().refine((text) => !organizationName.safeParse(text).success),
		}),
	}),
});

export type FederationWriteAhead = z.infer<typeof writeAheadSchema>;

/** Returns the charter version that a write-ahead record concerns, if any. */
export function versionOf(writeAhead: FederationWriteAhead): number | undefined {
	return "version" in writeAhead ? (writeAhead.version as number) : undefined;
}

export function encodeWriteAhead(writeAhead: FederationWriteAhead): Uint8Array {
	return encodeCanonical(writeAhead as never);
}

/**
 * @throws AlthingError `federation.corrupt_promise`; a node that has lost write-ahead records must not vote
 */
export function decodeWriteAhead(bytes: Uint8Array): FederationWriteAhead {
	try {
		const record = decodeCanonical(bytes);
		return unreadExpulsionSchema.safeParse(record).success
			? { kind: "dead" }
			: writeAheadSchema.parse(record);
	} catch (cause) {
		throw new AlthingError(
			"federation.corrupt_promise",
			'A write-ahead record of the federation protocol cannot be read. Follow "Restore after losing a disk" in docs/how-to/backup-and-upgrade.md.',
			{},
			{ cause },
		);
	}
}
