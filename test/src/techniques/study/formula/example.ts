/** The synthetic table of test/vectors/formulas, with its schema and R's design matrices. */
import { readFileSync } from "node:fs";
import type { StudyColumn, StudySetting, StudyTable } from "#src/techniques/study/contract/table.ts";

type Cells = Readonly<Record<string, readonly (number | null)[]>>;

export const stored: {
	table: Cells;
	cases: {
		formula: string;
		terms: string[];
		rows: number[];
		x: number[];
		y: number[];
		time?: number[];
		offset?: number[];
	}[];
} = JSON.parse(readFileSync(new URL("../../../../vectors/formulas/matrices.json", import.meta.url), "utf8"));

export function number(name: string, low: number, high: number): StudyColumn {
	return { name, kind: "number", bounds: [low, high] };
}

export function category(name: string, ...levels: string[]): StudyColumn {
	return { name, kind: "category", levels };
}

export function settingOf(...columns: StudyColumn[]): StudySetting {
	return {
		columns,
		hasPersons: false,
		organizations: ["A", "B", "C"],
		smallestCell: 10,
		clampsValues: true,
	};
}

export function tableOf(cells: Cells, unitStarts?: readonly number[]): StudyTable {
	const rows = Object.values(cells)[0]!.length;
	const values = (column: string) => Float64Array.from(cells[column]!, (value) => value ?? Number.NaN);
	return {
		rows,
		values,
		codes: values,
		outside: () => 0,
		unitStarts: Uint32Array.from(unitStarts ?? Array(rows + 1).keys()),
		organization: 1,
	};
}

export const setting = settingOf(
	number("y", 1, 9),
	number("x", -3, 3),
	number("z", 0.5, 8),
	category("a", "lo", "mid", "hi"),
	category("b", "m", "f"),
	category("c", "u", "v", "w"),
	{ name: "smoker", kind: "yes-no" },
	number("grade", 1, 3),
	number("body mass", 18, 40),
	number("größe.cm", 150, 199),
	category("status", "alive", "dead"),
	category("gap", "p", "q", "r", "s"),
);
