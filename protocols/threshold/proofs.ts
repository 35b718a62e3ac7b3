/** Publicly verifiable proofs that a member violated the key protocol, made of its own signed messages. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Keyset } from "../../crypto/threshold/keyset.ts";
import type { Fault } from "../contract.ts";
import {
	areValuesSigned,
	dealingHash,
	dealingSchema,
	dealtValuesSchema,
	flawOf,
	isDealingSigned,
} from "./dealing.ts";
import { isSamePlan } from "./plan.ts";

export const proofSchema = z.discriminatedUnion("kind", [
	/** Two dealings of one dealer for one epoch. */
	z.strictObject({ kind: z.literal("two_dealings"), dealings: z.tuple([dealingSchema, dealingSchema]) }),
	/** A dealing that is none, or with values that do not belong to it. */
	z.strictObject({
		kind: z.literal("wrong_dealing"),
		dealing: dealingSchema,
		values: dealtValuesSchema.optional(),
	}),
]);

export type Proof = z.infer<typeof proofSchema>;

export interface Conviction {
	readonly peer: PeerId;
	readonly what: string;
}

/**
 * Whom a proof convicts, and of what; undefined for one that proves nothing.
 * @param keysetOf the epoch with this hash, where a dealing passes one on: without it that part cannot be checked
 */
export function convictionOf(
	federationId: string,
	proof: Proof,
	keysetOf: (hash: Uint8Array) => Keyset | undefined,
): Conviction | undefined {
	if (proof.kind === "two_dealings") {
		const [a, b] = proof.dealings;
		if (a.dealer !== b.dealer || !isSamePlan(a.plan, b.plan)) return undefined;
		if (equalBytes(dealingHash(federationId, a), dealingHash(federationId, b))) return undefined;
		if (!isDealingSigned(federationId, a) || !isDealingSigned(federationId, b)) return undefined;
		return { peer: a.dealer, what: "dealt two different keys for one epoch" };
	}
	const { dealing, values } = proof;
	const { plan, dealer } = dealing;
	if (!isDealingSigned(federationId, dealing)) return undefined;
	if (values !== undefined && !areValuesSigned(federationId, dealing, values)) return undefined;
	const previous = plan.passesOn && plan.previous !== null ? keysetOf(plan.previous) : undefined;
	const flaw = flawOf(federationId, dealing, values, previous);
	return flaw === undefined ? undefined : { peer: dealer, what: `dealt a wrong key: ${flaw}` };
}

/** The fault that a proof stands for, with the proof as its evidence. */
export function faultOf(proof: Proof, { peer, what }: Conviction): Fault {
	const code = `keys.${proof.kind}`;
	return {
		peer,
		code,
		message: `${peer} ${what}.`,
		proof: true,
		evidence: [encodeCanonical(proof as never)],
	};
}

/** Reads the evidence of a fault. @throws Error for bytes that are no proof */
export function decodeProof(evidence: Uint8Array): Proof {
	return proofSchema.parse(decodeCanonical(evidence));
}
