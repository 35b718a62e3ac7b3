/**
 * Hash-based verifiable secret sharing over GF(2^8). One Shamir sharing covers two 32-byte secrets: the
 * self seed and the mask-key secret of an aggregation session.
 *
 * | symbol | meaning |
 * |-|-|
 * | f_b, b = 1..64 | byte polynomials of degree < t, f_b(0) = byte b of the secret |
 * | r_i, i = 1..16 | blinding polynomials of degree < t |
 * | share_j | f_1(j) .. f_64(j), r_1(j) .. r_16(j): 80 bytes for holder x = j |
 * | h_j | leaf hash of holder j |
 * | `root` | Merkle root over h_1, encrypted share 1, h_2, encrypted share 2, ..., so it also binds the ciphertexts |
 * | E | 16 x 64 challenge bytes, AES-256-CTR under H(context, root, seedCommitment) |
 * | z_i | r_i + sum_b E_ib f_b, published coefficient by coefficient: 16 t bytes |
 *
 * A holder checks h_j against the root and z_i(j) = r_i(j) + sum_b E_ib f_b(j) for all i.
 * The challenge depends on every committed share, so shares of honest holders that do not
 * lie on one polynomial of degree < t pass with probability 256^-16 = 2^-128 per attempt
 * (batched low-degree test as in Ligero, CCS 2017; hash-based VSS: Atapoor, Baghery,
 * Cozzo, Pedersen, PKC 2023). z reveals nothing, since r_i blinds it.
 *
 * h_j hashes the share in three separately salted parts, so that a holder can later open
 * one part provably ({@link openPart}) while the others stay hidden. A party that forwards an
 * encrypted share proves with one Merkle path that it is the dealer's and belongs to h_j.
 *
 * Secret bytes never index memory or decide a branch (see gf256.ts).
 */
import { createCipheriv } from "node:crypto";
import { viewBytes } from "../encoding/byteParts.ts";
import { equalBytes, equalWords, toHex } from "../encoding/cbor.ts";
import { type Column, column, columnOf, copyRows, partOfRows, rowOf } from "../encoding/columns.ts";
import { AlthingError } from "../error.ts";
import { AEAD_TAG_BYTES } from "../primitives/aead.ts";
import { hashFields } from "../primitives/hash.ts";
import {
	leafHash,
	type MerkleTree,
	merkleTree,
	verifyLeafHash,
	verifyMerkleProof,
} from "../primitives/merkle.ts";
import { evaluate, linearCombination, multiplyByPublic, weightsAtZero } from "./gf256.ts";

const SHARED_SECRET_BYTES = 64;
export const SHARE_BYTES = 80;
/** The salt length for each of a share's three parts. */
export const PART_SALT_BYTES = 16;
export const SHARE_SALT_BYTES = 3 * PART_SALT_BYTES;
const PLAIN_SHARE_BYTES = SHARE_BYTES + SHARE_SALT_BYTES;
export const SEALED_SHARE_BYTES = PLAIN_SHARE_BYTES + AEAD_TAG_BYTES;
/** The size of a leaf hash, which is the public commitment to a share. */
export const SHARE_LEAF_BYTES = 32;
export const MAX_HOLDERS = 255;
/** The maximum length of a Merkle path in the {@link sharingTree}. */
export const MAX_PROOF_BYTES = 10 * 32;

const HASH_BYTES = 32;
const CHECKS = 16;
const PART_BYTES = 32;
const SHARE_WORDS = SHARE_BYTES / 4;
const CHECK_WORDS = CHECKS / 4;

/** One of the two shared secrets: bytes 0-31 (the self seed) or 32-63 (the mask-key secret). */
export type SharedPart = "seed" | "maskKey";

export interface DealtShare {
	/** The holder's x coordinate, 1 to holders. */
	readonly index: number;
	/** 80 secret bytes. */
	readonly share: Uint8Array;
	/** 48 secret bytes. */
	readonly salt: Uint8Array;
	/** The Merkle path of h_j, which is leaf `2 index - 2`. */
	readonly proof: Uint8Array;
}

export interface DealtSharing {
	readonly root: Uint8Array;
	/** z: 16 x threshold bytes, public. */
	readonly response: Uint8Array;
	/** h_j of all holders, 32 bytes each, public. */
	readonly leaves: Uint8Array;
	/** {@link SEALED_SHARE_BYTES} for each holder. */
	readonly sealed: Uint8Array;
	/**
	 * Returns a holder's share by x coordinate, to answer its complaint.
	 * @throws RangeError
	 */
	readonly shareOf: (index: number) => DealtShare;
}

/**
 * Shares a secret so that any `threshold` of `holders` reconstruct it and fewer learn nothing.
 * @param secret 64 bytes: 32 self seed, 32 mask-key secret
 * @param holders 1 to 255
 * @param threshold 1 to holders
 * @param context binds session and dealer
 * @param seedCommitment the dealer's public commitment to its seed
 * @throws AlthingError `sharing.bad_parameters`
 */
export function dealShares(request: {
	readonly secret: Uint8Array;
	readonly holders: number;
	readonly threshold: number;
	readonly context: Uint8Array;
	readonly seedCommitment: Uint8Array;
	readonly random: (length: number) => Uint8Array;
	/**
	 * Encrypts each holder's row of share and salts to {@link SEALED_SHARE_BYTES}, or to zeros if the holder
	 * gets no share.
	 */
	readonly seal: (plain: Column) => Uint8Array;
}): DealtSharing {
	const { secret, holders, threshold, context, seedCommitment, random, seal } = request;
	checkParameters(holders, threshold);
	if (secret.length !== SHARED_SECRET_BYTES) {
		throw badParameters(`the secret must have ${SHARED_SECRET_BYTES} bytes, not ${secret.length}`);
	}
	const coefficientBytes = new Uint8Array(random(threshold * SHARE_BYTES));
	coefficientBytes.set(secret);
	const coefficients = toWords(coefficientBytes);
	const salts = column(random(holders * SHARE_SALT_BYTES), SHARE_SALT_BYTES);
	const shares = column(viewBytes(evaluate(coefficients, SHARE_WORDS, 1, holders)), SHARE_BYTES);
	const saltedShareOf = (index: number) => ({
		share: rowOf(shares, index - 1),
		salt: rowOf(salts, index - 1),
	});
	const leaves = columnOf(
		Array.from({ length: holders }, (_, row) =>
			leafOf(context, row + 1, rowOf(shares, row), rowOf(salts, row)),
		),
		SHARE_LEAF_BYTES,
	).bytes;
	const plain = column(new Uint8Array(holders * PLAIN_SHARE_BYTES), PLAIN_SHARE_BYTES);
	copyRows(holders, partOfRows(plain, 0, SHARE_BYTES), shares);
	copyRows(holders, partOfRows(plain, SHARE_BYTES, SHARE_SALT_BYTES), salts);
	const sealed = seal(plain);
	plain.bytes.fill(0);
	const tree = sharingTree(leaves, sealed);
	const challenge = challengeOf(hashFields(CHALLENGE_DOMAIN, context, tree.root, seedCommitment));
	const response = new Uint32Array(threshold * CHECK_WORDS);
	for (let row = 0; row < threshold; row++) {
		const ofDegree = coefficientBytes.subarray(row * SHARE_BYTES, (row + 1) * SHARE_BYTES);
		response.set(combine(challenge, ofDegree), row * CHECK_WORDS);
	}
	coefficientBytes.fill(0);
	coefficients.fill(0);
	return {
		root: tree.root,
		response: viewBytes(response),
		leaves,
		sealed,
		shareOf: (index) => ({ index, ...saltedShareOf(index), proof: tree.proof(2 * index - 2) }),
	};
}

/**
 * Returns the Merkle tree that a dealer commits to, with each holder's leaf followed by its encrypted share.
 * @param leaves 32 bytes per holder
 * @param sealed {@link SEALED_SHARE_BYTES} per holder
 */
export function sharingTree(leaves: Uint8Array, sealed: Uint8Array): MerkleTree {
	const columns = [column(leaves, SHARE_LEAF_BYTES), column(sealed, SEALED_SHARE_BYTES)];
	const rows = Array.from({ length: leaves.length / SHARE_LEAF_BYTES }, (_, row) => row);
	return merkleTree(rows.flatMap((row) => columns.map((one) => rowOf(one, row))));
}

/** The commitment to a share, derived from the Merkle path of its ciphertext. */
export interface CommittedShare {
	/** Hash of its leaf. */
	readonly leafHash: Uint8Array;
	/** The leaf's Merkle path, used when the share is revealed. */
	readonly proof: Uint8Array;
}

/** An encrypted share, as forwarded to holder `index`. */
export interface SealedShare {
	readonly root: Uint8Array;
	readonly holders: number;
	readonly index: number;
	readonly sealed: Uint8Array;
	/** The share's inclusion proof in the {@link sharingTree}. */
	readonly path: Uint8Array;
}

/**
 * Returns the commitment for each encrypted share, or undefined if the dealer did not commit to it. Never
 * throws.
 */
export function committedShares(shares: readonly SealedShare[]): (CommittedShare | undefined)[] {
	return shares.map(({ root, holders, index, sealed, path }) => {
		if (!isHolder(index, holders) || sealed.length !== SEALED_SHARE_BYTES) return undefined;
		const hashOfSealed = leafHash(sealed);
		if (!verifyLeafHash(root, hashOfSealed, 2 * index - 1, 2 * holders, path)) return undefined;
		// The two leaves are siblings, so their paths differ in the first hash only.
		const proof = new Uint8Array(path);
		proof.set(hashOfSealed);
		return { leafHash: path.subarray(0, HASH_BYTES), proof };
	});
}

interface SharingClaim {
	readonly context: Uint8Array;
	readonly root: Uint8Array;
	readonly response: Uint8Array;
	readonly seedCommitment: Uint8Array;
	readonly threshold: number;
	readonly holders: number;
	readonly index: number;
	readonly share: Uint8Array;
	readonly salt: Uint8Array;
}

/**
 * Whether the share is the one committed for holder `index` and lies on the same polynomials of degree <
 * threshold as the others (error 2^-128). Returns false for malformed input and never throws.
 */
export function checkShare(claim: SharingClaim & { readonly proof: Uint8Array }): boolean {
	if (!isWellFormed(claim)) return false;
	const { context, root, holders, index, share, salt, proof } = claim;
	const leaf = leafOf(context, index, share, salt);
	return verifyMerkleProof(root, leaf, 2 * index - 2, 2 * holders, proof) && isOnPolynomials(claim);
}

/**
 * A decrypted share with its result from {@link committedShares}. Context and commitment are 32 bytes each.
 */
export interface UnsealedShare extends SharingClaim {
	readonly committed: CommittedShare;
}

/** Like {@link checkShare}, for a batch of decrypted shares. */
export function checkUnsealed(claims: readonly UnsealedShare[]): boolean[] {
	return claims.map((claim) => {
		const { context, seedCommitment, index, share, salt, committed } = claim;
		if (!isWellFormed(claim) || context.length !== HASH_BYTES || seedCommitment.length !== HASH_BYTES)
			return false;
		return (
			equalBytes(leafHash(leafOf(context, index, share, salt)), committed.leafHash) && isOnPolynomials(claim)
		);
	});
}

function isWellFormed({ threshold, holders, index, share, salt, root, response }: SharingClaim): boolean {
	return (
		soundParameters(holders, threshold) &&
		isHolder(index, holders) &&
		share.length === SHARE_BYTES &&
		salt.length === SHARE_SALT_BYTES &&
		root.length === 32 &&
		// A longer response would allow a polynomial of higher degree.
		response.length === threshold * CHECKS
	);
}

function isOnPolynomials({ context, root, seedCommitment, response, index, share }: SharingClaim): boolean {
	const challenge = challengeOf(hashFields(CHALLENGE_DOMAIN, context, root, seedCommitment));
	return equalWords(evaluate(response, CHECK_WORDS, index), combine(challenge, share));
}

/** One part of a share, opened so that others can check it against the dealer's root. */
export interface OpenedPart {
	readonly index: number;
	/** 32 bytes. */
	readonly value: Uint8Array;
	/** 16 bytes that open the commitment of this part only. */
	readonly partSalt: Uint8Array;
	/** Commitments to the other two parts, in share order. */
	readonly others: readonly [Uint8Array, Uint8Array];
	readonly proof: Uint8Array;
}

/** Reveals the seed part or the mask-key part of a share, keeping the other hidden. */
export function openPart(context: Uint8Array, held: DealtShare, part: SharedPart): OpenedPart {
	const commitments = PARTS.map((name) => partCommitment(context, held.index, name, held.share, held.salt));
	const others = commitments.filter((_, position) => PARTS[position] !== part);
	return {
		index: held.index,
		value: partOf(held.share, part),
		partSalt: partSaltOf(held.salt, part),
		others: [others[0] as Uint8Array, others[1] as Uint8Array],
		proof: held.proof,
	};
}

/** True when an opened part is the one committed under `root` for its holder. Never throws. */
export function checkPart(claim: {
	readonly context: Uint8Array;
	readonly root: Uint8Array;
	readonly holders: number;
	readonly part: SharedPart;
	readonly opened: OpenedPart;
}): boolean {
	const { context, root, holders, part, opened } = claim;
	const { index, value, partSalt, others, proof } = opened;
	if (!isHolder(index, holders) || value.length !== PART_BYTES || partSalt.length !== PART_SALT_BYTES)
		return false;
	if (root.length !== 32 || others.some((other) => other.length !== 32)) return false;
	const own = commitPart(context, index, part, value, partSalt);
	const commitments = part === "seed" ? [own, ...others] : [others[0], own, others[1]];
	const leaf = hashFields(LEAF_DOMAIN, ...commitments);
	return verifyMerkleProof(root, leaf, 2 * index - 2, 2 * holders, proof);
}

/**
 * Reconstructs one secret from the verified shares of at least `threshold` distinct holders. Accepts whole
 * shares (80 bytes) or revealed parts (32 bytes).
 * @throws AlthingError `sharing.too_few_shares` | `sharing.bad_parameters`
 */
export function reconstruct(
	shares: readonly { readonly index: number; readonly share: Uint8Array }[],
	threshold: number,
	part: SharedPart,
): Uint8Array {
	checkParameters(MAX_HOLDERS, threshold);
	const distinct = new Map<number, Uint8Array>();
	for (const { index, share } of shares) {
		if (!isHolder(index, MAX_HOLDERS)) throw badParameters(`share index ${index} is outside 1 to 255`);
		if (share.length === PART_BYTES) distinct.set(index, share);
		else if (share.length === SHARE_BYTES) distinct.set(index, partOf(share, part));
		else throw badParameters(`the share of holder ${index} has ${share.length} bytes`);
	}
	if (distinct.size < threshold) {
		throw new AlthingError(
			"sharing.too_few_shares",
			`Reconstruction requires ${threshold} shares from different holders, but only ${distinct.size} are available.`,
			{ threshold, available: distinct.size },
		);
	}
	const used = [...distinct].slice(0, threshold);
	const weights = weightsAtZero(used.map(([index]) => index));
	const secret = new Uint32Array(PART_BYTES / 4);
	used.forEach(([, share], position) => {
		const words = toWords(share);
		for (let w = 0; w < secret.length; w++) {
			secret[w] = (secret[w] as number) ^ multiplyByPublic(words[w] as number, weights[position] as number);
		}
	});
	return viewBytes(secret);
}

const PARTS = ["seed", "maskKey", "blinding"] as const;
const LEAF_DOMAIN = "althing/sharing/leaf/v2";
const PART_DOMAIN = "althing/sharing/part/v2";
const CHALLENGE_DOMAIN = "althing/sharing/challenge/v2";

function partOf(share: Uint8Array, part: (typeof PARTS)[number]): Uint8Array {
	const start = PARTS.indexOf(part) * PART_BYTES;
	return share.slice(start, start + PART_BYTES);
}

/** h_j, the leaf of holder `index`. */
function leafOf(context: Uint8Array, index: number, share: Uint8Array, salt: Uint8Array): Uint8Array {
	return hashFields(LEAF_DOMAIN, ...PARTS.map((part) => partCommitment(context, index, part, share, salt)));
}

function partCommitment(
	context: Uint8Array,
	index: number,
	part: (typeof PARTS)[number],
	share: Uint8Array,
	salt: Uint8Array,
): Uint8Array {
	return commitPart(context, index, part, partOf(share, part), partSaltOf(salt, part));
}

function commitPart(
	context: Uint8Array,
	index: number,
	part: (typeof PARTS)[number],
	value: Uint8Array,
	partSalt: Uint8Array,
): Uint8Array {
	return hashFields(PART_DOMAIN, context, index, part, value, partSalt);
}

function partSaltOf(salt: Uint8Array, part: (typeof PARTS)[number]): Uint8Array {
	const start = PARTS.indexOf(part) * PART_SALT_BYTES;
	return salt.slice(start, start + PART_SALT_BYTES);
}

const FIRST_COUNTER = new Uint8Array(16);
const NO_CHALLENGE = new Uint8Array(SHARED_SECRET_BYTES * CHECKS);

/** E as 64 columns of 16 bytes: column b multiplies secret byte b in all 16 checks. */
function challengeOf(key: Uint8Array): Uint8Array {
	// The key is public. Passing it as text avoids a KeyObject, which costs as much as the cipher.
	const cipher = createCipheriv("aes-256-ctr", toHex(key), FIRST_COUNTER, { encoding: "hex" });
	return cipher.update(NO_CHALLENGE);
}

/** `blinding + E * secret` */
function combine(challenge: Uint8Array, values: Uint8Array): Uint32Array {
	const result = linearCombination(challenge, values.subarray(0, SHARED_SECRET_BYTES));
	const blinding = toWords(values.subarray(SHARED_SECRET_BYTES));
	for (let w = 0; w < CHECK_WORDS; w++) result[w] = (result[w] as number) ^ (blinding[w] as number);
	return result;
}

/** Returns a read-only view if the bytes are aligned, otherwise a copy. */
function toWords(bytes: Uint8Array): Uint32Array {
	const aligned = bytes.byteOffset % 4 === 0 ? bytes : new Uint8Array(bytes);
	return new Uint32Array(aligned.buffer, aligned.byteOffset, aligned.length / 4);
}

function isHolder(index: number, holders: number): boolean {
	return Number.isInteger(index) && index >= 1 && index <= holders && holders <= MAX_HOLDERS;
}

function soundParameters(holders: number, threshold: number): boolean {
	return isHolder(threshold, holders) && Number.isInteger(holders);
}

function checkParameters(holders: number, threshold: number): void {
	if (!soundParameters(holders, threshold)) {
		throw badParameters(`threshold ${threshold} of ${holders} holders; 1 <= threshold <= holders <= 255`);
	}
}

function badParameters(why: string): AlthingError {
	return new AlthingError("sharing.bad_parameters", `Secret sharing is not possible: ${why}.`);
}
