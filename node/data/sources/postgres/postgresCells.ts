/**
 * Decodes Postgres cells. They are fetched as text, so that a table reads the same as its `COPY ... CSV`
 * export.
 */
import type { ReadColumn } from "#src/data/features/cellCodes.ts";
import { secondsIn, type TimeUnit } from "#src/data/features/durations.ts";
import { writtenOf } from "#src/data/features/writtenCells.ts";
import { legacyRawCodeOf } from "../../files/legacyRawCode.ts";
import { booleanCodeOf } from "../columns/booleanCells.ts";
import type { ColumnCodes } from "../columns/columnCodes.ts";

/** A value cast to text; null for NULL. */
export type Cell = string | null;

export interface PostgresColumn {
	readonly name: string;
	/** The type name that `format_type` returns. */
	readonly type: string;
	readonly holds: "texts" | "numbers" | "dates";
	readonly isZoned: boolean;
	readonly isRowNames?: boolean;
}

/** The server always writes numbers and dates in the same notation. */
export const NOTATION = { decimal: "." } as const;

const NUMBERS = new Set(["smallint", "integer", "bigint", "numeric", "real", "double precision", "boolean"]);
const ZONED = "timestamp with time zone";
const DATES = new Set(["date", "timestamp without time zone", ZONED]);

export function postgresColumn(name: string, type: string): PostgresColumn {
	const holds = NUMBERS.has(type) ? "numbers" : DATES.has(type) ? "dates" : "texts";
	return { name, type, holds, isZoned: type === ZONED };
}

/**
 * Returns a cell's text, or an empty string for NULL. The cast adds a netmask to a host address, but COPY
 * does not.
 */
export function textOf({ type }: PostgresColumn, cell: Cell): string {
	if (cell === null) return "";
	return type === "inet" ? cell.replace(cell.includes(":") ? /\/128$/ : /\/32$/, "") : cell;
}

/** Returns the code function for a column in the schema. */
export function cellCodeOf(
	column: PostgresColumn,
	as: ReadColumn,
	codes: ColumnCodes,
	durationUnit?: TimeUnit,
): (cell: Cell) => number {
	const { name, type, holds } = column;
	if (type === "interval" && durationUnit !== undefined) {
		const code = codes.ofTexts(name, as);
		return (cell) => code(cell === null ? "" : lengthText(cell, durationUnit));
	}
	if (as.kind === "number" && holds === "numbers") {
		const code = codes.ofNumbers(name, as, "DOUBLE");
		return (cell) => code(numberOf(cell));
	}
	const codeOf = (read: ReadColumn) => codes.ofTexts(name, read);
	const code = type === "boolean" ? booleanCodeOf(as, codeOf) : codeOf(as);
	return (cell) => code(textOf(column, cell));
}

/** Returns the function from a cell to how it is written, unless no cell of the column can change. */
export function writtenCodeOf(
	column: PostgresColumn,
	as: ReadColumn,
	codes: ColumnCodes,
): ((cell: Cell) => number) | undefined {
	if (as.kind === "number" && (column.holds === "numbers" || column.type === "interval")) {
		const code = codes.writtenOfNumbers(column.name, as);
		return code && ((cell) => code(cell === null ? Number.NaN : 0));
	}
	const code = column.type === "boolean" && as.mapped === undefined ? undefined : writtenOf(as);
	return code && ((cell) => code(textOf(column, cell)));
}

/** An interval in Postgres's default style, such as `1 year 2 mons -3 days +04:05:06.5`. */
const INTERVAL =
	/^(?:([+-]?\d+) years? ?)?(?:([+-]?\d+) mons? ?)?(?:([+-]?\d+) days? ?)?(?:([+-]?)(\d+):(\d\d):([\d.]+))?$/;

/** Counts a month as 30 days, as `extract(epoch FROM ...)` does. An interval in another style stays unreadable. */
function lengthText(interval: string, unit: TimeUnit): string {
	const parts = INTERVAL.exec(interval);
	if (parts === null) return interval;
	const [years = 0, months = 0, days = 0, , hours = 0, minutes = 0, seconds = 0] = parts
		.slice(1)
		.map((part) => Number(part ?? 0));
	const time = (parts[4] === "-" ? -1 : 1) * (3600 * hours + 60 * minutes + seconds);
	return String(secondsIn(unit, 86_400 * (365.25 * years + 30 * months + days) + time));
}

/** FROZEN, like files/legacyRawCode.ts, because stored splits depend on it. Booleans are 0 and 1. */
export function legacyRawCellCode({ holds }: PostgresColumn): (cell: Cell) => number {
	if (holds === "numbers") return numberOf;
	const code = legacyRawCodeOf(NOTATION);
	return (cell) => code(cell ?? "");
}

function numberOf(cell: Cell): number {
	if (cell === "true" || cell === "false") return Number(cell === "true");
	return cell === null ? Number.NaN : Number(cell);
}
