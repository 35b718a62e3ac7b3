/** Counts the rows of a table that equal sampled rows of other tables. The counts add up over parts of the table. */
import type { ColumnChunk } from "../../../src/data/columns.ts";
import { keyReader } from "./projection.ts";
import { rowHash, type SourceLayout, Tokenizer } from "./sketch.ts";

export interface Lookup {
	/** Indices among the table's sketched columns. */
	readonly columns: readonly number[];
	/** Distinct digests of these columns of a row. */
	readonly digests: readonly number[];
}

type RawChunk = Pick<ColumnChunk, "raw" | "rows">;

/**
 * @param key the node's secret 32-byte sketch key
 * @returns the number of rows with each digest, for one lookup after the other
 */
export async function lookUp(
	key: Uint8Array,
	lookups: readonly Lookup[],
	layout: SourceLayout,
	chunks: AsyncIterable<RawChunk> | Iterable<RawChunk>,
): Promise<Float64Array> {
	const hash = rowHash(key);
	let length = 0;
	const readers = lookups.map(({ columns, digests }) => ({
		keyAt: keyReader(hash, columns),
		places: new Map(digests.map((digest) => [digest, length++])),
	}));
	const counts = new Float64Array(length);
	let tokenizer: Tokenizer | undefined;
	for await (const { raw = [], rows } of chunks) {
		tokenizer ??= new Tokenizer(key, layout, raw.length);
		const tokens = tokenizer.tokens(raw, rows);
		for (let row = 0; row < rows; row++) {
			for (const { keyAt, places } of readers) {
				const place = places.get(keyAt(tokens, row * tokenizer.columns.length));
				if (place !== undefined) counts[place]!++;
			}
		}
	}
	return counts;
}
