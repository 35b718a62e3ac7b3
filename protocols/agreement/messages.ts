/** Wire messages by which a federation agrees to run a job. */
import { z } from "zod";
import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { type PeerId, type SigningKey, verifySignature } from "../../crypto/primitives/identity.ts";
import { characteristicsSchema } from "../../src/jobs/keys/selectionChoice.ts";
import { MAX_ANALYSES } from "../../src/techniques/study/job/limits.ts";
import {
	certificateSchema,
	decisionMessageSchema,
	MAX_ELECTORATE,
	quorumCertificateSchema,
} from "../decision/index.ts";
import { PROTOCOL_VERSION } from "../version.ts";
import {
	bytes,
	bytesUpTo,
	decodeMessageOf,
	hashBytes,
	MAX_LONG_MESSAGE_BYTES,
	peerId,
	signatureBytes,
} from "../wire.ts";
import { acceptanceFactsSchema } from "./acceptanceFacts.ts";

/** A resolved job specification is text and small numbers; larger ones are refused. */
export const MAX_SPEC_BYTES = 64 * 1024;

/** In UTF-16 code units. Members reject a message with a longer reason. */
const MAX_REASON_LENGTH = 500;

/** Cuts a reason to the length that members accept, without splitting a surrogate pair. */
export function shortenedReason(reason: string): string {
	return reason.slice(0, MAX_REASON_LENGTH).replace(/[\ud800-\udbff]$/, "");
}

const jobId = z.string().regex(/^[0-9a-f]{32}$/);

export const proposalSchema = z.strictObject({
	federationId: z.string().max(128),
	charterHash: hashBytes,
	/** Canonical encoding of the resolved specification. */
	spec: bytesUpTo(MAX_SPEC_BYTES),
	submitter: peerId,
	/** ISO 8601, for display. */
	createdAt: z.string().max(40),
	/** Distinguishes two submissions of the same specification. */
	nonce: bytes(16),
	/** The only protocol version that may compute the job. Stored proposals from before version 5 have none. */
	protocolVersion: z.int().min(1).optional(),
	signature: signatureBytes,
});
/** A job proposed to the federation, signed by the submitting organization. */
export type JobProposal = z.infer<typeof proposalSchema>;

export const responseSchema = z.strictObject({
	jobId,
	peer: peerId,
	accept: z.boolean(),
	/** The hash of the nonce that this member will reveal as its contribution to the job's beacon. */
	commitment: hashBytes,
	reason: z.string().max(MAX_REASON_LENGTH),
	/** The characteristics that the job's client selection asks an accepting member to declare. */
	characteristics: characteristicsSchema.optional(),
	/** The public size of the member's dataset in records, if it accepts a job whose plan depends on it. */
	publicSize: z.int().min(0).optional(),
	/** Only in an acceptance. */
	...acceptanceFactsSchema.shape,
	signature: signatureBytes,
});
export type JobResponse = z.infer<typeof responseSchema>;

const holdSchema = z.strictObject({
	/** Indices, from 0. */
	analyses: z.array(z.int().min(0).lt(MAX_ANALYSES)).min(1).max(MAX_ANALYSES),
	/** Whether a person has declined them. Otherwise they wait for one. */
	isFinal: z.boolean(),
});
/** A member's notice that it would accept a study but for some analyses. It binds nobody, and is never forwarded. */
export type Hold = z.infer<typeof holdSchema>;

const misfitSchema = z.enum(["columns", "label", "values"]);
/**
 * Why the file that a member's operator named for a job could not be used as it is: its columns, its label, or its units
 * and spellings. It binds nobody, and only the job's submitter gets it.
 */
export type Misfit = z.infer<typeof misfitSchema>;

/** Bounded because each start has at least one more participant than the previous one. */
const MAX_GENERATION = MAX_ELECTORATE;
const generation = z.int().min(0).max(MAX_GENERATION);

const revealSchema = z.strictObject({
	jobId,
	peer: peerId,
	nonce: bytes(32),
	/**
	 * The generation that this member first joins, absent for generation 0. A late joiner knows the other
	 * nonces, so its own does not enter the beacon.
	 */
	generation: generation.min(1).optional(),
	signature: signatureBytes,
});
export type NonceReveal = z.infer<typeof revealSchema>;

export const startSchema = z.strictObject({
	jobId,
	charterHash: hashBytes,
	/** The acceptance and reveal of each participant, sorted by peer. */
	participants: z
		.array(z.strictObject({ response: responseSchema, reveal: revealSchema }))
		.max(MAX_ELECTORATE),
	/**
	 * The federation key that produces the job's beacon (decision 006). Without a key, the beacon comes from
	 * the participants' nonces.
	 */
	beaconKey: hashBytes.optional(),
});
/** The value that members decide: the participants and their beacon contributions. */
export type JobStart = z.infer<typeof startSchema>;

const outlineSchema = z.strictObject({
	/** One bit for each member of the electorate, in its order. */
	participants: bytesUpTo(MAX_ELECTORATE / 8),
	beaconKey: hashBytes.optional(),
});
/** What a member needs to rebuild a start from the responses and reveals that it already holds. */
export type StartOutline = z.infer<typeof outlineSchema>;

/** Jobs started by releases up to commit 03bc768 have a format 1 certificate. */
export const startCertificateSchema = z.union([certificateSchema, quorumCertificateSchema]);
export type StartCertificate = z.infer<typeof startCertificateSchema>;

/**
 * The decided start of one generation. Generation 0 is the first, and each later one has more participants.
 */
export interface CertifiedStart {
	readonly generation: number;
	readonly start: JobStart;
	readonly certificate: StartCertificate;
}

export const abortSchema = z.strictObject({
	jobId,
	by: peerId,
	reason: z.string().max(MAX_REASON_LENGTH),
	signature: signatureBytes,
});
export type JobAbort = z.infer<typeof abortSchema>;

/**
 * Stricter than the journal's schema, because the time goes into records and lists that accept no other
 * format.
 */
const receivedProposalSchema = proposalSchema.extend({ createdAt: z.iso.datetime().max(40) });

const certifiedStartSchema = z.strictObject({
	generation,
	start: startSchema,
	certificate: startCertificateSchema,
});

export const agreementMessageSchema = z.discriminatedUnion("kind", [
	/**
	 * Carries the first generation whose start the sender lacks. A member that knows this start replies with
	 * it.
	 */
	z.strictObject({ kind: z.literal("proposal"), proposal: receivedProposalSchema, generation }),
	z.strictObject({ kind: z.literal("response"), response: responseSchema }),
	z.strictObject({ kind: z.literal("hold"), hold: holdSchema }),
	/** Without `misfit`, it withdraws an earlier notice. */
	z.strictObject({ kind: z.literal("misfit"), misfit: misfitSchema.optional() }),
	z.strictObject({ kind: z.literal("reveal"), reveal: revealSchema }),
	z.strictObject({
		kind: z.literal("decision"),
		generation,
		message: decisionMessageSchema,
		/** The content of the leader's value. */
		start: startSchema.optional(),
		/** Replaces `start` in a large federation. */
		outline: outlineSchema.optional(),
	}),
	/** In a large federation, asks for a whole start: the decided one, or else the one that the receiver proposes. */
	z.strictObject({ kind: z.literal("start_request"), generation }),
	z.strictObject({ kind: z.literal("start"), ...certifiedStartSchema.shape }),
	/** The sender's job is over and accepts no more participants. */
	z.strictObject({ kind: z.literal("over") }),
	z.strictObject({
		kind: z.literal("abort"),
		abort: abortSchema,
		/** Proves that an author other than the submitter is a participant, to a member that missed the start. */
		started: certifiedStartSchema.optional(),
	}),
]);
export type AgreementMessage = z.infer<typeof agreementMessageSchema>;

/** Canonical CBOR of a message. */
export function encodeAgreementMessage(message: AgreementMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `agreement.malformed` if the bytes are not a message of this protocol */
export function decodeAgreementMessage(encoded: Uint8Array): AgreementMessage {
	return decodeMessageOf("agreement", agreementMessageSchema, encoded, MAX_LONG_MESSAGE_BYTES);
}

/** Whether the text has the form of a full job id. */
export function isJobId(text: string): boolean {
	return jobId.safeParse(text).success;
}

/** A job's id: 32 hex digits of the hash of everything its submitter signed. */
export function jobIdOf(proposal: Omit<JobProposal, "signature">): string {
	return toHex(hashFields("althing/job-id/1", proposalBytes(proposal))).slice(0, 32);
}

function proposalBytes(proposal: Omit<JobProposal, "signature">): Uint8Array {
	const { federationId, charterHash, spec, submitter, createdAt, nonce, protocolVersion } = proposal;
	return encodeCanonical([
		"althing/job-proposal/1",
		federationId,
		charterHash,
		spec,
		submitter,
		createdAt,
		nonce,
		...(protocolVersion === undefined ? [] : [protocolVersion]),
	]);
}

/** Whether this build may compute the job. Any other job can only be read. */
export function isCurrentProposal({ protocolVersion }: Pick<JobProposal, "protocolVersion">): boolean {
	return protocolVersion === PROTOCOL_VERSION;
}

/** Signs a job proposal as its submitter. */
export function signProposal(
	key: SigningKey,
	proposal: Omit<JobProposal, "signature" | "submitter">,
): JobProposal {
	const unsigned = { protocolVersion: PROTOCOL_VERSION, ...proposal, submitter: key.peer };
	return { ...unsigned, signature: key.sign(proposalBytes(unsigned)) };
}

/** Whether the proposal is signed by its submitter. */
export function verifyProposal(proposal: JobProposal): boolean {
	return verifySignature(proposal.submitter, proposalBytes(proposal), proposal.signature);
}

type Scope = { readonly federationId: string };

function responseBytes(scope: Scope, r: Omit<JobResponse, "signature">): Uint8Array {
	return encodeCanonical([
		"althing/job-response/1",
		scope.federationId,
		r.jobId,
		r.peer,
		r.accept,
		r.commitment,
		r.reason,
		...(r.characteristics === undefined ? [] : [{ ...r.characteristics }]),
		...(r.publicSize === undefined ? [] : [r.publicSize]),
		// These are lists, so that they cannot be mistaken for the map and the number above.
		...(r.budgetLimits === undefined ? [] : [["budgetLimits", { ...r.budgetLimits }]]),
		...(r.omitsDeliveries === undefined ? [] : [["omitsDeliveries"]]),
		...(r.absentColumns === undefined ? [] : [["absentColumns", [...r.absentColumns]]]),
		...(r.namedCategories === undefined ? [] : [["namedCategories", r.namedCategories]]),
	]);
}

function revealBytes(scope: Scope, r: Omit<NonceReveal, "signature">): Uint8Array {
	const { jobId, peer, nonce, generation } = r;
	const later = generation === undefined ? [] : [generation];
	return encodeCanonical(["althing/job-reveal/1", scope.federationId, jobId, peer, nonce, ...later]);
}

function abortBytes(scope: Scope, a: Omit<JobAbort, "signature">): Uint8Array {
	return encodeCanonical(["althing/job-abort/1", scope.federationId, a.jobId, a.by, a.reason]);
}

/** Signs a member's response. */
export function signResponse(
	scope: Scope,
	key: SigningKey,
	response: Omit<JobResponse, "signature" | "peer">,
): JobResponse {
	const unsigned = { ...response, peer: key.peer };
	return { ...unsigned, signature: key.sign(responseBytes(scope, unsigned)) };
}

/** Whether the response is signed by its author for this federation. */
export function verifyResponse(scope: Scope, response: JobResponse): boolean {
	return verifySignature(response.peer, responseBytes(scope, response), response.signature);
}

/** Signs the reveal that opens this member's commitment. */
export function signReveal(
	scope: Scope,
	key: SigningKey,
	reveal: Omit<NonceReveal, "signature" | "peer">,
): NonceReveal {
	const unsigned = { ...reveal, peer: key.peer };
	return { ...unsigned, signature: key.sign(revealBytes(scope, unsigned)) };
}

/** Whether the reveal is signed by its author. This does not check the commitment. */
export function verifyReveal(scope: Scope, reveal: NonceReveal): boolean {
	return verifySignature(reveal.peer, revealBytes(scope, reveal), reveal.signature);
}

/** Signs an abort. */
export function signAbort(
	scope: Scope,
	key: SigningKey,
	abort: Omit<JobAbort, "signature" | "by">,
): JobAbort {
	const unsigned = { ...abort, by: key.peer };
	return { ...unsigned, signature: key.sign(abortBytes(scope, unsigned)) };
}

/** Whether the abort is signed by the member that it names. */
export function verifyAbort(scope: Scope, abort: JobAbort): boolean {
	return verifySignature(abort.by, abortBytes(scope, abort), abort.signature);
}

/** The commitment to a nonce. */
export function commitmentTo(jobId: string, peer: PeerId, nonce: Uint8Array): Uint8Array {
	return hashFields("althing/job-nonce/1", jobId, peer, nonce);
}

/** Returns the hash that consensus decides on. */
export function startHash(start: JobStart): Uint8Array {
	return hashFields("althing/job-start-content/1", encodeCanonical(start as never));
}

/** Returns the participants by generation and then by peer id, so that indices never change. */
export function inOrderOfJoining({ participants }: JobStart): PeerId[] {
	return [...participants]
		.sort((a, b) => (a.reveal.generation ?? 0) - (b.reveal.generation ?? 0))
		.map(({ response }) => response.peer);
}

/**
 * Returns the beacon of a job whose start names no key. It hashes the nonces of generation 0 and is the same
 * in all generations.
 */
export function startBeacon(start: JobStart): Uint8Array {
	const first = start.participants.filter(({ reveal }) => reveal.generation === undefined);
	return hashFields("althing/job-beacon/1", start.jobId, ...first.map(({ reveal }) => reveal.nonce));
}
