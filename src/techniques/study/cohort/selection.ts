/** The rows that an analysis selects with `where` and `onePerPerson`. A unit's rows depend on no other unit. */

import { hash } from "node:crypto";
import { z } from "zod";
import { checkExpression } from "#src/data/expressions/check.ts";
import { evaluate } from "#src/data/expressions/evaluate.ts";
import type { ColumnType, Expression } from "#src/data/expressions/expression.ts";
import { ListedValues, MAX_CHARACTERS } from "#src/data/expressions/limits.ts";
import { refuseJob, reportUnder } from "../contract/addedKeys.ts";
import { cachedView, type View } from "../contract/composition.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf } from "../formula/columns.ts";

const MAX_CONDITIONS = 12;
/** The step of a row that no step excludes. */
export const KEPT = -1;

const condition = z.string().min(1).max(MAX_CHARACTERS);
const order = z.string().min(1).max(256);

/** The keys of every analysis. */
export const selectionKeys = {
	where: z
		.union([condition, z.array(condition).min(1).max(MAX_CONDITIONS)])
		.optional()
		.describe(
			"A SQL condition as in `data.where`, for this analysis only. In a list, all conditions must hold, and each is reported as a step in the cohort flow (the table of excluded records).",
		),
	onePerPerson: z
		.union([
			z.strictObject({
				first: order.describe("Keeps the row with the smallest value in this numeric or date column."),
			}),
			z.strictObject({
				last: order.describe("Keeps the row with the largest value in this numeric or date column."),
			}),
		])
		.optional()
		.describe("Keeps one row per person at each organization, among those that meet `where`."),
};

type Selecting = Pick<AnalysisSpec, "where" | "onePerPerson">;

export interface Selection {
	/** In canonical form. */
	readonly conditions: readonly string[];
	/** One step for each condition, and then one for `onePerPerson`. */
	readonly stepCount: number;
	/** The columns that it reads. */
	readonly columns: readonly string[];
	/** Returns the step that excludes each row, or {@link KEPT}, and the number of persons whose row a tie decided. */
	stepsOf(table: StudyTable): { readonly steps: Int8Array; readonly ties: number };
	/** Returns the number of selected rows before each row, and then in all. */
	placesOf(table: StudyTable): Uint32Array;
	/** Returns the table that the analysis sees. */
	readonly view: View;
}

/**
 * @param analyzed the columns that the analysis reads
 * @throws AlthingError `job.invalid`
 */
export function selectionOf(spec: Selecting, setting: StudySetting, analyzed: readonly string[]): Selection {
	const conditions = conditionsOf(spec, setting);
	const order = orderOf(spec, setting);
	const stepCount = conditions.length + Number(order !== undefined);

	const stepsOf = (table: StudyTable) => {
		const steps = new Int8Array(table.rows).fill(KEPT);
		for (const [step, condition] of conditions.entries()) {
			const codes = new Map(condition.columns.map((name) => [name, table.codes(name)]));
			const holds = evaluate(condition, codes, table.rows);
			for (let row = 0; row < table.rows; row++)
				if (steps[row] === KEPT && holds[row] !== 1) steps[row] = step;
		}
		const ties = order ? excludeOtherRows(table, steps, conditions.length, order, analyzed) : 0;
		return { steps, ties };
	};
	const placesOf = (table: StudyTable) => {
		const { steps } = stepsOf(table);
		const places = new Uint32Array(table.rows + 1);
		for (let row = 0; row < table.rows; row++) places[row + 1] = places[row]! + Number(steps[row] === KEPT);
		return places;
	};
	return {
		conditions: conditions.map(({ text }) => text),
		stepCount,
		columns: [...conditions.flatMap(({ columns }) => columns), ...(order ? [order.column] : [])],
		stepsOf,
		placesOf,
		view: stepCount === 0 ? (table) => table : cachedView((table) => selectedTable(table, placesOf(table))),
	};
}

function typeOf(column: StudyColumn): ColumnType {
	if (column.kind === "category") return { ...column, values: column.levels };
	return "parts" in column ? { kind: "timestamp", parts: column.parts } : column;
}

/** @throws AlthingError `job.invalid` */
export function conditionsOf({ where = [] }: Selecting, { columns }: StudySetting): Expression[] {
	const types = new Map(
		columns.filter((column) => !("isCluster" in column)).map((column) => [column.name, typeOf(column)]),
	);
	const listed = new ListedValues();
	return [where].flat().map((text, index) => {
		const key = typeof where === "string" ? "where" : `where[${index}]`;
		return reportUnder(key, () => {
			const checked = checkExpression(text, types, listed);
			if (checked.type.kind === "yes-no") return checked;
			throw refuseJob(`Write a condition, such as age > 50, not a ${checked.type.kind}.`);
		});
	});
}

interface Order {
	readonly column: string;
	/** 1 to keep the least value, and -1 to keep the greatest. */
	readonly sign: number;
}

function orderOf({ onePerPerson }: Selecting, setting: StudySetting): Order | undefined {
	if (onePerPerson === undefined) return undefined;
	if (!setting.hasPersons)
		throw refuseJob(
			"`onePerPerson` needs a schema that names a `person` column. Add one, or remove the key.",
		);

	const [name, sign] = "first" in onePerPerson ? [onePerPerson.first, 1] : [onePerPerson.last, -1];
	const column = columnOf(setting, name);
	if ("bounds" in column) return { column: column.name, sign };
	throw refuseJob(`\`onePerPerson\` cannot order rows by "${column.name}". Name a numeric or date column.`);
}

/**
 * Marks all but one of each person's kept rows with `step`. A row without a value comes last. Streamed rows have no fixed
 * order, so a hash of the analyzed values decides a tie. It includes the order's value, or else a tie between the same two
 * levels would always go the same way.
 * @returns the number of persons whose tied rows differ
 */
function excludeOtherRows(
	table: StudyTable,
	steps: Int8Array,
	step: number,
	{ column, sign }: Order,
	analyzed: readonly string[],
): number {
	const ranks = table.codes(column).map((code) => (Number.isNaN(code) ? Infinity : sign * code));
	const values = [column, ...analyzed].map((name) => table.codes(name));
	let ties = 0;
	for (let unit = 0; unit + 1 < table.unitStarts.length; unit++) {
		let best: number | undefined;
		let isTied = false;
		for (let row = table.unitStarts[unit]!; row < table.unitStarts[unit + 1]!; row++) {
			if (steps[row] !== KEPT) continue;
			steps[row] = step;
			if (best === undefined || ranks[row]! < ranks[best]!) [best, isTied] = [row, false];
			else if (ranks[row] === ranks[best]) {
				const difference = hashOfRow(values, row) - hashOfRow(values, best);
				isTied ||= difference !== 0;
				if (difference < 0) best = row;
			}
		}
		if (best !== undefined) steps[best] = KEPT;
		ties += Number(isTied);
	}
	return ties;
}

function hashOfRow(columns: readonly Float64Array[], row: number): number {
	return hash("sha256", columns.map((values) => values[row]).join(), "buffer").readUIntBE(0, 6);
}

/** Leaves out the units that have no selected row. */
function selectedTable(table: StudyTable, places: Uint32Array): StudyTable {
	const known = new WeakMap<Float64Array, Float64Array>();
	const kept = (all: Float64Array) => {
		if (!known.has(all)) {
			const own = new Float64Array(places[all.length]!);
			for (let row = 0; row < all.length; row++)
				if (places[row]! < places[row + 1]!) own[places[row]!] = all[row]!;
			known.set(all, own);
		}
		return known.get(all)!;
	};
	const values = (column: string) => kept(table.values(column));
	const codes = (column: string) => kept(table.codes(column));
	return {
		rows: places.at(-1)!,
		values,
		codes,
		outside(column) {
			if (table.outside(column) === 0) return 0;
			const inside = values(column);
			return codes(column).filter((code, row) => code !== inside[row] && !Number.isNaN(code)).length;
		},
		unitStarts: table.unitStarts
			.map((start) => places[start]!)
			.filter((start, unit, all) => start !== all[unit - 1]),
		organization: table.organization,
	};
}
