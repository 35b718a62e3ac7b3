/**
 * Verifies legacy (format 1) ballots, which releases up to commit 03bc768 cast. A member had one irrevocable
 * ballot per attempt, and a quorum of equal ballots certified a value. Stored certificates stay valid, but
 * nodes cast no new ballots.
 */
import { z } from "zod";
import { encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import { type PeerId, verifySignature } from "../../crypto/primitives/identity.ts";
import { hashBytes, peerId, signatureBytes } from "../wire.ts";
import { type Electorate, MAX_ELECTORATE, quorum } from "./electorate.ts";
import type { Slot } from "./statements.ts";

/** A slot and the number of earlier failed attempts. */
const attemptSchema = z.strictObject({
	scope: z.string().max(128),
	subject: z.string().max(32),
	instance: z.string().max(256),
	attempt: z.int().min(0).max(1_000_000),
});

export const quorumCertificateSchema = z.strictObject({
	slot: attemptSchema,
	value: hashBytes,
	votes: z.array(z.strictObject({ voter: peerId, signature: signatureBytes })).max(MAX_ELECTORATE),
});
export type QuorumCertificate = z.infer<typeof quorumCertificateSchema>;

/** Returns the bytes that a voter signed. */
export function ballotBytes({ slot, value }: Pick<QuorumCertificate, "slot" | "value">): Uint8Array {
	return encodeCanonical(["althing/ballot/1", slot.scope, slot.subject, slot.instance, slot.attempt, value]);
}

/** Whether a quorum of distinct members voted for this value in one attempt of the slot. */
export function isVotedFor(
	electorate: Electorate,
	{ slot, value, votes }: QuorumCertificate,
	question: Slot,
	expected: Uint8Array,
): boolean {
	const { scope, subject, instance } = slot;
	const signed = ballotBytes({ slot, value });
	const voters = new Set<PeerId>(votes.map(({ voter }) => voter));
	return (
		scope === question.scope &&
		subject === question.subject &&
		instance === question.instance &&
		equalBytes(value, expected) &&
		voters.size === votes.length &&
		voters.size >= quorum(electorate) &&
		votes.every(
			({ voter, signature }) =>
				electorate.members.includes(voter) && verifySignature(voter, signed, signature),
		)
	);
}
