/** Counts the rows of a table that equal sampled rows of other tables. The counts add up over parts of the table. */
import type { ColumnChunk } from "#src/data/columns.ts";
import type { WordsHash } from "#src/data/hashing/wordsHash.ts";
import type { Pair } from "./columnPairs.ts";
import type { Relation } from "./evidence.ts";
import { rowHash, type Sketch, type SourceLayout, Tokenizer } from "./sketch.ts";

export interface Lookup {
	/** Indices among the table's sketched columns. */
	readonly columns: readonly number[];
	/** Distinct digests of these columns of a row. */
	readonly digests: readonly number[];
	/** Only a row that passes all of them can match, so the others need no digest. */
	readonly sieves: readonly Sieve[];
}

/** A comparison that the added table's rows can decide, if its sample does not. */
export interface RowTest {
	/** By digest, the rows of the added table that are known so far. */
	readonly found: Map<number, number>;
	/** What to count in all its rows, and to put in `found`. Undefined if the sample suffices. */
	readonly lookup: Lookup | undefined;
	relation(): Relation | undefined;
}

interface Sieve {
	readonly column: number;
	/** For each value of a token's lowest bits, 1 if a matching row can have it. */
	readonly passes: Uint8Array;
}

const SIEVE_MASK = 2 ** 16 - 1;
const SIEVED_COLUMNS = 3;

/** Returns sieves for rows that consist of an earlier sample's tokens. Its most varied columns rule out the most rows. */
export function sievesFor({ detail, columns }: Sketch, pairs: readonly Pair[]): Sieve[] {
	if (detail === undefined) return [];
	const sieves = pairs.map(([earlier, column]) => {
		const passes = new Uint8Array(SIEVE_MASK + 1);
		let values = 0;
		for (let at = earlier; at < detail.tokens.length; at += columns.length) {
			const bits = detail.tokens[at]! & SIEVE_MASK;
			values += 1 - passes[bits]!;
			passes[bits] = 1;
		}
		return { column, passes, values };
	});
	return sieves.sort((a, b) => b.values - a.values).slice(0, SIEVED_COLUMNS);
}

type RawChunk = Pick<ColumnChunk, "raw" | "rows">;

/**
 * @param key the node's secret 32-byte sketch key
 * @param read reads a pass. If it gets indices, only those raw columns need their codes
 * @returns the number of rows with each digest, for one lookup after the other
 */
export async function lookUp(
	key: Uint8Array,
	lookups: readonly Lookup[],
	layout: SourceLayout,
	read: (raw: readonly number[] | undefined) => AsyncIterable<RawChunk> | Iterable<RawChunk>,
): Promise<Float64Array> {
	const matches = new Matches(key, lookups);
	// Images have no names, so only a chunk shows their width.
	let tokenizer = layout.allColumns && new Tokenizer(key, layout, layout.allColumns.length);
	const needed =
		tokenizer && lookups.flatMap(({ columns }) => columns.map((one) => tokenizer!.indices[one]!));

	for await (const { raw = [], rows } of read(needed)) {
		tokenizer ??= new Tokenizer(key, layout, raw.length);
		matches.add(tokenizer.tokens(raw, rows), tokenizer.columns.length);
	}
	return matches.counts;
}

/** As {@link lookUp}, for a table in memory. @param tokens [rows x width], row by row */
export function countMatches(
	key: Uint8Array,
	lookups: readonly Lookup[],
	tokens: Uint32Array,
	width: number,
): Float64Array {
	const matches = new Matches(key, lookups);
	matches.add(tokens, width);
	return matches.counts;
}

class Matches {
	readonly counts: Float64Array;
	readonly #hash: WordsHash;
	/** With the index of each digest's count. */
	readonly #lookups: readonly (Lookup & { readonly places: ReadonlyMap<number, number> })[];

	constructor(key: Uint8Array, lookups: readonly Lookup[]) {
		let length = 0;
		this.#hash = rowHash(key);
		this.#lookups = lookups.map((lookup) => ({
			...lookup,
			places: new Map(lookup.digests.map((digest) => [digest, length++])),
		}));
		this.counts = new Float64Array(length);
	}

	add(tokens: Uint32Array, width: number): void {
		for (const { columns, sieves, places } of this.#lookups) {
			let at = nextToPass(sieves, tokens, 0, width);
			for (; at < tokens.length; at = nextToPass(sieves, tokens, at + width, width)) {
				const place = places.get(this.#hash.ofWordsAt(tokens, at, columns));
				if (place !== undefined) this.counts[place]!++;
			}
		}
	}
}

/** Returns the offset of the first row at or after `from` that passes all sieves, or that of the end. */
function nextToPass(sieves: readonly Sieve[], tokens: Uint32Array, from: number, width: number): number {
	let at = from;
	for (let i = 0; i < sieves.length && at < tokens.length;) {
		const { passes, column } = sieves[i++]!;
		if (passes[tokens[at + column]! & SIEVE_MASK] === 1) continue;
		at += width;
		i = 0;
	}
	return at;
}
