/** Formats the meanings of a request's columns for the terminal. */
import type { InboxDetail } from "../../api/operations/inbox.ts";
import type { Output } from "../common/output.ts";
import { printable, table } from "../common/text.ts";

const MAX_BRIEF_ROWS = 12;

/** @param isFull lists every column of a wide table */
export function columnBlocks(
	{ columns = [], derivedColumns = [] }: Pick<InboxDetail, "columns" | "derivedColumns">,
	{ colors }: Output,
	isFull: boolean,
): string[] {
	const described = columns.filter(({ description }) => description !== undefined);
	const shown = isFull || columns.length <= MAX_BRIEF_ROWS ? columns : described.slice(0, MAX_BRIEF_ROWS);
	const rows = shown.map(({ name, holds, description = "not described" }) => [name, holds, description]);
	const listed = table(["COLUMN", "HOLDS", "MEANING IN YOUR SCHEMA"], rows, "", colors.bold);
	const more =
		shown.length > 0 && shown.length < columns.length ? `\n--full lists all ${columns.length} columns.` : "";

	// Quoted as JSON does, so that the requester's words cannot end their own quotation.
	const derived = derivedColumns.map(({ name, expression }) =>
		printable(`Derived by the requester: ${JSON.stringify(name)} = ${JSON.stringify(expression)}`),
	);
	return [listed + more, derived.join("\n")];
}
