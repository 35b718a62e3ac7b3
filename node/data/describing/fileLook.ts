/**
 * Infers the kind of each column of a file, for `althing data describe`. It never infers bounds or
 * categories: a schema is public, so those must come from public knowledge and not from the records.
 */
import { AlthingError } from "../../../crypto/error.ts";
import { ANY_NUMBER, codeOf } from "../../../src/data/features/cellCodes.ts";
import { DATE_ORDERS, dateParts } from "../../../src/data/features/dateTexts.ts";
import type { FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { DECIMAL_MARKS, type DecimalMark } from "../../../src/data/features/numberTexts.ts";
import { normalText } from "../../../src/data/features/text.ts";
import type { TextFormat } from "../files/textFormat.ts";
import type { LockedEngine } from "../sources/engine/lockedEngine.ts";
import { rowNamesWarning } from "../sources/engine/rowNames.ts";
import type { Table, TableColumn } from "../sources/engine/table.ts";
import { textSql } from "../sources/engine/tableTexts.ts";
import { openTable } from "../sources/fileSource.ts";
import { type FileLocation, recognized, type UnreadFile } from "../sources/location.ts";
import { isIdentifierName } from "./identifiers.ts";
import { WORDS } from "./publicWords.ts";
import { isRepeatedId } from "./repeatedIds.ts";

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

export type NamedFile = Pick<UnreadFile, "path" | "sheet">;

export interface FileLook {
	/** The columns, excluding row names. */
	readonly columns: readonly ColumnLook[];
	readonly hasHeader: boolean;
	readonly warnings: readonly string[];
}

/** The number of leading records that are inspected. */
const SAMPLE_ROWS = 20_000;
/** A numeric column with more distinct values is not treated as classes. */
const MAX_CLASSES = 20;
/** The minimum number of records needed to distinguish names from categories. */
const FEWEST_NAMED = 20;
const LIMITS = { threads: 1, memoryMiB: 256 };
const YES_NO: FeatureColumn = { name: "", kind: "yes-no" };

/**
 * Opens a file that has no schema yet. The caller must close the engine.
 * @throws AlthingError `data.*` if the file cannot be read, `data.no_columns` for images
 */
export async function openUndescribed(
	{ path, sheet }: NamedFile,
	limits = LIMITS,
): Promise<{
	readonly table: Table;
	readonly engine: LockedEngine;
	readonly kind: FileLocation["kind"];
	readonly format: TextFormat | undefined;
}> {
	const location = await recognized({ path, sheet });
	const { kind, format } = location;
	if (kind === "idx")
		throw new AlthingError(
			"data.no_columns",
			`${path} holds images, which have no column names. Give the number of pixels in the schema instead: features: { count: 784, bounds: [0, 255], scale: unit }.`,
			{ path },
		);
	return { ...(await openTable(location, { limits })), kind, format };
}

/**
 * Infers each column's kind from the first records.
 * @throws AlthingError as {@link openUndescribed}
 */
export async function lookInto(file: NamedFile, decimal?: DecimalMark): Promise<FileLook> {
	const opened = await openUndescribed(file);
	try {
		const looks: ColumnLook[] = [];
		const { columns, warnings = [] } = opened.table;
		for (const column of columns.filter(({ isRowNames }) => !isRowNames))
			looks.push(lookOf(column, await cellCounts(opened, column, SAMPLE_ROWS), decimal));
		const ofColumns = columns.flatMap(({ name, isRowNames, warning }) =>
			isRowNames ? rowNamesWarning(name) : (warning ?? []),
		);
		return {
			columns: looks,
			hasHeader: opened.format?.header !== "none",
			warnings: [...warnings, ...ofColumns],
		};
	} finally {
		opened.engine.close();
	}
}

/** Counts each distinct text in a column's first `rows` records. The order depends on the records. */
export async function cellCounts(
	{ table, engine }: Awaited<ReturnType<typeof openUndescribed>>,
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
