/**
 * Lays out code for its reviewer. Each line has a gutter that the code's text cannot enter. Otherwise the end of a long
 * comment could wrap and pass for a statement.
 */

/** A bundle has fewer than a million lines. */
const NUMBER_COLUMNS = 6;
const CONTINUED = `${"...".padStart(NUMBER_COLUMNS)}  `;
const RULE = "| ";
/** As Python reads indentation. */
const TAB_COLUMNS = 8;
/** No terminal gives a character more. Terminals disagree on which ones are wide, so all but ASCII count as wide. */
const WIDE_COLUMNS = 2;

export interface CodeLine {
	/** The line's number in the new version and its mark, padded to one length. */
	readonly gutter: string;
	readonly text: string;
	readonly change?: "added" | "removed";
}

export function linesOfFile(text: string): CodeLine[] {
	return split(text).map((line, index) => ({ gutter: gutterOf(index + 1, " "), text: line }));
}

/** @param difference unified hunks, or lines marked `-` and `+` that start at the top of the file */
export function linesOfDifference(difference: string): CodeLine[] {
	let next = 1;
	return split(difference).map((line): CodeLine => {
		const [mark, text] = [line.charAt(0), line.slice(1)];
		if (mark === "+") return { gutter: gutterOf(next++, mark), text, change: "added" };
		if (mark === "-") return { gutter: gutterOf("", mark), text, change: "removed" };
		if (mark === " ") return { gutter: gutterOf(next++, mark), text };

		next = Number(/^@@ \S+ \+(\d+)/.exec(line)?.[1] ?? next);
		return { gutter: gutterOf("", mark), text: line };
	});
}

/** Breaks a line into rows of at most `columns`, with `...` in the gutter of each row but the first. */
export function rowsOf({ gutter, text }: CodeLine, columns: number): string[] {
	const room = Math.max(WIDE_COLUMNS, columns - gutter.length - RULE.length);
	const rows: string[] = [];
	let [row, used] = [gutter + RULE, 0];
	for (const character of withoutTabs(text)) {
		const width = character <= "~" ? 1 : WIDE_COLUMNS;
		if (used + width > room) {
			rows.push(row);
			[row, used] = [CONTINUED + RULE, 0];
		}
		row += character;
		used += width;
	}
	return [...rows, row];
}

function split(text: string): string[] {
	return text === "" ? [] : text.replace(/\n$/, "").split("\n");
}

function gutterOf(number: number | "", mark: string): string {
	return `${`${number}`.padStart(NUMBER_COLUMNS)} ${mark}`;
}

function withoutTabs(text: string): string {
	const parts = text.split("\t");
	const padded = (part: string) => part + " ".repeat(TAB_COLUMNS - (part.length % TAB_COLUMNS));
	return [...parts.slice(0, -1).map(padded), ...parts.slice(-1)].join("");
}
