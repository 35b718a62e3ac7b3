/** What is computed for many messages at once, against OpenSSL and against the function for one. */
import { createHash, createHmac, hkdfSync } from "node:crypto";
import { describe, expect, test } from "vitest";
import { open, seal } from "../../crypto/aead.ts";
import { openEach, sealEach } from "../../crypto/aeadEach.ts";
import { deriveKeysOfEach } from "../../crypto/agreement.ts";
import { type Column, column, columnOf, partOfRows, rowOf, textColumn } from "../../crypto/columns.ts";
import { toHex } from "../../crypto/encoding.ts";
import { hashFields } from "../../crypto/hash.ts";
import { hashFieldsOfEach, hmacOfEach, sha256OfEach } from "../../crypto/hashEach.ts";
import {
	hashesOfLeaves,
	leafHash,
	merkleTree,
	verifyLeafHash,
	verifyLeafHashes,
} from "../../crypto/merkle.ts";
import { randomBytes } from "../../crypto/random.ts";

const refusal = (code: string) => expect.objectContaining({ code });
const each = <T>(count: number, of: (i: number) => T) => Array.from({ length: count }, (_, i) => of(i));
const randomColumn = (count: number, sizeBytes: number) => column(randomBytes(count * sizeBytes), sizeBytes);
const hexOf = (count: number, rows: Column) => each(count, (i) => toHex(rowOf(rows, i)));

describe.each([0, 1, 3, 16, 17, 64, 131])("%i messages", (count) => {
	test("have OpenSSL's digests, whatever their size", () => {
		const first = randomBytes(3);
		for (let size = 0; size <= 400; size++) {
			const rows = partOfRows(randomColumn(count, size + 5), 2, size);
			const expected = each(count, (i) =>
				createHash("sha256").update(first).update(rowOf(rows, i)).digest("hex"),
			);
			expect(hexOf(count, sha256OfEach(count, first, rows)).join()).toBe(expected.join());
		}
	});

	test("of fields are hashed as each is by itself", () => {
		const [same, rows] = [randomBytes(32), randomColumn(count, 20)];
		const [texts, numbers] = [each(count, (i) => `peer ${1000 + i}`), each(count, (i) => (i - 2) * 2 ** 31)];
		expect(hexOf(count, hashFieldsOfEach(count, "d", same, rows, "Þing", texts, 7, numbers))).toEqual(
			each(count, (i) =>
				toHex(hashFields("d", same, rowOf(rows, i), "Þing", texts[i] as string, 7, numbers[i] as number)),
			),
		);
	});

	test("have OpenSSL's HMAC, and their keys stay as they are", () => {
		const rows = randomColumn(count, 70);
		for (const keys of [randomBytes(0), Buffer.from(randomBytes(64)), randomColumn(count, 32)]) {
			const keyOf = (i: number) => (keys instanceof Uint8Array ? keys : rowOf(keys, i));
			const macs = hexOf(count, hmacOfEach(count, keys, rows));
			expect(macs).toEqual(
				each(count, (i) => createHmac("sha256", keyOf(i)).update(rowOf(rows, i)).digest("hex")),
			);
		}
		expect(() => hmacOfEach(count, randomBytes(65), rows)).toThrow(refusal("crypto.bad_length"));
	});

	test("give OpenSSL's derived keys", () => {
		const [secrets, salt] = [each(count, () => randomBytes(32)), randomBytes(32)];
		const infos = each(count, (i) => `${1000 + i}`.repeat(33));
		const blocks = deriveKeysOfEach(secrets, salt, infos, 3);
		for (const [i, secret] of secrets.entries()) {
			const expected = Buffer.from(hkdfSync("sha256", secret, salt, infos[i] as string, 96));
			expect(Buffer.concat(blocks.map((block) => rowOf(block, i)))).toEqual(expected);
		}
	});

	test.each([
		[128, 32],
		[128, 0],
	])("of %i bytes, with %i of associated data, are sealed as by OpenSSL, and open", (size, dataSize) => {
		const keys = each(count, (i) => (i === 2 ? undefined : randomBytes(32)));
		const [nonce, plain, data] = [randomBytes(12), randomColumn(count, size), randomColumn(count, dataSize)];
		const sealed = sealEach(keys, nonce, plain, data);
		expect(hexOf(count, sealed)).toEqual(
			keys.map((key, i) =>
				toHex(key ? seal(key, nonce, rowOf(plain, i), rowOf(data, i)) : new Uint8Array(size + 16)),
			),
		);
		expect(openEach(keys, nonce, sealed, data).map((one) => one && toHex(one))).toEqual(
			keys.map((key, i) => key && toHex(open(key, nonce, rowOf(sealed, i), rowOf(data, i)))),
		);
	});
});

test("of three sealed messages, one with any bit changed does not open, and the others do", () => {
	const count = 3;
	const keys = each(count, () => randomBytes(32));
	const [nonce, data] = [randomBytes(12), randomColumn(count, 32)];
	const sealed = sealEach(keys, nonce, randomColumn(count, 128), data);
	for (const bytes of [rowOf(sealed, 1), rowOf(data, 1), keys[1] as Uint8Array])
		for (let bit = 0; bit < 8 * bytes.length; bit++) {
			bytes[bit >> 3]! ^= 1 << (bit & 7);
			const opened = openEach(keys, nonce, sealed, data);
			expect(opened.flatMap((one, i) => (one === undefined ? [i] : []))).toEqual([1]);
			bytes[bit >> 3]! ^= 1 << (bit & 7);
		}
	expect(openEach(keys, randomBytes(12), sealed, data)).toEqual(each(count, () => undefined));
	expect(() => openEach(keys.with(0, randomBytes(16)), nonce, sealed, data)).toThrow(
		refusal("crypto.bad_key"),
	);
	expect(() => sealEach(keys, randomBytes(16), sealed, data)).toThrow(refusal("crypto.bad_key"));
});

test("columns with too few rows, or rows of several sizes, are refused", () => {
	const bad = refusal("crypto.bad_length");
	const short = randomColumn(19, 32);
	expect(() => sha256OfEach(20, short)).toThrow(bad);
	expect(() =>
		hashFieldsOfEach(
			20,
			"d",
			each(19, () => 1),
		),
	).toThrow(bad);
	expect(() => hashFieldsOfEach(2, "d", randomColumn(1, 32))).toThrow(bad);
	expect(() => hashFieldsOfEach(2, "d", ["a"])).toThrow(bad);
	expect(() => hmacOfEach(2, randomColumn(1, 32))).toThrow(bad);
	const keys = each(20, () => randomBytes(32));
	expect(() => sealEach(keys, randomBytes(12), short, randomColumn(20, 32))).toThrow(bad);
	expect(() => openEach(keys, randomBytes(12), randomColumn(20, 32), short)).toThrow(bad);
	expect(() => columnOf([randomBytes(32), randomBytes(31)], 32)).toThrow(bad);
	expect(() => textColumn(["ab", "a", "abc"])).toThrow(bad);
	expect(() => textColumn(["ab", "Þi"])).toThrow(bad);
});

test("leaves are hashed as each is by itself, of one size or not", () => {
	for (const sizeOf of [() => 64, () => 0, () => 400, (i: number) => i]) {
		const leaves = each(40, (i) => randomBytes(sizeOf(i)));
		expect(toHex(hashesOfLeaves(leaves))).toBe(toHex(Buffer.concat(leaves.map(leafHash))));
	}
});

test("proofs of many trees get the verdicts that each gets by itself", () => {
	const claims = each(40, (i) => i + 1).flatMap((size) => {
		const leaves = each(size, () => randomBytes(32));
		const tree = merkleTree(leaves, "hashed");
		return leaves.map((hash, index) => ({ hash, root: tree.root, index, size, proof: tree.proof(index) }));
	});
	const verdicts = (all: typeof claims) => verifyLeafHashes(Buffer.concat(all.map(({ hash }) => hash)), all);
	expect(verdicts(claims).every(Boolean)).toBe(true);
	const changed = claims.map((claim, i) => {
		const { proof, index } = claim;
		const changes = [
			{},
			{ hash: randomBytes(32) },
			{ root: randomBytes(32) },
			{ index: index + 1 },
			{ proof: proof.subarray(32) },
			{ proof: Uint8Array.of(...proof, ...claim.root) },
			{ proof: proof.map((byte, at) => (at === i % proof.length ? byte ^ 1 : byte)) },
		];
		return { ...claim, ...changes[i % changes.length] };
	});
	expect(verdicts(changed)).toEqual(changed.map((_, i) => i % 7 === 0));
	expect(verdicts(changed)).toEqual(
		changed.map((c) => verifyLeafHash(c.root, c.hash, c.index, c.size, c.proof)),
	);
});
