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
	withWarnings,
} from "../../src/data/survey/recordSurvey.ts";
import type { Summary } from "../api/data/summary.ts";
import { legacyRawCodeOf } from "./files/legacyRawCode.ts";

export interface Confirmation {
	/** What the user has confirmed: everything, or only the values, as a command does that makes or matches the schema itself. */
	readonly accept?: boolean | "values" | undefined;
	/** Set if a member names the file for a job. */
	readonly isForJob?: boolean | undefined;
}

/** Returns a survey for chunks that have `raw` codes. */
export function createRecordSurvey(description: DatasetSchema): RecordSurvey {
	return new RecordSurvey(description, legacyRawCodeOf({ decimal: "." }));
}

/** @throws AlthingError `data.not_records` if rows look like totals, notes or units */
export function requireOnlyRecords({ nonRecords = [] }: Pick<DataSummary, "nonRecords">): void {
	if (nonRecords.length === 0) return;
	throw new AlthingError(
		"data.not_records",
		`${nonRecords.map(describeNonRecords).join(". ")}. Remove these rows from the file. If they are real records, ${PASS_ACCEPT}.`,
		{ remedy: PASS_ACCEPT },
	);
}

/** @throws AlthingError `data.not_records`, or `data.unlikely_values` if a named column's values do not fit the schema */
export function requireLikely(
	description: DatasetSchema,
	summary: DataSummary,
	{ accept }: Confirmation,
): void {
	if (accept !== true) requireOnlyRecords(summary);
	const doubts = accept || "count" in description.features ? [] : doubtful(summary);
	if (doubts.length === 0) return;
	throw new AlthingError(
		"data.unlikely_values",
		`Nothing could be learned from these columns: ${doubts.join("; ")}. Check the schema, or convert their units and codes with --mapping. To register the records anyway, ${PASS_ACCEPT}.`,
		{ doubts, remedy: PASS_ACCEPT },
	);
}

/**
 * Warns of likely codes for missing values. They stop a file for a job, because the approval would spend budget on them.
 * @throws AlthingError `data.unlikely_values`
 */
export function settleCodes(summary: DataSummary, { accept, isForJob = false }: Confirmation): DataSummary {
	const remedy = isForJob
		? "give the file again before you approve, with"
		: "remove the dataset, and add it again with";
	const doubts = (summary.likelyCodes ?? []).map(({ name, codes }) => ({
		message: codeNotice(name, codes, remedy),
		stops: isForJob,
	}));
	return withWarnings(summary, settleDoubts(doubts, accept === true));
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
