import { describe, expect, it } from "vitest";
import { hasCode } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { hashToElement, IDENTITY, multiply, type Scalar } from "#crypto/primitives/ristretto255.ts";
import type { ElementShare } from "#crypto/threshold/elementShares.ts";
import { isCapsule, isOpeningShare, openingShare, openKey, sealKey } from "#crypto/threshold/encryption.ts";
import { type KeyShare, publicKey } from "#crypto/threshold/keyset.ts";
import { isValueShare, uniqueValue, valueShare } from "#crypto/threshold/uniqueValue.ts";
import { dealKey, holderNames } from "./dealtKey.ts";

const NAME = hashFields("test", "round 3");
const DESCRIPTION = new TextEncoder().encode("model.onnx, sealed by Clinic A for the review");

/** Any three of five, in any order. */
const TRIPLES = [
	[0, 1, 2],
	[4, 2, 0],
	[3, 4, 1],
];

describe("values that nobody can choose", () => {
	const key = dealKey({ holders: holderNames(5), threshold: 3 });
	const { keyset, shares } = key;
	const parts = shares.map((share) => valueShare(keyset, NAME, share));
	const chosen = <T>(all: readonly T[], indices: readonly number[]) => indices.map((i) => all[i] as T);

	it("is one value, whoever answers, in every epoch", () => {
		const later = dealKey({ holders: holderNames(4), threshold: 2, epoch: 2, secretsOf: key });
		const values = [
			...TRIPLES.map((indices) => uniqueValue(NAME, chosen(parts, indices))),
			uniqueValue(NAME, parts),
			uniqueValue(
				NAME,
				later.shares.slice(2).map((share) => valueShare(later.keyset, NAME, share)),
			),
		];
		for (const value of values) expect(value).toEqual(values[0]);
		const other = hashFields("test", "round 4");
		const next = uniqueValue(
			other,
			shares.slice(0, 3).map((share) => valueShare(keyset, other, share)),
		);
		expect(next).not.toEqual(values[0]);
	});

	it("tells a wrong part: of another name, holder or share, or malformed", () => {
		const [part, another] = parts as [ElementShare, ElementShare];
		expect(parts.every((one) => isValueShare(keyset, NAME, one))).toBe(true);
		const wrong: ElementShare[] = [
			{ ...part, index: 2 },
			{ ...part, index: 0 },
			{ ...part, index: 6 },
			{ ...part, value: another.value },
			{ ...part, value: IDENTITY },
			{ ...part, value: new Uint8Array(32).fill(255) },
			{ ...part, proof: another.proof },
			{ ...part, proof: new Uint8Array(64) },
			{ ...part, proof: new Uint8Array() },
		];
		for (const one of wrong) expect(isValueShare(keyset, NAME, one)).toBe(false);
		expect(isValueShare(keyset, hashFields("test", "round 4"), part)).toBe(false);
	});

	it("counts a holder once", () => {
		const [part, another] = parts as [ElementShare, ElementShare];
		expect(() => uniqueValue(NAME, [part, another, part])).toThrow(
			expect.toSatisfy((error) => hasCode(error, "crypto.bad_value")),
		);
	});
});

describe("sealing to a federation", () => {
	const { keyset, shares } = dealKey({ holders: holderNames(5), threshold: 3 });
	const { key, capsule } = sealKey(publicKey(keyset, "sealing"), DESCRIPTION);
	const parts = shares.map((share) => openingShare(keyset, DESCRIPTION, capsule, share));

	it("opens by any three of five, and by no two", () => {
		for (const indices of TRIPLES) {
			const given = indices.map((i) => parts[i] as ElementShare);
			expect(openKey(DESCRIPTION, capsule, given)).toEqual(key);
			expect(openKey(DESCRIPTION, capsule, given.slice(1))).not.toEqual(key);
		}
		expect(parts.every((part) => isOpeningShare(keyset, DESCRIPTION, capsule, part))).toBe(true);
	});

	it("does not open a capsule that was put under another description, or changed", () => {
		const other = new TextEncoder().encode("nothing that matters");
		const far = multiply(shares[0]?.values.sealing as Scalar, capsule.element);
		const attempts = [
			{ description: other, capsule },
			{ description: DESCRIPTION, capsule: { ...capsule, element: far } },
			{ description: DESCRIPTION, capsule: { ...capsule, second: hashToElement("test") } },
			{ description: DESCRIPTION, capsule: { ...capsule, proof: new Uint8Array(64) } },
		];
		for (const { description, capsule: changed } of attempts) {
			expect(isCapsule(publicKey(keyset, "sealing"), description, changed)).toBe(false);
			expect(() => openingShare(keyset, description, changed, shares[0] as KeyShare)).toThrow(
				expect.toSatisfy((error) => hasCode(error, "threshold.bad_capsule")),
			);
		}
	});

	it("does not open what was sealed to another federation", () => {
		const elsewhere = dealKey({ holders: holderNames(5), threshold: 3 });
		expect(() =>
			openingShare(elsewhere.keyset, DESCRIPTION, capsule, elsewhere.shares[0] as KeyShare),
		).toThrow(expect.toSatisfy((error) => hasCode(error, "threshold.bad_capsule")));
	});

	it("tells a part of another file", () => {
		const another = sealKey(publicKey(keyset, "sealing"), DESCRIPTION);
		const part = openingShare(keyset, DESCRIPTION, another.capsule, shares[0] as KeyShare);
		expect(isOpeningShare(keyset, DESCRIPTION, capsule, part)).toBe(false);
	});
});
