/** Messages about the formats of columns, for the local operator. They name lines and never quote a cell. */
import { AlthingError } from "#crypto/error.ts";
import { isLenient } from "../features/featureColumns.ts";
import { type LineFinder, placeNamer, type RecordTally } from "../recordTally.ts";
import type { FormatColumn } from "./statedFormats.ts";

const REFUSALS = ["ambiguous", "mixed", "not as stated", "no century", "unlike earlier"] as const;
type Warning = "one record" | "other columns" | "missing century" | "changed" | "inherited" | "other files";

export interface FormatFinding {
	readonly column: string;
	readonly key: "decimal" | "dateFormat";
	readonly kind: (typeof REFUSALS)[number] | Warning;
	/** The format that was stated or chosen, or that most cells have. */
	readonly format?: string | undefined;
	/** As a schema has the column. Undefined if it has no schema. */
	readonly as?: FormatColumn["as"];
	/** The records that the message points to. */
	readonly records: RecordTally;
	/** The names of the files that it points to instead. */
	readonly files?: string;
}

/** Whether a finding prevents the source from being read. Other findings are warnings. */
export function isRefusal({ kind }: Pick<FormatFinding, "kind">): boolean {
	return REFUSALS.some((refusal) => refusal === kind);
}

const MAX_NAMED_COLUMNS = 10;

const WORDING = {
	decimal: {
		cells: "numbers",
		ambiguity:
			"such as 1,200 or 1.200 in which the separator could be either a thousands separator or a decimal mark",
		code: "data.ambiguous_numbers",
		correct:
			"Correct those cells. If a workbook or JSON file has texts with a comma beside stored numbers, pass --decimal comma instead.",
		remedy:
			"State the decimal mark with --decimal point or --decimal comma (--decimal COLUMN=comma for one column), or with `decimal` in the schema.",
	},
	dateFormat: {
		cells: "dates",
		ambiguity: "whose order of day, month and year cannot be determined",
		code: "data.ambiguous_dates",
		correct: "Correct those cells, so that the column has one format.",
		remedy:
			"State the order with --date-format dmy, mdy or ymd (--date-format COLUMN=dmy for one column), or with `dateFormat` in the schema.",
	},
} as const;

const FORMAT_NAMES: Readonly<Record<string, string>> = {
	point: "a decimal point",
	comma: "a decimal comma",
	dmy: "the day first",
	mdy: "the month first",
	ymd: "the year first",
};

function textOf({ column, key, kind, format = "", records }: FormatFinding, places: string): string {
	const { cells, ambiguity } = WORDING[key];
	const name = FORMAT_NAMES[format];
	switch (kind) {
		case "ambiguous":
			return `Column "${column}" has ${cells} ${ambiguity} (${places}).`;
		case "missing century":
			return `Column "${column}" has ${records.count} dates that count as missing: their years have two digits, and either no century or more than one fits the column's bounds (${places}).`;
		case "mixed":
			return `Column "${column}" mixes formats: it has ${cells} with ${name}, and ${records.count} written otherwise (${places}).`;
		case "not as stated":
			return `Column "${column}" is stated to have ${cells} with ${name}, but has ${records.count} written otherwise (${places}).`;
		case "no century":
			return `Column "${column}" has two-digit years for which the column's bounds allow either no century or more than one (${places}).`;
		case "unlike earlier":
			return `Column "${column}" would be read with ${name}, unlike in the dataset's earlier files, and some of its values fit both formats (${places}).`;
		case "changed":
			return `Column "${column}" has ${cells} with ${name}, unlike in earlier deliveries (${places}).`;
		case "one record":
			return `Column "${column}" is read as ${cells} with ${name}, but only one of its values confirms this format (${places}).`;
		case "inherited":
			return `Column "${column}" is read as ${cells} with ${name}, as in the dataset's earlier files; its own cells do not show it (${places}).`;
		case "other files":
			return `Column "${column}" is read as ${cells} with ${name}, as in the other files; its cells in ${places} do not show it.`;
		case "other columns":
			return `Column "${column}" is read as ${cells} with ${name}, as other columns are; its own cells do not show it (${places}).`;
	}
}

function remedyOf({ key, kind, as }: FormatFinding): string {
	if (kind === "other files")
		return `If a file has another format, move it out and add it with \`althing data extend\`. ${WORDING[key].remedy}`;
	if (kind === "no century" || kind === "missing century")
		return "Export the dates with four-digit years, or give the column bounds that include all dates and span less than 100 years.";
	if (kind !== "mixed") return WORDING[key].remedy;
	const { correct } = WORDING[key];
	if (as === undefined || isLenient(as))
		return `${correct} They count as missing instead if you state the format. ${WORDING[key].remedy}`;
	return `${correct} To count them as missing instead, give the column \`unreadable: missing\`, a value under \`missing\` and its \`${key}\` in the schema.`;
}

/**
 * Turns a source's findings into messages.
 * @returns warnings about readings that the operator should check
 * @throws AlthingError `data.ambiguous_numbers`, `data.ambiguous_dates`, or `data.not_numeric` for cells that
 *   contradict their column's format
 */
export async function reportFindings(
	source: string,
	findings: readonly FormatFinding[],
	linesOf?: LineFinder,
): Promise<string[]> {
	const refusals = findings.filter(isRefusal);
	const all = refusals.length > 0 ? refusals : findings;
	const named = all.slice(0, MAX_NAMED_COLUMNS);
	const placesOf = await placeNamer(
		named.flatMap(({ records, files }) => (files === undefined ? records : [])),
		linesOf,
	);
	const texts = named.map((finding) => textOf(finding, finding.files ?? placesOf(finding.records)));
	const more =
		all.length > named.length ? [`The same applies to ${all.length - named.length} more columns.`] : [];
	const [first] = refusals;
	if (first === undefined)
		return [...texts.map((text, i) => `${text} Check that this is right. ${remedyOf(named[i]!)}`), ...more];
	const isContradiction = first.kind === "mixed" || first.kind === "not as stated";
	const remedies = new Set(all.map(remedyOf));
	if (all.some(({ as }) => !as)) remedies.add("To train without such a column, pass --ignore COLUMN.");
	throw new AlthingError(
		isContradiction ? "data.not_numeric" : WORDING[first.key].code,
		[`${source} cannot be read without guessing.`, ...texts, ...more, ...remedies].join(" "),
		{ source, columns: refusals.map(({ column }) => column) },
	);
}
