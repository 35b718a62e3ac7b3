/** The operator's report on records that have just been read, for a new dataset and for a delivery alike. */
import { AlthingError } from "../../crypto/error.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { manyCells } from "../../src/data/survey/manyCells.ts";
import { nonRecordWarning } from "../../src/data/survey/nonRecords.ts";
import { type DataSummary, doubtful } from "../../src/data/survey/recordSurvey.ts";
import type { Summary } from "../api/data/summary.ts";

/** @throws AlthingError `data.unlikely_values` if a named column's values are inconsistent with the schema */
export function requireLikely(description: DatasetSchema, summary: DataSummary): void {
	if ("count" in description.features) return;
	const doubts = doubtful(summary);
	if (doubts.length > 0) throw refuseUnlikely(doubts, "To register the dataset anyway, pass --accept.");
}

/** @param howToAccept the sentence that says how the caller's command keeps the records anyway */
export function refuseUnlikely(doubts: readonly string[], howToAccept: string): AlthingError {
	return new AlthingError(
		"data.unlikely_values",
		`Nothing could be learned from these columns: ${doubts.join("; ")}. Check the schema, or convert their units and codes with --mapping. ${howToAccept}`,
		{ doubts },
	);
}

/** Returns the exact counts and the warnings. */
export function reportOf(found: DataSummary): { summary: Summary; warnings: string[] } {
	const { rows, columns, persons, unseenClasses, nonRecords = [], repetitions = [] } = found;
	const { fileWarnings = [], warnings = [] } = found;
	const doubts = doubtful(found).map(
		(doubt) => `${doubt}, so nothing can be learned from it. Check the column's unit and the schema.`,
	);
	const rowWarnings = [
		...nonRecords.map((one) => ({ kind: one.kind, message: nonRecordWarning(one) })),
		...repetitions,
	];
	return {
		summary: {
			rows,
			columns: [...columns],
			...(persons && { persons }),
			unseenClasses: [...unseenClasses],
			...(rowWarnings.length > 0 && { rowWarnings }),
			...(fileWarnings.length > 0 && { fileWarnings: [...fileWarnings] }),
		},
		warnings: [
			...doubts,
			...manyCells(found),
			...rowWarnings.map(({ message }) => message),
			...fileWarnings,
			...warnings,
		],
	};
}
