/** Wire messages between members of a hierarchy: canonical CBOR, every field bounded. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { PROJECTIONS } from "#crypto/masking/ringProjection.ts";
import { certificateSchema, MAX_ELECTORATE, signedStatementSchema } from "../../decision/index.ts";
import { bytesUpTo, decodeMessageOf, hashBytes, peerId } from "../../wire.ts";
import { MAX_COHORTS } from "../cohort/cohortShapes.ts";
import { FAN_IN } from "./combination.ts";

/** Large enough for the certificates of about 20,000 members. */
const MAX_MESSAGE_BYTES = 1024 * 1024;
/** The number of additions in the largest tree, which has two levels. */
const MAX_ADDITIONS = MAX_COHORTS / FAN_IN + 1;

const cohort = z
	.int()
	.min(0)
	.max(MAX_COHORTS - 1);
const survivors = z
	.int()
	.min(1)
	.max(MAX_COHORTS * MAX_ELECTORATE);
const name = z.strictObject({ sumHash: hashBytes, survivors });
const memberBits = bytesUpTo(MAX_ELECTORATE / 8);
const statement = z.strictObject({ cohort, survivors: memberBits, beacon: hashBytes, sumHash: hashBytes });
const included = z.array(statement).min(1).max(MAX_COHORTS);
const projection = bytesUpTo(8 * PROJECTIONS);
const addition = z.strictObject({
	parts: z.array(name).min(1).max(FAN_IN),
	total: name,
	partProjections: z.array(projection).max(FAN_IN),
	totalProjection: projection,
});
const certificate = certificateSchema;
const certificates = z.array(z.strictObject({ cohort, certificate })).max(MAX_COHORTS);

/** All messages above the level of the cohorts' own sessions. */
const treeMessages = [
	/** To the cohort's coordinator: the author has verified the cohort's sum, and may already know a root. */
	z.strictObject({ kind: z.literal("cohortVote"), signed: signedStatementSchema, knowsRoot: z.boolean() }),
	/** To the combiner: a certified sum, sent as the payload. */
	z.strictObject({ kind: z.literal("cohortSum"), statement, certificate }),
	/** From each member to the combiner: the member's cohort will not produce a sum. */
	z.strictObject({ kind: z.literal("absent"), cohort }),
	/** To the combiner: the author has verified the proof that a member of its cohort corrupted the sum. */
	z.strictObject({ kind: z.literal("convictionVote"), offender: peerId, signed: signedStatementSchema }),
	/**
	 * A conviction that a quorum of the offender's cohort has verified. The combiner sends it to all members,
	 * which pass it to later combiners.
	 */
	z.strictObject({ kind: z.literal("convicted"), offender: peerId, certificate }),
	/** To an included cohort: all additions of the tree. The payload holds the totals on that cohort's path. */
	z.strictObject({
		kind: z.literal("path"),
		included,
		additions: z.array(addition).min(1).max(MAX_ADDITIONS),
	}),
	/** To the cohort's coordinator: the author has checked the path to the root. */
	z.strictObject({ kind: z.literal("rootVote"), signed: signedStatementSchema }),
	z.strictObject({ kind: z.literal("rootCertificate"), cohort, certificate }),
	/** A root that a quorum of every included cohort has checked. */
	z.strictObject({ kind: z.literal("attested"), included, additionsHash: hashBytes, certificates }),
] as const;

export const treeMessageSchema = z.discriminatedUnion("kind", treeMessages);

export type TreeMessage = z.infer<typeof treeMessageSchema>;
export type TreeMessageOf<K extends TreeMessage["kind"]> = Extract<TreeMessage, { kind: K }>;

export function encodeTreeMessage(message: TreeMessage): Uint8Array {
	return encodeCanonical(message as Encodable);
}

/** @throws AlthingError `hierarchy.malformed` if the bytes are not a valid message */
export function decodeTreeMessage(encoded: Uint8Array): TreeMessage {
	return decodeMessageOf("hierarchy", treeMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
