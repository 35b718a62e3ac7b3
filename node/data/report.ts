/** The checks and the operator's report on records that have just been read, for any command. */
import { AlthingError } from "../../crypto/error.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { PASS_ACCEPT, settleDoubts } from "../../src/data/survey/farValues.ts";
import { codeNotice } from "../../src/data/survey/likelyCodes.ts";
import { manyCells } from "../../src/data/survey/manyCells.ts";
import { describeNonRecords } from "../../src/data/survey/nonRecords.ts";
import {
	type DataSummary,
	doubtful,
	RecordSurvey,
	type RowWarning,
} from "../../src/data/survey/recordSurvey.ts";
import type { Summary } from "../api/data/summary.ts";
import { legacyRawCodeOf } from "./files/legacyRawCode.ts";

export interface Confirmation {
	/** What the user has confirmed: everything, or only the values, as a command does that makes or matches the schema itself. */
	readonly accept?: boolean | "values" | undefined;
	/** How the user confirms, if the command has no `--accept`. */
	readonly remedy?: string | undefined;
}

/** Returns a survey for chunks that have `raw` codes. */
export function createRecordSurvey(description: DatasetSchema): RecordSurvey {
	return new RecordSurvey(description, legacyRawCodeOf({ decimal: "." }));
}

/** @throws AlthingError `data.not_records` if rows look like totals, notes or units */
export function requireOnlyRecords({ nonRecords = [] }: Partial<DataSummary>, remedy = PASS_ACCEPT): void {
	if (nonRecords.length === 0) return;
	throw new AlthingError(
		"data.not_records",
		`${nonRecords.map(describeNonRecords).join(". ")}. Remove these rows from the file. If they are real records, ${remedy}.`,
		{ remedy },
	);
}

/** @throws AlthingError `data.not_records`, or `data.unlikely_values` if a named column's values do not fit the schema */
export function requireLikely(
	description: DatasetSchema,
	summary: DataSummary,
	{ accept, remedy = PASS_ACCEPT }: Confirmation,
): void {
	if (accept !== true) requireOnlyRecords(summary, remedy);
	const doubts = accept || "count" in description.features ? [] : doubtful(summary);
	if (doubts.length === 0) return;
	throw new AlthingError(
		"data.unlikely_values",
		`Nothing could be learned from these columns: ${doubts.join("; ")}. Check the schema, or convert their units and codes with --mapping. To register the records anyway, ${remedy}.`,
		{ doubts, remedy },
	);
}

/** Returns the warnings about accepted codes for missing values. @throws AlthingError `data.unlikely_values` */
export function settleCodes({ likelyCodes = [] }: Partial<DataSummary>, given: Confirmation): string[] {
	const doubts = likelyCodes.map(({ name, codes }) => ({ message: codeNotice(name, codes), stops: true }));
	return settleDoubts(doubts, given.accept === true, given.remedy);
}

export function warnOfNonRecords({ nonRecords = [] }: Pick<DataSummary, "nonRecords">): RowWarning[] {
	return nonRecords.map((one) => ({
		kind: one.kind,
		message: `${describeNonRecords(one)}. They are read as records.`,
	}));
}

/** Returns the exact counts and the warnings. */
export function reportOf(found: DataSummary): { summary: Summary; warnings: string[] } {
	const { rows, columns, persons, unseenClasses, repetitions = [] } = found;
	const { fileWarnings = [], warnings = [] } = found;
	const doubts = doubtful(found).map(
		(doubt) => `${doubt}, so nothing can be learned from it. Check the column's unit and the schema.`,
	);
	const rowWarnings = [...warnOfNonRecords(found), ...repetitions];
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
