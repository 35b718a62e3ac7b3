/** The fast structures of a pass, each against a plain one. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { hashFields } from "#crypto/primitives/hash.ts";
import { SipHash } from "#crypto/primitives/sipHash.ts";
import { viewOf } from "#src/data/features/cellBytes.ts";
import { CellDictionary } from "#src/data/features/cellDictionary.ts";
import { dateParts, dayWithin } from "#src/data/features/dateTexts.ts";
import { normalText } from "#src/data/features/text.ts";
import { DateEvidence, NumberEvidence } from "#src/data/formats/formatEvidence.ts";
import { SmallestHashes } from "#src/data/hashing/smallestHashes.ts";
import { noHashes, textHashes } from "#src/data/hashing/textHash.ts";
import { WordsHash } from "#src/data/hashing/wordsHash.ts";
import { matchesNobody } from "#src/data/keys/fields.ts";
import { OccurrenceCounter } from "#src/data/occurrenceCounter.ts";
import { personHashes, personHashesOfBytes } from "#src/data/persons/personIds.ts";
import { hashesOfKeys, hashKeyBytes } from "#src/data/survey/repeatedKeys.ts";
import { RepeatScreen } from "#src/data/survey/repeatScreen.ts";

it("hashes words as SipHash does", async () => {
	const keys = fc.uint8Array({ minLength: 32, maxLength: 32 });
	await fc.assert(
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
	expect(() => hash.ofColumns(new Array(2 ** 17 + 1).fill(0), new Float64Array(1))).toThrow("Cannot hash");
});

it.each([
	[1, 50],
	[700, 1000],
	[2 ** 17 - 2, 3],
])("hashes %i columns of %i rows at once as it does row by row", (width, rows) => {
	const cells = [Number.NaN, -Number.NaN, -0, 0, 1.5, Number.NEGATIVE_INFINITY, 2 ** 600];
	const column = (place: number) =>
		new Float64Array(rows + 1).map((_, row) => cells[(row + place) % 9] ?? row);
	const columns = Array.from({ length: width }, (_, place) => column(place));
	const [hash, first] = [new WordsHash("test", new Uint8Array(32).fill(5)), column(2)];

	const hashes = new Float64Array(rows);
	hash.ofColumns([...columns, first, 7], hashes);
	expect(hashes).toEqual(hashes.map((_, row) => hash.ofRow(columns, row, first[row]!, 7)));
});

it("gives a known number only to the same cell", async () => {
	const dictionary = new CellDictionary(1000);
	const known = new Map<number, string>();
	const long = [4096, 4097].flatMap((length) => ["a", "a", "b"].map((last) => last.padStart(length, "a")));
	const cells = await fc.sample(fc.string({ unit: fc.constantFrom("a", "\0"), maxLength: 18, size: "max" }), {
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

it("numbers short cells by their words, and tells them from long ones", async () => {
	const dictionary = new CellDictionary(10_000);
	const known = new Map<number, string>();
	const cells = await fc.sample(fc.string({ unit: fc.constantFrom("a", "\0"), maxLength: 14, size: "max" }), {
		seed: 51,
		numRuns: 20_000,
	});
	const repeated = cells.flatMap((cell) => {
		const words = Int32Array.of(-1, cell.length, 0, 0, 0);
		Buffer.from(words.buffer).write(cell, 8);
		const number =
			cell.length <= 12
				? dictionary.numberOfShort(words, 1)
				: dictionary.numberOf(Buffer.from(cell), 0, cell.length);
		if (dictionary.isNew) known.set(number, cell);
		return dictionary.isNew ? [] : [known.get(number) === cell];
	});
	expect(repeated).not.toContain(false);
	expect(repeated.length).toBeGreaterThan(4000);
});

it("counts hashes in bulk as one by one, also while its table grows", () => {
	const firsts = Float64Array.from({ length: 5000 }, (_, i) => ((i * i) % 3001) * 2 ** 20);
	const seconds = firsts.map((_, i) => i % 2);
	const single = new OccurrenceCounter();
	const expected = Array.from(firsts, (first, i) => single.add(first, seconds[i]!));
	expect([...new OccurrenceCounter().addAll(firsts, seconds)]).toEqual(expected);
});

it("counts hashes that share a half as a Map does", async () => {
	const half = fc.tuple(fc.nat(40), fc.nat(2)).map(([low, high]) => low + high * 2 ** 32);
	await fc.assert(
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

it("keeps the smallest distinct hashes", async () => {
	await fc.assert(
		fc.property(fc.array(fc.nat(99), { maxLength: 60, size: "max" }), (hashes) => {
			const sample = new SmallestHashes(4, 100);
			for (const hash of hashes) sample.add(hash);
			const sorted = [...new Set(hashes)].sort((a, b) => a - b);
			expect([[...sample.sample()], sample.threshold]).toEqual([sorted.slice(0, 4), sorted[4] ?? 100]);
			const repeats = (hash: number) => hashes.indexOf(hash) < hashes.lastIndexOf(hash);
			if (sorted.slice(0, 4).some(repeats)) expect(sample.hasRepeats).toBe(true);
			if (!sorted.some(repeats)) expect(sample.hasRepeats).toBe(false);
		}),
		{ seed: 51 },
	);
});

it.each([342, 5000, 100_000])("loses no hash while a sample of %d grows", (k) => {
	const descending = Array.from({ length: 20_000 }, (_, i) => 20_000 - i);
	const sample = new SmallestHashes(k, 2 ** 48);
	for (const hash of descending) sample.add(hash);
	expect([...sample.sample()]).toEqual(descending.toReversed().slice(0, k));
});

it("spreads serial ids evenly, without a collision in either half", () => {
	for (const half of textHashes(Array.from({ length: 100_000 }, (_, i) => `P-${i}`))) {
		expect(new Set(half).size).toBe(100_000);
		expect(half.filter((hash) => hash < 2 ** 44).length / 100_000).toBeCloseTo(1 / 16, 2);
	}
});

const pieces = fc.constantFrom(..."0 00 1 17 - _ e E P na NA inf .0 e\u0301".split(" "), " ");
const ids = await fc.sample(
	fc.oneof(
		fc.array(pieces, { maxLength: 4 }).map((parts) => parts.join("")),
		fc.uuid().chain((id) => fc.constantFrom(id, id.toUpperCase())),
	),
	{ seed: 51, numRuns: 3000, examples: ["17", "17", "017", "1", "1".repeat(64), "1".repeat(65)] },
);

function bytesOf(cell: string) {
	const bytes = Buffer.from(`0${cell}0`);
	return { bytes, view: viewOf(bytes), start: 1, end: bytes.length - 1 };
}

it.each(["text", "number"] as const)("hashes persons of type %s from bytes as from text", (type) => {
	const column = { source: "The table", name: "id", type };
	const isPerson = (id: string) => {
		try {
			return personHashes([id], column, 0).length > 0;
		} catch {
			return false;
		}
	};
	const fromBytes = (some: readonly string[]) =>
		personHashesOfBytes((row) => bytesOf(some[row]!), some.length, column, 10);
	const persons = [...ids.filter(isPerson), "1".repeat(99), "1".repeat(100)];
	expect(persons.length).toBeGreaterThan(2048);
	expect(fromBytes(persons).join()).toBe(personHashes(persons, column, 0).join());
	expect(() => fromBytes([...persons, "NA"])).toThrow(`record ${persons.length + 11}:`);
});

it("hashes a key from bytes as from text, and leaves out only placeholders", () => {
	const hashes = noHashes(ids.length);
	for (const [row, id] of ids.entries()) hashKeyBytes(bytesOf(id), hashes, row);
	expect(hashes).toEqual(hashesOfKeys(ids.map(normalText)));
	expect(Array.from(hashes[0], (hash) => hash === 2 ** 48)).toEqual(ids.map(matchesNobody));
});

it("finds a repeated id within a shard or across two, and none among missing values", () => {
	const suspectsIn = (...shards: number[][]) => {
		const open = () => new RepeatScreen({ allPlaces: [0] }, [{ place: 0 }]);
		const merged = open();
		for (const codes of shards) {
			const [shard, cells] = [open(), Float64Array.from(codes)];
			shard.add({
				rows: codes.length,
				columns: [],
				labels: cells,
				cells: [cells],
				raw: [Float32Array.from(codes)],
			});
			merged.merge(shard.part());
		}
		return merged.suspects().length;
	};
	const serial = Array.from({ length: 32_768 }, (_, i) => i);
	expect(suspectsIn(serial, [Number.NaN, Number.NaN])).toBe(0);
	expect([suspectsIn([...serial, 7]), suspectsIn(serial, [7])]).toEqual([1, 1]);
});

describe("format evidence", async () => {
	const date = { kind: "date", name: "", bounds: ["1900-01-01", "2030-01-01"] as [string, string] } as const;
	const evidenceOf = (cells: readonly string[], maxRemembered = 0) =>
		[new NumberEvidence(), new DateEvidence(date, {})].map((evidence) => {
			evidence.maxRemembered = maxRemembered;
			for (const [row, cell] of cells.entries()) evidence.add(cell, row + 1);
			return JSON.stringify(evidence.part());
		});
	const dates = await fc.sample(fc.stringMatching(/^[013]?[13][./][01]?[23][./](?:19)?[28]0$/), {
		seed: 51,
		numRuns: 400,
	});
	const cells = [
		...dates,
		...(await fc.sample(fc.stringMatching(/^-?[01]{1,2}[.,]?5{0,3}$/), { seed: 51, numRuns: 400 })),
	];

	it("is the same with remembered cells", () => expect(evidenceOf(cells, 100)).toEqual(evidenceOf(cells)));

	it("is the same with a time after each date", () =>
		expect(evidenceOf(dates.map((text) => `${text} 10:30`))[1]).toBe(
			evidenceOf(dates.map((text) => `${text}T10:30`))[1],
		));

	it("is the same in full-width digits", () => {
		const wide = (text: string) =>
			text.replace(/./g, (one) => String.fromCharCode(one.charCodeAt(0) + 0xfee0));
		const [number, dated] = evidenceOf([...cells, "2020-01-02"]);
		const notPlain = number!.replace(/"isPlain".*/, "");
		expect(evidenceOf([...cells, "2020-01-02"].map(wide))).toEqual([
			expect.stringContaining(notPlain),
			dated,
		]);
	});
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
