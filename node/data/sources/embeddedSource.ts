/**
 * Gives a source the embeddings that its registration stored. A cell's code is its number in its delivery's file, plus the
 * cells of the files before. It depends on other records, so it must serve only to find the embedding.
 */
import { AlthingError } from "#crypto/error.ts";
import { delegatingTo, type RecordSource } from "#src/data/columns.ts";
import { withCellCodes } from "#src/data/features/embeddedCells.ts";
import type { EmbeddedColumn } from "#src/data/features/embeddedColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { changed } from "#src/data/split/split.ts";
import { EmbeddingReader, type StoredEmbeddings } from "./embeddingFile.ts";
import type { FolderFile, StreamedLocation } from "./location.ts";

interface OpenedFile {
	readonly file: string;
	readonly firstCode: number;
	readonly reader: EmbeddingReader;
}

/** Returns the schema with which to read one file of a folder, or a whole location. */
export type SchemaOfFile = (file?: FolderFile) => DatasetSchema;

/**
 * Every file is opened and every cell looked up before any row is chosen, so no error depends on a cohort or a sample.
 * @param wanted the columns of `description` whose embeddings will be read
 * @throws AlthingError `data.lost_embeddings`; a pass also throws `data.changed`
 */
export async function embeddedSource(
	location: StreamedLocation,
	description: DatasetSchema,
	{ wanted, folder }: { readonly wanted: readonly EmbeddedColumn[]; readonly folder: string },
	open: (schemaOf: SchemaOfFile) => Promise<RecordSource>,
): Promise<RecordSource> {
	const storedFor = (file?: FolderFile) => (file?.delivery ?? location).embeddings ?? [];
	const stored = location.kind === "folder" ? location.files.flatMap(storedFor) : storedFor();
	const opened = new Map(wanted.map(({ name }): [string, OpenedFile[]] => [name, []]));
	const closeFiles = () => {
		for (const files of opened.values()) for (const { reader } of files.splice(0)) reader.close();
	};

	const schemaOf: SchemaOfFile = (file) => {
		const own = new Set(storedFor(file).map((one) => one.file));
		const byColumn = new Map(
			[...opened].map(([name, files]) => [name, files.find((one) => own.has(one.file))!]),
		);
		return withCellCodes(description, ({ name }, cell) => {
			if (!byColumn.has(name)) return 0;
			const { firstCode, reader } = byColumn.get(name)!;
			const number = reader.cells.find(cell);
			if (number === undefined) throw changed(`Column "${name}"`);
			return firstCode + number;
		});
	};

	try {
		for (const column of wanted) openFiles(folder, column, stored, opened.get(column.name)!);
		const source = await open(schemaOf);
		return {
			...delegatingTo(source),
			embeddings(column, code) {
				const { firstCode, reader } = opened.get(column)!.findLast((one) => one.firstCode <= code)!;
				return orLost(column, () => reader.embedding(code - firstCode));
			},
			close: () => source.close().finally(closeFiles),
		};
	} catch (error) {
		closeFiles();
		throw error;
	}
}

function openFiles(
	folder: string,
	{ name, width }: EmbeddedColumn,
	stored: readonly StoredEmbeddings[],
	into: OpenedFile[],
): void {
	const distinct = new Map(stored.filter(({ column }) => column === name).map((one) => [one.file, one]));
	if (distinct.size === 0) throw lost(name);
	let firstCode = 0;
	for (const [file, one] of distinct) {
		into.push({ file, firstCode, reader: orLost(name, () => new EmbeddingReader(folder, one, width)) });
		firstCode += one.cells;
	}
}

function orLost<T>(column: string, read: () => T): T {
	try {
		return read();
	} catch (cause) {
		throw lost(column, cause);
	}
}

function lost(column: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"data.lost_embeddings",
		`The embeddings of column "${column}" are missing or damaged. Remove the dataset and add it again. It keeps its budget.`,
		{ column },
		{ cause },
	);
}
