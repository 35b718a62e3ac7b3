/**
 * Full scans of a delimited text file that determine its encoding, its faults and the line number of each
 * record.
 */
import { isAscii, isUtf8 } from "node:buffer";
import { type Encoding, withoutCutLetter } from "../../../src/data/textEncoding.ts";
import { judgeSpans } from "./strayQuotes.ts";
import { inUtf8, type PackedText } from "./textBytes.ts";
import { malformed, swallowedRecords, twoEncodings } from "./textFaults.ts";
import type { TextLayout } from "./textLayout.ts";
import { type ScannedLayout, TextScan, type TextStructure } from "./textScan.ts";

interface Scanned {
	readonly structure: TextStructure;
	readonly encoding: Encoding;
}

export interface CheckedText extends Scanned {
	/** Lines that open a quoted cell which may have swallowed records. */
	readonly doubtfulLines: readonly number[];
	readonly literalQuotes?: true;
}

/**
 * Checks the whole text. The TSV format has no quoting (IANA, text/tab-separated-values), although many
 * programs add it. If the quotes in such a file are inconsistent and every line is complete without them,
 * they are treated as ordinary characters.
 * @param hasQuotedCells whether the writer quotes cells, and so leaves no quote unescaped
 * @throws AlthingError `data.malformed`, `data.past_limit`, `data.unreadable`
 */
export async function checkText(
	text: PackedText,
	guessed: Encoding,
	layout: TextLayout,
	hasQuotedCells: boolean,
): Promise<CheckedText> {
	const scanned = await scan(text, guessed, { ...layout, linesAreRows: text.sheet !== undefined });
	const { faults, spans } = scanned.structure;
	const isJudged = faults.length === 0;
	const { swallowing, doubtful } = await judgeSpans(text, scanned.encoding, layout, isJudged ? spans : []);
	const mayBeLiteral = layout.separator === "\t" && !text.blankSeparated && !hasQuotedCells;
	if (mayBeLiteral && (faults.length > 0 || swallowing !== undefined || doubtful.length > 0)) {
		const literal = await scan(text, guessed, { ...layout, literalQuotes: true });
		if (literal.structure.faults.length === 0) return { ...literal, doubtfulLines: [], literalQuotes: true };
	}
	if (faults.length > 0) throw malformed(text.path, faults, layout.header !== "none");
	if (swallowing !== undefined) throw swallowedRecords(text.path, swallowing);
	return { ...scanned, doubtfulLines: doubtful };
}

/** Also determines the encoding, because the first non-ASCII character may come late in the file. */
async function scan(text: PackedText, guessed: Encoding, layout: ScannedLayout): Promise<Scanned> {
	const structure = new TextScan(layout);
	let encoding: Encoding = guessed.startsWith("utf-16") ? guessed : "utf-8";
	let hasLetters = false;
	let cut: Buffer = Buffer.alloc(0);
	for await (const chunk of inUtf8(text, encoding)) {
		structure.add(chunk);
		if (structure.isPastLimit) break;
		if (encoding !== "utf-8") continue;
		const whole = cut.length === 0 ? chunk : Buffer.concat([cut, chunk]);
		const checked = withoutCutLetter(whole);
		cut = whole.subarray(checked.length);
		if (isAscii(checked)) continue;
		if (isUtf8(checked)) hasLetters = true;
		// Valid multibyte UTF-8 is implausible in another encoding, so the file mixes two.
		else if (hasLetters || /[^\0-\x7f\ufffd]/.test(checked.toString())) throw twoEncodings(text.path);
		else encoding = "windows-1252";
	}
	if (cut.length > 0 && !isUtf8(cut)) encoding = "windows-1252";
	return { structure: structure.end(), encoding };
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
