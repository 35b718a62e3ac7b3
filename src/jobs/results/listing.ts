/** The default presentation of an answer: every field, rounded, with a table for each list of objects. */

import { isInterval, roundedAnswer } from "../../statistics/presentation/digits.ts";
import { isMapping } from "../../yaml/schemaForms.ts";
import { warningsIn, withoutWarnings } from "./answerWarnings.ts";
import {
	abbreviated,
	type Cell,
	capitalized,
	type LabeledValue,
	type ResultTable,
	type ResultView,
} from "./presentation.ts";

type Field = readonly [label: string, key: string, value: unknown];

/** Lists all fields of an answer, after its warnings. */
export function listedAnswer(answer: object): ResultView {
	const fields = fieldsOf(roundedAnswer(withoutWarnings(answer)));
	return {
		warnings: warningsIn(answer),
		values: fields.filter(([, , value]) => !isTable(value)).map(labeled),
		tables: fields.flatMap(([label, , value]) => (isTable(value) ? [tableOf(label, value)] : [])),
	};
}

/** Lists all fields of an answer as the `details` of a result that has its own main tables. */
export function answerDetails(answer: object): ResultTable[] {
	const { values = [], tables = [] } = listedAnswer(answer);
	const rows = values.map(({ label, value }) => [capitalized(label), value]);
	const all =
		rows.length === 0 ? tables : [{ title: "details", columns: ["field", "value"], rows }, ...tables];
	return all.map((table) => ({ ...table, rows: table.rows.map((row) => row.map(abbreviated)) }));
}

/** Lists the fields of an object without rounding, each labeled by its path: `sum standard error`. */
export function labeledValues(object: object): LabeledValue[] {
	return fieldsOf(object).map(labeled);
}

function fieldsOf(object: object, path = ""): Field[] {
	return Object.entries(object).flatMap(([key, value]): Field[] => {
		const label = path + key.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
		return isMapping(value) ? fieldsOf(value, `${label} `) : [[label, key, value]];
	});
}

function labeled([label, key, value]: Field): LabeledValue {
	return { label, value: cellOf(key, value) };
}

function cellOf(key: string, value: unknown): Cell {
	if (isInterval(key, value)) return { interval: value };
	if (Array.isArray(value)) return { list: value };
	if (value === null || value === undefined) return null;
	return typeof value === "number" ? value : String(value);
}

function tableOf(title: string, entries: readonly object[]): ResultTable {
	const rows = entries.map(
		(entry) => new Map(labeledValues(entry).map(({ label, value }) => [label, value])),
	);
	const columns = [...new Set(rows.flatMap((row) => [...row.keys()]))];
	return { title, columns, rows: rows.map((row) => columns.map((column) => row.get(column) ?? null)) };
}

function isTable(value: unknown): value is object[] {
	return Array.isArray(value) && value.length > 0 && value.every(isMapping);
}
