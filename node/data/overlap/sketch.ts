/**
 * Keyed sketch of a table: a bottom-k sample of its distinct rows, and one of each column's values. It is
 * computed from the source's raw cells, so it does not depend on the schema, file format or row order.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { scramble } from "#src/data/hashing/scramble.ts";
import { onePattern, WordsHash } from "#src/data/hashing/wordsHash.ts";
import { inTurns } from "../../workers/inTurns.ts";
import { legacyRawCodeOf } from "../files/legacyRawCode.ts";
import { BottomK, type SamplePart } from "./bottomK.ts";

/** Row digests are integers below this. */
export const DIGEST_RANGE = 2 ** 48;
const MAX_ROWS = 8192;
/** 1 MiB of tokens: wide tables have fewer rows in their sample. */
const MAX_CELLS = 2 ** 18;
/** In a wider table, the columns with the smallest keyed name hashes are sketched. */
const MAX_COLUMNS = 1024;
/** 32 MiB of tokens: see {@link Sketch.allTokens}. */
const MAX_KEPT_CELLS = 2 ** 23;
/** 8 MiB, which is half of what the store takes in one value: see {@link Sketch.allDigests}. */
export const MAX_DIGESTS = 2 ** 20;
export const PROFILE_VALUES = 64;
/** Small enough for the JavaScript engine to store as integers in a Map. */
export const PROFILE_RANGE = 2 ** 30;

export interface Sketch {
	/** Keyed hash of each column's name, and its index in the source. */
	readonly columns: readonly { readonly name: number; readonly place: number }[];
	/** Every distinct row whose digest is below this is in the sample. */
	readonly threshold: number;
	/** SipHash of each sampled row, ascending. */
	readonly digests: Float64Array;
	/** How often each sampled row occurs in the table. */
	readonly counts: Float64Array;
	/** The digest of every row (extract.ts). Absent above {@link MAX_DIGESTS} rows, and after an erasure or a restore. */
	readonly allDigests?: Float64Array | undefined;
	/** Stored only while the records are registered, and absent after a restore. */
	readonly detail?: SketchDetail | undefined;
	/** Replaces the detail until an erasure. With neither, only whole rows can be compared. */
	readonly remnant?: Remnant | undefined;
	/**
	 * [all rows x columns] of a table that has just been read, in shared memory, unless it is large. They spare the
	 * overlap test a second reading, and are never stored.
	 */
	readonly allTokens?: Uint32Array | undefined;
	/** Present if the schema names a person. */
	readonly persons?: PersonSketch | undefined;
	/** Without a person: the ids in the key and ignored columns that may identify persons (personSketch.ts). */
	readonly ids?: PersonSketch | undefined;
	/** Present if the table names images. It samples their files as `persons` does ids (imageSketch.ts). */
	readonly images?: PersonSketch | undefined;
	/** Absent if an earlier release made the sketch. */
	readonly files?: readonly SketchedFile[] | undefined;
}

/** A keyed hash of a file's bytes, and its number of records (sharedFiles.ts). */
export type SketchedFile = readonly [digest: number, rows: number];

/** The keyed hashes of all person ids that hash below `threshold`, ascending (personSketch.ts). */
export type PersonSketch = Pick<Sketch, "threshold" | "digests">;

/**
 * Anyone with the key can invert a token, so this part of a sketch is as sensitive as the sampled records.
 */
interface SketchDetail {
	/** [sampled rows x columns], row by row. */
	readonly tokens: Uint32Array;
	readonly profiles: readonly ColumnProfile[];
}

/** What is kept of a detail after its records were removed or replaced (remnant.ts). It holds no cell. */
export interface Remnant {
	readonly columns: readonly ColumnTraits[];
	/** The digests of the sampled rows in all but one or a few of their columns. */
	readonly subsets: readonly { readonly columns: readonly number[]; readonly digests: Float64Array }[];
	/** Keyed digests of the distributions of whole columns. */
	readonly distributions: readonly number[];
}

export interface ColumnTraits {
	/** Neither constant nor a counter. */
	readonly isInformative: boolean;
	readonly isCounter: boolean;
	readonly hasIds: boolean;
	readonly isBlank: boolean;
}

export interface ColumnProfile {
	/** Every value whose hash is below this is in `shares`. */
	readonly threshold: number;
	/** Hash of a value, and the fraction of rows that have it. */
	readonly shares: readonly (readonly [number, number])[];
	/**
	 * Whether the column holds row numbers, serial ids or consecutive days, which also match in unrelated
	 * tables.
	 */
	readonly isCounter: boolean;
}

export type SourceLayout = Pick<RecordSource, "allColumns" | "allPlaces">;

/** @param key the node's secret 32-byte sketch key */
export function rowHash(key: Uint8Array): WordsHash {
	return new WordsHash("althing/sketch-rows/1", key);
}

/** Turns rows of raw cells into tokens: equal cells give equal tokens, in any column. */
export class Tokenizer {
	readonly columns: Sketch["columns"];
	/** Index among the raw columns of each sketched column. */
	readonly indices: readonly number[];
	#tokens = new Uint32Array(0);
	readonly #masks: readonly [number, number];
	readonly #booleans = booleanCodes();

	/** @param width number of raw columns */
	constructor(key: Uint8Array, { allColumns, allPlaces }: SourceLayout, width: number) {
		const keyed = (domain: string, text: string) =>
			Buffer.from(hashFields(domain, key, text)).readUIntLE(0, 6);
		const chosen = Array.from({ length: width }, (_, index) => ({
			index,
			name: keyed("althing/sketch-names/1", allColumns?.[index] ?? `${index}`),
		}))
			.sort((a, b) => a.name - b.name)
			.slice(0, MAX_COLUMNS)
			.sort((a, b) => a.index - b.index);
		this.indices = chosen.map(({ index }) => index);
		this.columns = chosen.map(({ index, name }) => ({ name, place: allPlaces?.[index] ?? index }));
		this.#masks = [keyed("althing/sketch-cells/1", "0") | 0, keyed("althing/sketch-cells/1", "1") | 0];
	}

	/** @returns [rows x columns], row by row, valid until the next call */
	tokens(raw: readonly Float32Array[], rows: number): Uint32Array {
		const width = this.indices.length;
		if (this.#tokens.length < rows * width) this.#tokens = new Uint32Array(rows * width);
		for (const [column, index] of this.indices.entries()) this.#writeColumn(raw[index]!, rows, column, width);
		return this.#tokens.subarray(0, rows * width);
	}

	#writeColumn(values: Float32Array, rows: number, column: number, width: number): void {
		const tokens = this.#tokens;
		const patterns = new Int32Array(values.buffer, values.byteOffset, rows);
		const inner = this.#masks[0];
		const outer = this.#masks[1];
		const { isLikely } = this.#booleans;
		for (let row = 0, at = column; row < rows; row++, at += width) {
			const value = values[row]!;
			const isPlain = !Number.isNaN(value) && isLikely[patterns[row]! & LIKELY_MASK] === 0;
			const pattern = isPlain && patterns[row] !== NEGATIVE_ZERO ? patterns[row]! : this.#patternOf(value);
			tokens[at] = scramble(scramble(pattern ^ inner) ^ outer);
		}
	}

	/** A missing value, zero and a boolean each have several bit patterns. */
	#patternOf(value: number): number {
		oneCell[0] = onePattern(this.#booleans.values.get(value) ?? value);
		return oneCellPattern[0]!;
	}
}

const oneCell = new Float32Array(1);
const oneCellPattern = new Int32Array(oneCell.buffer);
const NEGATIVE_ZERO = -(2 ** 31);
const LIKELY_MASK = 4095;

/** Parquet and Postgres return booleans as 0 and 1, while a CSV file spells them out. */
function booleanCodes(): { readonly values: ReadonlyMap<number, number>; readonly isLikely: Uint8Array } {
	const code = legacyRawCodeOf({ decimal: "." });
	const codes = new Map<number, number>();
	for (const [value, words] of [
		["False", "No"],
		["True", "Yes"],
	].entries())
		for (const word of words)
			for (const spelled of [word, word.toLowerCase(), word.toUpperCase()]) codes.set(code(spelled), value);
	// The low bits of their patterns spare nearly every cell a lookup.
	const isLikely = new Uint8Array(LIKELY_MASK + 1);
	for (const pattern of new Int32Array(Float32Array.from(codes.keys()).buffer))
		isLikely[pattern & LIKELY_MASK] = 1;
	return { values: codes, isLikely };
}

interface ColumnRange {
	min: number;
	max: number;
	isWhole: boolean;
}

type SampledRows = Pick<Sketch, "threshold" | "digests" | "counts"> & Pick<SketchDetail, "tokens">;

/** An unfinished sketch of some of a table's rows, as plain data. */
export interface SketchPart {
	readonly rows: number;
	readonly sample: SampledRows;
	readonly allDigests?: Sketch["allDigests"];
	readonly columns: readonly (ColumnRange & { values: SamplePart<undefined> })[];
}

export function estimatedRows({ counts, threshold }: Sketch): number {
	return (counts.reduce((sum, count) => sum + count, 0) * DIGEST_RANGE) / threshold;
}

/** Fraction of the table's distinct rows that are in its sample. */
export function rateOf({ threshold }: Sketch): number {
	return threshold / DIGEST_RANGE;
}

export function distinctRows(sketch: Sketch): number {
	return sketch.digests.length / rateOf(sketch);
}

export function maxSampledRows(columns: number): number {
	return Math.min(MAX_ROWS, Math.floor(MAX_CELLS / columns));
}

/** Returns the digests of consecutive parts of a table, unless some are unknown or they are too many. */
export function joinDigests(parts: readonly Sketch["allDigests"][]): Pick<Sketch, "allDigests"> {
	const length = parts.reduce((sum, part) => sum + (part?.length ?? Number.POSITIVE_INFINITY), 0);
	if (length > MAX_DIGESTS) return {};

	const allDigests = new Float64Array(length);
	let at = 0;
	for (const part of parts) {
		allDigests.set(part!, at);
		at += part!.length;
	}
	return { allDigests };
}

/** Builds a sketch in one pass. Its memory is bounded. */
export class SketchBuilder {
	readonly #tokenizer: Tokenizer;
	readonly #hash: WordsHash;
	/** An item is an offset into the sampled tokens. An array for each row would burden the garbage collector. */
	readonly #sample: BottomK<number>;
	readonly #sampledTokens: Uint32Array;
	readonly #columns: (ColumnRange & { values: BottomK<undefined> })[];
	#allTokens: Uint32Array | undefined;
	#digests: Sketch["allDigests"][] = [];
	#rows = 0;

	/**
	 * @param width number of raw columns, at least 1
	 * @param rows of the whole table, if they are known and {@link Sketch.allTokens} is wanted
	 */
	constructor(key: Uint8Array, layout: SourceLayout, width: number, rows = Number.POSITIVE_INFINITY) {
		this.#tokenizer = new Tokenizer(key, layout, width);
		this.#hash = rowHash(key);
		const { columns } = this.#tokenizer;
		this.#sample = new BottomK(maxSampledRows(columns.length), DIGEST_RANGE);
		this.#sampledTokens = new Uint32Array(2 * maxSampledRows(columns.length) * columns.length);
		this.#columns = columns.map(() => ({
			values: new BottomK(PROFILE_VALUES, PROFILE_RANGE),
			min: Number.POSITIVE_INFINITY,
			max: Number.NEGATIVE_INFINITY,
			isWhole: true,
		}));
		const cells = rows * columns.length;
		if (cells <= MAX_KEPT_CELLS)
			this.#allTokens = new Uint32Array(new SharedArrayBuffer(cells * Uint32Array.BYTES_PER_ELEMENT));
	}

	/** @param raw [columns][at least `rows`], as in a chunk */
	add(raw: readonly Float32Array[], rows: number): void {
		const columns = this.#columns;
		const width = columns.length;
		const all = this.#tokenizer.tokens(raw, rows);
		const before = this.#rows * width;
		if (before + all.length <= (this.#allTokens?.length ?? -1)) this.#allTokens!.set(all, before);
		this.#rows += rows;

		this.#sampleRows(all, width);
		for (const [i, column] of columns.entries()) {
			addValues(column.values, all.subarray(i), width);
			widen(column, raw[this.#tokenizer.indices[i]!]!, rows);
		}
	}

	#sampleRows(tokens: Uint32Array, width: number): void {
		const digests = new Float64Array(tokens.length / width);
		for (let row = 0, at = 0; at < tokens.length; row++, at += width) {
			const hash = this.#hash.ofWords(tokens, at, width);
			digests[row] = hash;
			if (hash < this.#sample.threshold) this.#addRow(hash, tokens, at, 1);
		}
		this.#keepDigests(digests);
	}

	#keepDigests(digests: Sketch["allDigests"]): void {
		if (this.#rows > MAX_DIGESTS) this.#digests = [undefined];
		else this.#digests.push(digests);
	}

	#addRow(hash: number, tokens: Uint32Array, at: number, count: number): void {
		const width = this.#columns.length;
		const keep = (slot: number) => {
			for (let i = 0; i < width; i++) this.#sampledTokens[slot * width + i] = tokens[at + i]!;
			return slot * width;
		};
		this.#sample.add(hash, keep, count);
	}

	#sampledRows(): SampledRows {
		const sample = this.#sample.sample();
		const width = this.#columns.length;
		const digests = new Float64Array(sample.length);
		const counts = new Float64Array(sample.length);
		const tokens = new Uint32Array(sample.length * width);
		sample.forEach(({ hash, count, item }, row) => {
			digests[row] = hash;
			counts[row] = count;
			tokens.set(this.#sampledTokens.subarray(item, item + width), row * width);
		});
		return { threshold: this.#sample.threshold, digests, counts, tokens };
	}

	part(): SketchPart {
		const columns = this.#columns.map((column) => ({ ...column, values: column.values.part() }));
		return { rows: this.#rows, sample: this.#sampledRows(), columns, ...joinDigests(this.#digests) };
	}

	/** Adds later rows of the same table. */
	merge({ rows, sample, columns, allDigests }: SketchPart): void {
		this.#allTokens = undefined;
		this.#sample.lower(sample.threshold);
		for (const [row, digest] of sample.digests.entries())
			this.#addRow(digest, sample.tokens, row * columns.length, sample.counts[row]!);
		for (const [i, own] of this.#columns.entries()) {
			const { values, min, max, isWhole } = columns[i]!;
			own.values.merge(values);
			own.min = Math.min(own.min, min);
			own.max = Math.max(own.max, max);
			own.isWhole &&= isWhole;
		}
		this.#rows += rows;
		this.#keepDigests(allDigests);
	}

	finish(): Sketch {
		const { tokens, ...sample } = this.#sampledRows();
		const { length } = sample.digests;
		const { columns } = this.#tokenizer;
		const profiles = this.#columns.map(({ values, min, max, isWhole }, column): ColumnProfile => {
			const shares = values.sample().map(({ hash, count }) => [hash, count / this.#rows] as const);
			const isDense = isWhole && max - min < 4 * this.#rows;
			const isCounter =
				isDense &&
				length >= 0.9 * (sample.threshold / DIGEST_RANGE) * this.#rows &&
				new Set(new Int32Array(length).map((_, row) => tokens[row * columns.length + column]!)).size >=
					0.9 * length;
			return { threshold: values.threshold, shares, isCounter };
		});
		return {
			columns,
			...sample,
			...joinDigests(this.#digests),
			detail: { tokens, profiles },
			...(this.#allTokens?.length === this.#rows * columns.length && { allTokens: this.#allTokens }),
		};
	}
}

/** Extends a range by some cells, until one is not whole. */
function widen(range: ColumnRange, cells: Float32Array, rows: number): void {
	let { min, max, isWhole } = range;
	for (let row = 0; row < rows && isWhole; row++) {
		const cell = cells[row]!;
		if (Number.isNaN(cell)) continue;
		isWhole = Number.isInteger(cell);
		if (cell < min) min = cell;
		if (cell > max) max = cell;
	}
	Object.assign(range, { min, max, isWhole });
}

/** Counts that have not reached a profile yet, by the low bits of their value. */
const pending = { values: new Int32Array(1024), counts: new Int32Array(1024), slots: [] as number[] };
const nothing = () => undefined;

/** Adds every `stride`-th token to a profile. Categories repeat, so they are counted first. */
function addValues(profile: BottomK<undefined>, tokens: Uint32Array, stride: number): void {
	const { values, counts, slots } = pending;
	for (let at = 0; at < tokens.length; at += stride) {
		at = countPending(tokens, at, stride, profile.threshold);
		if (at < tokens.length) profile.add(tokens[at]! >>> 2, nothing);
	}

	for (const slot of slots.splice(0)) {
		profile.add(values[slot]!, nothing, counts[slot]);
		counts[slot] = 0;
	}
}

/** Counts the values below a threshold. @returns the offset of the first whose slot is taken, or one past the end */
function countPending(tokens: Uint32Array, from: number, stride: number, threshold: number): number {
	const { values, counts, slots } = pending;
	let at = from;
	for (; at < tokens.length; at += stride) {
		const value = tokens[at]! >>> 2;
		if (value >= threshold) continue;
		const slot = value & (values.length - 1);
		if (counts[slot] === 0) {
			values[slot] = value;
			slots.push(slot);
		}
		if (values[slot] !== value) break;
		counts[slot]!++;
	}
	return at;
}

export const DIGEST_WORDS = 8;

/**
 * Sketches the records of a trainer as a table whose columns are three 24-bit pieces of each record's digest.
 * @param digests SHA-256 of each record, 8 words each
 */
export async function sketchOfDigests(key: Uint8Array, digests: Uint32Array): Promise<Sketch> {
	const pieces = [0, 1, 2];
	const builder = new SketchBuilder(key, { allColumns: pieces.map((i) => `\0digest ${i}`) }, pieces.length);
	await inTurns(digests.length / DIGEST_WORDS, (from, to) => {
		// The pieces are negative, so that none is mistaken for the code of a word.
		const piece = (i: number) =>
			new Float32Array(to - from).map((_, row) => -(digests[(from + row) * DIGEST_WORDS + i]! >>> 8));
		builder.add(pieces.map(piece), to - from);
	});
	return builder.finish();
}
