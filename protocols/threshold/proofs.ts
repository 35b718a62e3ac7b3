/** Publicly verifiable proofs that a member violated the key protocol, made of its own signed messages. */
import { z } from "zod";
import { encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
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
	/** Two dealings by the same dealer for the same epoch. */
	z.strictObject({ kind: z.literal("two_dealings"), dealings: z.tuple([dealingSchema, dealingSchema]) }),
	/** An invalid dealing, or values that do not match it. */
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
 * Returns the member that a proof convicts and the offense, or undefined if the proof is invalid.
 * @param keysetOf looks up the reshared epoch by hash; without it, the constant term is not checked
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

/** Converts a proof to a fault that carries it as evidence. */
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
