/** Size limits of data files, and the refusals that name them. */
import { AlthingError } from "#crypto/error.ts";

/** The longest line of a delimited text, including the line breaks in its quoted cells. */
export const MAX_LINE_BYTES = 2 ** 21;
export const MAX_COLUMNS = 65_536;
/** A table with more columns is wide. It is read alike, but with less work and memory for each column. */
export const MAX_NARROW_COLUMNS = 256;
/** The most columns that are inspected to draft or measure a schema. A schema file of 1 MiB has no room for more. */
export const MAX_DESCRIBED_COLUMNS = 10_000;
export const MAX_JSON_RECORD_BYTES = 2 ** 24;
/** Levels of arrays and objects, counting the record itself. */
export const MAX_JSON_DEPTH = 1000;

export function lineTooLong(path: string, line: number): AlthingError {
	return pastLimit(
		path,
		`line ${line} is longer than the limit of ${MAX_LINE_BYTES / 2 ** 20} MiB per line. Check that the file has line breaks, shorten its longest cells, or save it as Parquet`,
		{ limit: MAX_LINE_BYTES, line },
	);
}

export function tooManyColumns(path: string): AlthingError {
	return pastLimit(
		path,
		`it has more than the limit of ${MAX_COLUMNS.toLocaleString("en")} columns. Check that each record is on a line of its own, or export fewer columns`,
		{ limit: MAX_COLUMNS },
	);
}

/** @param source such as `Data file genes.csv` */
export function tooManyToDescribe(source: string, columns: number): AlthingError {
	const [count, limit] = [columns, MAX_DESCRIBED_COLUMNS].map((number) => number.toLocaleString("en"));
	return new AlthingError(
		"data.past_limit",
		`${source} has ${count} columns to describe, and the limit is ${limit}. Name those that you need, with --columns for \`althing data describe\` or --features for \`althing train\`.`,
		{ limit: MAX_DESCRIBED_COLUMNS },
	);
}

/** @param what the text that names the limit and the remedy */
export function pastLimit(
	path: string,
	what: string,
	facts: { readonly limit: number; readonly line?: number },
): AlthingError {
	return new AlthingError("data.past_limit", `Data file ${path} cannot be read: ${what}.`, {
		path,
		...facts,
	});
}
