/** Converts the cells of user-supplied rows to codes (data/features/featureEncoder.ts), and back. */
import { bucketName } from "../../src/data/features/bucketName.ts";
import { BUCKETS, bucketOfUnlisted } from "../../src/data/features/buckets.ts";
import { categoryIndex } from "../../src/data/features/categories.ts";
import { codeOf, type ReadColumn } from "../../src/data/features/cellCodes.ts";
import type { CategoryColumn, FeatureColumn } from "../../src/data/features/featureColumns.ts";
import { timestampText } from "../../src/data/features/timestamps.ts";

export type Cell = string | number | boolean | null;

/** Returns a parser that reads a cell as in an untyped file, and yields undefined for an invalid one. */
export function codeReader(column: ReadColumn): (cell: Cell) => number | undefined {
	const read = codeOf(column);
	return (cell) => {
		if (cell === null) return Number.NaN;
		if (column.kind === "yes-no" && typeof cell === "boolean") return Number(cell);
		const code = read(String(cell));
		return code === Number.POSITIVE_INFINITY ? undefined : code;
	};
}

/**
 * Converts a code back to a cell in the RPC's format.
 * @param unlisted the cell for an unlisted category
 */
export function cellOf(column: FeatureColumn, code: number, unlisted: Cell = null): Cell {
	if (Number.isNaN(code)) return null;
	// The original text was invalid for its column, so return text that is invalid too.
	if (!Number.isFinite(code)) return "(unreadable)";
	switch (column.kind) {
		case "number":
			return code;
		case "yes-no":
			return code === 1;
		case "category": {
			const bucket = bucketOfUnlisted(code);
			return column.values[code] ?? (bucket === undefined ? unlisted : bucketName(bucket));
		}
		case "timestamp":
			return timestampText(code);
		case "date":
			return new Date(code * 86_400_000).toISOString().slice(0, 10);
		default:
			return null;
	}
}

/** Builds {@link cellOf} for a column, with a text for unlisted categories. */
export function cellWriter(column: FeatureColumn): (code: number) => Cell {
	const unlisted = column.kind === "category" ? unlistedText(column) : null;
	return (code) => cellOf(column, code, unlisted);
}

/** Expressions distinguish an unlisted category from a missing one, so it needs a text that matches no entry. */
function unlistedText({ values, missingValues = [], hashed }: CategoryColumn): string | null {
	const indexOf = categoryIndex([...values, ...missingValues]);
	if (hashed) {
		const names = Array.from({ length: BUCKETS }, (_, bucket) => bucketName(bucket));
		// A category that lists every bucket has no such text.
		return names.find((name) => indexOf(name) < 0) ?? null;
	}

	let text = "(unlisted)";
	while (indexOf(text) >= 0) text = `(${text})`;
	return text;
}
