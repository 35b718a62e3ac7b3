/** Turns a REDCap data dictionary into the columns of the project's exports. A dictionary holds no records. */
import { AlthingError } from "../../../crypto/error.ts";
import { asDescription } from "../../../src/data/features/descriptions.ts";
import { numberIn } from "../../../src/data/features/numberTexts.ts";
import { columnName, isBlank } from "../files/header.ts";
import { rowsOf } from "../files/separator.ts";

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
type Field = Readonly<Record<keyof typeof PLACES, string>>;

const IGNORED_TYPES = ["notes", "file", "sql"];
const SLIDER_BOUNDS = { min: "0", max: "100" };
const FORM_STATES = ["Incomplete", "Unverified", "Complete"];

/** @param start the first characters of a file */
export function startsDictionary(start: string): boolean {
	return HEADER.test(start);
}

/**
 * Returns the columns in the order of an export. The first identifies the person.
 * @param file its name in errors
 * @throws AlthingError `data.bad_description`
 */
export function dictionaryColumns(text: string, file: string): DictionaryColumn[] {
	const invalid = (why: string) =>
		new AlthingError("data.bad_description", `The REDCap dictionary ${file} ${why}. Download it again.`, {
			path: file,
		});
	const [, ...rows] = rowsOf(text, HEADER.exec(text)?.[1] ?? ",", true).filter((row) => !isBlank(row));
	if (rows.length === 0) throw invalid("has no fields");
	const fields = rows.map((row, index) => {
		const field = Object.fromEntries(Object.entries(PLACES).map(([key, at]) => [key, row[at]?.trim()]));
		if (row.length <= PLACES.identifier || !field.name) throw invalid(`is incomplete in field ${index + 1}`);
		return field as Field;
	});

	const columns = fields.flatMap((field, index) => {
		const own = columnsOf(field);
		if (own === undefined) throw invalid(`has an unknown type or malformed choices in field "${field.name}"`);
		const isIgnored = index === 0 || /^y/i.test(field.identifier);
		return [
			...own.map((column) => (isIgnored ? { ...column, kind: "ignored" as const } : column)),
			...(fields[index + 1]?.form === field.form ? [] : [stateOf(field.form)]),
		];
	});
	const [twice] = [...Map.groupBy(columns, ({ name }) => name)].find(([, same]) => same.length > 1) ?? [];
	if (twice !== undefined) throw invalid(`has the column "${twice}" twice`);
	return columns;
}

/** Returns undefined for a field that REDCap would not write. */
function columnsOf(field: Field): DictionaryColumn[] | undefined {
	const { name, type } = field;
	const heading = plain(field.label);
	const column = { name, heading, description: asDescription(heading), note: plain(field.note) };
	if (type === "descriptive") return [];
	if (IGNORED_TYPES.includes(type)) return [{ ...column, kind: "ignored" }];
	if (type === "yesno") return [{ ...column, ...answers("Yes", "No") }];
	if (type === "truefalse") return [{ ...column, ...answers("True", "False") }];
	if (type === "text" || type === "calc" || type === "slider") return [{ ...column, ...quantityOf(field) }];

	const choices = choicesIn(field.choices);
	if (type === "radio" || type === "dropdown") return choices && [{ ...column, kind: "category", choices }];
	if (type !== "checkbox") return undefined;
	return choices?.map(({ code, shown }) => ({
		name: `${name}___${code.toLowerCase().replace(/\W/g, "_")}`,
		heading: `${heading} (choice=${shown})`,
		description: asDescription(heading === "" ? shown : `${heading.replace(/:$/, "")}: ${shown}`),
		...answers("Checked", "Unchecked"),
	}));
}

function answers(yes: string, no: string): Pick<DictionaryColumn, "kind" | "choices"> {
	const choices = [
		{ code: "0", shown: no, value: "no" },
		{ code: "1", shown: yes, value: "yes" },
	];
	return { kind: "yes-no", choices };
}

/** Reads `1, surgery | 2, medicine`. A label may contain commas. */
function choicesIn(text: string): Choice[] | undefined {
	const pairs = text
		.split(/\||\r?\n/)
		.filter((one) => one.trim() !== "")
		.map((one) => /^\s*([^,\s]+)\s*,(.*)$/s.exec(one));
	if (pairs.length === 0 || pairs.includes(null)) return undefined;
	return pairs.map((pair) => {
		const [, code = "", label = ""] = pair!;
		const shown = plain(label) || code;
		return { code, shown, value: shown };
	});
}

/** A limit may also be `today` or another field, which is no public bound. */
function quantityOf({
	type,
	check,
	min,
	max,
}: Field): Pick<DictionaryColumn, "kind" | "bounds" | "hasDecimalComma"> {
	if (type === "text" && /^date(?:time)?_/.test(check)) {
		const [first, last] = [min, max].map((limit) => /^\d{4}-\d\d-\d\d\b/.exec(limit)?.[0]);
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
