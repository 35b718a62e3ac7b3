/** A participant's records as the analyses see them. */
import { AlthingError } from "#crypto/error.ts";
import type { Dataset, Floats } from "#src/data/dataset.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";

/** One participant's records in the codes of src/data/features/featureEncoder.ts. */
export interface StudyRecords {
	readonly rows: number;
	/** Present if the schema names a person. */
	readonly personStarts?: Uint32Array | undefined;
	/** Returns a function from a row to its code in the column. */
	codesOf(column: string): (row: number) => number;
}

/** Returns the index of a column among a record's codes. */
export function placeInRecord({ columns, recordColumns }: StudySetting, name: string): number {
	return recordColumns?.indexOf(name) ?? columns.findIndex((column) => column.name === name);
}

/** Reads row-major records, from the row `first` on. The setting lists the label after the features. */
export function codesIn(
	{ features, labels, columns: { length: width } }: Dataset<Floats>,
	setting: StudySetting,
	first = 0,
): StudyRecords["codesOf"] {
	return (name) => {
		const index = placeInRecord(setting, name);
		// Any other index would read a neighboring row.
		if (index < 0 || index > width) throw new RangeError(`The records have no column "${name}".`);
		return index === width
			? (row) => labels[first + row]!
			: (row) => features[(first + row) * width + index]!;
	};
}

/** @throws AlthingError `workers.protocol` unless the peer takes part */
export function organizationOf({ organizations }: StudySetting, peer: string): number {
	if (organizations.includes(peer)) return organizations.indexOf(peer);
	throw new AlthingError("workers.protocol", "only a participant contributes to a study");
}

/** Reads the columns once. No value causes an error. */
export function studyTable(
	records: StudyRecords,
	columns: readonly StudyColumn[],
	organization: number,
): StudyTable {
	const { rows } = records;
	const read = new Map(columns.map((column) => [column.name, readColumn(records, column)]));
	const columnOf = (name: string) => {
		const column = read.get(name);
		if (column === undefined) throw new RangeError(`No analysis of the study lists the column "${name}".`);
		return column;
	};
	return {
		rows,
		values: (name) => columnOf(name).values,
		codes: (name) => columnOf(name).codes,
		outside: (name) => columnOf(name).outside,
		unitStarts: records.personStarts ?? new Uint32Array(rows + 1).map((_, row) => row),
		organization,
	};
}

function readColumn(
	records: StudyRecords,
	column: StudyColumn,
): { readonly values: Float64Array; readonly codes: Float64Array; readonly outside: number } {
	const codeAt = records.codesOf(column.name);
	const inDomain = domainOf(column);
	const hasHours = "parts" in column;
	const values = new Float64Array(records.rows);
	let outside = 0;
	for (let row = 0; row < values.length; row++) {
		const code = hasHours ? Math.floor(codeAt(row)) : codeAt(row);
		values[row] = inDomain(code);
		if (values[row] !== code && !Number.isNaN(code)) outside++;
	}
	const codes = outside === 0 && !hasHours ? values : values.map((_, row) => codeAt(row));
	if (outside === 0 || !("isUnclamped" in column)) return { values, codes, outside };
	return { values: hasHours ? codes.map(Math.floor) : codes, codes, outside };
}

/** Returns a function that clamps a number to its bounds, and turns an unlisted category into "other" or NaN. */
function domainOf(column: StudyColumn): (code: number) => number {
	if ("isCluster" in column) return (code) => code;
	if ("bounds" in column) {
		const [least, largest] = column.bounds;
		return (code) => Math.max(least, Math.min(largest, code));
	}
	const levels = column.kind === "category" ? column.levels.length : 2;
	const other = (column.kind === "category" ? column.other : undefined) ?? Number.NaN;
	return (code) => {
		if (code < 0) return other;
		return Number.isInteger(code) && code < levels ? code : Number.NaN;
	};
}
