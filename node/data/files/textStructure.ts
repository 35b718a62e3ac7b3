/** Full scans of a delimited text file that determine its faults and the line number of each record. */
import type { Encoding } from "#src/data/encodingNames.ts";
import { scannedBytes } from "./encodingChoice.ts";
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
	/** The writer quotes cells, and so leaves no quote unescaped. */
	readonly hasQuotedHeader: boolean;
	/** Infers the layout of a tab-separated text again, with its quoting known. */
	layoutWith(literalQuotes: boolean): TextLayout;
}

export interface CheckedText {
	readonly structure: TextStructure;
	/** Lines that open a quoted cell which may have swallowed records. */
	readonly doubtfulLines: readonly number[];
	/** Inferred with the quoting that the whole text has. */
	readonly layout: TextLayout;
}

/**
 * Checks the whole text. The TSV format has no quoting (IANA, text/tab-separated-values), although many
 * programs add it. Quotes are ordinary characters only if the operator says so. Otherwise, one record's stray quote
 * would change how the quoted cells of all others are read.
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
	if (isTabbed && !quoting.hasQuotedHeader && isSuspect) {
		const literal = await scanLiterally();
		if (literal.structure.faults.length === 0)
			throw twoQuotings(text.path, faults[0]?.lines[0] ?? (swallowing ?? doubtful)[0]!);
	}

	if (layout.literalQuotes) return checkText(text, quoting.layoutWith(false), quoting);
	if (faults.length > 0) throw malformed(text.path, faults, layout.header !== "none");
	if (swallowing !== undefined) throw swallowedRecords(text.path, swallowing);
	return { structure, doubtfulLines: doubtful, layout };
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
