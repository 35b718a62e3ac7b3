import { createPublicKey, verify } from "node:crypto";
import { readFileSync } from "node:fs";
import { ed25519_FROST as frost } from "@noble/curves/ed25519.js";
import { describe, expect, it } from "vitest";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import { GROUPS, type KeyShare, type Keyset, publicKey, publicShare } from "#crypto/threshold/keyset.ts";
import {
	combineSignature,
	isNonceCommitment,
	isSignatureShare,
	type NonceCommitment,
	SigningNonces,
	type SigningSession,
	signatureShare,
} from "#crypto/threshold/signing.ts";
import { dealKey, holderNames } from "./dealtKey.ts";

const MESSAGE = new TextEncoder().encode("version 7 of the charter");

function isEd25519Signature(key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
	const spki = Buffer.concat([Buffer.from("302a300506032b6570032100", "hex"), key]);
	return verify(null, message, createPublicKey({ key: spki, format: "der", type: "spki" }), signature);
}

/** What these holders answer for one signature. */
function signed(keyset: Keyset, signers: readonly KeyShare[], message = MESSAGE) {
	const nonces = signers.map((share) => new SigningNonces(share));
	const session: SigningSession = {
		keyset,
		message,
		commitments: nonces.map(({ commitment }) => commitment),
	};
	const shares = new Map(
		signers.map((share, i) => [share.index, signatureShare(session, share, nonces[i] as SigningNonces)]),
	);
	return { session, shares };
}

describe("threshold signatures", () => {
	it("gives the published shares and signature", () => {
		const vector = JSON.parse(
			readFileSync(new URL("../../vectors/rfc9591-frost/ed25519-sha512.json", import.meta.url), "utf8"),
		);
		const { keyset: other } = dealKey({
			holders: holderNames(vector.participants),
			threshold: vector.threshold,
		});
		const group = fromHex(vector.groupPublicKey);
		const signing = [group, GROUPS.signing.multiplyBase(fromHex(vector.polynomialCoefficient))];
		const keyset = { ...other, commitments: { ...other.commitments, signing } };
		const message = fromHex(vector.message);
		const signers = vector.signers.map((signer: Record<string, string> & { index: number }) => {
			const randomness = [signer.hidingNonceRandomness, signer.bindingNonceRandomness] as string[];
			const value = fromHex(signer.share as string);
			const share: KeyShare = {
				epoch: 1,
				index: signer.index,
				values: { signing: value, sealing: value, beacon: value },
			};
			const nonces = new SigningNonces(share, () => fromHex(randomness.shift() as string));
			expect(toHex(nonces.commitment.hiding)).toBe(signer.hidingNonceCommitment);
			expect(toHex(nonces.commitment.binding)).toBe(signer.bindingNonceCommitment);
			return { share, nonces, expected: signer.signatureShare };
		});
		const commitments = signers.map(({ nonces }: { nonces: SigningNonces }) => nonces.commitment);
		const session: SigningSession = { keyset, commitments, message };
		const shares = new Map<number, Uint8Array>();
		for (const { share, nonces, expected } of signers) {
			const part = signatureShare(session, share, nonces);
			expect(toHex(part)).toBe(expected);
			shares.set(share.index, part);
		}
		expect(combineSignature(session, shares)).toEqual({ signature: fromHex(vector.signature) });
		expect(isEd25519Signature(group, message, fromHex(vector.signature))).toBe(true);
	});

	it("signs together with holders that run another FROST", () => {
		const { keyset, shares } = dealKey({ holders: holderNames(4), threshold: 3 });
		const identifiers = shares.map(({ index }) => frost.Identifier.fromNumber(index));
		const [own, ...others] = shares.slice(1) as [KeyShare, ...KeyShare[]];
		const secrets = others.map(({ index, values }) => ({
			identifier: identifiers[index - 1] as string,
			signingShare: Uint8Array.from(values.signing),
		}));
		const theirs = secrets.map((secret) => frost.commit(secret));
		const ownNonces = new SigningNonces(own);
		const commitments = [
			ownNonces.commitment,
			...theirs.map(({ commitments: { hiding, binding } }, i) => ({
				index: (others[i] as KeyShare).index,
				hiding,
				binding,
			})),
		];
		const list = commitments.map(({ index, hiding, binding }) => ({
			identifier: identifiers[index - 1] as string,
			hiding: Uint8Array.from(hiding),
			binding: Uint8Array.from(binding),
		}));
		const packed = {
			signers: { min: 3, max: 4 },
			commitments: keyset.commitments.signing.map((point) => Uint8Array.from(point)),
			verifyingShares: Object.fromEntries(
				identifiers.map((identifier, i) => [
					identifier,
					Uint8Array.from(publicShare(keyset, "signing", i + 1)),
				]),
			),
		};
		const session: SigningSession = { keyset, commitments, message: MESSAGE };
		const part = signatureShare(session, own, ownNonces);
		expect(frost.verifyShare(packed, list, MESSAGE, identifiers[own.index - 1] as string, part)).toBe(true);
		const all = new Map([[own.index, part]]);
		for (const [i, secret] of secrets.entries()) {
			const nonces = theirs[i]?.nonces as NonNullable<(typeof theirs)[number]>["nonces"];
			all.set((others[i] as KeyShare).index, frost.signShare(secret, packed, nonces, list, MESSAGE));
		}
		expect(combineSignature(session, all)).toHaveProperty("signature");
	});

	it.each([
		{ holders: 2, threshold: 1 },
		{ holders: 5, threshold: 3 },
		{ holders: 9, threshold: 9 },
	])("verifies as Ed25519, by any $threshold of $holders holders", ({ holders, threshold }) => {
		const { keyset, shares } = dealKey({ holders: holderNames(holders), threshold });
		const { session, shares: parts } = signed(keyset, shares.slice(-threshold));
		const result = combineSignature(session, parts);
		if (!("signature" in result)) throw new Error("no signature");
		expect(result.signature).toHaveLength(64);
		expect(isEd25519Signature(publicKey(keyset, "signing"), MESSAGE, result.signature)).toBe(true);
		expect(isEd25519Signature(publicKey(keyset, "signing"), MESSAGE.slice(1), result.signature)).toBe(false);
	});

	it("names who sent a wrong share, and only him", () => {
		const { keyset, shares } = dealKey({ holders: holderNames(5), threshold: 3 });
		const signers = shares.slice(0, 3);
		const { session, shares: parts } = signed(keyset, signers);
		const elsewhere = signed(keyset, signers, MESSAGE.slice(1)).shares.get(2) as Uint8Array;
		const wrong = [elsewhere, new Uint8Array(32), new Uint8Array(32).fill(255), new Uint8Array(31)];
		for (const share of wrong) {
			expect(combineSignature(session, new Map(parts).set(2, share))).toEqual({ wrong: [2] });
			expect(isSignatureShare(session, 2, share)).toBe(false);
		}
		const withheld = new Map(parts);
		withheld.delete(1);
		expect(combineSignature(session, withheld)).toEqual({ wrong: [1] });
		for (const [index, share] of parts) expect(isSignatureShare(session, index, share)).toBe(true);
		expect(isSignatureShare(session, 1, parts.get(2) as Uint8Array)).toBe(false);
	});

	it("signs once with the same nonces", () => {
		const { keyset, shares } = dealKey({ holders: holderNames(3), threshold: 2 });
		const [share, other] = shares as [KeyShare, KeyShare];
		const nonces = new SigningNonces(share);
		const session = {
			keyset,
			commitments: [nonces.commitment, new SigningNonces(other).commitment],
			message: MESSAGE,
		};
		signatureShare(session, share, nonces);
		expect(() => signatureShare({ ...session, message: MESSAGE.slice(1) }, share, nonces)).toThrow(
			expect.toSatisfy((error) => hasCode(error, "threshold.nonces_used")),
		);
	});

	it("does not sign with commitments that are not its own, of too few, twice of one, or no elements", () => {
		const { keyset, shares } = dealKey({ holders: holderNames(4), threshold: 3 });
		const [share, ...rest] = shares.slice(0, 3) as [KeyShare, KeyShare, KeyShare];
		const [second, third] = rest.map((one) => new SigningNonces(one).commitment) as [
			NonceCommitment,
			NonceCommitment,
		];
		const lists: ((own: NonceCommitment) => NonceCommitment[])[] = [
			() => [new SigningNonces(share).commitment, second, third],
			() => [second, third, { ...third, index: 4 }],
			(own) => [own, second],
			(own) => [own, second, second],
			(own) => [own, second, { ...third, index: 9 }],
			(own) => [own, second, { ...third, binding: new Uint8Array(32) }],
		];
		for (const list of lists) {
			const nonces = new SigningNonces(share);
			const session = { keyset, commitments: list(nonces.commitment), message: MESSAGE };
			expect(() => signatureShare(session, share, nonces)).toThrow(
				expect.toSatisfy((error) => hasCode(error, "threshold.bad_commitments")),
			);
		}
	});

	it("refuses commitments of small order and the neutral one", () => {
		const [share] = dealKey({ holders: holderNames(2), threshold: 2 }).shares as [KeyShare];
		const { commitment } = new SigningNonces(share);
		expect(isNonceCommitment(commitment)).toBe(true);
		const neutral = new Uint8Array(32);
		neutral[0] = 1;
		const smallOrder = fromHex("26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05");
		for (const bad of [neutral, smallOrder, new Uint8Array(32).fill(255), new Uint8Array()])
			expect(isNonceCommitment({ ...commitment, binding: bad })).toBe(false);
	});
});
