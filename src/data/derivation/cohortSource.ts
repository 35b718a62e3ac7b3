/**
 * A view of a registered source that yields only a cohort's rows, with the columns of an effective schema.
 * Every row of the dataset is assigned to the training or test set before any is left out. A row's side and lot
 * are therefore the same under every derivation, which the dataset's one budget requires.
 */

import { hashFields } from "#crypto/primitives/hash.ts";
import { SipHash } from "#crypto/primitives/sipHash.ts";
import { chunksUntil } from "../cancellation.ts";
import type { ColumnChunk, RecordSource, RowSides } from "../columns.ts";
import { mayBeMissing } from "../features/featureColumns.ts";
import { onePattern } from "../hashing/wordsHash.ts";
import { personAt, personKey } from "../persons/personHash.ts";
import type { EffectiveSchema, RegisteredSchema } from "../schema.ts";
import { changed, type Split, splitterOf } from "../split/split.ts";
import { readableColumns } from "./compile.ts";
import { ChunkDeriver } from "./deriveChunk.ts";

/** What a pass over the training or test set must know about the registered dataset. */
export interface RegisteredSplit extends Split {
	/** The number of rows at registration. Any other number is an error. */
	readonly rows: number;
}

/**
 * @param source opened with `schema.derivation.from`, and with the codes that the split needs
 * @param split if given, chunks have {@link ColumnChunk.sides}
 */
export function cohortSource(
	source: RecordSource,
	schema: EffectiveSchema,
	split?: RegisteredSplit,
): RecordSource {
	const deriver = new ChunkDeriver(schema);
	const { from } = schema.derivation;
	return {
		name: source.name,
		columns: deriver.columns,
		embeddings: source.embeddings,
		parts: async () => source.parts?.(),
		// Never lazy: any row may be in the cohort.
		async *chunks(parts) {
			const sidesOf = split && sideDealer(split, source, from);
			let rows = 0;
			for await (const chunk of source.chunks(parts)) {
				rows += chunk.rows;
				yield deriver.derive(sidesOf === undefined ? chunk : { ...chunk, sides: sidesOf(chunk) });
			}
			if (split !== undefined && rows !== split.rows) throw changed(source.name);
		},
		interrupt: () => source.interrupt(),
		close: () => source.close(),
	};
}

/**
 * Counts a cohort's rows in one pass. The counts are exact and must not leave the node.
 * @param source a {@link cohortSource} with a split
 * @throws AlthingError `data.*`
 */
export async function cohortSizes(
	source: RecordSource,
	signal?: AbortSignal,
): Promise<{ readonly trainingRows: number; readonly heldOutRows: number }> {
	let [rows, heldOutRows] = [0, 0];
	for await (const chunk of chunksUntil(source, signal)) {
		rows += chunk.rows;
		for (const isHeldOut of chunk.sides!.heldOut) heldOutRows += isHeldOut;
	}
	return { trainingRows: rows - heldOutRows, heldOutRows };
}

/**
 * Whether a cohort, or its training set, has at least `minimum` rows, or persons if the source has any.
 * @param source a {@link cohortSource} with a split
 * @throws AlthingError `data.*`
 */
export async function hasUnits(
	source: RecordSource,
	minimum: number,
	part: "train" | "all",
	signal?: AbortSignal,
): Promise<boolean> {
	const persons = new Set<string>();
	let rows = 0;
	for await (const chunk of chunksUntil(source, signal))
		for (let row = 0; row < chunk.rows && rows + persons.size < minimum; row++) {
			if (part === "train" && chunk.sides!.heldOut[row] === 1) continue;
			if (chunk.persons === undefined) rows++;
			else persons.add(personKey(personAt(chunk, row)));
		}
	return rows + persons.size >= minimum;
}

/** Builds the function that assigns the chunks of one pass, as a job without a derivation would. */
export function sideDealer(
	split: Split,
	source: RecordSource,
	schema: RegisteredSchema,
): (chunk: ColumnChunk) => RowSides {
	const { isHeldOut, lot } = splitterOf(split, source, schema);
	const lotOf = lot ?? legacyLots(split.key, source.columns.length);
	return (chunk) => {
		requireUsable(chunk, source, schema);
		const sides = { heldOut: new Uint8Array(chunk.rows), lots: new Uint32Array(chunk.rows) };
		for (let row = 0; row < chunk.rows; row++) {
			sides.heldOut[row] = Number(isHeldOut(chunk, row));
			sides.lots[row] = lotOf(chunk, row);
		}
		return sides;
	};
}

/** A legacy split draws no lots. A hash of the effective columns would put most rows of a narrow job in one round. */
function legacyLots(key: Uint8Array, width: number): (chunk: ColumnChunk, row: number) => number {
	const hash = new SipHash(hashFields("althing/derived-lot/1", key).subarray(0, 16));
	const codes = new Float64Array(width + 1);
	const words = new Uint32Array(codes.buffer);
	return ({ columns, labels }, row) => {
		for (let i = 0; i <= width; i++) codes[i] = onePattern((columns[i] ?? labels)[row]!);
		return hash.uint48(words) >>> 0;
	};
}

/**
 * Refuses values that registration would have refused, as in a table that was edited since. Otherwise the job would
 * fail only if the row is in the cohort, and the submitter could test conditions on that row for free.
 */
function requireUsable(chunk: ColumnChunk, source: RecordSource, schema: RegisteredSchema): void {
	for (const [at, column] of readableColumns(schema).entries()) {
		if (column.kind === "category") continue;
		const codes = chunk.columns[at] ?? chunk.labels;
		for (let row = 0; row < chunk.rows; row++) {
			const isFilled = Number.isNaN(codes[row]) && mayBeMissing(column);
			if (!isFilled && !Number.isFinite(codes[row])) throw changed(source.name);
		}
	}
}
