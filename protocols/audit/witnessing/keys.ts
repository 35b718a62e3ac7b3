/**
 * A member's two audit keys. The log key signs its own checkpoints, and the witness key cosigns those of
 * other members.
 */

import { hashFields } from "#crypto/primitives/hash.ts";
import {
	type PeerId,
	publicKeyOf,
	type SigningKey,
	signingKeyFromSeed,
	verifySignatures,
} from "#crypto/primitives/identity.ts";
import { deriveKey } from "#crypto/primitives/keyAgreement.ts";
import { formatCheckpoint } from "#src/audit/notes/checkpoint.ts";
import { formatNote, isSignedBy, type VerifierKey, verifierKey } from "#src/audit/notes/signedNote.ts";
import type { TreeHead } from "#src/audit/tree/frontier.ts";
import type { Cosignature, MemberKeys, SignedHead } from "./messages.ts";

export interface AuditKeys {
	readonly log: SigningKey;
	readonly witness: SigningKey;
	readonly published: MemberKeys;
}

/**
 * Derives both keys from the identity seed with HKDF, so they need no storage and last as long as the
 * identity.
 */
export function deriveAuditKeys(identitySeed: Uint8Array): AuditKeys {
	const derive = (role: VerifierKey["role"]) => {
		const seed = deriveKey(identitySeed, new Uint8Array(), `althing/audit/${role}-key/1`);
		const key = signingKeyFromSeed(seed);
		seed.fill(0);
		return key;
	};
	return bindKeys(signingKeyFromSeed(identitySeed), derive("log"), derive("witness"));
}

/** Binds the keys to the identity. All three sign, so a member cannot claim another member's key. */
export function bindKeys(identity: SigningKey, log: SigningKey, witness: SigningKey): AuditKeys {
	const named = { member: identity.peer, log: log.peer, witness: witness.peer };
	const signatures = Uint8Array.from(
		[identity, log, witness].flatMap((key) => [...key.sign(binding(named))]),
	);
	return { log, witness, published: { ...named, signatures } };
}

export function areBound(keys: MemberKeys): boolean {
	const signers = [keys.member, keys.log, keys.witness];
	return (
		new Set(signers).size === signers.length && verifySignatures(binding(keys), signers, keys.signatures)
	);
}

function binding({ member, log, witness }: Omit<MemberKeys, "signatures">): Uint8Array {
	return hashFields("althing/audit/keys/1", member, log, witness);
}

export function areSameKeys(a: MemberKeys, b: MemberKeys): boolean {
	return a.log === b.log && a.witness === b.witness;
}

/**
 * Returns a log's origin. A log is named after its node, because it starts before the node joins a federation
 * and continues after the node leaves.
 */
function originOf(member: PeerId): string {
	return `althing/log/${member}`;
}

export function logKeyOf({ member, log }: MemberKeys): VerifierKey {
	return verifierKey("log", originOf(member), publicKeyOf(log));
}

export function witnessKeyOf({ member, witness }: MemberKeys): VerifierKey {
	return verifierKey("witness", `althing/witness/${member}`, publicKeyOf(witness));
}

/** Returns the checkpoint text that the log signs and its witnesses cosign. */
export function textOf({ keys, size, root }: Omit<SignedHead, "signature">): string {
	return formatCheckpoint({ origin: originOf(keys.member), size, root });
}

export function signHead({ log, published }: AuditKeys, { size, root }: TreeHead): SignedHead {
	const head = { keys: published, size, root };
	return { ...head, signature: log.sign(Buffer.from(textOf(head))) };
}

/** True when the member that the head names has signed it. */
export function isAuthentic(head: SignedHead): boolean {
	return areBound(head.keys) && isSignedBy(logKeyOf(head.keys), textOf(head), head.signature);
}

/** The checkpoint as a signed note. */
export function noteOf(head: SignedHead, cosignatures: readonly Cosignature[] = []): string {
	return formatNote({
		text: textOf(head),
		signatures: [
			{ ...logKeyOf(head.keys), signature: head.signature },
			...cosignatures.map(({ keys, signature }) => ({ ...witnessKeyOf(keys), signature })),
		],
	});
}
