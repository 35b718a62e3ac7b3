/** What the questions about an analysis share: their keys in the job file, and the columns that they offer. */
import type { StudyColumn } from "#src/techniques/study/contract/table.ts";
import type { Form, Options, Question } from "../forms/fields.ts";

export interface Analysis {
	readonly form: Form;
	readonly index: number;
	readonly columns: readonly StudyColumn[];
	readonly isExact: boolean;
	/** The column that names each row's person, if there is one. */
	readonly person: string | undefined;
}

export type Fits = (column: StudyColumn) => boolean;

export function at({ index }: Analysis, key: string, label: string, hint = ""): Question {
	return { key: `analyses.${index}.${key}`, label, hint };
}

export function inFormula(...[analysis, ...rest]: Parameters<typeof at>): Question {
	return { ...at(analysis, ...rest), partOf: `analyses.${analysis.index}.formula` };
}

export function write({ form, index }: Analysis, key: string, value: unknown): void {
	form.values.set(`analyses.${index}.${key}`, value);
}

export function fitting({ columns }: Analysis, fits: Fits, used: readonly string[] = []): StudyColumn[] {
	return columns.filter((column) => fits(column) && !used.includes(column.name));
}

export function orNone(options: Options): Options {
	return new Map([["", "None"], ...options]);
}
