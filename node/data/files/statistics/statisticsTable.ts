/** How the table of an SPSS, Stata or SAS file is converted, as stored with its registration. */
import { z } from "zod";
import { STATISTICS_FORMATS } from "../fileKind.ts";
import { PROGRAMS } from "./conversion.ts";

/** Numbers of cells, by the name of their column. Only the operator may see them. */
const cellCounts = z.array(z.tuple([z.string(), z.int()]));

export const statisticsTableSchema = z.strictObject({
	statistics: z.enum(STATISTICS_FORMATS),
	/** The columns, from 0, whose codes are replaced by their labels. */
	labelled: z.array(z.int()),
	/**
	 * By column, the codes that get another text than that rule gives them, because a flag, the schema or the mapping
	 * names them so. Absent if there are none, or if release 0.4.0 registered the file.
	 */
	respelled: z.array(z.tuple([z.int(), z.array(z.tuple([z.string(), z.string()]))])).optional(),
	/** The SAS catalog with the labels, and its SHA-256 in hex. */
	catalog: z.strictObject({ path: z.string(), digest: z.string() }).optional(),
	/** For a format that stores no encoding: the operator's, or null for the reader's default. */
	encoding: z.string().nullable().optional(),
	records: z.int(),
	changes: z.strictObject({
		missing: cellCounts,
		namedMissing: cellCounts.optional(),
		labels: cellCounts,
		withoutLabel: cellCounts,
		merged: cellCounts,
		codes: cellCounts,
		withoutCatalog: cellCounts,
		dates: cellCounts,
		seconds: cellCounts,
	}),
});
export type StatisticsTable = z.infer<typeof statisticsTableSchema>;

const CHANGES: Readonly<Record<keyof StatisticsTable["changes"], string>> = {
	missing: "Cells with a missing-value code are treated as missing",
	namedMissing:
		"Labelled values that a flag, the schema or the mapping lists as missing-value codes are treated as missing",
	labels: "Codes are replaced by their labels",
	withoutLabel: "Codes that have no label are read as they are",
	merged: "Different codes have the same label, and become one value",
	codes:
		"Labelled values are read as their codes. If a code stands for a missing value, specify it with --missing-values. Columns",
	withoutCatalog:
		"Values whose format is in no catalog are read as they are. To read their labels, put formats.sas7bcat in the same folder as the file. Columns",
	dates: "Dates and times are converted",
	seconds: "Times of day and durations are read as seconds",
};

const STATA_CHANGES: typeof CHANGES = {
	...CHANGES,
	withoutCatalog:
		"Values whose labels are missing from the file are read as they are. The file may be truncated. Columns",
};

/**
 * Tells the operator what the conversion changed, as counts by column. It never quotes a label.
 * @param records the number of records in the converted text, which has no empty ones
 */
export function conversionNotices(table: StatisticsTable, records: number): string[] {
	const { statistics, changes, encoding } = table;
	const ofCells = Object.entries(statistics === "dta" ? STATA_CHANGES : CHANGES).flatMap(([change, text]) => {
		const counts = (changes[change as keyof typeof CHANGES] ?? []).map(
			([name, cells]) => `"${name}" (${cells} ${cells === 1 ? "row" : "rows"})`,
		);
		return counts.length === 0 ? [] : `${text}: ${counts.join(", ")}.`;
	});
	return [
		...ofCells,
		...(records < table.records
			? [`Records without any value are left out: ${table.records - records}.`]
			: []),
		...(statistics === "dta" && encoding === null
			? [
					"Stata files before version 14 do not declare an encoding, so Windows-1252 is assumed. Specify a different one with --encoding.",
				]
			: []),
	].map((notice) => `${PROGRAMS[statistics]} file: ${notice}`);
}
