/** The questions that every form about a file asks. A hint names the flag by which the node's messages call a setting. */
import { LEGAL_BASES } from "#src/audit/declarations/legalGrounds.ts";
import type { Statement } from "#src/audit/declarations/statement.ts";
import { statedText } from "#src/compliance/registers/wording.ts";
import { formatWords } from "../../format.ts";
import type { ParamsOf } from "../../rpc/types.ts";
import { Form, optionsOf, type Typed } from "../forms/fields.ts";
import { parseFormats } from "./parseFormats.ts";

/** A file and how to read it. Only a draft takes `headerLine`, because a schema finds its own header. */
export type GivenFile = Pick<
	ParamsOf<"data.draft">,
	| "path"
	| "sheet"
	| "headerLine"
	| "decimal"
	| "dateFormat"
	| "missingValues"
	| "formats"
	| "encoding"
	| "layout"
>;

const detected = (options: Record<string, string>) => new Map([["", "Detect"], ...Object.entries(options)]);

/** Returns the fields of the reading options, and the parameters that they give. Only the node validates these. */
export function askReading(typed: Typed, hasSchema: boolean) {
	const form = new Form(typed);
	form.group("");
	form.ask("text", { key: "sheet", label: "Sheet", hint: "The sheet to read from a workbook (`--sheet`)." });
	if (!hasSchema)
		form.ask("number", {
			key: "headerLine",
			label: "Header line",
			hint: "The number of the line with the column names, starting at 1 (`--header-line`).",
		});
	const codes = form.ask("text", {
		key: "missingValues",
		label: "Codes for missing values",
		hint: "For all columns, as in -99, n.d., or for single ones, as in weight=999; age=-9 (`--missing-values`).",
	});
	form.choose(
		{
			key: "decimal",
			label: "Decimal mark",
			hint: "Whether numbers are written as 1.5 or 1,5 (`--decimal`).",
		},
		detected({ point: "Point", comma: "Comma" }),
	);
	form.choose(
		{
			key: "dateFormat",
			label: "Date order",
			hint: "The order of day, month and year in dates such as 31/12/1980 (`--date-format`).",
		},
		detected({ dmy: "Day, month, year", mdy: "Month, day, year", ymd: "Year, month, day" }),
	);
	form.ask("text", {
		key: "encoding",
		label: "Encoding",
		hint: "The character encoding, such as windows-1250 (`--encoding`).",
	});
	const layout = form.choose(
		{
			key: "layout",
			label: "Layout",
			hint: "How to parse the lines if their layout is ambiguous (`--layout`).",
		},
		detected({
			"row-names": "Row names come first",
			"trailing-separator": "Lines end with a separator",
			"literal-quotes": "Quotes are literal",
		}),
	);

	const reading = {
		...Object.fromEntries(form.values),
		missingValues: undefined,
		...parseFormats((key) => (key === "missingValues" ? codes : undefined)),
		layout: layout ? [layout] : undefined,
	};
	return { fields: form.groups[0]!.fields, reading: reading as Omit<GivenFile, "path"> };
}

/** Asks for the start of the dataset's record of processing. The page Registers has the rest. */
export function askGrounds(form: Form): Statement | undefined {
	const legalBasis = form.choose(
		{
			key: "legalBasis",
			partOf: "statement",
			label: "Legal basis",
			hint: "Optional. It appears in compliance reports.",
		},
		new Map([
			["", "Not stated"],
			...optionsOf(Object.keys(LEGAL_BASES), (one) =>
				formatWords(statedText({ legalBasis: one } as Statement, "legalBasis")!),
			),
		]),
	);
	const hint =
		"This goes into your own record of processing. It is logged permanently, so do not name individuals.";
	const purpose = form
		.ask("text", { key: "purpose", partOf: "statement", label: "Purpose of processing", hint, isWide: true })
		.trim();
	if (!purpose && !legalBasis) return undefined;
	return { ...(purpose && { purpose }), ...(legalBasis && { legalBasis }) } as Statement;
}

/** No column has this name, because names are trimmed. */
const SINGLE_ROWS = " ";

/** Asks which column identifies persons. Returns false to protect single rows. @param likely the default */
export function askPerson(
	form: Form,
	names: readonly string[],
	likely: string | undefined,
): string | false | undefined {
	const hint =
		"If a person can have several rows, choose the column that identifies the person. Epsilon then covers all of their rows (`--person`).";
	const options = new Map([
		[likely ?? "", likely ?? "None: one row per person"],
		...optionsOf(names, String),
		[SINGLE_ROWS, "None: protect single rows, even if a person has several"],
	]);
	const chosen = form.choose({ key: "person", partOf: "person", label: "Person", hint }, options);
	return chosen === SINGLE_ROWS ? false : chosen || undefined;
}
