/**
 * Keyed sketch of a table: a bottom-k sample of its distinct rows, and one of each column's values. It is
 * computed from the source's raw cells, so it does not depend on the schema, file format or row order.
 */
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { SipHash } from "../../../crypto/primitives/sipHash.ts";
import type { RecordSource } from "../../../src/data/columns.ts";
import { WordsHash } from "../../../src/data/hashing/wordsHash.ts";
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
const ROW_DOMAIN = "althing/sketch-rows/1";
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
	/** Absent after an erasure or a restore: only whole rows can be compared then. */
	readonly detail?: SketchDetail | undefined;
	/** Present if the schema names a person. */
	readonly persons?: PersonSketch | undefined;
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
export interface SketchDetail {
	/** [sampled rows x columns], row by row. */
	readonly tokens: Uint32Array;
	readonly profiles: readonly ColumnProfile[];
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
export function rowHash(key: Uint8Array): SipHash {
	return new SipHash(hashFields(ROW_DOMAIN, key).subarray(0, 16));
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
		return this.#tokens;
	}

	#writeColumn(values: Float32Array, rows: number, column: number, width: number): void {
		const tokens = this.#tokens;
		const cells = new Float32Array(tokens.buffer);
		const [inner, outer] = this.#masks;
		const { min, read } = this.#booleans;
		for (let row = 0, at = column; row < rows; row++, at += width) {
			const value = values[row]!;
			// A missing value and zero have several bit patterns.
			if (value < min) cells[at] = value + 0;
			else cells[at] = Number.isNaN(value) ? Number.NEGATIVE_INFINITY : read(value);
			tokens[at] = scramble(scramble(tokens[at]! ^ inner) ^ outer);
		}
	}
}

/** MurmurHash3's finalizer: a permutation that spreads values evenly for sampling. It hides nothing. */
export function scramble(word: number): number {
	const once = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
	const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
	return twice ^ (twice >>> 16);
}

/** Parquet and Postgres return booleans as 0 and 1, while a CSV file spells them out. */
function booleanCodes(): { readonly min: number; readonly read: (code: number) => number } {
	const code = legacyRawCodeOf({ decimal: "." });
	const codes = new Map<number, number>();
	for (const [value, words] of [
		["False", "No"],
		["True", "Yes"],
	].entries())
		for (const word of words)
			for (const spelled of [word, word.toLowerCase(), word.toUpperCase()]) codes.set(code(spelled), value);
	// The low bits spare nearly every cell a lookup.
	const isLikely = new Uint8Array(1024);
	for (const code of codes.keys()) isLikely[code & 1023] = 1;
	const read = (cell: number) => (isLikely[cell & 1023] === 1 ? (codes.get(cell) ?? cell) : cell);
	return { min: Math.min(...codes.keys()), read };
}

interface ColumnRange {
	min: number;
	max: number;
	isWhole: boolean;
}

/** An unfinished sketch of some of a table's rows, as plain data. */
export interface SketchPart {
	readonly rows: number;
	readonly sample: SamplePart<Uint32Array>;
	readonly columns: readonly (ColumnRange & { values: SamplePart<undefined> })[];
}

export function maxSampledRows(columns: number): number {
	return Math.min(MAX_ROWS, Math.floor(MAX_CELLS / columns));
}

/** Builds a sketch in one pass. Memory does not grow with the number of rows. */
export class SketchBuilder {
	readonly #tokenizer: Tokenizer;
	readonly #hash: WordsHash;
	readonly #sample: BottomK<Uint32Array>;
	readonly #columns: (ColumnRange & { values: BottomK<undefined> })[];
	#rows = 0;

	/** @param width number of raw columns, at least 1 */
	constructor(key: Uint8Array, layout: SourceLayout, width: number) {
		this.#tokenizer = new Tokenizer(key, layout, width);
		this.#hash = new WordsHash(ROW_DOMAIN, key);
		const { columns } = this.#tokenizer;
		this.#sample = new BottomK(maxSampledRows(columns.length), DIGEST_RANGE);
		this.#columns = columns.map(() => ({
			values: new BottomK(PROFILE_VALUES, PROFILE_RANGE),
			min: Number.POSITIVE_INFINITY,
			max: Number.NEGATIVE_INFINITY,
			isWhole: true,
		}));
	}

	/** @param raw [columns][at least `rows`], as in a chunk */
	add(raw: readonly Float32Array[], rows: number): void {
		const columns = this.#columns;
		const width = columns.length;
		const all = this.#tokenizer.tokens(raw, rows);
		for (let at = 0; at < rows * width; at += width) {
			const hash = this.#hash.ofWords(all, at, width);
			if (hash < this.#sample.threshold) this.#addRow(hash, all.subarray(at, at + width));
		}
		for (const [i, column] of columns.entries()) {
			addValues(column.values, all.subarray(i, rows * width), width);
			const cells = raw[this.#tokenizer.indices[i]!]!;
			for (let row = 0; row < rows && column.isWhole; row++) {
				const cell = cells[row]!;
				if (Number.isNaN(cell)) continue;
				column.isWhole = Number.isInteger(cell);
				if (cell < column.min) column.min = cell;
				if (cell > column.max) column.max = cell;
			}
		}
		this.#rows += rows;
	}

	#addRow(hash: number, tokens: Uint32Array): void {
		this.#sample.add(hash, () => tokens.slice());
	}

	part(): SketchPart {
		const columns = this.#columns.map((column) => ({ ...column, values: column.values.part() }));
		return { rows: this.#rows, sample: this.#sample.part(), columns };
	}

	/** Adds later rows of the same table. */
	merge({ rows, sample, columns }: SketchPart): void {
		this.#sample.merge(sample);
		for (const [i, own] of this.#columns.entries()) {
			const { values, min, max, isWhole } = columns[i]!;
			own.values.merge(values);
			own.min = Math.min(own.min, min);
			own.max = Math.max(own.max, max);
			own.isWhole &&= isWhole;
		}
		this.#rows += rows;
	}

	finish(): Sketch {
		const sample = this.#sample.sample();
		const { columns } = this.#tokenizer;
		const tokens = new Uint32Array(sample.length * columns.length);
		for (const [row, { item }] of sample.entries()) tokens.set(item, row * columns.length);
		const profiles = this.#columns.map(({ values, min, max, isWhole }, column): ColumnProfile => {
			const shares = values.sample().map(({ hash, count }) => [hash, count / this.#rows] as const);
			const isDense = isWhole && max - min < 4 * this.#rows;
			const isCounter =
				isDense &&
				sample.length >= 0.9 * (this.#sample.threshold / DIGEST_RANGE) * this.#rows &&
				new Set(sample.map(({ item }) => item[column])).size >= 0.9 * sample.length;
			return { threshold: values.threshold, shares, isCounter };
		});
		return {
			columns,
			threshold: this.#sample.threshold,
			digests: Float64Array.from(sample, ({ hash }) => hash),
			counts: Float64Array.from(sample, ({ count }) => count),
			detail: { tokens, profiles },
		};
	}
}

/** Counts that have not reached a profile yet, by the low bits of their value. */
const pending = { values: new Int32Array(1024), counts: new Int32Array(1024), slots: [] as number[] };

/** Adds every `stride`-th token to a profile. Categories repeat, so they are counted first. */
function addValues(profile: BottomK<undefined>, tokens: Uint32Array, stride: number): void {
	const { values, counts, slots } = pending;
	const nothing = () => undefined;
	// A threshold only falls, so this spares most cells of other columns a call.
	const threshold = profile.threshold | 0;
	for (let at = 0; at < tokens.length; at += stride) {
		const value = tokens[at]! >>> 2;
		if (value >= threshold) continue;
		const slot = value & (values.length - 1);
		if (counts[slot] === 0) {
			values[slot] = value;
			slots.push(slot);
		}
		if (values[slot] === value) counts[slot]!++;
		else profile.add(value, nothing);
	}
	for (const slot of slots.splice(0)) {
		profile.add(values[slot]!, nothing, counts[slot]);
		counts[slot] = 0;
	}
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
