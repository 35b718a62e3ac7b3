/** Formats that the node recognizes but does not read, each with a way to convert it. */
import { AlthingError } from "#crypto/error.ts";
import { quotePath } from "#src/shell.ts";

export interface OtherFormat {
	readonly what: string;
	/** @param file the path, quoted for a shell */
	readonly advice: (file: string) => string;
	/** Set if a table can begin alike, so that only the end of a line tells them apart. */
	readonly needsWholeLine?: true;
}

const unpack = () => "Unpack it and add the file inside.";
const saveAsTable = () => "Save the table as CSV or Parquet and add that file.";
const saveAsXlsx = (file: string) =>
	`Save it as .xlsx, or convert it with LibreOffice: soffice --headless --convert-to xlsx ${file}`;

function withPython(packages: string, module: string, table: string): OtherFormat["advice"] {
	return (file) =>
		`Convert it with Python (pip install ${packages}): python -c "import sys, ${module}; ${table}.to_csv(sys.argv[2], index=False)" ${file} table.csv`;
}

function withR(table: string): OtherFormat["advice"] {
	return (file) =>
		`Convert it with R: Rscript -e 'a <- commandArgs(TRUE); write.csv(${table}, a[2], row.names = FALSE)' ${file} table.csv`;
}

export const ZIP_ARCHIVE: OtherFormat = { what: "a ZIP archive", advice: unpack };
export const BINARY_WORKBOOK: OtherFormat = { what: "a binary Excel workbook (.xlsb)", advice: saveAsXlsx };
export const OPEN_DOCUMENT: OtherFormat = { what: "an OpenDocument spreadsheet (.ods)", advice: saveAsXlsx };
export const UNKNOWN_BINARY: OtherFormat = {
	what: "a binary file of unknown format",
	advice: () => `${saveAsTable()} If it is text in UTF-16, pass --encoding utf-16le.`,
};
export const GZIPPED_BINARY: OtherFormat = {
	what: "a Parquet, ZIP, SPSS, Stata or SAS file inside gzip",
	advice: unpack,
};

/** A format's first bytes as Latin-1, or a pattern if it has no fixed prefix. */
type Signature = OtherFormat & { readonly start?: string; readonly has?: RegExp };

const FEATHER = {
	what: "an Arrow (Feather) file",
	advice: withPython("pandas pyarrow", "pandas", "pandas.read_feather(sys.argv[1])"),
};

/** A line that is one JSON object, or the start of an array of them. A table's first cell may be JSON too. */
const JSON_START = String.raw`(?!.*[}\]][\t|;])(?:\{ *"[^\t\n]*(?:\} *\r?\n|$)|\[\s*\{)`;

/** Matches JSON below lines that begin with a pattern. */
function jsonBelow(line: string) {
	const has = new RegExp(String.raw`^(?:\xef\xbb\xbf)?\s*(?:(?:${line})[^\n]*\n\s*)+${JSON_START}`);
	return { has, needsWholeLine: true } as const;
}

const SIGNATURES: readonly Signature[] = [
	{ start: "PK\x05\x06", what: "an empty ZIP archive", advice: unpack },
	{
		start: "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1",
		what: "an Excel 97-2003 workbook (.xls), or a workbook with a password",
		advice: (file) => `Remove any password. ${saveAsXlsx(file)}`,
	},
	{ start: "7z\xbc\xaf\x27\x1c", what: "a 7-Zip archive", advice: unpack },
	{ start: "Rar!\x1a\x07", what: "a RAR archive", advice: unpack },
	{ has: /^BZh[1-9]1AY/, what: "compressed with bzip2", advice: unpack },
	{ start: "\xfd7zXZ\0", what: "compressed with xz", advice: unpack },
	{ start: "\x28\xb5\x2f\xfd", what: "compressed with zstd", advice: unpack },
	{ has: /^.{257}ustar/s, what: "a tar archive", advice: unpack },
	{ start: "%PDF-", what: "a PDF document", advice: saveAsTable },
	{ start: "SQLite format 3\0", what: "an SQLite database", advice: saveAsTable },
	{ start: "\x89HDF\r\n\x1a\n", what: "an HDF5 file", advice: saveAsTable },
	{ start: "\x93NUMPY", what: "a NumPy file", advice: saveAsTable },
	{ start: "ARROW1", ...FEATHER },
	{ start: "FEA1\0", ...FEATHER },
	{
		has: /^.{400,500}SPSSPORT/s,
		what: "an SPSS portable file (.por)",
		advice: () => "Save it as .sav and add that file.",
	},
	{
		start: `${"\0".repeat(12)}\xc2\xea\x81\x63`,
		what: "a SAS catalog (.sas7bcat)",
		advice: () => "Add the .sas7bdat file, and keep the catalog beside it.",
	},
	{
		start: "**COMPRESSED** **COMPRESSED**",
		what: "a SAS file from PROC CPORT",
		advice: () => "Export it with the XPORT engine, or add the .sas7bdat file.",
	},
	{ start: "X\n\0\0\0", what: "an R object (.rds)", advice: withR("readRDS(a[1])") },
	{ has: /^RD[AX]\d\n/, what: "an R data file (.RData)", advice: withR("get(load(a[1]))") },
	{
		has: /^\s*<(?:!doctype html|html)/i,
		what: "a web page",
		advice: () => "Download the table itself and add that file.",
	},
	{ has: /^(?:\xef\xbb\xbf)?<\?xml/, what: "an XML document", advice: saveAsTable },
	{
		...jsonBelow(String.raw`#|//|/\*`),
		what: "JSON with comments",
		advice: () => "Remove the comment lines.",
	},
	{
		...jsonBelow("```|~~~"),
		what: "JSON in a Markdown code block",
		advice: () => "Remove the lines that open and close the block.",
	},
];

/** @param start the first bytes of a file, as Latin-1 */
export function otherFormatOf(start: string): OtherFormat | undefined {
	return SIGNATURES.find((one) => start.startsWith(one.start ?? "") && (one.has?.test(start) ?? true));
}

export function wrongFormat(path: string, { what, advice }: OtherFormat): AlthingError {
	return new AlthingError(
		"data.wrong_format",
		`Data file ${path} is ${what}, which Althing does not read. ${advice(quotePath(path))}`,
		{ path },
	);
}
