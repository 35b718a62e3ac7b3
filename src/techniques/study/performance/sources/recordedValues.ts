import type { StudySetting, StudyTable } from "../../contract/table.ts";

/**
 * Returns a function that undoes the clamping of a private study's numbers. A model is judged by its predictions for the
 * values as they were recorded, and each sum bounds what a record adds to it.
 */
export function buildUnclamping({ columns }: StudySetting): (table: StudyTable) => StudyTable {
	const numbers = new Set(columns.flatMap(({ name, kind }) => (kind === "number" ? name : [])));
	const views = new WeakMap<StudyTable, StudyTable>();
	return (table) => {
		const values = (name: string) => (numbers.has(name) ? table.codes(name) : table.values(name));
		return views.getOrInsertComputed(table, () => ({ ...table, values }));
	};
}
