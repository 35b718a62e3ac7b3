/** Counts the rows of a table that equal sampled rows of other tables. The counts add up over parts of the table. */
import type { ColumnChunk } from "../../../src/data/columns.ts";
import { keyReader } from "./projection.ts";
import { rowHash, type SourceLayout, Tokenizer } from "./sketch.ts";

export interface Lookup {
	/** Indices among the table's sketched columns. */
	readonly columns: readonly number[];
	/** Distinct digests of these columns of a row. */
	readonly digests: readonly number[];
	/** For some of the columns, the tokens that a matching row can have. Other rows need no digest. */
	readonly sieves?: readonly { readonly column: number; readonly tokens: ReadonlySet<number> }[] | undefined;
}

/** A sieve has a byte for each value of a token's lowest bits. */
const SIEVE_MASK = 2 ** 16 - 1;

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
	const hash = rowHash(key);
	let length = 0;
	const readers = lookups.map(({ columns, digests, sieves = [] }) => ({
		keyAt: keyReader(hash, columns),
		places: new Map(digests.map((digest) => [digest, length++])),
		sieves: sieves.map(({ column, tokens }) => ({ column, passes: sieveOf(tokens) })),
	}));
	const counts = new Float64Array(length);
	// Images have no names, so only a chunk shows their width.
	let tokenizer = layout.allColumns && new Tokenizer(key, layout, layout.allColumns.length);
	const needed =
		tokenizer && lookups.flatMap(({ columns }) => columns.map((one) => tokenizer!.indices[one]!));

	for await (const { raw = [], rows } of read(needed)) {
		tokenizer ??= new Tokenizer(key, layout, raw.length);
		const width = tokenizer.columns.length;
		const tokens = tokenizer.tokens(raw, rows);
		for (const { keyAt, places, sieves } of readers)
			for (let at = 0; at < rows * width; at += width) {
				let passed = 0;
				while (
					passed < sieves.length &&
					sieves[passed]!.passes[tokens[at + sieves[passed]!.column]! & SIEVE_MASK]
				)
					passed++;
				const place = passed === sieves.length ? places.get(keyAt(tokens, at)) : undefined;
				if (place !== undefined) counts[place]!++;
			}
	}
	return counts;
}

function sieveOf(tokens: Iterable<number>): Uint8Array {
	const passes = new Uint8Array(SIEVE_MASK + 1);
	for (const token of tokens) passes[token & SIEVE_MASK] = 1;
	return passes;
}
