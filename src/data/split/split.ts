/**
 * The train/test split of a source's rows. Parallel composition over the two parts requires that adding or
 * removing a row changes only one part, by exactly that row.
 *
 * A keyed hash of the row has this property (partition.ts), but puts all identical rows in the same part. The
 * k-th of several identical rows is therefore hashed together with k, its occurrence number. Removing any of
 * them then removes the last number, and their read order does not matter, provided that no job can
 * distinguish them. Equal canonical cells do not ensure that, because `01` and `1` may be different
 * categories. Rows therefore share a counter only if their codes, texts and image names are also equal.
 *
 * If the schema names a person, only the person is hashed, so that all rows of a person are in one part.
 */
import { AlthingError } from "#crypto/error.ts";
import { type ColumnChunk, RecordShaper, type RecordSource } from "../columns.ts";
import { onePattern, WordsHash } from "../hashing/wordsHash.ts";
import { MAX_DISTINCT, OccurrenceCounter } from "../occurrenceCounter.ts";
import { personHash } from "../persons/personHash.ts";
import type { DatasetSchema } from "../schema.ts";
import { heldOutTest, heldOutThreshold } from "./partition.ts";
import { RowHashes } from "./rowHashes.ts";

/**
 * What is hashed:
 * - `occurrences`: the canonical cells and the occurrence number.
 * - `cells`: the same, with the number 0 for every row. For datasets that are too large to count, and a faster way to
 *   the same split for those without identical rows.
 * - `person`: the id of the row's person.
 * - `raw`: the float32 raw codes, for datasets that earlier releases registered.
 * - `scaled`: the model inputs, for datasets of release 0.1.
 */
export type SplitKind = "occurrences" | "cells" | "person" | "raw" | "scaled";

export interface Split {
	readonly kind: SplitKind;
	/** The dataset's secret 32-byte split key. */
	readonly key: Uint8Array;
	readonly heldOutFraction: number;
}

export function isLegacySplit(kind: SplitKind): kind is "raw" | "scaled" {
	return kind === "raw" || kind === "scaled";
}

/** Returns the extra codes that a source must yield for this kind of split. */
export function neededFor(kind: SplitKind): { readonly raw: boolean; readonly cells: boolean } {
	return { raw: kind === "raw", cells: kind === "occurrences" || kind === "cells" };
}

/** Assigns the rows of one pass to the training or test set. */
export interface Splitter {
	/** If set, `isHeldOut` must be called exactly once for every row of the pass, in any order. */
	readonly needsEveryRow: boolean;
	/** @throws AlthingError `data.bad_split`, `data.changed` */
	isHeldOut(chunk: ColumnChunk, row: number): boolean;
	/**
	 * Returns a uniform 32-bit number for the row last passed to `isHeldOut`, for participation cycles. Absent
	 * for legacy splits.
	 */
	readonly lot?: () => number;
}

/** @throws AlthingError `data.bad_split` */
export function splitterOf(
	split: Split,
	source: Pick<RecordSource, "name" | "columns">,
	description: DatasetSchema,
): Splitter {
	if (description.derivation !== undefined) return cohortSplitter();
	if (split.kind === "person") return personSplitter(split);
	if (split.kind === "raw") return rawSplitter(split);
	return split.kind === "scaled"
		? scaledSplitter(split, source, description)
		: cellSplitter(split, source.name);
}

/** Returns the error for a source that has changed since registration. */
export function changed(source: string): AlthingError {
	return new AlthingError(
		"data.changed",
		`${source} has changed since it was registered. Remove the dataset and add it again. It keeps its budget.`,
		{ source },
	);
}

/** The split of kind `person`. All rows of a person share their part and their lot. */
export function personSplitter({ key, heldOutFraction }: Omit<Split, "kind">): Required<Splitter> {
	const threshold = heldOutThreshold(heldOutFraction);
	const split = personHash("althing/person-split/1", key);
	const lot = personHash("althing/person-lot/1", key);
	let lastChunk: Pick<ColumnChunk, "persons"> = {};
	let lastRow = 0;
	return {
		needsEveryRow: false,
		isHeldOut(chunk, row) {
			lastChunk = chunk;
			lastRow = row;
			return split(chunk, row) < threshold;
		},
		lot: () => lot(lastChunk, lastRow) >>> 0,
	};
}

/** Selects the rows of the training or test set, for one pass. */
export function rowsOfPart(
	splitter: Splitter,
	part: "train" | "heldOut",
): (chunk: ColumnChunk, row: number) => boolean {
	return (chunk, row) => splitter.isHeldOut(chunk, row) === (part === "heldOut");
}

/** A cohort keeps the assignment of its registered dataset, which its chunks carry (derivation/cohortSource.ts). */
function cohortSplitter(): Splitter {
	let lot = 0;
	return {
		needsEveryRow: false,
		isHeldOut({ sides }, row) {
			if (sides === undefined)
				throw new AlthingError("data.bad_split", "The cohort was opened without its split.");
			lot = sides.lots[row]!;
			return sides.heldOut[row] === 1;
		},
		lot: () => lot,
	};
}

function cellSplitter({ kind, key, heldOutFraction }: Split, source: string): Splitter {
	const threshold = heldOutThreshold(heldOutFraction);
	const hashes = new RowHashes(key);
	const counter = kind === "occurrences" ? new OccurrenceCounter() : undefined;
	let content = 0;
	let occurrence = 0;
	return {
		needsEveryRow: counter !== undefined,
		isHeldOut(chunk, row) {
			content = hashes.content(chunk, row);
			const { numbering = 0 } = chunk;
			occurrence =
				numbering === null
					? 0
					: (counter?.add(content, hashes.reading(chunk, row, content) + numbering) ?? 0);
			// Registration never chooses this split for this many rows.
			if (counter !== undefined && counter.distinct > MAX_DISTINCT) throw changed(source);
			return hashes.split(content, occurrence) < threshold;
		},
		lot: () => hashes.lot(content, occurrence) >>> 0,
	};
}

function rawSplitter({ key, heldOutFraction }: Split): Splitter {
	const threshold = heldOutThreshold(heldOutFraction);
	const hash = new WordsHash("althing/raw-split/1", key);
	let cells = new Float32Array(0);
	let words = new Uint32Array(0);
	return {
		needsEveryRow: false,
		isHeldOut({ raw }, row) {
			if (raw === undefined) throw new AlthingError("data.bad_split", "The source has no raw codes.");
			if (cells.length !== raw.length) {
				cells = new Float32Array(raw.length);
				words = new Uint32Array(cells.buffer);
			}
			for (let i = 0; i < raw.length; i++) cells[i] = onePattern(raw[i]![row]!);
			return hash.ofWords(words, 0, words.length) < threshold;
		},
	};
}

function scaledSplitter(
	{ key, heldOutFraction }: Split,
	source: Pick<RecordSource, "name" | "columns">,
	description: DatasetSchema,
): Splitter {
	const shaper = new RecordShaper(source, description, { float32Codes: true });
	const isHeldOut = heldOutTest(key, heldOutFraction, shaper.width);
	const inputs = new Float32Array(shaper.width);
	return {
		needsEveryRow: false,
		isHeldOut: (chunk, row) => isHeldOut(inputs, 0, shaper.shape(chunk, row, row, inputs)),
	};
}
