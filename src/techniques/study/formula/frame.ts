/** Computes one participant's rows of a design. No value of a record causes an error or affects another row. */

import { selectValues } from "#src/learning/performance/localRows.ts";
import type { RowWeights } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { type Grouping, SITE } from "./columns.ts";
import type { Part } from "./contrasts.ts";
import type { Model } from "./model.ts";
import type { Frame } from "./types.ts";

export function frameOf(
	model: Model,
	products: readonly (readonly Part[])[],
	table: StudyTable,
	rowWeights?: RowWeights,
): Frame {
	const zeros = new Float64Array(table.rows);
	const variables = model.variables.map(({ values }) => values(table));
	const y = model.response.values(table);
	const time = model.time?.values(table) ?? zeros;
	const start = model.start?.values(table);
	const offset = model.offset?.values(table) ?? zeros;
	const weight = weightOf(model, table, rowWeights);
	const stratum = combineLevels(model.strata, table);
	const removed = model.removed.map(({ values }) => values(table));
	const [grouping, errorClusters] = [model.grouping, model.errorClusters].map((name) =>
		name === undefined ? undefined : name === SITE ? zeros : table.values(name),
	);
	const complete = finiteRows(table.rows, [
		...variables,
		...removed,
		y,
		time,
		start ?? zeros,
		offset,
		weight,
		stratum,
		...[grouping, errorClusters].filter((codes) => codes !== undefined),
	]);
	const { x, sourceRows } = matrixOf(products, variables, complete);
	const kept = (values: Float64Array) => selectValues(values, sourceRows);
	const tableUnitStarts = startsAmong(sourceRows, table.unitStarts);
	return {
		rows: sourceRows.length,
		dropped: table.rows - sourceRows.length,
		x,
		y: kept(y),
		time: kept(time),
		...(start && { start: kept(start) }),
		offset: kept(offset),
		weight: kept(weight),
		stratum: new Uint32Array(kept(stratum)),
		...(grouping && { grouping: kept(grouping) }),
		...(errorClusters && { errorClusters: kept(errorClusters) }),
		levels: variables
			.filter((_, index) => "levels" in model.variables[index]!)
			.map((one) => new Uint8Array(kept(one))),
		sourceRows,
		unitStarts: distinct(tableUnitStarts),
		tableUnitStarts,
	};
}

// A streamed study builds its frames in every pass, so these are plain loops instead of the typed arrays' methods.
function distinct(ascending: Uint32Array): Uint32Array {
	const values = ascending.slice();
	let count = 1;
	for (let i = 1; i < values.length; i++) if (values[i] !== values[count - 1]) values[count++] = values[i]!;
	return values.subarray(0, count);
}

/** A row without weight is not in the fit, so it must not count toward a disclosure guard. It gets NaN. */
function weightOf(model: Model, table: StudyTable, rowWeights: RowWeights | undefined): Float64Array {
	const own = model.weights?.values(table) ?? new Float64Array(table.rows).fill(1);
	const given = rowWeights?.(table);
	if (model.weights === undefined && given === undefined) return own;
	return own.map((weight, row) => {
		const product = weight * (given?.[row] ?? 1);
		return product > 0 ? product : Number.NaN;
	});
}

function finiteRows(rows: number, columns: readonly Float64Array[]): Uint32Array {
	const isFiniteRow = new Uint8Array(rows).fill(1);
	for (const column of columns)
		for (let row = 0; row < rows; row++) if (!Number.isFinite(column[row])) isFiniteRow[row] = 0;
	const kept = new Uint32Array(rows);
	let count = 0;
	for (let row = 0; row < rows; row++) if (isFiniteRow[row] === 1) kept[count++] = row;
	return kept.subarray(0, count);
}

/** Leaves out the rows in which an interaction overflows. */
function matrixOf(
	products: readonly (readonly Part[])[],
	variables: readonly Float64Array[],
	rows: Uint32Array,
): Pick<Frame, "x" | "sourceRows"> {
	const x = new Float64Array(rows.length * products.length);
	const sourceRows = new Uint32Array(rows.length);
	let kept = 0;
	for (const row of rows) {
		let isFiniteRow = true;
		for (let column = 0; column < products.length; column++) {
			let product = 1;
			for (const { variable, level, basis } of products[column]!) {
				const value = variables[variable]![row]!;
				if (basis !== undefined) product *= basis.at(value);
				else product *= level === undefined ? value : Number(value === level);
			}
			x[kept * products.length + column] = product;
			isFiniteRow &&= Number.isFinite(product);
		}
		if (isFiniteRow) sourceRows[kept++] = row;
	}
	return { x: x.subarray(0, kept * products.length), sourceRows: sourceRows.subarray(0, kept) };
}

/** For each start, returns how many of the ascending rows lie before it. */
export function startsAmong(rows: Uint32Array, starts: Uint32Array): Uint32Array {
	let before = 0;
	return starts.map((start) => {
		while (before < rows.length && rows[before]! < start) before++;
		return before;
	});
}

export function countCombinations(factors: readonly Pick<Grouping, "levels">[]): number {
	return factors.reduce((count, { levels }) => count * levels.length, 1);
}

/** Returns each row's combination of levels, or NaN. The first factor's level changes fastest. */
export function combineLevels(factors: readonly Grouping[], table: StudyTable): Float64Array {
	return factors.reduceRight<Float64Array>(
		(later, { levels, values }) => values(table).map((level, row) => level + levels.length * later[row]!),
		new Float64Array(table.rows),
	);
}
