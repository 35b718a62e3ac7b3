/**
 * The three consensus statements and their certificates: schemas, signing, verification and equivocation
 * proofs.
 */
import { z } from "zod";
import { encodeCanonical, equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import {
	type PeerId,
	type SigningKey,
	verifySignature,
	verifySignatures,
} from "../../crypto/primitives/identity.ts";
import type { Fault } from "../contract.ts";
import { decodeMembers, encodeMembers } from "../memberSet.ts";
import { bytesUpTo, hashBytes, peerId, signatureBytes } from "../wire.ts";
import { MAX_ELECTORATE, type QuorumRule } from "./electorate.ts";

/** Identifies one consensus instance. */
export interface Slot {
	/** Federation id (hex). */
	readonly scope: string;
	/** The kind of decision: `charter`, `start`, `step`. */
	readonly subject: string;
	/** Identifies the instance within its subject, e.g. a version number or `job/step`. */
	readonly instance: string;
}

const SIGNATURE_BYTES = 64;
const iteration = z.int().min(0).max(1_000_000);

const statementSchema = z.discriminatedUnion("kind", [
	/** A vote for a value in an iteration. The leader's own vote is its proposal. */
	z.strictObject({ kind: z.literal("vote"), iteration, value: hashBytes }),
	/** Nothing is to be decided in this iteration. */
	z.strictObject({ kind: z.literal("skip"), iteration }),
	/** A quorum voted for this value in this iteration, so it should be decided. */
	z.strictObject({ kind: z.literal("final"), iteration, value: hashBytes }),
]);

export const signedStatementSchema = z.strictObject({
	by: peerId,
	statement: statementSchema,
	signature: signatureBytes,
});

/** A quorum of signatures on the same statement. */
export const certificateSchema = z.strictObject({
	statement: statementSchema,
	/** One bit for each member of the electorate, in its order. */
	signers: bytesUpTo(MAX_ELECTORATE / 8),
	/** The signers' signatures, in the same order, 64 bytes each. */
	signatures: bytesUpTo(SIGNATURE_BYTES * MAX_ELECTORATE),
});

/** A write-ahead record of consensus: this member's own statement, or a certificate. */
export const keptSchema = z.union([
	z.strictObject({ statement: statementSchema }),
	z.strictObject({ certificate: certificateSchema }),
]);

export type Statement = z.infer<typeof statementSchema>;
export type SignedStatement = z.infer<typeof signedStatementSchema>;
export type Certificate = z.infer<typeof certificateSchema>;

/** Returns a key that identifies the statement uniquely. */
export function keyOf(statement: Statement): string {
	return `${statement.kind}/${statement.iteration}/${"value" in statement ? toHex(statement.value) : ""}`;
}

function statementBytes({ scope, subject, instance }: Slot, statement: Statement): Uint8Array {
	const value = "value" in statement ? statement.value : null;
	const { kind, iteration } = statement;
	return encodeCanonical(["althing/decision/1", scope, subject, instance, kind, iteration, value]);
}

export function signStatement(key: SigningKey, slot: Slot, statement: Statement): SignedStatement {
	return { by: key.peer, statement, signature: key.sign(statementBytes(slot, statement)) };
}

/** Whether `by` signed the statement in this slot. The caller must check that `by` may vote there. */
export function isSigned(slot: Slot, { by, statement, signature }: SignedStatement): boolean {
	return verifySignature(by, statementBytes(slot, statement), signature);
}

/** @param members the electorate's members, sorted */
export function certificateOf(
	members: readonly PeerId[],
	statement: Statement,
	signatures: ReadonlyMap<PeerId, Uint8Array>,
): Certificate {
	const signers = members.filter((member) => signatures.has(member));
	return {
		statement,
		signers: encodeMembers(members, signers),
		signatures: new Uint8Array(Buffer.concat(signers.map((signer) => signatures.get(signer) as Uint8Array))),
	};
}

/**
 * Returns the listed signers without verifying them, or undefined if the certificate does not fit this
 * electorate.
 */
export function signersOf(
	members: readonly PeerId[],
	{ signers, signatures }: Certificate,
): PeerId[] | undefined {
	const named = decodeMembers(members, signers);
	return named?.length === signatures.length / SIGNATURE_BYTES ? named : undefined;
}

/**
 * Whether a quorum signed the statement in this slot. Signers are counted first, so a message without a
 * quorum costs no signature checks.
 */
export function isCertified(
	members: readonly PeerId[],
	isQuorum: QuorumRule,
	slot: Slot,
	certificate: Certificate,
): boolean {
	const signers = signersOf(members, certificate);
	if (signers === undefined || !isQuorum(new Set(signers))) return false;
	return verifySignatures(statementBytes(slot, certificate.statement), signers, certificate.signatures);
}

/**
 * Whether no honest member would sign both statements: two values in one iteration, or a skip of an iteration
 * that it finalized.
 */
export function contradicts(a: Statement, b: Statement): boolean {
	if (a.iteration !== b.iteration) return false;
	if (a.kind !== b.kind) return a.kind !== "vote" && b.kind !== "vote";
	return a.kind !== "skip" && b.kind !== "skip" && !equalBytes(a.value, b.value);
}

/** The fault of a member that signed two contradicting statements. */
export function contradiction(slot: Slot, one: SignedStatement, other: SignedStatement): Fault {
	const { scope, subject, instance } = slot;
	return {
		peer: one.by,
		code: "decision.equivocation",
		message: `${one.by} signed conflicting statements in the decision on ${subject} ${instance}.`,
		proof: true,
		evidence: [one, other].map((signed) => encodeCanonical([scope, subject, instance, signed as never])),
	};
}
