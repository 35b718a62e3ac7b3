/** Wire messages of the membership protocol: canonical CBOR, checked by schema on arrival. */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { decisionMessageSchema, signedStatementSchema } from "../decision/index.ts";
import { bytesUpTo, decodeMessageOf, hashBytes, MAX_LONG_MESSAGE_BYTES } from "../wire.ts";
import { chainLinkSchema } from "./charter/chain.ts";
import { changeRequestSchema, verdictSchema } from "./charter/changeRequest.ts";
import { federationIdText } from "./charter/declaration.ts";
import { MAX_MEMBERS } from "./charter/rules.ts";
import { MAX_CHAIN_LINKS, MAX_OPEN_REQUESTS } from "./constants.ts";
import { outlineSchema, proposalSchema } from "./version/proposal.ts";

const version = z.int().min(1);

export const federationMessageSchema = z.discriminatedUnion("kind", [
	/** A change request, sent by its author or forwarded by a member. */
	z.strictObject({ kind: z.literal("request"), request: changeRequestSchema }),
	/** A member's verdict on a request, which any member may forward. */
	z.strictObject({ kind: z.literal("verdict"), verdict: verdictSchema }),
	/** Informs a candidate why its request was refused. It is advisory. */
	z.strictObject({
		kind: z.literal("refusal"),
		requestId: federationIdText,
		code: z.string().max(64),
		reason: z.string().max(512),
	}),
	/** Statements and certificates about a version. Includes the proposal if the receiver may not have it. */
	z.strictObject({
		kind: z.literal("decision"),
		version,
		message: decisionMessageSchema,
		proposal: proposalSchema.optional(),
		/** Replaces the proposal in a large federation. */
		outline: outlineSchema.optional(),
	}),
	/** Requests the proposal with a given version hash. */
	z.strictObject({ kind: z.literal("proposal_request"), version, hash: hashBytes }),
	z.strictObject({ kind: z.literal("proposal"), proposal: proposalSchema }),
	/** The sender's consent to a handover. Only members that have approved the succession are sent one. */
	z.strictObject({
		kind: z.literal("consent"),
		version,
		request: changeRequestSchema,
		signed: signedStatementSchema,
	}),
	/** The sender's state. The receiver replies with whatever the sender lacks. */
	z.strictObject({
		kind: z.literal("status"),
		version: z.int().min(0),
		/** Hash of that version. */
		charter: hashBytes,
		/** Each pending request's hash, with a bitmap of its approvers in charter order. */
		requests: z
			.array(z.strictObject({ id: hashBytes, approvals: bytesUpTo(MAX_MEMBERS / 8) }))
			.max(MAX_OPEN_REQUESTS),
		/** Whether the receiver may reply with its own status if it is missing something. */
		asks: z.boolean(),
	}),
	/** Requests the chain's links, starting at a version. */
	z.strictObject({ kind: z.literal("chain_request"), fromVersion: z.int().min(1) }),
	/** Consecutive links of the chain. */
	z.strictObject({ kind: z.literal("chain"), links: z.array(chainLinkSchema).min(1).max(MAX_CHAIN_LINKS) }),
]);

export type FederationMessage = z.infer<typeof federationMessageSchema>;
export type StatusMessage = Extract<FederationMessage, { kind: "status" }>;

export function encodeFederationMessage(message: FederationMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `federation.malformed` if the bytes are not a message of this protocol */
export function decodeFederationMessage(encoded: Uint8Array): FederationMessage {
	return decodeMessageOf("federation", federationMessageSchema, encoded, MAX_LONG_MESSAGE_BYTES);
}
