/** Full scans of a delimited text file that determine its faults and the line number of each record. */
import type { Encoding } from "#src/data/encodingNames.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { scannedBytes } from "./encodingChoice.ts";
import { hasValidCell, typedColumn } from "./schemaFit.ts";
import { judgeSpans } from "./strayQuotes.ts";
import { inUtf8, type PackedText } from "./textBytes.ts";
import { malformed, swallowedRecords, twoQuotings } from "./textFaults.ts";
import type { TextLayout } from "./textLayout.ts";
import { type ScannedLayout, TextScan, type TextStructure } from "./textScan.ts";

type EncodedText = PackedText & { readonly encoding: Encoding };
type StoredText = Omit<EncodedText, "path"> & ScannedLayout;

export interface Quoting {
	/** The operator has declared the quotes ordinary characters. */
	readonly isLiteral: boolean;
	/** They were in the dataset's earlier files. */
	readonly wasLiteral: boolean;
	readonly description: DatasetSchema | undefined;
	/** The writer quotes cells, and so leaves no quote unescaped. */
	readonly hasQuotedHeader: boolean;
	/** Infers the layout of a tab-separated text again, with its quoting known. */
	layoutWith(literalQuotes: boolean): TextLayout;
}

const QUOTED_CELL = /^"[^"]*(?:""[^"]*)*"$/;
/** Fewer may all be quotations, even if their column has nothing else. */
const MIN_QUOTED_CELLS = 3;

export interface CheckedText {
	readonly structure: TextStructure;
	/** Lines that open a quoted cell which may have swallowed records. */
	readonly doubtfulLines: readonly number[];
	/** Inferred with the quoting that the whole text has. */
	readonly layout: TextLayout;
}

/**
 * Checks the whole text. The TSV format has no quoting (IANA, text/tab-separated-values), although many
 * programs add it. If the quotes in such a file are inconsistent and every line is complete without them,
 * they are treated as ordinary characters. If that would leave quotes around values, the operator must say so.
 * @param layout inferred from the first rows, which may not show the quoting
 * @throws AlthingError `data.malformed`, `data.past_limit`, `data.unreadable`
 */
export async function checkText(
	text: EncodedText,
	layout: TextLayout,
	quoting: Quoting,
): Promise<CheckedText> {
	const isTabbed = layout.separator === "\t" && !text.blankSeparated;
	const scanLiterally = async (): Promise<CheckedText> => {
		const literal = layout.literalQuotes ? layout : quoting.layoutWith(true);
		return { structure: await scan(text, literal), doubtfulLines: [], layout: literal };
	};
	if (isTabbed && quoting.isLiteral) {
		const literal = await scanLiterally();
		if (literal.structure.faults.length === 0) return literal;
		throw malformed(text.path, literal.structure.faults, layout.header !== "none");
	}

	const linesAreRows = text.sheet !== undefined;
	const structure = await scan(text, { ...layout, literalQuotes: undefined, linesAreRows });
	const { faults, spans } = structure;
	const isJudged = faults.length === 0;
	const { swallowing, doubtful } = await judgeSpans(text, text.encoding, layout, isJudged ? spans : []);
	const isSuspect = faults.length > 0 || swallowing !== undefined || doubtful.length > 0;
	if (isTabbed && !quoting.hasQuotedHeader && (isSuspect || (quoting.wasLiteral && spans.length === 0))) {
		const literal = await scanLiterally();
		if (literal.structure.faults.length === 0) {
			if (!quotesValues(literal.layout, quoting.description)) return literal;
			if (isSuspect) throw twoQuotings(text.path, faults[0]?.lines[0] ?? spans[0]![0]);
		}
	}

	if (layout.literalQuotes) return checkText(text, quoting.layoutWith(false), quoting);
	if (faults.length > 0) throw malformed(text.path, faults, layout.header !== "none");
	if (swallowing !== undefined) throw swallowedRecords(text.path, swallowing);
	return { structure, doubtfulLines: doubtful, layout };
}

/**
 * Whether the text's writer quotes cells, so that ordinary quotes would spoil values. A quotation in a note is no sign
 * of that, and the quotes of a column that the schema ignores do no harm.
 * Takes the layout in which quotes are ordinary characters.
 */
function quotesValues({ names, records }: TextLayout, description: DatasetSchema | undefined): boolean {
	const ignored = new Set(description?.ignore?.map(caseless));
	return names.some((name, place) => {
		if (ignored.has(caseless(name))) return false;
		const cells = records.map((row) => row[place]?.trim() ?? "").filter((cell) => cell !== "");
		const contents = cells.filter((cell) => QUOTED_CELL.test(cell)).map((cell) => cell.slice(1, -1));
		if (contents.length === 0) return false;

		const column = typedColumn(description, name);
		const isCustom = contents.length >= MIN_QUOTED_CELLS && 2 * contents.length > cells.length;
		const hasEscapes = contents.some((content) => content.includes('""'));
		return isCustom || hasEscapes || (column !== undefined && hasValidCell(column, contents));
	});
}

async function scan(text: EncodedText, layout: ScannedLayout): Promise<TextStructure> {
	const structure = new TextScan(layout);
	for await (const chunk of scannedBytes(text, text.encoding)) {
		structure.add(chunk);
		if (structure.isPastLimit) break;
	}
	return structure.end();
}

/**
 * Returns the line on which each of the given records begins. Stops reading after the last one.
 * @param records record numbers, starting at 1
 */
export async function linesOfRecords(
	path: string,
	format: StoredText,
	records: readonly number[],
): Promise<number[]> {
	const wanted = new Set(records);
	const lines = new Map<number, number>();
	const structure = new TextScan(format, (record, line) => {
		if (wanted.has(record)) lines.set(record, line);
	});
	for await (const chunk of inUtf8({ ...format, path }, format.encoding)) {
		structure.add(chunk);
		if (lines.size === wanted.size) break;
	}
	structure.end();
	return records.map((record) => lines.get(record) ?? record);
}

/** Returns the rows without any value that lie above a record, counted from 1 below the header. */
export async function findEmptyRows(path: string, format: StoredText): Promise<Set<number>> {
	const above = format.headerRow + (format.header === "none" ? 0 : 1);
	const empty = new Set<number>();
	const structure = new TextScan({ ...format, linesAreRows: true }, (record, line) => {
		for (let row = record + empty.size; row < line - above; row++) empty.add(row);
	});
	for await (const chunk of inUtf8({ ...format, path }, format.encoding)) structure.add(chunk);
	structure.end();
	return empty;
}
