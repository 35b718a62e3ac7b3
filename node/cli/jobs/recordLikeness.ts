/**
 * Recognizes files that look like records. It prevents accidents, and errs toward asking. The Python and R packages have
 * the same rules; test/node/cli/codeReaders.test.ts compares them.
 */
import { unlessThrown } from "#crypto/error.ts";

const RECORD_NAME = /\.(csv|tsv|tab|psv|jsonl|ndjson|arff|libsvm|svmlight|hl7|vcf|fasta|fastq)$/i;
/** Lines that are no rows: Python, requirements, settings, and Markdown tables without a number. */
const CODE_LINE =
	/^(import|from|def|class|return|-) |^\|(?!(.*\|)? *[\d.-]*\d *\|)|^[\w.-]+(\[[\w, -]*\])?(\(|: | *(=|[<>~!]=| [<>]|[<>]\d|; *(python|sys|platform|os)_))/;
const QUOTED_CELL = /(?<![^\n,;|\t ])("[^"]*")+(?![^\r\n,;|\t ])/g;
const NUMBER = /(?<![^ \t])[-+]?\.?\d(?:[\d.:/eE+-]*\d)?(?![^ \t])/g;
const JSON_LINE = /^(\{.*\}|\[.*,.*\]),?$/;
/** Python writes missing values so, which JSON does not allow. */
const NOT_FINITE = /\b(NaN|Infinity)\b/g;
const SQL_ROWS = /^(insert into [^;]{1,2000}?values\s*\(\s*['\d]|copy .* from stdin)/im;
/** The first key of an item in a YAML list. */
const YAML_ITEM = /^ *- +\w+:(?= )/gm;
const XML_ITEM = /<[\w:]+/g;
/** In a script, each text or constant becomes `"` and each number `0`, which leaves spans of nothing but literals. */
const TEXT_LITERAL = /"[^"\n]*"|'[^'\n]*'|\b(?:None|True|False|null|true|false|NaN|(?:\w+\.)?nan)\b/g;
const NUMBER_LITERAL = /-?\b\d[\d._]*(?:[eE][-+]?\d+)?/g;
const LITERAL_SPAN = /["0:,()[\]{}]+/g;
const LITERAL_ROW = /[([{]["0:]+,["0:,]*[)\]}]/g;
/** Ten lines of separated cells with a number, as in a script's string. */
const PASTED_LINES = /(?:^(?=(?:.*[,;])? *-?\d)[\w .:/-]*[,;][\w .:/,;-]+\r?\n){10}/m;
/** The fewest commas and numbers in a script's table. The tables of layers in common networks stay below it. */
const [LITERAL_COMMAS, LITERAL_NUMBERS] = [40, 10];
/** How often an item must recur to be a record, and how many lines tell a table from prose. */
const MANY = 5;
/** The fewest values of a table inside a JSON document. Means and deviations of three colors stay below it. */
const TABLE_CELLS = 8;

export function isNamedLikeRecords(path: string): boolean {
	return RECORD_NAME.test(path);
}

export function looksLikeRecords(path: string, whole: string): boolean {
	const text = whole.replace(/^\ufeff/, "").trim();
	// A notebook's outputs often show rows.
	if (path.endsWith(".ipynb")) return text.includes('"output_type"');

	const document = parseDocument(text);
	if (document !== undefined) return hasTable(document, 2);
	if (SQL_ROWS.test(text)) return true;
	// Docstrings have lists that look like YAML.
	const items = path.endsWith(".py") ? [] : (text.match(text.startsWith("<") ? XML_ITEM : YAML_ITEM) ?? []);
	return countCommonest(items) >= MANY || hasRows(text) || hasPastedTable(text);
}

/** Whether a table stands among other text: as lines, also within a string, or as literals by row or by column. */
function hasPastedTable(text: string): boolean {
	if (PASTED_LINES.test(text.replace(/(\\r)?\\n/g, "\n"))) return true;

	const literals = text
		.replace(TEXT_LITERAL, '"')
		.replace(NUMBER_LITERAL, "0")
		.replace(/#.*|\s/g, "");
	return (literals.match(LITERAL_SPAN) ?? []).some((span) => {
		const rows = span.match(LITERAL_ROW) ?? [];
		const countOf = (mark: string) => rows.join("").split(mark).length - 1;
		return rows.length >= 2 && countOf(",") >= LITERAL_COMMAS && countOf("0") >= LITERAL_NUMBERS;
	});
}

/** Whether two lines in three have the same number of separators, or of numbers, or are JSON. */
function hasRows(text: string): boolean {
	const split = (from: string) =>
		from
			.split(/[\r\n]+/)
			.map((line) => line.replace(/^[ \t]+| +$/g, ""))
			.filter((line) => line !== "" && !line.startsWith("#"));
	const isMost = (count: number, { length }: readonly string[]) => count >= 2 && 3 * count >= 2 * length;
	const plain = split(text);
	if (isMost(plain.filter((line) => JSON_LINE.test(line)).length, plain)) return true;

	const lines = split(text.replace(QUOTED_CELL, "q"));
	const rows = lines
		.filter((line) => !CODE_LINE.test(line))
		// A line's only separator, at its end, closes an item or a statement.
		.map((line) => line.replace(/^([^,;]*)[,;]$/, "$1_"))
		.map((line) => (lines.length < MANY ? line.replace(/[,;] (?=[A-Za-z])/g, "_") : line));
	return [/,/g, /;/g, /\t/g, /\|/g, NUMBER].some((mark) =>
		isMost(countCommonest(rows.flatMap((row) => row.match(mark)?.length ?? [])), lines),
	);
}

/** @param objects how many objects make an array a table, even if their keys differ */
function hasTable(value: unknown, objects: number): boolean {
	if (!isCollection(value)) return false;
	const members = Object.values(value).filter(isCollection);
	if (Array.isArray(value) && members.filter((one) => !Array.isArray(one)).length >= objects) return true;

	const shapes = members.map((one) => Object.keys(one)).filter(({ length }) => length >= 2);
	const groups = [...Map.groupBy(shapes, (keys) => keys.join("\n")).values()];
	if (groups.some((alike) => alike.length >= 2 && alike.flat().length >= TABLE_CELLS)) return true;
	return members.some((one) => hasTable(one, MANY));
}

function parseDocument(text: string): unknown {
	return unlessThrown(() => (/^[[{]/.test(text) ? JSON.parse(text.replace(NOT_FINITE, "0")) : undefined));
}

function isCollection(value: unknown): value is object {
	return typeof value === "object" && value !== null;
}

function countCommonest(values: readonly unknown[]): number {
	const groups = [...Map.groupBy(values, (value) => value).values()];
	return groups.reduce((most, { length }) => Math.max(most, length), 0);
}
