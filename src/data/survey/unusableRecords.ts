/**
 * Builds the error for records that do not fit their schema. It is for the local operator, and cites counts
 * and line numbers but never a cell.
 */

import { AlthingError } from "#crypto/error.ts";
import { columnsOf, type FeatureColumn, mayBeMissing } from "../features/featureColumns.ts";
import type { DatasetSchema } from "../schema.ts";
import type { ColumnSummary } from "./columnSummary.ts";
import type { DataSummary } from "./recordSurvey.ts";

/**
 * Returns one error that lists every problem with the records, or undefined if there is none.
 * @param source the name used in the message
 */
export function unusable(
	source: string,
	{ rows, columns }: DataSummary,
	{ name, features, label }: DatasetSchema,
): AlthingError | undefined {
	const described = columnsOf(features);
	const problems = columns.flatMap((column, place) => {
		const found = problemOf(column, described[place], rows, label);
		return found === undefined ? [] : [{ ...found, column: column.name }];
	});
	const [first] = problems;
	if (first === undefined) return undefined;

	const advice = [...new Set(problems.flatMap((problem) => problem.advice))];
	const places = columns.flatMap(
		({ unreadable, where }) => (unreadable > 0 && unreadable < rows ? where?.unreadable : undefined) ?? [],
	);
	if (places.length > 1 && new Set(places).size === 1) advice.unshift(NO_RECORDS);
	return new AlthingError(
		first.code,
		`${source} does not fit schema "${name}". ${problems.map(({ what }) => what).join("; ")}. ${advice.join(" ")}`,
		{ source, columns: problems.map(({ column }) => column) },
	);
}

interface Problem {
	readonly code: string;
	readonly what: string;
	readonly advice: readonly string[];
}

const MEANT = { number: "numbers", date: "dates", timestamp: "timestamps", "yes-no": "yes or no" } as const;

const CORRECTION = {
	number:
		'Replace such cells with numbers. For censored values, a mapping can do that, as in `age: { values: { "> 89": 90 } }`.',
	date: "Write dates as 1980-12-31, or state the order of day, month and year with --date-format. Serial numbers from a spreadsheet, such as 29586, are not dates: give their cells a date format and export again. The numeric timestamps of pandas' to_json are not dates either: pass date_format='iso'.",
	timestamp:
		"Write timestamps as 1980-12-31 23:59, or state the order of their dates with --date-format. Counts of seconds or days are not timestamps.",
	"yes-no": "List the column's words under `yes` and `no`.",
} as const;
const AS_MISSING =
	"To count them as missing instead, pass their codes to --missing-values, or give the column `unreadable: missing`. In both cases, the column needs a replacement value under `missing`.";
const AS_TEXTS = "Declare text columns as categories, or list them under `ignore`.";
const NO_RECORDS = "The same rows are invalid in each column. If they repeat the header, remove them.";
const FILL = "Fill in the missing cells, or give the column a public value for them with `missing`.";

function problemOf(
	column: ColumnSummary,
	described: FeatureColumn | undefined,
	rows: number,
	label: DatasetSchema["label"],
): Problem | undefined {
	const { name, kind, missing, unreadable, where = {} } = column;
	if (kind === "label") return labelProblemOf(column, rows, label);
	if (kind === "category" || kind === "text" || kind === "image") return undefined;
	const isUnfilled = missing > 0 && (described === undefined || !mayBeMissing(described));
	if (unreadable === 0 && !isUnfilled) return undefined;
	const isText = unreadable > 0 && unreadable + missing === rows;
	const others = isText
		? `all cells that are not missing contain text instead of ${MEANT[kind]}`
		: `${unreadable} of ${rows} cells are not ${MEANT[kind]}`;
	return {
		code: "data.not_numeric",
		what: `Column "${name}": ${[
			...(unreadable > 0 ? [`${others} (${where.unreadable})`] : []),
			...(isUnfilled ? [`${missing} of ${rows} cells are missing (${where.missing})`] : []),
		].join(", ")}`,
		advice: [
			...(unreadable > 0 ? [CORRECTION[kind], isText ? AS_TEXTS : AS_MISSING] : []),
			...(isUnfilled ? [FILL] : []),
		],
	};
}

function labelProblemOf(
	{ name, missing, unreadable, outside, where = {} }: ColumnSummary,
	rows: number,
	label: DatasetSchema["label"],
): Problem | undefined {
	if (label.kind === "class" && outside > 0)
		return {
			code: "data.unknown_label",
			what: `Label "${name}": ${outside} of ${rows} labels are not among the public classes ${label.classes.join(", ")} (${where.outside})`,
			advice: ["Correct these labels, or add their classes to the schema."],
		};
	if (missing + unreadable === 0) return undefined;
	return {
		code: unreadable > 0 ? "data.not_numeric" : "data.missing_label",
		what: `Label "${name}": ${[...(missing > 0 ? [`${missing} of ${rows} are missing (${where.missing})`] : []), ...(unreadable > 0 ? [`${unreadable} of ${rows} are not numbers (${where.unreadable})`] : [])].join(", ")}`,
		advice: [
			"Label these records or remove them.",
			...(missing > 0
				? [
						"To have jobs skip records without a label, move the label to the schema's features, and choose it with --label or data.label.",
					]
				: []),
		],
	};
}
