/** The formats in which the node reads a dataset's files and their cells. */
import { encodingTitle } from "#src/data/encodingNames.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import type { FileFormat } from "../../api/data/fileFormat.ts";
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

const SEPARATOR_NAMES: Readonly<Record<string, string>> = {
	",": "commas",
	";": "semicolons",
	"\t": "tabs",
	"|": "pipes",
	" ": "blanks",
};

/** Returns one line for each format. */
export function fileFormatsText(formats: readonly FileFormat[]): string {
	return formats.map((format) => `File format: ${traitsOf(format).join(", ")}.`).join("\n");
}

function traitsOf({ encoding, separator, headerLine, layout }: FileFormat): string[] {
	const header = headerLine === undefined ? "no header" : `header in line ${headerLine}`;
	if (encoding === undefined || separator === undefined) return ["worksheet", header];
	return [
		encodingTitle(encoding),
		`separated by ${SEPARATOR_NAMES[separator] ?? JSON.stringify(separator)}`,
		header,
		...(layout.includes("row-names") ? ["row names without a header cell"] : []),
		...(layout.includes("trailing-separator") ? ["records end with a separator"] : []),
		layout.includes("literal-quotes") ? "quotes are ordinary characters" : "quotes enclose cells",
	];
}
