/**
 * Partitions the user's own records among the organizations, non-IID by label. Each share keeps the original
 * file's name, header, separator and encoding, so the user's script reads it unchanged.
 */
import { mkdir, readdir, readFile, stat, symlink, writeFile } from "node:fs/promises";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { AlthingError } from "../../crypto/error.ts";
import type { ColumnLook } from "../../node/data/describing/columnLook.ts";
import { lookInto } from "../../node/data/describing/fileLook.ts";
import { likelyLabel } from "../../node/data/describing/proposal.ts";
import { rowsOf } from "../../node/data/files/separator.ts";
import { type TextFormat, textFormat } from "../../node/data/files/textFormat.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { dealtByLabel, type RecordFile, valueCounts } from "../dataSlices.ts";

type Label = DatasetSchema["label"];

/** For records without classes, such as texts for a language model. */
const UNLABELLED: Label = { kind: "none" };

export interface OwnRecords {
	readonly label: Label;
	readonly files: readonly RecordFile[];
}

interface Wanted {
	/** The folder with the user's code. Paths inside it, such as `data/patients.csv`, are preserved. */
	readonly folder: string;
	/** The label column. By default, it is guessed. */
	readonly column?: string | undefined;
}

/**
 * Partitions the user's records among the organizations.
 * @param path a delimited text file, or a folder with one file per record and optionally one subfolder per
 *   class
 * @throws AlthingError `data.*` if the file is not a text table, or `usage.invalid`
 */
export async function dealOwnRecords(path: string, sites: number, wanted: Wanted): Promise<OwnRecords> {
	return (await stat(path)).isDirectory()
		? await dealFolder(path, sites, wanted)
		: await dealTable(path, sites, wanted);
}

async function dealFolder(path: string, sites: number, { folder }: Wanted): Promise<OwnRecords> {
	const entries = await readdir(path, { withFileTypes: true, recursive: true });
	const files = entries
		.filter((entry) => entry.isFile() && !entry.name.startsWith("."))
		.map((entry) => relative(path, join(entry.parentPath, entry.name)))
		.sort();
	const classOf = (file: string) => (dirname(file) === "." ? "" : file.slice(0, file.indexOf(sep)));
	const classes = [...new Set(files.map(classOf))];
	const isClassed = classes.length > 1 && !classes.includes("");
	const parts = dealtByLabel(isClassed ? files.map(classOf) : files.map(() => ""), sites);
	return {
		label: isClassed ? { kind: "class", column: "folder", classes } : UNLABELLED,
		files: parts.map((part) => {
			const own = Array.from(part, (place) => files[place]!);
			return {
				name: placeOf(path, folder),
				rows: own.length,
				summary: isClassed ? valueCounts(own.map(classOf)) : `${own.length} files`,
				write: async (home) => {
					// Create every class's folder, even if it stays empty, because the folders determine the class
					// numbers.
					for (const name of new Set(files.map(dirname))) await mkdir(join(home, name), { recursive: true });
					for (const file of own) await symlink(resolve(path, file), join(home, file));
				},
			};
		}),
	};
}

async function dealTable(path: string, sites: number, { folder, column }: Wanted): Promise<OwnRecords> {
	const { columns: looks } = await lookInto({ path });
	const look = column === undefined ? likelyLabel(looks) : looks.find(({ name }) => name === column);
	if (look === undefined)
		throw new AlthingError(
			"usage.invalid",
			`${path} has no column "${column}". It has: ${looks.map(({ name }) => name).join(", ")}.`,
		);
	const packed = await readFile(path);
	// The magic number of gzip.
	const isPacked = packed[0] === 0x1f && packed[1] === 0x8b;
	const format = await textFormat({ path, gzip: isPacked });
	if (format.header === "none" || format.blankSeparated || format.literalQuotes)
		throw new AlthingError(
			"usage.invalid",
			`The testnet can split only CSV files with a header. Save ${path} in that format.`,
		);
	const rows = rawRows(textOf(isPacked ? await promisify(gunzip)(packed) : packed, format), format);
	const header = rows.slice(0, format.headerRow + 1).join("");
	const records = rows.slice(format.headerRow + 1).filter((row) => row.trim() !== "");
	const place = format.columns.indexOf(look.name);
	const cells = records.map((row) => decoded(rowsOf(row, format.separator, true)[0]?.[place] ?? "", format));
	const label = labelOf(look, cells, format);
	const isClass = label.kind === "class";
	const parts = dealtByLabel(isClass ? cells : cells.map(() => ""), sites);
	return {
		label,
		files: parts.map((part) => ({
			name: placeOf(path, folder),
			rows: part.length,
			summary: isClass ? valueCounts(Array.from(part, (row) => cells[row]!)) : `${part.length} records`,
			write: async (path) => {
				const text = [header, ...Array.from(part, (row) => ended(records[row]!))].join("");
				const bytes = bytesOf(text, format);
				await writeFile(path, isPacked ? await promisify(gzip)(bytes) : bytes, { mode: 0o600 });
			},
		})),
	};
}

/**
 * Returns the records' path within an organization's folder, which mirrors their path relative to the code.
 */
function placeOf(path: string, folder: string): string {
	const below = relative(folder, path);
	return below === "" || below.startsWith("..") || isAbsolute(below) ? basename(path) : below;
}

function labelOf(
	{ name, kind, isMeasured }: ColumnLook,
	cells: readonly string[],
	format: TextFormat,
): Label {
	if (isMeasured) {
		const numbers = cells
			.map((cell) => Number(format.decimal === "," ? cell.replace(",", ".") : cell))
			.filter(Number.isFinite);
		const least = numbers.reduce((one, other) => Math.min(one, other), 0);
		const most = numbers.reduce((one, other) => Math.max(one, other), least + 1);
		return { kind: "number", column: name, bounds: [least, most] };
	}
	const classes = [...new Set(cells)].sort((one, other) => one.localeCompare(other, "en", { numeric: true }));
	if (kind !== "names" && classes.length > 1) return { kind: "class", column: name, classes };
	return UNLABELLED;
}

/** Decodes as Latin-1, except for UTF-16, so that the text encodes back to the same bytes. */
function textOf(bytes: Buffer, { encoding }: TextFormat): string {
	if (encoding === "utf-16be") return Buffer.from(bytes).swap16().toString("utf16le");
	return bytes.toString(encoding === "utf-16le" ? "utf16le" : "latin1");
}

function bytesOf(text: string, { encoding }: TextFormat): Buffer {
	if (encoding === "utf-16be") return Buffer.from(text, "utf16le").swap16();
	return Buffer.from(text, encoding === "utf-16le" ? "utf16le" : "latin1");
}

function decoded(cell: string, { encoding }: TextFormat): string {
	const text = encoding.startsWith("utf-16")
		? cell
		: new TextDecoder(encoding).decode(Buffer.from(cell, "latin1"));
	return text.trim();
}

/** Splits text into rows and keeps their line endings. Quoted cells may contain line breaks. */
function rawRows(text: string, { separator }: TextFormat): string[] {
	const rows: string[] = [];
	let start = 0;
	let isQuoted = false;
	let atCellStart = true;
	for (let at = 0; at < text.length; at++) {
		const letter = text[at]!;
		if (letter === '"') {
			if (isQuoted && text[at + 1] === '"') at++;
			else isQuoted = isQuoted ? false : atCellStart;
		}
		if (isQuoted) continue;
		const isEnd = letter === "\n" || (letter === "\r" && text[at + 1] !== "\n");
		atCellStart = isEnd || letter === separator || (atCellStart && letter === " ");
		if (!isEnd) continue;
		rows.push(text.slice(start, at + 1));
		start = at + 1;
	}
	if (start < text.length) rows.push(text.slice(start));
	return rows;
}

/** Adds the line ending that a file's last row may lack. */
function ended(row: string): string {
	return /[\r\n]$/.test(row) ? row : `${row}\n`;
}
