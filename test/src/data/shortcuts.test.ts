/** The fast structures of a pass, each against a plain one. */
import fc from "fast-check";
import { expect, it } from "vitest";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { SipHash } from "../../../crypto/primitives/sipHash.ts";
import { CellDictionary } from "../../../src/data/features/cellDictionary.ts";
import { dateParts, dayWithin } from "../../../src/data/features/dateTexts.ts";
import { OccurrenceCounter } from "../../../src/data/occurrenceCounter.ts";
import { WordsHash } from "../../../src/data/split/wordsHash.ts";
import { SmallestHashes } from "../../../src/data/survey/smallestHashes.ts";
import { textHashes } from "../../../src/data/survey/textHash.ts";

it("hashes words as SipHash does", () => {
	const keys = fc.uint8Array({ minLength: 32, maxLength: 32 });
	fc.assert(
		fc.property(keys, fc.uint32Array({ minLength: 1, maxLength: 200, size: "max" }), (key, words) => {
			const reference = new SipHash(hashFields("test", key).subarray(0, 16));
			expect(new WordsHash("test", key).ofWords(words, 1, words.length - 1)).toBe(
				reference.uint48(words.subarray(1)),
			);
		}),
		{ seed: 51, examples: [[new Uint8Array(32), Uint32Array.of(1)]] },
	);
});

it("hashes the longest row, and refuses a longer one", () => {
	const [key, words] = [new Uint8Array(32), new Uint32Array(2 ** 18 + 1).fill(7)];
	const reference = new SipHash(hashFields("test", key).subarray(0, 16));
	const hash = new WordsHash("test", key);
	expect(hash.ofWords(words, 1, 2 ** 18)).toBe(reference.uint48(words.subarray(1)));
	expect(() => hash.ofWords(words, 0, words.length)).toThrow("Cannot hash");
});

it("gives a known number only to the same cell", () => {
	const dictionary = new CellDictionary(1000);
	const known = new Map<number, string>();
	const long = [4096, 4097].flatMap((length) => ["a", "a", "b"].map((last) => last.padStart(length, "a")));
	const cells = fc.sample(fc.string({ unit: fc.constantFrom("a", "\0"), maxLength: 18, size: "max" }), {
		seed: 51,
		numRuns: 20_000,
	});
	const repeated = [...long, ...cells].flatMap((cell) => {
		const number = dictionary.numberOf(Buffer.from(`<${cell}>`), 1, 1 + cell.length);
		if (dictionary.isNew) known.set(number, cell);
		return dictionary.isNew ? [] : [known.get(number) === cell];
	});
	expect(repeated).not.toContain(false);
	expect(repeated.length).toBeGreaterThan(4000);
});

it("counts hashes that share a half as a Map does", () => {
	const half = fc.tuple(fc.nat(40), fc.nat(2)).map(([low, high]) => low + high * 2 ** 32);
	fc.assert(
		fc.property(fc.array(fc.tuple(half, half), { maxLength: 3000, size: "max" }), (pairs) => {
			const counter = new OccurrenceCounter();
			const counts = new Map<string, number>();
			const expected = pairs.map(String).map((key) => counts.set(key, (counts.get(key) ?? -1) + 1).get(key));
			expect(pairs.map(([first, second]) => counter.add(first, second))).toEqual(expected);
			expect(counter.hasSharedFirst).toBe(new Set(pairs.map(([first]) => first)).size < counts.size);
		}),
		{
			seed: 51,
			numRuns: 30,
			examples: [[[1, 2 ** 32 + 1, 1].map((first): [number, number] => [first, 5])]],
		},
	);
});

it("keeps the smallest distinct hashes", () => {
	fc.assert(
		fc.property(fc.array(fc.nat(99), { maxLength: 60, size: "max" }), (hashes) => {
			const sample = new SmallestHashes(4, 100);
			for (const hash of hashes) sample.add(hash);
			const sorted = [...new Set(hashes)].sort((a, b) => a - b);
			expect([[...sample.sample()], sample.threshold]).toEqual([sorted.slice(0, 4), sorted[4] ?? 100]);
			const repeats = (hash: number) => hashes.indexOf(hash) < hashes.lastIndexOf(hash);
			if (sorted.slice(0, 4).some(repeats)) expect(sample.hasRepeats()).toBe(true);
			if (!sorted.some(repeats)) expect(sample.hasRepeats()).toBe(false);
		}),
		{ seed: 51 },
	);
});

it("spreads serial ids evenly, without a collision in either half", () => {
	for (const half of textHashes(Array.from({ length: 100_000 }, (_, i) => `P-${i}`))) {
		expect(new Set(half).size).toBe(100_000);
		expect(half.filter((hash) => hash < 2 ** 44).length / 100_000).toBeCloseTo(1 / 16, 2);
	}
});

it("counts days as Date does", () => {
	for (const year of ["0000", "0099", "1900", "2000", "2023", "2024", "9999"])
		for (let month = 0; month <= 13; month++)
			for (const day of [0, 1, 28, 29, 30, 31, 32]) {
				const date = new Date(0);
				date.setUTCFullYear(Number(year), month - 1, day);
				const exists = date.getUTCMonth() === month - 1 && date.getUTCDate() === day;
				const parts = dateParts(`${year}-${month}-${day}`);
				expect(parts && dayWithin(parts, [0, 0])).toBe(exists ? date.getTime() / 86_400_000 : undefined);
			}
});
