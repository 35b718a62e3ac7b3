/** The federation, its charter, and requests to change either. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import { count, jsonObject, peerId, time } from "../common.ts";

const hex = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));

/** A text that the federation signed: an ordinary Ed25519 signature, for anybody to verify. */
export const federationSignature = z.object({
	/** As it was signed, in UTF-8. */
	statement: z.string(),
	/** 64 bytes, hex. */
	signature: hex(64),
	/** 32 bytes, hex. */
	publicKey: hex(32),
});

export const pendingRequest = z.object({
	requestId: z.string(),
	kind: z.enum(["join", "leave", "expel", "amend"]),
	/** The peer the request is about. */
	subject: peerId,
	/** The member that made the request, or the invitation. */
	sponsor: peerId.optional(),
	/** For an expulsion. */
	reason: z.string().optional(),
	organization: z.string().optional(),
	requestedAt: time,
	expiresAt: time.optional(),
	approvals: z.array(peerId),
	rejections: z.array(peerId),
	/** Approvals needed for the next charter version: the quorum. */
	approvalsNeeded: count,
	declaration: jsonObject.optional(),
	/** Of an amendment: each rule that would become another. */
	changes: z.array(z.string()).optional(),
});

export const federationView = z.object({
	id: z.string(),
	name: z.string(),
	charterVersion: count,
	charterHash: z.string(),
	/** This node's standing: a candidate waits for approval. */
	standing: z.enum(["member", "candidate", "former"]),
	members: z.array(
		z.object({ peer: peerId, organization: z.string(), connected: z.boolean(), self: z.boolean() }),
	),
	/** Assumed number f of corrupt members. */
	corruption: count,
	/** q = floor((n + f) / 2) + 1. */
	quorum: count,
	/** How many members may be down while the rest still reaches a quorum: n - q. */
	mayBeDown: count,
	/** One sentence: what the federation is protected against, and how to get more. */
	protection: z.string(),
	pending: z.array(pendingRequest),
	/** The charter's rules as agreed: minimum cohort, aggregation threshold, privacy floor, techniques. */
	rules: jsonObject,
	/** Under the newest version of the charter, once enough members have signed it. */
	signature: federationSignature.optional(),
});

/** A version of the charter, for others to verify. */
export const charterFile = z.object({
	version: count,
	/** Canonical CBOR, hex: its SHA-256 is what the members decided on. */
	charter: z.string(),
	signature: federationSignature.optional(),
});

export type PendingRequest = z.infer<typeof pendingRequest>;
export type FederationView = z.infer<typeof federationView>;
export type CharterFile = z.infer<typeof charterFile>;
export type FederationSignature = z.infer<typeof federationSignature>;

export interface FederationService {
	/** `rules` are checked by the federation protocol; missing ones take its defaults. */
	create(params: { name: string; rules: JsonObject }, context: CallContext): Promise<FederationView>;
	/** Returns the ticket as text; it works once and until `expiresAt`. */
	invite(
		params: { organization: string; expiresInHours: number },
		context: CallContext,
	): Promise<{ ticket: string; expiresAt: string }>;
	/** Asks for admission; membership begins with the charter version that names this node. */
	join(
		params: { ticket: string; declaration: JsonObject },
		context: CallContext,
	): Promise<{ requestId: string }>;
	pending(context: CallContext): Promise<PendingRequest[]>;
	approve(params: { requestId: string }, context: CallContext): Promise<PendingRequest>;
	reject(
		params: { requestId: string; reason?: string | undefined },
		context: CallContext,
	): Promise<PendingRequest>;
	/** Throws `federation.none` when this node belongs to no federation. */
	show(context: CallContext): Promise<FederationView>;
	/** One version as it was signed, the newest by default. Throws `federation.none`, `federation.version_not_found`. */
	charter(params: { version?: number | undefined }, context: CallContext): Promise<CharterFile>;
	leave(context: CallContext): Promise<{ requestId: string }>;
	expel(params: { peer: string; reason: string }, context: CallContext): Promise<{ requestId: string }>;
}
