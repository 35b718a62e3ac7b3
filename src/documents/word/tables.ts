/** Word tables as journals print them: ruled above, under the header and below, with the header on every page. */
import { Paragraph, Table, TableBorders, TableCell, TableRow } from "docx";
import { sumOf } from "../../statistics/sumOf.ts";
import type { ResultsTable, Text } from "../blocks.ts";
import { columnWidths } from "../columnWidths.ts";
import { TABLE_HALF_POINTS, TEXT_WIDTH_TWIPS, textRuns } from "./styles.ts";

interface Content {
	/** Whether a note follows, which stays on the page of the last row. */
	readonly hasNote?: boolean;
	/** Relative. */
	readonly widths: readonly number[];
	/** Without titles, the first cell of each row is a label. */
	readonly titles?: readonly string[];
	readonly rows: readonly (readonly Text[])[];
	readonly indented?: readonly number[] | undefined;
	readonly halfPoints?: number;
}

/** The size is in eighths of a point. */
const RULE = { style: "single", size: 8, color: "000000" } as const;
const MAX_UNBROKEN_ROWS = 20;
/** Word cuts off a row that may not break and is taller than a page. */
const MAX_UNBROKEN_CHARACTERS = 600;
/** The width of Arial's digits, relative to the estimate of {@link columnWidths}. */
const DIGIT_WIDTH = 0.9;

/** A wide table gets smaller type, so that no number breaks. */
export function resultsTable(table: ResultsTable, hasNote: boolean): Table {
	const widths = columnWidths(table);
	const halfPoints = Math.floor(TEXT_WIDTH_TWIPS / 10 / (DIGIT_WIDTH * sumOf(widths)));
	return wordTable({ ...table, widths, titles: table.columns, halfPoints, hasNote });
}

export function wordTable({
	widths,
	titles,
	rows,
	indented,
	halfPoints = TABLE_HALF_POINTS,
	hasNote = false,
}: Content): Table {
	const twips = widths.map((width) => Math.floor((TEXT_WIDTH_TWIPS * width) / sumOf(widths)));
	const type = halfPoints < TABLE_HALF_POINTS ? { size: halfPoints } : {};
	const cell = (text: Text, column: number, style: string, keepNext: boolean) => ({
		width: { size: twips[column]!, type: "dxa" as const },
		children: [new Paragraph({ style, keepNext, children: textRuns(text, type) })],
	});

	const head = titles?.map(
		(title, column) =>
			new TableCell({
				...cell(title, column, "TableHeading", true),
				verticalAlign: "bottom",
				borders: { top: RULE, bottom: { ...RULE, size: 4 } },
			}),
	);

	const levels = new Set(indented);
	const isUnbroken = titles !== undefined && rows.length <= MAX_UNBROKEN_ROWS;
	const body = rows.map((row, at) => {
		const first = titles === undefined ? "TableHeading" : levels.has(at) ? "TableLevel" : "TableText";
		// A short table stays on one page, and a variable with its first level.
		const staysWithRow = isUnbroken || (!levels.has(at) && levels.has(at + 1));
		const keepNext = at < rows.length - 1 ? staysWithRow : hasNote;
		const cells = twips.map((_, column) =>
			cell(row[column] ?? "", column, column === 0 ? first : "TableText", keepNext),
		);
		return new TableRow({
			cantSplit: JSON.stringify(row).length <= MAX_UNBROKEN_CHARACTERS,
			children: cells.map((options) => new TableCell(options)),
		});
	});

	return new Table({
		rows: head ? [new TableRow({ tableHeader: true, cantSplit: true, children: head }), ...body] : body,
		width: { size: sumOf(twips), type: "dxa" },
		columnWidths: twips,
		layout: "fixed",
		margins: { left: 60, right: 60 },
		borders: { ...TableBorders.NONE, top: RULE, bottom: RULE },
	});
}
