/** Errors for malformed delimited text. They cite line numbers and never quote a cell. */
import { AlthingError } from "#crypto/error.ts";
import { lineTooLong } from "./limits.ts";
import type { Fault } from "./textScan.ts";

/** Returns what is wrong with one line, and with several. */
function describeFault(kind: Exclude<Fault["kind"], "long">, hasHeader: boolean): [string, string] {
	const cells = `a different number of cells than ${hasHeader ? "the header" : "the others"}`;
	if (kind === "cells") return [`has ${cells}`, `have ${cells}`];
	if (kind === "quote") return ["has text after a closing quote", "have text after a closing quote"];
	return ["begins a quoted cell that is never closed", "begin quoted cells that are never closed"];
}

export function malformed(path: string, faults: readonly Fault[], hasHeader: boolean): AlthingError {
	const problems: string[] = [];
	for (const { kind, count, lines } of faults) {
		if (kind === "long") return lineTooLong(path, lines[0]!);
		const [one, many] = describeFault(kind, hasHeader);
		const more = count > lines.length ? " ..." : "";
		problems.push(
			count === 1 ? `line ${lines[0]} ${one}` : `${count} lines ${many} (line ${lines.join(", ")}${more})`,
		);
	}
	const isUneven = faults.some(({ kind, count }) => kind === "cells" && count > 1);
	const other = isUneven
		? '. If the separator was mistaken, name it in a new first line, such as "sep=;"'
		: "";
	return notWellFormed(
		path,
		`${problems.join("; ")}. Correct it or export it again${other}`,
		faults[0]?.lines[0],
	);
}

export function swallowedRecords(path: string, [first, last]: readonly [number, number]): AlthingError {
	return notWellFormed(
		path,
		`a quote in line ${first} opens a cell that closes in line ${last}, but these lines look like separate records. Remove the stray quotes, or quote their cells and double them. If it really is one cell, save the table as .xlsx or Parquet`,
		first,
	);
}

export function twoQuotings(path: string, line: number): AlthingError {
	return notWellFormed(
		path,
		`line ${line} seems to have a stray quote. Correct it, or pass --layout literal-quotes to read all quotes as ordinary characters`,
		line,
	);
}

function notWellFormed(path: string, what: string, line: number | undefined): AlthingError {
	return new AlthingError("data.malformed", `Data file ${path} is not well-formed: ${what}.`, { path, line });
}
