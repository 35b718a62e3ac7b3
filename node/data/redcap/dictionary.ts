/** Turns a REDCap data dictionary into the columns of the project's exports. A dictionary holds no records. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { asDescription } from "#src/data/features/descriptions.ts";
import { numberIn } from "#src/data/features/numberTexts.ts";
import { normalText } from "#src/data/features/text.ts";
import { columnName, isBlank } from "../files/header.ts";
import { rowsOf } from "../files/separator.ts";
import { parseChoices } from "./choices.ts";

export interface Choice {
	/** The cell in a raw export, and in a labelled one. */
	readonly code: string;
	readonly shown: string;
	/** Its name in a schema. */
	readonly value: string;
}

export interface DictionaryColumn {
	/** Its name in a raw export, and in a labelled one. */
	readonly name: string;
	readonly heading: string;
	readonly kind: "number" | "date" | "timestamp" | "category" | "yes-no" | "ignored";
	readonly description?: string | undefined;
	/** The field's note, which often is its unit. */
	readonly note?: string;
	readonly bounds?: readonly [number, number] | readonly [string, string] | undefined;
	readonly hasDecimalComma?: boolean;
	readonly choices?: readonly Choice[];
	/** The checkbox field of which it is one choice. */
	readonly checkbox?: Pick<DictionaryColumn, "name" | "heading">;
	/** Says why its field is ignored, or how its doubtful choices are read. */
	readonly warning?: string | undefined;
}

export interface Dictionary {
	readonly columns: readonly DictionaryColumn[];
	/** About rows that give no column. */
	readonly warnings: readonly string[];
}

/** As the website and the API write it. The user's settings choose the separator. */
const HEADER = /^\ufeff?"?(?:Variable \/ Field Name|field_name)"?([,;\t|^])"?(?:Form Name|form_name)\b/;
/** The places of a field's properties in its row. */
const PLACES = {
	name: 0,
	form: 1,
	type: 3,
	label: 4,
	choices: 5,
	note: 6,
	check: 7,
	min: 8,
	max: 9,
	identifier: 10,
};
type Field = Readonly<Record<keyof typeof PLACES, string>> & { readonly isComplete: boolean };

const IGNORED_TYPES = ["notes", "file", "sql"];
const QUANTITY_TYPES = ["text", "calc", "slider"];
const CHOICE_TYPES = ["radio", "dropdown", "checkbox"];
const SLIDER_BOUNDS = { min: "0", max: "100" };
const FORM_STATES = ["Incomplete", "Unverified", "Complete"];

/** @param start the first characters of a file */
export function startsDictionary(start: string): boolean {
	return HEADER.test(start);
}

/**
 * Returns the columns in the order of an export. The first identifies the person. A field that cannot be read is
 * ignored, and has a warning.
 * @param file its name in errors
 * @throws AlthingError `data.bad_description` if it has no first field
 */
export function parseDictionary(text: string, file: string): Dictionary {
	const [, ...rows] = rowsOf(text, HEADER.exec(text)?.[1] ?? ",", true).filter((row) => !isBlank(row));
	const fields = rows.map(parseField);
	if (!fields[0]?.name)
		throw new AlthingError(
			"data.bad_description",
			`The REDCap dictionary ${file} does not begin with a named field. The first field must identify the records. Download it again.`,
			{ path: file },
		);

	const named = fields.filter(({ name }) => name !== "");
	const lastOfForm = new Map(named.map((field) => [field.form, field]));
	const all = named.flatMap((field, index) => {
		const isIgnored = index === 0 || /^y/i.test(field.identifier);
		const own = columnsOf(field).map(
			(column): DictionaryColumn => (isIgnored ? { ...column, kind: "ignored", warning: undefined } : column),
		);
		return lastOfForm.get(field.form) === field && field.form !== "" ? [...own, stateOf(field.form)] : own;
	});
	const columns = [...Map.groupBy(all, ({ name }) => name).values()].map((same) => {
		const isClear = same.length === 1 || same.every(({ kind }) => kind === "ignored");
		return isClear ? same[0]! : leaveOut(same[0]!, "the dictionary has two columns of that name");
	});
	const unnamed = fields.flatMap(({ name }, index) => (name === "" ? index + 1 : []));
	const warnings = unnamed.map((number) => `Field ${number} of the dictionary has no name, and is left out.`);
	return { columns, warnings };
}

function parseField(row: readonly string[]): Field {
	const cells = Object.entries(PLACES).map(([key, at]) => [key, row[at]?.trim() ?? ""]);
	return { ...Object.fromEntries(cells), isComplete: row.length > PLACES.identifier };
}

function columnsOf(field: Field): DictionaryColumn[] {
	const { name } = field;
	const type = field.type.toLowerCase();
	const heading = plain(field.label);
	const column = { name, heading, description: asDescription(heading), note: plain(field.note) };
	if (type === "descriptive") return [];
	// The cell that it lacks may mark it as an identifier.
	if (!field.isComplete)
		return [leaveOut(column, "its row is incomplete, so the dictionary may be cut short")];
	if (IGNORED_TYPES.includes(type)) return [{ ...column, kind: "ignored" }];
	if (type === "yesno") return [{ ...column, ...answers("Yes", "No") }];
	if (type === "truefalse") return [{ ...column, ...answers("True", "False") }];
	if (QUANTITY_TYPES.includes(type)) return [{ ...column, ...quantityOf({ ...field, type }) }];
	if (!CHOICE_TYPES.includes(type)) return [leaveOut(column, `its type "${field.type}" is unknown`)];

	const list = parseChoices(field.choices);
	if (list === undefined)
		return [leaveOut(column, "its choices are not a list such as `1, Left | 2, Right` with distinct codes")];
	const choices = list.pairs.map(([code, label]) => {
		const shown = plain(label) || code;
		return { code: normalText(code), shown, value: shown };
	});
	const warning = list.isDoubtful ? describeDoubt(name, choices) : undefined;
	if (type !== "checkbox") return [{ ...column, kind: "category", choices, warning }];
	return choices.map(({ code, shown }) => ({
		name: `${name}___${code.toLowerCase().replace(/\W/g, "_")}`,
		heading: `${heading} (choice=${shown})`,
		description: asDescription(heading === "" ? shown : `${heading.replace(/:$/, "")}: ${shown}`),
		warning,
		checkbox: { name, heading },
		...answers("Checked", "Unchecked"),
	}));
}

function leaveOut(
	{ name, heading }: Pick<DictionaryColumn, "name" | "heading">,
	why: string,
): DictionaryColumn {
	const warning = `Field "${name}" is left out, because ${why}. To use it, correct it in the dictionary.`;
	return { name, heading, kind: "ignored", warning };
}

function describeDoubt(name: string, choices: readonly Choice[]): string {
	const read = choices.map(({ code, shown }) => `${code} = "${shown}"`);
	return `In field "${name}", it is unclear whether a vertical bar separates choices or is part of a label. The choices are read as ${read.join(", ")}. If that is wrong, give each choice a code in the dictionary, and remove the bars from its label.`;
}

function answers(yes: string, no: string): Pick<DictionaryColumn, "kind" | "choices"> {
	const choices = [
		{ code: "0", shown: no, value: "no" },
		{ code: "1", shown: yes, value: "yes" },
	];
	return { kind: "yes-no", choices };
}

/** A limit may also be `today` or another field, which is no public bound. */
function quantityOf({
	type,
	check,
	min,
	max,
}: Field): Pick<DictionaryColumn, "kind" | "bounds" | "hasDecimalComma"> {
	if (type === "text" && /^date(?:time)?_/.test(check)) {
		const [first, last] = [min, max].map(
			(limit) => z.iso.date().safeParse(/^[\d-]{10}\b/.exec(limit)?.[0]).data,
		);
		const bounds = first && last && first < last ? ([first, last] as const) : undefined;
		return { kind: check.startsWith("datetime") ? "timestamp" : "date", bounds };
	}
	if (type === "text" && !/^(?:int|integer|float|number(?:_.*)?)$/.test(check)) return { kind: "ignored" };

	const limits = type === "slider" ? [min || SLIDER_BOUNDS.min, max || SLIDER_BOUNDS.max] : [min, max];
	const [least, most] = limits.map((limit) => numberIn(limit.replace(",", "."), "point"));
	const bounds =
		least !== undefined && most !== undefined && least < most ? ([least, most] as const) : undefined;
	return { kind: "number", bounds, hasDecimalComma: check.endsWith("comma_decimal") };
}

function stateOf(form: string): DictionaryColumn {
	const choices = FORM_STATES.map((shown, code) => ({ code: String(code), shown, value: shown }));
	return { name: `${form}_complete`, heading: "Complete?", kind: "ignored", choices };
}

const ENTITIES: Readonly<Record<string, string>> = {
	nbsp: " ",
	amp: "&",
	lt: "<",
	gt: ">",
	quot: '"',
	"#39": "'",
};

/** Removes the HTML of REDCap's editor, as its exports do. The result is only ever shown as text. */
function plain(label: string): string {
	const text = label.replace(/<\/?[a-z][a-z\d]*(?:\s[^<>]*)?\/?>/gi, "");
	return columnName(text.replace(/&(nbsp|amp|lt|gt|quot|#39);/g, (_, name: string) => ENTITIES[name]!));
}
