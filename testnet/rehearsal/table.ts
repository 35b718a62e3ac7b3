/** Reads the user's files into memory with the node's readers, and writes tables as CSV files. */
import { writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { groupsOf, mergeNotices, statedCodeTest } from "../../node/data/describing/distinctValues.ts";
import {
	durationsIn,
	UNDESCRIBED_READING,
	undescribed,
	withTexts,
} from "../../node/data/describing/undescribed.ts";
import type { GivenHeader } from "../../node/data/files/textLayout.ts";
import { columnsNamed } from "../../src/data/columnOrder.ts";
import type { SourceTexts } from "../../src/data/columns.ts";
import { readableColumns } from "../../src/data/derivation/compile.ts";
import type { StatedFormats } from "../../src/data/features/columnFormat.ts";
import { DEFAULT_TIME_UNIT, secondsIn, type TimeUnit } from "../../src/data/features/durations.ts";
import { normalText } from "../../src/data/features/text.ts";
import { sameName } from "../../src/data/formats/statedFormats.ts";
import { entriesOf, fileNamer, listAbsentColumns, type Mapping } from "../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";

/** The cells of each column, by its name. A missing cell is empty. */
export type Table = ReadonlyMap<string, readonly string[]>;

export interface FileTable {
	readonly table: Table;
	/** The columns whose durations have become numbers. */
	readonly durations: ReadonlySet<string>;
}

/** A file or folder, and how to read it. */
export interface Source {
	readonly path: string;
	readonly sheet?: string | undefined;
	readonly stated: StatedFormats;
	readonly given?: GivenHeader;
	/** The given schema, which chooses between value labels and codes. */
	readonly labelsFor?: DatasetSchema | undefined;
	/** Valid for the given schema. */
	readonly mapping?: Mapping | undefined;
	/** The unit in which a column of durations is read. The default is days. */
	readonly unitOf?: (column: string) => TimeUnit;
}

export type Notify = (notice: string) => void;

/** The whole table is held as text, and the baselines train on it in one thread. */
export const MAX_CELLS = 10_000_000;
/** A column with as many distinct cells holds no categories, so blanks around its cells are not worth a notice. */
const MAX_COMPARED_CELLS = 1000;
/** A duration in seconds, as in ISO 8601. The SDKs write those of a data frame like this. */
const SECONDS = /^-?PT\d+(?:\.\d+)?S$/;

/**
 * Reads all columns but row names, under the names that the mapping gives them.
 * @param maxCells the most cells that may be read
 * @throws AlthingError `data.*`, or `usage.invalid` past the limit
 */
export async function readTable(source: Source, maxCells: number, notify: Notify): Promise<FileTable> {
	const { path, sheet, stated, given, labelsFor, mapping = {}, unitOf = () => DEFAULT_TIME_UNIT } = source;
	const entries = entriesOf(mapping);
	const found = await undescribed(
		{
			path: resolve(path),
			sheet,
			stated,
			labelsFor: labelsFor && { schema: labelsFor, mapping: source.mapping },
			...(given && { given }),
		},
		UNDESCRIBED_READING,
	);
	const header = found.columns.map(({ name }) => normalText(name));
	const inFile = fileNamer(mapping);
	const named = [...(labelsFor ? columnsNamed(labelsFor) : []), ...entries.keys()].map(normalText);
	const renamed = new Map(named.map((name) => [sameName(header, inFile(name)), name]));
	const inSchema = (name: string) => renamed.get(normalText(name)) ?? normalText(name);

	for (const warning of found.warnings) notify(warning);
	const read = [...found.columns.entries()].filter(
		([, { name, isRowNames }]) => !isRowNames && !found.partial.includes(name),
	);
	for (const [, { warning }] of read) if (warning !== undefined) notify(warning);
	for (const name of found.partial) notify(`Column "${name}" is left out, because some files lack it.`);
	if (found.records * read.length > maxCells)
		throw new AlthingError(
			"usage.invalid",
			`The testnet takes at most ${MAX_CELLS.toLocaleString("en")} cells, and ${path} exceeds that. Use a sample of the records, or fewer columns.`,
		);

	const cells = read.map((): string[] => []);
	// In these, the schema and the file's format decide what a code matches (oneFormat.ts).
	const decoded = new Set(labelsFor && readableColumns(labelsFor).map(({ name }) => name));
	const isCode = read.map(([, { name }]) => statedCodeTest(name, decoded.has(inSchema(name)) ? {} : stated));
	const spellings = read.map(() => new Set<string>());
	const readCells = async (texts: SourceTexts) => {
		for await (const chunk of texts.chunks(read.map(([place]) => place)))
			for (const [at, column] of chunk.entries())
				for (const cell of column) {
					const text = normalText(cell);
					cells[at]!.push(isCode[at]!(text) ? "" : text);
					if (spellings[at]!.size < MAX_COMPARED_CELLS && text !== "") spellings[at]!.add(cell);
				}
	};
	await withTexts(found, UNDESCRIBED_READING, readCells, (name) => unitOf(inSchema(name)));

	for (const [at, [, { name }]] of read.entries()) {
		const merged = spellings[at]!.size < MAX_COMPARED_CELLS ? groupsOf([...spellings[at]!], normalText) : [];
		for (const notice of mergeNotices(name, merged)) notify(notice);
	}

	// A column whose name the mapping gives to another one is not read.
	const isShadowed = (name: string) => !renamed.has(name) && entries.has(name);
	const table = new Map(
		read.flatMap(([, { name }], at) =>
			isShadowed(normalText(name)) ? [] : [[inSchema(name), cells[at]!] as const],
		),
	);
	for (const name of listAbsentColumns(mapping)) table.set(name, Array(found.records).fill(""));
	const durations = new Set(durationsIn(found.columns).map(inSchema));
	for (const [name, own] of table) {
		if (!own.some(Boolean) || !own.every((cell) => cell === "" || SECONDS.test(cell))) continue;
		const unit = unitOf(name);
		table.set(
			name,
			own.map((cell) => cell && String(secondsIn(unit, Number(cell.replace(/[PTS]/g, ""))))),
		);
		durations.add(name);
	}
	return { table, durations };
}

export function rowCount(table: Table): number {
	return table.values().next().value?.length ?? 0;
}

export function rowsAt(table: Table, rows: readonly number[]): Table {
	return new Map([...table].map(([name, cells]) => [name, rows.map((row) => cells[row]!)]));
}

/** Returns the named columns of several tables, one table below the other. */
export function stacked(tables: readonly Table[], names: Iterable<string> = tables[0]!.keys()): Table {
	return new Map([...names].map((name) => [name, tables.flatMap((table) => table.get(name)!)]));
}

/** Writes a file that only its owner can read. Unlike a report's CSV, it changes no cell to suit spreadsheets. */
export function writeTable(path: string, table: Table): Promise<void> {
	const line = (cells: readonly string[]) =>
		`${cells.map((cell) => (/^[\w.+-]+$/.test(cell) ? cell : `"${cell.replaceAll('"', '""')}"`)).join(",")}\n`;
	const columns = [...table.values()];
	const lines = Array.from({ length: rowCount(table) }, (_, row) =>
		line(columns.map((cells) => cells[row]!)),
	);
	return writeFile(path, [line([...table.keys()]), ...lines].join(""), { mode: 0o600 });
}
