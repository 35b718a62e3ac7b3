/** Terminal formatting: escaped cells, aligned tables and short numbers. */
import { type CsvValue, csvLine } from "#src/csv.ts";
import { UNPRINTABLE } from "#src/shell.ts";

/**
 * Replaces control characters with `?`. Names come from other organizations, and an escape sequence in one
 * must not reach the operator's terminal.
 */
export function printable(text: string): string {
	return text.replace(UNPRINTABLE, "?");
}

export type Cell = string | number | boolean | null | undefined;

function cellText(cell: Cell): string {
	if (cell === undefined || cell === null || cell === "") return "-";
	if (typeof cell === "boolean") return cell ? "yes" : "no";
	return printable(String(cell));
}

/** Formats a table with right-aligned numbers. Returns `none` if there are no rows. */
export function table(
	headers: readonly string[],
	rows: readonly (readonly Cell[])[],
	none: string,
	heading: (text: string) => string = (text) => text,
): string {
	if (rows.length === 0) return none;
	const texts = rows.map((row) => headers.map((_, column) => cellText(row[column])));
	const widths = headers.map((header, column) =>
		texts.reduce((width, row) => Math.max(width, (row[column] ?? "").length), header.length),
	);
	const numeric = headers.map((_, column) => rows.every((row) => typeof row[column] !== "string"));
	const line = (cells: readonly string[]) =>
		cells
			.map((cell, column) =>
				numeric[column] ? cell.padStart(widths[column] ?? 0) : cell.padEnd(widths[column] ?? 0),
			)
			.join("  ")
			.trimEnd();
	return [heading(line(headers)), ...texts.map(line)].join("\n");
}

/**
 * Formats aligned `name: value` lines and wraps long values between words.
 * @param columns the terminal's width. It is undefined without a terminal, and 0 if the terminal has no size
 */
export function fields(
	entries: readonly (readonly [string, Cell])[],
	columns: number | undefined = process.stdout.columns,
): string {
	const indent = Math.max(...entries.map(([name]) => name.length)) + 2;
	const room = columns ? Math.max(20, columns - indent) : Number.POSITIVE_INFINITY;
	return entries
		.map(([name, value]) => {
			const lines = linesOf(cellText(value), room);
			return `${`${name}:`.padEnd(indent)}${lines.join(`\n${" ".repeat(indent)}`)}`;
		})
		.join("\n");
}

/** Wraps text at word boundaries. A word longer than a line, such as a path, is not split. */
function linesOf(text: string, room: number): string[] {
	const lines: string[] = [];
	for (const word of text.split(" ")) {
		const last = lines.at(-1);
		if (last !== undefined && last.length + 1 + word.length <= room)
			lines[lines.length - 1] = `${last} ${word}`;
		else lines.push(word);
	}
	return lines;
}

/** Formats rows as CSV that is safe to print in a terminal, without a trailing newline. */
export function csvText(rows: readonly (readonly CsvValue[])[]): string {
	const shown = (value: CsvValue) => (typeof value === "string" ? printable(value) : value);
	return rows.map((row) => csvLine(row.map(shown))).join("\r\n");
}

/** Rounds to significant digits for display. */
export function figure(value: number | undefined, digits = 4): string | undefined {
	return value === undefined ? undefined : Number(value.toPrecision(digits)).toString();
}

/** Formats an ISO time to the minute, in UTC: `2026-01-02 03:04Z`. */
export function timeText(isoTime: string): string {
	return `${isoTime.slice(0, 10)} ${isoTime.slice(11, 16)}Z`;
}

/**
 * Returns the round number to display. Rounds count from 0 on the wire and in files, and from 1 in output.
 */
export function peoplesRound({ round }: { readonly round: number }): number {
	return round + 1;
}

export function percentage(share: number | undefined): string | undefined {
	return share === undefined ? undefined : `${(100 * share).toFixed(1)} %`;
}

export { bytesText } from "../../api/bytesText.ts";

/** Returns an ID prefix that every command accepts in place of the full ID. */
export function shortId(id: string): string {
	return id.slice(0, 12);
}

export { shortPeer } from "#src/audit/memberNames.ts";
