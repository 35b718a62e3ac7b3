/**
 * Full scans of a delimited text file that determine its encoding, its faults and the line number of each
 * record.
 */
import { type Encoding, EncodingSigns } from "../../../src/data/textEncoding.ts";
import { judgeSpans } from "./strayQuotes.ts";
import { inUtf8, type PackedText } from "./textBytes.ts";
import { malformed, swallowedRecords, twoEncodings, twoQuotings } from "./textFaults.ts";
import type { TextLayout } from "./textLayout.ts";
import { type ScannedLayout, TextScan, type TextStructure } from "./textScan.ts";

/** A text, with the encoding that the operator has declared. */
type StatedText = PackedText & { readonly stated?: Encoding | undefined };

export interface Quoting {
	/** The operator has declared the quotes ordinary characters. */
	readonly isLiteral: boolean;
	/** The writer quotes cells, and so leaves no quote unescaped. */
	readonly hasQuotedHeader: boolean;
	/** Infers the layout of a tab-separated text again, with its quoting known. */
	layoutWith(literalQuotes: boolean): TextLayout;
}

const QUOTED_CELL = /(?:^|\t) *"[^"\r\n]*(?:""[^"\r\n]*)*"[ \t]*?(?:\t|$)/m;

interface Scanned {
	readonly structure: TextStructure;
	readonly encoding: Encoding;
}

export interface CheckedText extends Scanned {
	/** Lines that open a quoted cell which may have swallowed records. */
	readonly doubtfulLines: readonly number[];
	/** Inferred with the quoting that the whole text has. */
	readonly layout: TextLayout;
}

/**
 * Checks the whole text. The TSV format has no quoting (IANA, text/tab-separated-values), although many
 * programs add it. If the quotes in such a file are inconsistent and every line is complete without them,
 * they are treated as ordinary characters. If that would change a cell that is quoted correctly, the operator must say
 * so, because one record's stray quote must not change how the others are read.
 * @param layout inferred from the first rows, which may not show the quoting
 * @throws AlthingError `data.malformed`, `data.past_limit`, `data.unreadable`
 */
export async function checkText(
	text: StatedText,
	guessed: Encoding,
	layout: TextLayout,
	quoting: Quoting,
): Promise<CheckedText> {
	const isTabbed = layout.separator === "\t" && !text.blankSeparated;
	const scanLiterally = async (): Promise<CheckedText> => {
		const literal = layout.literalQuotes ? layout : quoting.layoutWith(true);
		return { ...(await scan(text, guessed, literal)), doubtfulLines: [], layout: literal };
	};
	if (isTabbed && quoting.isLiteral) {
		const literal = await scanLiterally();
		if (literal.structure.faults.length === 0) return literal;
		throw malformed(text.path, literal.structure.faults, layout.header !== "none");
	}

	const linesAreRows = text.sheet !== undefined;
	const scanned = await scan(text, guessed, { ...layout, literalQuotes: undefined, linesAreRows });
	const { faults, spans } = scanned.structure;
	const isJudged = faults.length === 0;
	const { swallowing, doubtful } = await judgeSpans(text, scanned.encoding, layout, isJudged ? spans : []);
	const isSuspect = faults.length > 0 || swallowing !== undefined || doubtful.length > 0;
	if (isTabbed && !quoting.hasQuotedHeader && isSuspect) {
		const literal = await scanLiterally();
		if (literal.structure.faults.length === 0) {
			if (await hasQuotedCell(text, literal.encoding))
				throw twoQuotings(text.path, faults[0]?.lines[0] ?? spans[0]![0]);
			return literal;
		}
	}

	if (layout.literalQuotes) return checkText(text, guessed, quoting.layoutWith(false), quoting);
	if (faults.length > 0) throw malformed(text.path, faults, layout.header !== "none");
	if (swallowing !== undefined) throw swallowedRecords(text.path, swallowing);
	return { ...scanned, doubtfulLines: doubtful, layout };
}

/** Whether quotes enclose some cell of a tab-separated text, whose lines are within the limit. */
async function hasQuotedCell(text: PackedText, encoding: Encoding): Promise<boolean> {
	let rest = "";
	for await (const chunk of inUtf8(text, encoding)) {
		const lines = rest + chunk.toString("latin1");
		const end = Math.max(lines.lastIndexOf("\n"), lines.lastIndexOf("\r")) + 1;
		if (QUOTED_CELL.test(lines.slice(0, end))) return true;
		rest = lines.slice(end);
	}
	return QUOTED_CELL.test(rest);
}

/** Also determines the encoding, because the first non-ASCII character may come late in the file. */
async function scan(text: StatedText, guessed: Encoding, layout: ScannedLayout): Promise<Scanned> {
	const structure = new TextScan(layout);
	const signs = new EncodingSigns();
	const isWide = guessed.startsWith("utf-16");
	for await (const chunk of inUtf8(text, isWide ? guessed : "utf-8", true)) {
		structure.add(chunk);
		if (structure.isPastLimit) return { structure: structure.end(), encoding: guessed };
		if (!isWide) signs.add(chunk);
	}
	return { structure: structure.end(), encoding: isWide ? guessed : chosenEncoding(text, signs) };
}

/**
 * No bytes of one record or person may change how another's are read. So a text with signs of both encodings is refused,
 * and a stated encoding can only refuse a text, but never yield to it.
 */
function chosenEncoding({ path, sheet, stated }: StatedText, signs: EncodingSigns): Encoding {
	const isUtf8 = signs.end();
	if (sheet !== undefined || !signs.hasLetters) return isUtf8 ? "utf-8" : "windows-1252";
	if (isUtf8 === (stated !== undefined)) throw twoEncodings(path, isUtf8);
	return stated ?? "utf-8";
}

/**
 * Returns the line on which each of the given records begins. Stops reading after the last one.
 * @param records record numbers, starting at 1
 */
export async function linesOfRecords(
	path: string,
	format: Omit<PackedText, "path"> & ScannedLayout & { readonly encoding: Encoding },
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
