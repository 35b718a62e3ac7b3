/**
 * Infers the kind of each column of a file, for `althing data describe`. It never infers bounds or
 * categories: a schema is public, so those must come from public knowledge and not from the records.
 */
import { ANY_NUMBER, codeOf } from "../../../src/data/features/cellCodes.ts";
import { DATE_ORDERS, dateParts } from "../../../src/data/features/dateTexts.ts";
import type { FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { DECIMAL_MARKS, type DecimalMark } from "../../../src/data/features/numberTexts.ts";
import { normalText } from "../../../src/data/features/text.ts";
import { rowNamesWarning } from "../sources/engine/rowNames.ts";
import type { TableColumn } from "../sources/engine/table.ts";
import { textSql } from "../sources/engine/tableTexts.ts";
import { isFolder, listFolder } from "../sources/folders/listing.ts";
import type { FileAccess } from "../sources/remoteSettings.ts";
import { isPartitionColumn, partitionOf } from "../sources/tables/partitions.ts";
import { isIdentifierName } from "./identifiers.ts";
import { WORDS } from "./publicWords.ts";
import { isRepeatedId } from "./repeatedIds.ts";
import { type NamedFile, type OpenedTable, openUndescribed, visitFolder } from "./undescribed.ts";

export interface ColumnLook {
	readonly name: string;
	/** `names` means that almost all cells are distinct, as with names, keys and free text. */
	readonly kind: FeatureColumn["kind"] | "names";
	/** Whether some cells are empty. */
	readonly hasGaps: boolean;
	/** The words of a yes-no column, if they are not English. */
	readonly words?: { readonly yes: string; readonly no: string };
	/** Whether the numbers look continuous, so that a label would be regressed and not classified. */
	readonly isMeasured: boolean;
	/** Set if the column seems to identify persons who have several rows. Its kind is then `names`. */
	readonly isRepeatedId?: true;
}

export interface FileLook {
	/** The columns, excluding row names. */
	readonly columns: readonly ColumnLook[];
	readonly hasHeader: boolean;
	readonly warnings: readonly string[];
}

/** The number of leading records that are inspected. */
const SAMPLE_ROWS = 20_000;
/** The number of files of a folder that are inspected, and of their cells that are held in memory. */
const SAMPLE_FILES = 8;
const SAMPLE_CELLS = 2_000_000;
/** A numeric column with more distinct values is not treated as classes. */
const MAX_CLASSES = 20;
/** The minimum number of records needed to distinguish names from categories. */
const FEWEST_NAMED = 20;
const YES_NO: FeatureColumn = { name: "", kind: "yes-no" };

/**
 * Infers each column's kind from the first records of a file, or of several files of a folder.
 * @throws AlthingError as {@link visitFolder}
 */
export async function lookInto(
	file: NamedFile,
	decimal?: DecimalMark,
	access: FileAccess = {},
): Promise<FileLook> {
	if (await isFolder(file.path)) return lookIntoFolder(file, decimal, access);
	const opened = await openUndescribed(file);
	try {
		const looks: ColumnLook[] = [];
		for (const column of ownColumns(opened))
			looks.push(lookOf(column, await cellCounts(opened, column, SAMPLE_ROWS), decimal));
		return fileLookOf(opened, looks);
	} finally {
		opened.engine.close();
	}
}

/** Takes files from all over the folder, because partitions differ and persons recur across them. */
async function lookIntoFolder(
	folder: NamedFile,
	decimal: DecimalMark | undefined,
	access: FileAccess,
): Promise<FileLook> {
	const files = await listFolder(folder, access);
	const groups = Map.groupBy(files, (_, index) => Math.floor((index * SAMPLE_FILES) / files.length));
	const cells: Map<string, number>[] = [];
	const [first] = await visitFolder(folder, [...groups.values()], access, async (opened) => {
		const columns = ownColumns(opened);
		const rows = Math.ceil(Math.min(SAMPLE_ROWS, SAMPLE_CELLS / columns.length / groups.size));
		for (const [place, column] of columns.entries()) {
			cells[place] ??= new Map();
			for (const [text, count] of await cellCounts(opened, column, rows))
				cells[place].set(text, count + (cells[place].get(text) ?? 0));
		}
		return opened;
	});
	const partitions = files.flatMap(({ path }) => partitionOf(folder.path, path));
	const looks = ownColumns(first!).map((column, place) => {
		const inPaths = isPartitionColumn(column) ? partitions.filter(({ name }) => name === column.name) : [];
		return lookOf(
			column,
			new Map([...inPaths.map(({ value }) => [value, 1] as const), ...cells[place]!]),
			decimal,
		);
	});
	return fileLookOf(first!, looks);
}

function ownColumns({ table }: OpenedTable): TableColumn[] {
	return table.columns.filter(({ isRowNames }) => !isRowNames);
}

function fileLookOf({ table, format }: OpenedTable, columns: readonly ColumnLook[]): FileLook {
	const ofColumns = table.columns.flatMap(({ name, isRowNames, warning }) =>
		isRowNames ? rowNamesWarning(name) : (warning ?? []),
	);
	return {
		columns,
		hasHeader: format?.header !== "none",
		warnings: [...(table.warnings ?? []), ...ofColumns],
	};
}

/** Counts each distinct text in a column's first `rows` records. The order depends on the records. */
export async function cellCounts(
	{ table, engine }: OpenedTable,
	column: TableColumn,
	rows: number,
): Promise<Map<string, number>> {
	const cells = `SELECT ${textSql(column)} AS cell FROM ${table.from} LIMIT ${rows}`;
	const counted = `SELECT cell, count(*) FROM (${cells}) GROUP BY cell`;
	const found = await engine.connection.runAndReadAll(counted).catch((error: unknown) => {
		throw table.explain(error);
	});
	return new Map(found.getRows().map(([cell, count]) => [String(cell), Number(count)]));
}

/**
 * Infers a column's kind. It is numeric or a date if one format parses all cells. Registration later decides
 * which format.
 * @param cells the count of each distinct cell
 */
export function lookOf(
	{ name, type }: Pick<TableColumn, "name" | "type">,
	cells: ReadonlyMap<string, number>,
	decimal?: DecimalMark,
): ColumnLook {
	const answer = codeOf(YES_NO);
	const present = [...cells].filter(([text]) => !Number.isNaN(answer(text)));
	const texts = present.map(([text]) => text);
	const records = present.reduce((sum, [, count]) => sum + count, 0);
	const readsAll = (code: (text: string) => number) => texts.every((text) => Number.isFinite(code(text)));
	const look = { name, hasGaps: present.length < cells.size, isMeasured: false };
	if (texts.length === 0) return { ...look, kind: "category" };
	if (isRepeatedId(name, cells)) return { ...look, kind: "names", isRepeatedId: true };
	// All cells are distinct, and the name suggests an identifier.
	const isKey =
		texts.length === records &&
		records >= FEWEST_NAMED &&
		(isIdentifierName(name) || /(?:^|[^a-z])(?:id|key|nr|no|number)$/i.test(name));
	if (isKey) return { ...look, kind: "names" };
	if (type === "BOOLEAN" || (texts.length <= 2 && readsAll(answer))) return { ...look, kind: "yes-no" };
	const words = wordsIn(texts);
	if (words !== undefined) return { ...look, kind: "yes-no", words };
	const marks = decimal === undefined ? DECIMAL_MARKS : [decimal];
	const value = marks.map((mark) => codeOf(ANY_NUMBER, { decimal: mark })).find(readsAll);
	if (value !== undefined) {
		const isMeasured = texts.length > MAX_CLASSES || texts.some((text) => !Number.isInteger(value(text)));
		return { ...look, kind: "number", isMeasured };
	}
	if (DATE_ORDERS.some((order) => texts.every((text) => dateParts(normalText(text), order))))
		return { ...look, kind: "date" };
	const isNames = records >= FEWEST_NAMED && texts.length > records / 2;
	return isNames ? { ...look, kind: "names" } : { ...look, kind: "category" };
}

/** Returns the column's yes and no words as spelled in the file, if they form a known pair. */
function wordsIn(texts: readonly string[]): ColumnLook["words"] {
	const found = texts.map(normalText);
	const lower = found.map((text) => text.toLowerCase());
	const pair = WORDS.find((words) => lower.length === 2 && words.every((word) => lower.includes(word)));
	if (pair === undefined) return undefined;
	const [yes, no] = pair.map((word) => found[lower.indexOf(word)]!) as [string, string];
	return { yes, no };
}
