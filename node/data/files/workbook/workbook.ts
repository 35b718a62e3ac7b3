/**
 * Reads the workbook-level parts of an Excel file: sheet names, shared strings and number formats (ECMA-376,
 * part 1, 18).
 */
import { posix } from "node:path";
import type { TableDefinition } from "#src/data/sheetTotals.ts";
import { BINARY_WORKBOOK, wrongFormat, ZIP_ARCHIVE } from "../otherFormats.ts";
import { Archive, damaged } from "./archive.ts";
import { type NumberWriter, numberWriterOf } from "./numberFormats.ts";

const WORKBOOK = "xl/workbook.xml";

export interface Workbook {
	readonly archive: Archive;
	/** The part of each worksheet, by name, in the order of the tabs. */
	readonly sheets: ReadonlyMap<string, string>;
	readonly strings: readonly string[];
	/** The number formatter for each style index. */
	readonly numberWriters: readonly NumberWriter[];
	/** Whether the program that wrote the workbook left its formulas for Excel to calculate. */
	readonly isUncalculated: boolean;
}

/**
 * Opens a workbook. The caller must close its archive.
 * @throws AlthingError `data.wrong_format` for any other ZIP archive, `data.unreadable`, `data.past_limit`
 */
export async function openWorkbook(path: string): Promise<Workbook> {
	const archive = await Archive.open(path);
	try {
		if (!archive.has(WORKBOOK))
			throw wrongFormat(path, archive.has("xl/workbook.bin") ? BINARY_WORKBOOK : ZIP_ARCHIVE);
		const parts = await relatedParts(archive, WORKBOOK);
		const partOf = (type: string) => [...parts.values()].find((one) => one.type === type)?.part;
		const { is1904, ...settings } = await settingsOf(archive, parts);
		const strings = await sharedStrings(archive, partOf("sharedStrings"));
		const numberWriters = await stylesOf(archive, partOf("styles"), is1904);
		return { archive, ...settings, strings, numberWriters };
	} catch (error) {
		archive.close();
		throw error;
	}
}

type RelatedParts = Map<string, { readonly type: string; readonly part: string }>;

async function relatedParts(archive: Archive, owner: string): Promise<RelatedParts> {
	const parts: RelatedParts = new Map();
	const { dir, base } = posix.parse(owner);
	const list = posix.join(dir, "_rels", `${base}.rels`);
	if (owner !== WORKBOOK && !archive.has(list)) return parts;
	await archive.read(list, {
		open(name, { Id = "", Type = "", Target = "" }) {
			if (name === "Relationship")
				parts.set(Id, { type: posix.basename(Type), part: posix.resolve("/", dir, Target).slice(1) });
		},
	});
	return parts;
}

/** Returns the attributes of each table of a worksheet. */
export async function tablesOf(archive: Archive, sheetPart: string): Promise<TableDefinition[]> {
	const tables: TableDefinition[] = [];
	for (const { type, part } of (await relatedParts(archive, sheetPart)).values())
		if (type === "table" && archive.has(part))
			await archive.read(part, { open: (name, attributes) => name === "table" && tables.push(attributes) });
	return tables;
}

async function settingsOf(archive: Archive, parts: RelatedParts) {
	const settings = { sheets: new Map<string, string>(), is1904: false, isUncalculated: false };
	const isTrue = (value: string | undefined) => value === "1" || value === "true";
	await archive.read(WORKBOOK, {
		open(name, attributes) {
			if (name === "workbookPr") settings.is1904 ||= isTrue(attributes.date1904);
			if (name === "calcPr") settings.isUncalculated = isTrue(attributes.fullCalcOnLoad);
			if (name !== "sheet") return;
			const id = Object.entries(attributes).find(([key]) => key.endsWith(":id"))?.[1];
			const related = parts.get(id ?? "");
			if (related === undefined) throw damaged(archive.path);
			if (related.type === "worksheet") settings.sheets.set(attributes.name ?? "", related.part);
		},
	});
	return settings;
}

/** Collects a string from its runs, without the phonetic guides of Japanese text. */
export class RichText {
	#text = "";
	#isInText = false;
	#isInGuide = false;

	open(name: string): void {
		if (name === "t") this.#isInText = true;
		else if (name === "rPh") this.#isInGuide = true;
	}

	text(text: string): void {
		if (this.#isInText && !this.#isInGuide) this.#text += text;
	}

	close(name: string): void {
		if (name === "t") this.#isInText = false;
		else if (name === "rPh") this.#isInGuide = false;
	}

	/** Returns the string and starts the next one. */
	take(): string {
		const text = unescaped(this.#text);
		this.#text = "";
		return text;
	}
}

/** Excel writes characters that XML cannot hold as `_x000D_`. */
export function unescaped(text: string): string {
	return text.replace(/_x([0-9A-Fa-f]{4})_/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
}

async function sharedStrings(archive: Archive, part: string | undefined): Promise<string[]> {
	const strings: string[] = [];
	const string = new RichText();
	if (part !== undefined && archive.has(part))
		await archive.read(part, {
			open: (name) => string.open(name),
			text: (text) => string.text(text),
			close: (name) => (name === "si" ? strings.push(string.take()) : string.close(name)),
		});
	return strings;
}

async function stylesOf(
	archive: Archive,
	part: string | undefined,
	is1904: boolean,
): Promise<NumberWriter[]> {
	const patterns = new Map<number, string>();
	const formats: number[] = [];
	// Conditional formats and named styles have elements of the same names.
	let list = "";
	if (part !== undefined)
		await archive.read(part, {
			open(name, { numFmtId = "0", formatCode = "" }) {
				if (name === "numFmts" || name === "cellXfs") list = name;
				else if (name === "numFmt" && list === "numFmts") patterns.set(Number(numFmtId), formatCode);
				else if (name === "xf" && list === "cellXfs") formats.push(Number(numFmtId));
			},
			close(name) {
				if (name === list) list = "";
			},
		});
	return (formats.length === 0 ? [0] : formats).map((id) => numberWriterOf(id, patterns.get(id), is1904));
}
