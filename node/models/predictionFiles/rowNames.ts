/** Names the rows of a file in its predictions, by their numbers and their IDs. */
import { relative } from "node:path";
import { readableColumns } from "#src/data/derivation/compile.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { idColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { fileNamer } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import { closing } from "#src/resources.ts";
import { suggestsId } from "../../data/describing/repeatedIds.ts";
import { findEmptyRows } from "../../data/files/textStructure.ts";
import { openPrepared, type PreparedFile } from "../../data/modelFile.ts";

export type RowName = readonly (string | number)[];

export interface RowNames {
	readonly columns: readonly string[];
	/** Starts a pass that yields one cell for each column of each row. */
	read(): AsyncIterable<RowName> | Iterable<RowName>;
}

/**
 * Returns the file's columns that identify a row: the schema's key and person, and others with such a name. Without
 * any, a first column that the schema does not read is taken for the ID.
 */
export function chooseIdColumns({ header, location }: PreparedFile, model: DatasetSchema): string[] {
	const schema = registeredSchemaOf(model);
	const inFile = (names: readonly string[]) => new Set(names.map(fileNamer(location.mapping)).map(caseless));
	const [ids, read] = [inFile(idColumnsOf(schema)), inFile(readableColumns(schema).map(({ name }) => name))];
	const isUnread = (name: string) => "columns" in schema.features && !read.has(caseless(name));
	const named = header.filter((name) => ids.has(caseless(name)) || (isUnread(name) && suggestsId(name)));
	return named.length > 0 ? named : header.slice(0, 1).filter(isUnread);
}

/** Numbers the rows of each file from 1 below its header. Empty rows have no prediction, but keep their numbers. */
export async function nameRows(
	file: PreparedFile,
	ids: readonly string[],
	count: number,
	warn: (warning: string) => void,
): Promise<RowNames> {
	const { location } = file;
	const isFolder = location.kind === "folder";
	const files = isFolder ? location.files : [{ path: "", format: undefined, ...location, records: count }];
	const parts: { name: string[]; records: number; empty: Set<number> }[] = [];
	for (const { path, format, records } of files) {
		const empty = format ? await findEmptyRows(path, format) : new Set<number>();
		parts.push({ name: isFolder ? [relative(location.path, path)] : [], records, empty });
	}
	const skipped = parts.flatMap(({ name, empty }) => [...empty].map((row) => [row, ...name].join(" of ")));
	if (skipped.length > 0) warn(`These rows are empty, and have no prediction: ${shortList(skipped)}.`);

	function* numberRows(): Generator<RowName> {
		for (const { name, records, empty } of parts)
			for (let row = 1; row <= records + empty.size; row++) if (!empty.has(row)) yield [...name, row];
	}
	async function* addIds(): AsyncIterable<RowName> {
		await using source = closing(await openPrepared(file));
		const [numbers, texts] = [numberRows(), source.texts!];
		const places = ids.map((id) => texts.columns.findIndex(({ name }) => name === id));
		for await (const columns of texts.chunks(places))
			for (const row of columns[0]!.keys())
				yield [...numbers.next().value, ...columns.map((cells) => cells[row]!)];
	}
	const titles = ids.map((id) => (["file", "row", "class"].includes(id) ? `${id} (input)` : id));
	return {
		columns: [...(isFolder ? ["file"] : []), "row", ...titles],
		read: ids.length > 0 ? addIds : numberRows,
	};
}
