import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	binCount,
	binOf,
	CHOICES,
	entriesByChunk,
	HASH_WORDS,
	placedKeys,
} from "#crypto/psi/transfer/bins.ts";
import {
	CHUNK_BINS,
	COLUMNS,
	chooseInBins,
	KEY_BYTES,
	valuesInBins,
} from "#crypto/psi/transfer/obliviousFunction.ts";
import { batch, hashBatch, placeInBatch, ROW_WORDS, VALUE_WORDS } from "#crypto/psi/transfer/rowHash.ts";

const hashesOf = (keys: number) => new Uint32Array(randomBytes(4 * HASH_WORDS * keys).buffer);

it("hashes rows as BLAKE2s does", () => {
	const messages = Array.from({ length: 6 }, () => randomBytes(4 * (ROW_WORDS + 1)));
	for (const [row, message] of messages.entries())
		for (const [word, value] of new Int32Array(message.buffer).entries())
			batch[placeInBatch(row) + 4 * word] = value;
	hashBatch(messages.length);
	for (const [row, message] of messages.entries()) {
		const hash = Int32Array.from({ length: VALUE_WORDS }, (_, word) => batch[placeInBatch(row) + 4 * word]!);
		const expected = createHash("blake2s256").update(message).digest();
		expect(Buffer.from(hash.buffer)).toEqual(expected.subarray(0, 4 * VALUE_WORDS));
	}
});

describe("bins", () => {
	it.each([1, 1000, 30_000])("hold %i keys, each in one that it may be in", (keys) => {
		const hashes = hashesOf(keys);
		const table = placedKeys(hashes);
		const placed = new Set<number>();
		for (const [bin, entry] of table.entries()) {
			if (entry < 0) continue;
			const key = Math.floor(entry / CHOICES);
			placed.add(key);
			if (binOf(hashes, key, entry % CHOICES, table.length) !== bin) expect.fail(`key ${key}, bin ${bin}`);
		}
		expect(placed.size).toBe(keys);
	});

	it("do not hold four keys that may be in the same three", () => {
		const four = new Uint32Array(4 * HASH_WORDS);
		for (let key = 0; key < 4; key++) four.set([key, 0, 0, 0, 1, 2 ** 30, 2 ** 31], key * HASH_WORDS);
		expect(() => placedKeys(four)).toThrow(expect.objectContaining({ code: "psi.unplaced" }));
		expect(placedKeys(four.subarray(HASH_WORDS)).filter((entry) => entry >= 0)).toHaveLength(3);
	});

	it("are found at the end of a long chain of moves", () => {
		const [keys, bins] = [40, binCount(40)];
		const wordOf = (bin: number) => Math.ceil((bin / bins) * 2 ** 32);
		const hashes = new Uint32Array(keys * HASH_WORDS);
		// Each key may stay in its bin, by two choices, or move to the next one. The last one fits in bin 0 only.
		for (let key = 0; key < keys - 1; key++)
			hashes.set([key, key, key + 1].map(wordOf), key * HASH_WORDS + 4);
		expect(placedKeys(hashes).filter((entry) => entry >= 0)).toHaveLength(keys);
	});

	/**
	 * Keys without room have a smallest set of k + 1 that choose among k bins, each of which two of them choose at least.
	 * The number of ways to throw N balls into k bins so is at most N! (e^x - 1 - x)^k / x^N for any x above zero.
	 */
	it("are too few with a chance below 2^-40", () => {
		// Stirling's formula, exact to 2^-9.
		const factorial = (n: number) =>
			n === 0 ? 0 : (n * (Math.log(n) - 1) + Math.log(2 * Math.PI * n) / 2 + 1 / (12 * n)) / Math.LN2;
		const ways = (n: number, k: number) => factorial(n) - factorial(k) - factorial(n - k);
		const chance = (keys: number, bins: number, k: number) => {
			const balls = CHOICES * (k + 1);
			let least = balls * Math.log2(k);
			for (let x = 0.1; x < 3; x += 0.1) {
				const thrown = factorial(balls) + k * Math.log2(Math.exp(x) - 1 - x) - balls * Math.log2(x);
				least = Math.min(least, thrown);
			}
			// A choice has 42 bits, so no bin is more likely than this.
			return ways(keys, k + 1) + ways(bins, k) + least + balls * Math.log2(1 / bins + 2 ** -42);
		};
		for (const keys of [10, 1000, 12_600, 13_000, 1_000_000, 20_000_000]) {
			let sum = 0;
			const step = Math.max(1, Math.floor(keys / 100));
			for (let k = 1; k < keys; k += k < 100 ? 1 : step)
				sum += 2 ** chance(keys, binCount(keys), k) * (k < 100 ? 1 : step);
			expect(Math.log2(sum)).toBeLessThan(-40);
		}
	});
});

describe("the function of a bin", () => {
	const [zeros, ones] = [randomBytes(COLUMNS * KEY_BYTES), randomBytes(COLUMNS * KEY_BYTES)];
	const secret = new Int32Array(randomBytes(COLUMNS / 8).buffer);
	const keys = zeros.slice();
	for (let i = 0; i < COLUMNS; i++)
		if ((secret[i >> 5]! >>> (i & 31)) & 1)
			keys.set(ones.subarray(i * KEY_BYTES, (i + 1) * KEY_BYTES), i * KEY_BYTES);
	const codeKey = randomBytes(16);

	it("has the same value on both sides for the same key, and for no other", () => {
		const [own, others] = [hashesOf(14_000), hashesOf(9000)];
		others.set(own.subarray(0, 3000 * HASH_WORDS));
		const table = placedKeys(own);
		const side = { codeKey, hashes: own, zeros, ones, table, fillerKey: randomBytes(32) };
		const values = new Int32Array(14_000 * VALUE_WORDS);
		const looked = new Int32Array(9000 * CHOICES * VALUE_WORDS);
		const { entries, ends } = entriesByChunk(others, table.length, CHUNK_BINS);
		expect(ends).toHaveLength(2);
		for (const [chunk, end] of ends.entries()) {
			const message = chooseInBins(side, chunk, values);
			// Asked for again: another message about the same bins would tell which are empty.
			if (chunk === 1) expect(chooseInBins(side, chunk, values)).toEqual(message);
			const some = entries.subarray(ends[chunk - 1] ?? 0, end);
			valuesInBins(
				{ codeKey, hashes: others, keys, secret, bins: table.length },
				chunk,
				message,
				some,
				looked,
			);
		}
		const textOf = (list: Int32Array, at: number) =>
			list.subarray(at * VALUE_WORDS, (at + 1) * VALUE_WORDS).join();
		const known = new Map(Array.from({ length: 14_000 }, (_, key) => [textOf(values, key), key]));
		expect(known.size).toBe(14_000);
		const found = Array.from({ length: 9000 * CHOICES }, (_, entry) => [
			Math.floor(entry / CHOICES),
			known.get(textOf(looked, entry)),
		]).filter(([, key]) => key !== undefined);
		expect(found).toEqual(Array.from({ length: 3000 }, (_, key) => [key, key]));
	});
});
