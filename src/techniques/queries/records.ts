/** Gives queries access to a participant's records: columns by name, filters and histogram cells. */

import { AlthingError } from "#crypto/error.ts";
import type { Dataset, Floats } from "../../data/dataset.ts";
import { categoryLookup } from "../../data/features/cellCodes.ts";
import { isEmbedded } from "../../data/features/embeddedColumns.ts";
import type { FeatureColumn } from "../../data/features/featureColumns.ts";
import { numberIn } from "../../data/features/numberTexts.ts";
import { caseless, normalText } from "../../data/features/text.ts";
import type { Category, Condition, Dimension } from "./spec.ts";

/**
 * Records in their source's codes, before `prepare` scales them to a model's range, with metadata for each
 * column. All metadata comes from the public schema and must not depend on the records.
 */
export interface QueryRecords {
	/** `labelNames` is the public list of classes. */
	readonly dataset: Dataset<Floats>;
	readonly label:
		| { readonly column: string; readonly kind: "class" | "number" | "survival" }
		| { readonly kind: "none" };
	/** One entry per column. If absent, all columns are numeric. */
	readonly features?: readonly FeatureColumn[] | undefined;
}

/** One column. A text column yields indices into the public list `names`. */
interface Column {
	readonly name: string;
	readonly names: readonly string[] | undefined;
	readonly hashed?: true | undefined;
	at(row: number): number;
}

/**
 * @throws AlthingError `query.unknown_column`, `query.not_numeric`. Errors in this file depend only on the columns, never on a
 *   record, so they cannot bypass the noise.
 */
export function columnOf({ dataset, label, features: kinds }: QueryRecords, given: string): Column {
	const name = columnNamed({ dataset, label }, given) ?? given;
	if (label.kind !== "none" && name === label.column) {
		const { labels, labelNames } = dataset;
		return { name, names: label.kind === "class" ? labelNames : undefined, at: (row) => labels[row]! };
	}
	const index = dataset.columns.indexOf(name);
	if (index < 0) {
		throw new AlthingError(
			"query.unknown_column",
			`The records have no column "${name}". Check the name, or query a dataset that has this column.`,
			{ column: name },
		);
	}
	if (kinds?.[index] && isEmbedded(kinds[index]))
		throw new AlthingError(
			"query.not_numeric",
			`Column "${name}" holds text or images, which only a model can use. Choose another column.`,
			{ column: name },
		);
	const { features, columns } = dataset;
	const described = kinds?.[index];
	const at = (row: number) => features[row * columns.length + index]!;
	// A query reads a timestamp as its day.
	if (described?.kind === "timestamp") return { name, names: undefined, at: (row) => Math.floor(at(row)) };
	return {
		name,
		names: namesIn(described),
		hashed: described?.kind === "category" ? described.hashed : undefined,
		at,
	};
}

/**
 * Returns a column's name as the schema spells it, or undefined if there is no such column. Case is ignored
 * unless it distinguishes two columns.
 */
export function columnNamed({ dataset, label }: QueryRecords, given: string): string | undefined {
	const names = [...dataset.columns, ...(label.kind === "none" ? [] : [label.column])];
	if (names.includes(given)) return given;
	const alike = names.filter((name) => caseless(name) === caseless(given));
	return alike.length === 1 ? alike[0] : undefined;
}

function namesIn(column: FeatureColumn | undefined): readonly string[] | undefined {
	if (column?.kind === "category") return column.values;
	return column?.kind === "yes-no" ? ["no", "yes"] : undefined;
}

/**
 * Returns the public list of a text column's values.
 * @throws AlthingError `query.unknown_column`
 */
export function listedValues(records: QueryRecords, name: string): readonly string[] | undefined {
	return columnOf(records, name).names;
}

/** A numeric column's value by row. @throws AlthingError `query.unknown_column`, `query.not_numeric` */
export function numberOf(records: QueryRecords, name: string): (row: number) => number {
	const column = columnOf(records, name);
	if (column.names !== undefined) {
		throw new AlthingError(
			"query.not_numeric",
			`Column "${name}" holds classes, not numbers. Use categories or equals for it.`,
			{ column: name },
		);
	}
	return column.at;
}

/**
 * Returns a test of whether a row meets every condition and has a value in each `measured` column. Missing
 * values cannot be summed.
 * @throws AlthingError `query.unknown_column`, `query.not_numeric`, `query.not_categorical`
 */
export function rowFilter(
	records: QueryRecords,
	conditions: readonly Condition[],
	measured: readonly string[] = [],
): (row: number) => boolean {
	const values = measured.map((name) => columnOf(records, name));
	const tests = conditions.map((condition) => {
		if ("equals" in condition) {
			const column = columnOf(records, condition.column);
			const wanted = categoryCodes(column)(condition.equals);
			return (row: number) => column.at(row) === wanted;
		}
		const value = numberOf(records, condition.column);
		const [least, largest] = condition.between;
		return (row: number) => value(row) >= least && value(row) <= largest;
	});
	for (const { at } of values) tests.push((row) => !Number.isNaN(at(row)));
	return tests.length === 0 ? () => true : tests.reduce((first, next) => (row) => first(row) && next(row));
}

/**
 * The cell of a row along a dimension; -1 for a record outside the public domain.
 * @throws AlthingError `query.unknown_column`, `query.not_numeric`, `query.not_categorical`
 */
export function cellOf(records: QueryRecords, dimension: Dimension): (row: number) => number {
	if ("edges" in dimension) {
		const value = numberOf(records, dimension.column);
		const edges = Float64Array.from(dimension.edges);
		return (row) => binOf(value(row), edges);
	}
	const column = columnOf(records, dimension.column);
	const codeOf = categoryCodes(column);
	const cells = new Map<number, number>();
	for (const [cell, category] of dimension.categories.entries()) {
		const code = codeOf(category);
		if (cells.has(code))
			throw new AlthingError(
				"query.unknown_category",
				`The categories "${dimension.categories[cells.get(code)!]}" and "${category}" are the same value of column "${column.name}". List it once.`,
				{ column: column.name },
			);
		cells.set(code, cell);
	}
	return (row) => cells.get(column.at(row)) ?? -1;
}

/** Returns codes in the last and the first cell of a dimension. @throws AlthingError as {@link cellOf} */
export function outerCodes(records: QueryRecords, dimension: Dimension): number[] {
	const ends = <Item>(list: readonly Item[]) => [...list.slice(-1), ...list.slice(0, 1)];
	if ("edges" in dimension) return ends(dimension.edges);
	return ends(dimension.categories).map(categoryCodes(columnOf(records, dimension.column)));
}

/**
 * Builds a lookup from a column's categories to their codes. Categories are matched like cells.
 * @throws AlthingError `query.unknown_category` for a category outside the public list, whose count would be
 *   pure noise
 */
function categoryCodes({ name, names, hashed }: Column): (category: Category) => number {
	const indexOf = categoryLookup({ values: names ?? [], hashed });
	return (category) => {
		if (names !== undefined) {
			const index = indexOf(String(category));
			if (index !== undefined) return index;
			throw new AlthingError(
				"query.unknown_category",
				`Column "${name}" has no "${category}" in its public list${names.length === 0 ? ", which is empty" : `: ${names.join(", ")}`}.`,
				{ column: name },
			);
		}
		const number = typeof category === "number" ? category : numberIn(normalText(String(category)));
		if (number !== undefined) return number;
		throw new AlthingError(
			"query.not_categorical",
			`Column "${name}" holds numbers, but the category "${category}" is text. Use a number.`,
			{ column: name },
		);
	};
}

/** Binary search: the cell with edges[cell] <= value < edges[cell + 1]; the last edge belongs to the last cell. */
function binOf(value: number, edges: Float64Array): number {
	const last = edges.length - 1;
	if (!(value >= edges[0]! && value <= edges[last]!)) return -1;
	let low = 0;
	let high = last;
	while (high - low > 1) {
		const middle = (low + high) >> 1;
		if (value >= edges[middle]!) low = middle;
		else high = middle;
	}
	return low;
}
