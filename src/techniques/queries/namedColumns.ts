/** Finds the columns that a query or program refers to. */

/** The keys that name a column. `time` belongs to survival curves. */
const COLUMN_KEYS = ["column", "time"];

/** The columns that a checked query or program names at any depth, those of its conditions included. */
export function namedColumns(question: unknown): string[] {
	if (typeof question !== "object" || question === null) return [];
	return Object.entries(question).flatMap(([key, value]) =>
		typeof value === "string" && COLUMN_KEYS.includes(key) ? [value] : namedColumns(value),
	);
}
