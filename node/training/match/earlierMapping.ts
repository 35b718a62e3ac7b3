/** Suggests again what the operator has accepted for the same file in another job, as far as it fits this job's schema. */
import { valueReader } from "#src/data/features/cellCodes.ts";
import type { ColumnMapping } from "#src/data/mapping/keys.ts";
import { changesUnit } from "#src/data/mapping/units.ts";
import type { Answers, Finding, Outcome, Pair } from "./findings.ts";
import { findCoarseRange, measureDistance, readNumbers } from "./ranges.ts";
import { listValues, sortCells } from "./values.ts";

/** @param earlier the other job's entry for a column of the same name */
export function reuseEntry(pair: Pair, earlier: ColumnMapping | undefined, answers: Answers): Outcome {
	const { column, fileColumn } = pair;
	const findings: Finding[] = [];
	let { entry } = pair;
	if (earlier === undefined || (earlier.column ?? column.name) !== fileColumn) return { findings, entry };

	const facts = { column: column.name, fileColumn, status: "suggested" } as const;
	const { values, factor = 1, offset = 0 } = earlier;
	if (values && answers.get(`values:${column.name}`) !== "" && fitsValues(pair, values)) {
		const translations = Object.entries(values).map(([from, to]) => ({ from, to }));
		findings.push({ ...facts, id: `earlier-values:${column.name}`, code: "other_spelling", translations });
		entry = { ...entry, values };
	}
	if (changesUnit(earlier) && answers.get(`unit:${column.name}`) !== "" && fitsUnit(pair, factor, offset)) {
		const conversion = { factor, offset };
		findings.push({ ...facts, id: `earlier-unit:${column.name}`, code: "other_unit", conversion });
		entry = { ...entry, factor, ...(offset !== 0 && { offset }) };
	}
	return { findings, entry };
}

/** Whether the schema lists every target, and cannot read the file's values without them. */
function fitsValues(pair: Pair, values: Readonly<Record<string, string>>): boolean {
	const { column } = pair;
	if (column.kind !== "number" && listValues(column) === undefined) return false;
	const isListed = (to: string) =>
		column.kind === "number" ? Number.isFinite(Number(to)) : valueReader(column, {})(to) !== undefined;
	const { unknown } = sortCells(pair);
	const pairs = Object.entries(values);
	return pairs.some(([from]) => unknown.has(from)) && pairs.every(([, to]) => isListed(to));
}

/** Another proposer may use the file's own unit, so the conversion must bring the values closer to the expected ones. */
function fitsUnit({ column, cells, expectedRange }: Pair, factor: number, offset: number): boolean {
	if (column.kind !== "number" || expectedRange === undefined) return false;
	const numbers = readNumbers(cells);
	const converted = numbers.map(([value, count]) => [value * factor + offset, count] as const);
	const [before, after] = [numbers, converted].map((some) =>
		measureDistance(findCoarseRange(some), expectedRange),
	);
	return before !== undefined && after !== undefined && after < before;
}
