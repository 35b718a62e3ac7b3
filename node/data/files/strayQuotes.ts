/**
 * Distinguishes a quoted cell with line breaks from two stray quotes, such as a quotation mark in one note
 * and an inch mark in a later one. Both are valid RFC 4180, but between stray quotes every line is a record.
 */
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import type { Encoding } from "#src/data/encodingNames.ts";
import { type CellTest, cellTestOf, lastFilled, looksLikeRecord } from "./header.ts";
import { inUtf8, type PackedText } from "./textBytes.ts";
import type { TextLayout } from "./textLayout.ts";
import type { TextStructure } from "./textScan.ts";

/** The number of records that a line is compared with. */
const COMPARED_RECORDS = 100;

export interface JudgedSpans {
	/** The first span whose lines match a record in both cell count and kind of content. */
	readonly swallowing?: readonly [first: number, last: number];
	/** The first lines of the spans that match a record in cell count only. */
	readonly doubtful: readonly number[];
}

/** Reads the text once more, unless it has no spans. */
export async function judgeSpans(
	text: PackedText,
	encoding: Encoding,
	layout: TextLayout,
	spans: TextStructure["spans"],
): Promise<JudgedSpans> {
	const doubtful: number[] = [];
	if (spans.length === 0) return { doubtful };
	const fits = Array.from({ length: layout.cells }, (_, place) => cellTestOf(layout.records, place));
	const input = Readable.from(inUtf8(text, encoding));
	let [number, next] = [0, 0];
	let lines: string[] = [];
	try {
		for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
			const span = spans[next];
			if (span === undefined) break;
			if (++number >= span[0]) lines.push(line);
			if (number < span[1]) continue;
			const verdict = verdictOn(lines, layout, fits);
			if (verdict === "records") return { swallowing: span, doubtful };
			if (verdict === "doubtful") doubtful.push(span[0]);
			lines = [];
			next++;
		}
	} finally {
		input.destroy();
	}
	return { doubtful };
}

/** @param fits one for each column */
function verdictOn(
	lines: readonly string[],
	layout: TextLayout,
	fits: readonly CellTest[],
): "records" | "doubtful" | "cell" {
	const [first = [], ...others] = lines
		.filter((line) => line.trim() !== "")
		.map((line) => cellsOf(line, layout))
		// Lines may end with more separators than the header.
		.map((cells) => cells.slice(0, Math.max(layout.cells, lastFilled(cells))));
	// A note may hold a separator, so half of the lines are enough.
	const whole = others.filter((cells) => cells.length === layout.cells);
	if (others.length === 0 || 2 * whole.length < others.length) return "cell";
	const records = [first, ...layout.records.slice(0, COMPARED_RECORDS)];
	const opening = first.findIndex((cell) => cell.startsWith('"'));
	// The first and last lines of a real cell have part of a record too, so every other column must fit.
	const isRecord = (cells: readonly string[]) =>
		cells.length === layout.cells &&
		cells.every((cell, place) => place === opening || fits[place]!(cell)) &&
		looksLikeRecord(cells, records);
	const found = [first, ...whole].filter(isRecord).length;
	if (2 * found > others.length + 1) return "records";
	// A short first line begins a real cell, or is a record that was cut off. Only the lines below can tell.
	return first.length < layout.cells && found === 0 ? "cell" : "doubtful";
}

/** Parses a line in isolation. A quote counts only if it closes at the end of a cell on the same line. */
function cellsOf(line: string, { separator, blankSeparated }: TextLayout): string[] {
	const mark = `\\u${separator.charCodeAt(0).toString(16).padStart(4, "0")}`;
	const cell = blankSeparated
		? /"[^"]*"(?=\s|$)|\S+/g
		: new RegExp(`(?<=^|${mark})(?:"(?:[^"]|"")*"(?=${mark}|$)|[^${mark}]*)`, "g");
	return (line.match(cell) ?? []).map((text) => text.replace(/^"(.*)"$/, "$1"));
}
