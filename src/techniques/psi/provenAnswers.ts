/** Answers blinded keys in ristretto255: checks them against the requester's commitment, and proves that one secret was used. */
import { AlthingError } from "#crypto/error.ts";
import { verifyMerkleProof } from "#crypto/primitives/merkle.ts";
import { ELEMENT_BYTES } from "#crypto/primitives/ristretto255.ts";
import { proveCommonFactor, verifyCommonFactor } from "#crypto/proofs/commonFactor.ts";
import { Transcript } from "#crypto/proofs/transcript.ts";
import { tagsOf } from "#crypto/psi/commonTags.ts";
import { multiplyElements, secretOf } from "#crypto/psi/ristrettoPoints.ts";

/** The context that a proof is bound to. */
interface ProofContext {
	readonly exchange: Uint8Array;
	/** Peer id of the party that answers. */
	readonly prover: string;
	readonly chunk: number;
}

/** A chunk of the other party's blinded keys. */
export interface Question {
	readonly blind: Uint8Array;
	readonly points: Uint8Array;
	/** Merkle path of the chunk in the tree that the other party committed to. */
	readonly path: Uint8Array;
	readonly theirs: { readonly root: Uint8Array; readonly chunks: number };
	readonly about: ProofContext;
}

export interface Answer {
	readonly elements: Uint8Array;
	readonly proof: Uint8Array;
}

/** The other party's answer to a chunk of this party's blinded keys. */
export interface ReceivedAnswer extends Answer {
	readonly points: Uint8Array;
	/** The public key that it committed to. */
	readonly key: Uint8Array;
	readonly about: ProofContext;
}

/**
 * Multiplies the points by this party's secret and proves that it did so.
 * @throws AlthingError `psi.other_list`, `psi.bad_point`
 */
export function provenAnswer({ blind, points, path, theirs, about }: Question): Answer {
	if (!verifyMerkleProof(theirs.root, points, about.chunk, theirs.chunks, path))
		throw new AlthingError(
			"psi.other_list",
			"The other organization sent keys that differ from the ones it committed to.",
		);
	const { secret, key: publicKey } = secretOf(blind);
	const elements = multiplyElements(secret, points);
	const statement = { transcript: transcriptOf(about), publicKey, bases: points, images: elements };
	return { elements, proof: proveCommonFactor({ ...statement, secret }) };
}

/**
 * The tags of an answer whose proof holds.
 * @throws AlthingError `psi.other_secret`
 */
export function confirmedTags({
	points,
	elements,
	proof,
	key: publicKey,
	about,
}: ReceivedAnswer): Uint8Array {
	const statement = { transcript: transcriptOf(about), publicKey, bases: points, images: elements };
	if (verifyCommonFactor({ ...statement, proof })) return tagsOf(elements, ELEMENT_BYTES);
	throw new AlthingError(
		"psi.other_secret",
		"The other organization returned keys that it did not multiply by the secret it committed to.",
	);
}

function transcriptOf({ exchange, prover, chunk }: ProofContext): Transcript {
	return new Transcript("althing/psi-answer/1").absorb(exchange, prover, chunk);
}
