/**
 * The columnar streaming interface. A {@link RecordSource} (node/data/sources) yields chunks, and
 * {@link RecordShaper} converts each record to model inputs with the same bounds and rounding as `prepare`.
 */

import { AlthingError } from "../../crypto/error.ts";
import type { TimeUnit } from "./features/durations.ts";
import type { Embeddings } from "./features/embeddedColumns.ts";
import { FeatureEncoder, scaledLabel } from "./features/featureEncoder.ts";
import { requireFeatureCount } from "./features/sourceColumns.ts";
import type { TextHashes } from "./hashing/textHash.ts";
import type { LineFinder } from "./recordTally.ts";
import { type DatasetSchema, unknownLabel } from "./schema.ts";

export interface ColumnChunk {
	readonly rows: number;
	/** The index of the chunk's first record in the source, if parts are read out of order. */
	readonly first?: number;
	/** In a pass over all of a folder, the index of the chunk's file. */
	readonly file?: number;
	/** One array per feature column, holding the codes that features/featureEncoder.ts accepts. */
	readonly columns: readonly Float64Array[];
	/** Numeric labels, signed times (survivalLabel.ts) or class indices, with -1 for an unlisted class and NaN for a missing label. */
	readonly labels: Float64Array;
	/**
	 * On request, the raw codes of all columns in the order of their names, for overlap sketches and the legacy `raw`
	 * split. NaN where missing.
	 */
	readonly raw?: readonly Float32Array[];
	/**
	 * On request, the canonical codes of all columns but row names, in the order of their names. They are the same in
	 * every file format and under every schema, and the train/test split hashes them (split.ts). NaN where missing.
	 */
	readonly cells?: readonly Float64Array[];
	/**
	 * With `cells`, a digest of each text or image cell, at the index of its feature column. The split hashes it in place
	 * of the cell's code, which differs between passes.
	 */
	readonly cellDigests?: readonly (Float64Array | undefined)[];
	/**
	 * On request, the `WRITTEN` of each cell (features/writtenCells.ts), for each feature column and then for the label.
	 * Undefined for a column in which no cell can change.
	 */
	readonly written?: readonly (Float64Array | undefined)[];
	/** One key per record, if the schema has a key. A missing key is empty. */
	readonly keys?: readonly string[];
	/** May replace `keys` under {@link PassHints.hashedKeys}. */
	readonly keyHashes?: TextHashes;
	/**
	 * If the schema names a person, a 128-bit hash of each record's person (persons/personIds.ts): rows x 4 words,
	 * row-major. It is the same in every pass and as sensitive as the id, and needs no {@link decode}.
	 */
	readonly persons?: Uint32Array;
	/** In a chunk of a cohort that was opened with a split: how the registered dataset assigns each record. */
	readonly sides?: RowSides;
	/**
	 * In a dataset that has grown, the delivery within which the split numbers identical rows, or null if it does not
	 * number them. A record's side must not depend on which other deliveries are read.
	 */
	readonly numbering?: number | null;
	/** Only in a lazy pass: must be called for a row before any of its codes is read. */
	readonly decode?: (row: number) => void;
}

export interface RowSides {
	/** 1 for a record of the test set, and otherwise 0. */
	readonly heldOut: Uint8Array;
	/** Each record's lot for participation cycles. */
	readonly lots: Uint32Array;
}

/** A contiguous range of records in a source. */
export interface SourcePart {
	readonly first: number;
	readonly rows: number;
}

/** A source's cells as text, for format detection. */
export interface SourceTexts {
	/** All columns, in source order. Typed numbers and dates use a single notation. */
	readonly columns: readonly {
		readonly name: string;
		readonly holds: "texts" | "numbers" | "dates";
		/** Whether the column holds R or pandas row names, which are not part of a record. */
		readonly isRowNames?: boolean | undefined;
		/** In a delivery: the column's name in the split and the sketches if it differs, or null if they leave it out. */
		readonly hashedAs?: string | null | undefined;
		/** Set for a column of durations: the unit in which the source stores them. */
		readonly storedUnit?: TimeUnit | undefined;
		/** A warning to show the operator if the column is read. */
		readonly warning?: string | undefined;
	}[];
	/** Warnings for the operator about how the source's structure was interpreted. */
	readonly warnings?: readonly string[] | undefined;
	/**
	 * Reads one pass. Each chunk holds the cells of the requested columns, with an empty string for a missing
	 * value.
	 * @param withStandIns indices of the columns whose numbers may be replaced as in formats/standIns.ts. If it is
	 *   given, a long cell may be a slice that keeps its whole chunk in memory.
	 */
	chunks(
		places: readonly number[],
		withStandIns?: ReadonlySet<number>,
	): AsyncIterable<readonly (readonly string[])[]>;
	/** Counts the distinct cells of some columns, in one pass. Present if that may be much faster than reading them. */
	readonly groups?: ((places: readonly number[]) => AsyncIterable<readonly CellGroup[]>) | undefined;
	readonly linesOf?: LineFinder | undefined;
	/** Present for a folder. No chunk spans two of its files. */
	readonly files?: SourceFiles | undefined;
}

export interface SourceFiles {
	/** The number of records of each file. */
	readonly records: readonly number[];
	/** Names a file for the operator. */
	nameOf(file: number): string;
}

export type CellGroup = readonly [place: number, cell: string, rows: number];

/** Work that a source may save in a pass. */
export interface PassHints {
	/** Few rows will be read, so the source may defer work to {@link ColumnChunk.decode}. */
	readonly lazy?: boolean;
	/** The indices of the only feature columns that will be read. The others may hold anything. */
	readonly features?: readonly number[];
	/** Likewise for a chunk's `raw`, if `features` is given. */
	readonly raw?: readonly number[] | undefined;
	/** Keys will only be counted, so the source may hash them as survey/repeatedKeys.ts does. */
	readonly hashedKeys?: boolean;
}

/** A source of records that is read in sequential passes. */
export interface RecordSource {
	/** The name used in errors: a path or address, never a credential. */
	readonly name: string;
	/** The feature columns in schema order, or in source order if the schema matches them by position. */
	readonly columns: readonly string[];
	/** The names of all columns, in the order of a chunk's `raw`, if the source provides it. */
	readonly allColumns?: readonly string[];
	/** Names of a chunk's `cells`, where they differ from {@link allColumns}. */
	readonly cellColumns?: readonly string[];
	/** Index in the source of each of {@link allColumns}. */
	readonly allPlaces?: readonly number[];
	/** The number of records, if it is known before a pass. */
	readonly records?: number | undefined;
	/** Present if the source was opened for the inputs of a model that has text or image columns. */
	readonly embeddings?: Embeddings | undefined;
	/** Undefined for IDX files. */
	readonly texts?: SourceTexts;
	/**
	 * Returns parts that together hold all records and can be read in any order, or undefined if the source is
	 * sequential only.
	 * @throws AlthingError `data.unreadable`
	 */
	parts?(): Promise<readonly SourcePart[] | undefined>;
	/**
	 * Reads one pass. Each chunk is valid until the next one is requested.
	 * @param parts from {@link parts}, in the order to read them
	 * @throws AlthingError `data.unreadable`, `data.malformed`, `data.not_numeric`
	 */
	chunks(parts?: readonly SourcePart[], options?: PassHints): AsyncIterable<ColumnChunk>;
	/** Makes a running pass fail, even while it is waiting for I/O. */
	interrupt(): void;
	/** Releases the source's resources. No pass may be running. */
	close(): Promise<void>;
}

type Label = Exclude<DatasetSchema["label"], { kind: "none" }>;

/**
 * Returns the label that a model trains on. A key column is no obstacle: the train/test split hashes it like any other
 * cell, and it is never a model input.
 * @throws AlthingError `data.cannot_stream` if the schema has no label. Such jobs are refused when they are planned.
 */
function requireLabel({ name, label }: DatasetSchema): Label {
	if (label.kind !== "none") return label;
	throw new AlthingError(
		"data.cannot_stream",
		`Schema "${name}" has no label, so no model can be trained or evaluated on it alone. Choose a label with data.label, or use technique vertical_learning.`,
		{ description: name },
	);
}

/** Encodes the records of a chunk as model inputs, one at a time. */
export class RecordShaper {
	readonly width: number;
	readonly #source: Pick<RecordSource, "name" | "columns">;
	readonly #description: Pick<DatasetSchema, "name" | "features">;
	readonly #label: Label;
	readonly #encoder: FeatureEncoder;
	readonly #float32Codes: boolean;

	/**
	 * @param float32Codes rounds codes to float32 before they are scaled
	 * @throws AlthingError `data.wrong_feature_count`, `data.wrong_columns`, `data.cannot_stream`
	 */
	constructor(
		source: Pick<RecordSource, "name" | "columns" | "embeddings">,
		description: DatasetSchema,
		{ float32Codes = false } = {},
	) {
		this.#float32Codes = float32Codes;
		requireFeatureCount(source.columns.length, description);
		this.#source = source;
		this.#description = description;
		this.#label = requireLabel(description);
		this.#encoder = new FeatureEncoder(description.features, source.embeddings);
		this.width = this.#encoder.width;
	}

	/**
	 * Writes the scaled features of one record of a chunk.
	 * @param record its number in the pass, from 0: named in errors
	 * @param into room for `width` numbers
	 * @returns its label: a class index, a number scaled like features, or a signed time (survivalLabel.ts)
	 * @throws AlthingError `data.not_numeric`, `data.missing_label`, `data.unknown_label`
	 */
	shape(chunk: ColumnChunk, row: number, record: number, into: Float32Array): number {
		const { features } = this.#description;
		const kind = this.#label;
		for (let i = 0; i < chunk.columns.length; i++) {
			const code = chunk.columns[i]![row]!;
			if (!this.#encoder.write(i, this.#float32Codes ? this.#encoder.rounded(i, code) : code, into))
				throw this.#notNumeric(record, this.#source.columns[i]!);
		}
		const label = this.#float32Codes ? Math.fround(chunk.labels[row]!) : chunk.labels[row]!;
		if (kind.kind === "survival") return Math.fround(label);
		if (kind.kind === "number") {
			if (!Number.isFinite(label)) throw this.#notNumeric(record, kind.column);
			return Math.fround(scaledLabel(label, kind.bounds, features.scale));
		}
		if (Number.isNaN(label)) throw this.#missingLabel(record, kind.column);
		if (label < 0) throw unknownLabel(record, this.#description.name, kind.classes);
		return label;
	}

	#notNumeric(record: number, column: string): AlthingError {
		return new AlthingError(
			"data.not_numeric",
			`${this.#source.name}, record ${record + 1}, column "${column}": the cell is empty or not a finite number. Fill or remove the record, or drop the column.`,
			{ source: this.#source.name, record: record + 1, column },
		);
	}

	#missingLabel(record: number, column: string): AlthingError {
		return new AlthingError(
			"data.missing_label",
			`${this.#source.name}, record ${record + 1}: the label column "${column}" is empty. Label or remove the record.`,
			{ source: this.#source.name, record: record + 1, column },
		);
	}
}

/** Returns a source that leaves everything to another, to be spread into one that differs in some members. */
export function delegatingTo(source: RecordSource): RecordSource {
	const { name, columns, allColumns, allPlaces, cellColumns, records, texts } = source;
	return {
		...{ name, columns, records },
		...(allColumns && { allColumns }),
		...(allPlaces && { allPlaces }),
		...(cellColumns && { cellColumns }),
		...(texts && { texts }),
		parts: async () => source.parts?.(),
		chunks: (...asked) => source.chunks(...asked),
		interrupt: () => source.interrupt(),
		close: () => source.close(),
	};
}
