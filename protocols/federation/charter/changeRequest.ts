/**
 * Charter change requests and verdicts. Both are signed by their authors, so any node can store and forward
 * them.
 */

import { z } from "zod";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { type SigningKey, verifySignature } from "#crypto/primitives/identity.ts";
import { peerId, signatureBytes } from "../../wire.ts";
import { declarationSchema, federationIdText, organizationName } from "./declaration.ts";
import { grantSchema } from "./grant.ts";
import { rulesSchema } from "./rules.ts";
import { ticketSchema } from "./ticket.ts";

/** How long an amendment, expulsion or succession stays open. It is also the longest life of a ticket. */
export const REQUEST_LIFETIME_MS = 30 * 86_400_000;

/**
 * A membership is identified by peer and joining version, so that a request never applies to a later
 * membership.
 */
const joinedVersion = z.int().min(1);

const changeSchema = z.discriminatedUnion("kind", [
	/** The author asks to be admitted. */
	z.strictObject({ kind: z.literal("join"), ticket: ticketSchema, declaration: declarationSchema }),
	/** The author leaves, which needs no approval. */
	z.strictObject({ kind: z.literal("leave"), joinedVersion }),
	z.strictObject({
		kind: z.literal("expel"),
		peer: peerId,
		joinedVersion,
		reason: organizationName,
	}),
	z.strictObject({ kind: z.literal("rules"), rules: rulesSchema }),
	/** The author asks for the seat of the member whose backup it was restored from. */
	z.strictObject({ kind: z.literal("succeed"), grant: grantSchema, declaration: declarationSchema }),
]);

export const changeRequestSchema = z.strictObject({
	federationId: federationIdText,
	author: peerId,
	requestedAt: z.iso.datetime(),
	change: changeSchema,
	signature: signatureBytes,
});

export type Change = z.infer<typeof changeSchema>;
export type ChangeRequest = z.infer<typeof changeRequestSchema>;

/**
 * Checks this node's own change. Neither the members nor its journal could read one that breaks the schema.
 * @throws AlthingError `federation.invalid_change`
 */
export function requireReadable(change: Change): void {
	const issue = changeSchema.safeParse(change).error?.issues[0];
	if (issue === undefined) return;
	throw new AlthingError(
		"federation.invalid_change",
		`Nothing was requested. Correct the ${issue.path.join(".")}: ${issue.message}.`,
	);
}

/** Signs a request as its author. */
export function signChangeRequest(
	key: SigningKey,
	federationId: string,
	requestedAt: string,
	change: Change,
): ChangeRequest {
	const unsigned = { federationId, author: key.peer, requestedAt, change };
	return { ...unsigned, signature: key.sign(requestBytes(unsigned)) };
}

export function verifyChangeRequest(request: ChangeRequest): boolean {
	const { signature, ...unsigned } = request;
	return verifySignature(request.author, requestBytes(unsigned), signature);
}

/** Returns the hex SHA-256 of the signed content. */
export function requestIdOf(request: ChangeRequest): string {
	const { signature: _, ...unsigned } = request;
	return toHex(sha256(requestBytes(unsigned)));
}

export const verdictSchema = z.strictObject({
	federationId: federationIdText,
	requestId: federationIdText,
	member: peerId,
	approve: z.boolean(),
	signature: signatureBytes,
});

/** A member's approval or rejection of a request. Only the consensus vote on the next version is binding. */
export type Verdict = z.infer<typeof verdictSchema>;

export function signVerdict(
	key: SigningKey,
	federationId: string,
	requestId: string,
	approve: boolean,
): Verdict {
	const unsigned = { federationId, requestId, member: key.peer, approve };
	return { ...unsigned, signature: key.sign(verdictBytes(unsigned)) };
}

export function verifyVerdict(verdict: Verdict): boolean {
	const { signature, ...unsigned } = verdict;
	return verifySignature(verdict.member, verdictBytes(unsigned), signature);
}

function requestBytes(unsigned: Omit<ChangeRequest, "signature">): Uint8Array {
	return encodeCanonical(["althing/change/1", unsigned as never]);
}

function verdictBytes(unsigned: Omit<Verdict, "signature">): Uint8Array {
	return encodeCanonical(["althing/verdict/1", unsigned]);
}
