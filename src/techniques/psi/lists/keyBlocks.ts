/** Reads the records that a PSI job compares: the rows of its cohort, or one record for each person among them. */

import { AlthingError } from "#crypto/error.ts";
import { chunksUntil } from "#src/data/cancellation.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { ChunkDeriver } from "#src/data/derivation/deriveChunk.ts";
import { isKeyedByPerson } from "#src/data/features/keyColumns.ts";
import { personAt, personKey } from "#src/data/persons/personHash.ts";
import { type DatasetSchema, isEffective } from "#src/data/schema.ts";

/** Consecutive records. All lists have one entry per record, but `values` is empty unless a column is summed. */
export interface KeyBlock {
	readonly keys: readonly string[];
	/** The zero-based index of each record in the source. */
	readonly positions: readonly number[];
	readonly values: readonly number[];
}

interface RowBlock extends KeyBlock {
	/** Returns the person of a record, as a text that only serves as a key of a map. */
	personOf(record: number): string;
}

/**
 * @param source opened with the registered schema
 * @param column the column to sum, if any
 * @throws AlthingError `psi.no_column`, and any error of the source
 */
export function keyBlocks(
	source: RecordSource,
	schema: DatasetSchema,
	column: string | undefined,
	signal?: AbortSignal,
): AsyncIterable<KeyBlock> {
	const rows = cohortRows(source, schema, column, signal);
	return isKeyedByPerson(schema) ? onePerPerson(rows) : rows;
}

async function* cohortRows(
	source: RecordSource,
	schema: DatasetSchema,
	column: string | undefined,
	signal: AbortSignal | undefined,
): AsyncIterable<RowBlock> {
	const deriver = isEffective(schema) ? new ChunkDeriver(schema) : undefined;
	const place = column === undefined ? undefined : (deriver ?? source).columns.indexOf(column);
	if (place === -1)
		throw new AlthingError("psi.no_column", `The records have no column "${column}" to add up.`, { column });
	let first = 0;
	for await (const chunk of chunksUntil(source, signal)) {
		const { keys = [] } = chunk;
		const derived = deriver?.evaluate(chunk);
		const rows = [...(derived?.cohort ?? keys.keys())];
		const { columns } = derived?.codes ?? chunk;
		yield {
			keys: rows.map((row) => keys[row]!),
			positions: rows.map((row) => first + row),
			values: place === undefined ? [] : rows.map((row) => columns[place]![row]!),
			personOf: (record) => personKey(personAt(chunk, rows[record]!)),
		};
		first += chunk.rows;
	}
}

/**
 * Keeps each person's first row, with their largest value. Spellings such as 17 and 017 are one person but can be two
 * keys, so listing every row would let one person count twice. Holds all persons in memory.
 */
async function* onePerPerson(blocks: AsyncIterable<RowBlock>): AsyncIterable<KeyBlock> {
	const places = new Map<string, number>();
	const kept = { keys: [] as string[], positions: [] as number[], values: [] as number[] };
	for await (const { keys, positions, values, personOf } of blocks)
		for (const [record, key] of keys.entries()) {
			const person = personOf(record);
			const place = places.get(person) ?? places.size;
			if (place === places.size) {
				places.set(person, place);
				kept.keys.push(key);
				kept.positions.push(positions[record]!);
			}
			// A sum counts missing and negative values as 0.
			if (values.length > 0) kept.values[place] = Math.max(kept.values[place] ?? 0, values[record] || 0);
		}
	places.clear();
	yield kept;
}
