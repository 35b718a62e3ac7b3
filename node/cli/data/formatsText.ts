/** The formats in which the node reads the cells of a dataset's file. */
import type { DatasetDetail } from "../../api/data/datasets.ts";
import { table } from "../common/text.ts";

export function formatsText(formats: NonNullable<DatasetDetail["formats"]>): string {
	const hasDurations = formats.some(({ durationUnit }) => durationUnit !== undefined);
	const cells = table(
		["COLUMN", "DECIMAL MARK", "DATE ORDER", "CODES FOR MISSING", ...(hasDurations ? ["DURATIONS IN"] : [])],
		formats.map(({ column, decimal, dateFormat, missingValues, durationUnit }) => [
			column,
			decimal,
			dateFormat,
			missingValues?.join(", "),
			...(hasDurations ? [durationUnit] : []),
		]),
		"No formats.",
	);
	return `How the node reads the file (set with --decimal, --date-format and --missing-values):\n${cells}`;
}
