/** The tables of a generated job, and the one record or person that their neighbors add. */
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { Dice } from "../../generated/generator/dice.ts";
import {
	COLUMNS,
	type Column,
	csvAt,
	LABELS,
	type Table as Shape,
	schemaAt,
} from "../../generated/generator/tables.ts";
import type { Mapping } from "../../generated/generator/vocabulary.ts";
import { firstUnits, type Row, type Table } from "../cases/tables.ts";
import { inMidStep, type Pair, type Split } from "../harness/neighbours.ts";

/** The size of the tables that datasets are cut from. */
export const UNITS = 200;
/** The first units lend their keys to the added one. One in five is held out, so this many reach both parts. */
const SPARE_UNITS = 50;
const PERSON_ROWS = 100;

/** A value just below a column's upper bound. The generator rounds its cells, so no row has it. */
interface Mark {
	readonly column: string;
	readonly value: number;
	readonly tolerance: number;
}

/** The organizations of a vertical table have different columns. */
const MARKS: readonly Mark[] = [
	{ column: "cost", value: 999_999.5, tolerance: 0.25 },
	{ column: "days", value: 3649.5, tolerance: 0.25 },
	{ column: "change", value: 0.499_95, tolerance: 0.000_02 },
];

function markOf({ header }: Table): Mark | undefined {
	return MARKS.find(({ column }) => header.includes(column));
}

/** Returns the condition that selects the marked rows, unless the table has no column for a mark. */
export function markedCohort(table: Table): string | undefined {
	const mark = markOf(table);
	return mark && `abs(${mark.column} - ${mark.value}) < ${mark.tolerance}`;
}

function withMark(table: Table, row: Row): Row {
	const mark = markOf(table);
	return mark ? row.with(table.header.indexOf(mark.column), `${mark.value}`) : row;
}

export function tableAt(shape: Shape, node: number): Table {
	const [header, ...rows] = csvAt(shape, node)
		.trimEnd()
		.split("\n")
		.map((line) => line.split(","));
	const description = datasetSchemaShape.parse(schemaAt(shape, node));
	return { description, header: header!, rows, registration: { stream: shape.isStreamed ?? false } };
}

function spareKeys({ rows }: Table): string[] {
	return [...new Set(rows.map(([key]) => key!))].slice(0, SPARE_UNITS);
}

/** Puts the spare units in the marked cohort, so that the added unit's key has a match in it. */
export function withMarkedSpares(table: Table): Table {
	const keys = spareKeys(table);
	return { ...table, rows: table.rows.map((row) => (keys.includes(row[0]!) ? withMark(table, row) : row)) };
}

/** The cells of a row, by column. */
type Cells = ReadonlyMap<string, string>;

/** Returns a column's lowest and highest cell. */
function endsOf(column: Column): [string, string] {
	if (column.kind === "yes-no") return ["no", "yes"];
	if (column.kind === "category") return [column.values[0]!, column.values.at(-1)!];
	return [`${column.bounds[0]}`, `${column.bounds[1]}`];
}

/** Returns the mappings of a job file that name a column, such as a query or one of its conditions. */
function columnUses(value: unknown): Mapping[] {
	if (typeof value !== "object" || value === null) return [];
	const inner = Object.values(value).flatMap(columnUses);
	return "column" in value ? [value as Mapping, ...inner] : inner;
}

/** Returns a cell that meets the job's condition on the column, or else falls in one of its groups or adds to its sum. */
function countedCell(column: Column, file: Mapping): string | undefined {
	const uses = columnUses(file).filter((use) => use.column === column.name);
	if (uses.length === 0) return undefined;

	const listed = ["equals", "between", "categories", "edges"].flatMap((key) =>
		uses.filter((use) => key in use).map((use) => [use[key]].flat().at(key === "edges" ? 0 : -1)),
	);
	return listed[0] === undefined ? endsOf(column)[1] : `${listed[0]}`.replace("1e+308", "1e30");
}

function drawExtremeCells(dice: Dice, shape: Shape, file: Mapping): Cells {
	const draw = (column: Column) => {
		const beyond = column.kind === "number" ? ["-1e30", "1e30"] : [];
		return dice.pick([...endsOf(column), ...endsOf(column), ...beyond]);
	};
	const columns = [...COLUMNS, LABELS[shape.label]];
	return new Map(columns.map((column) => [column.name, countedCell(column, file) ?? draw(column)]));
}

/** The marked record or person that a neighbor adds. */
export type Unit = readonly Cells[];

/** A person's rows are equal, which tests the bounds on rows, or varied, which tests the bounds on cells. */
export function drawUnit(dice: Dice, shape: Shape, file: Mapping, isPerson: boolean): Unit {
	const draw = () => drawExtremeCells(dice, shape, file);
	if (!isPerson) return [draw()];
	return dice.chance(0.5) ? Array(PERSON_ROWS).fill(draw()) : Array.from({ length: PERSON_ROWS }, draw);
}

function rowsOf(table: Table, unit: Unit, key: string): Row[] {
	return unit.map((cells) =>
		withMark(table, [key, ...table.header.slice(1).map((name) => cells.get(name)!)]),
	);
}

/** Returns a dataset without marked rows, and its neighbors with the unit in the training set and in the test set. */
export async function addedUnit(table: Table, split: Split, unit: Unit): Promise<Pair[]> {
	const keys = spareKeys(table);
	const rest = { ...table, rows: table.rows.filter(([key]) => !keys.includes(key!)) };
	const { units, heldOut } = await inMidStep((units) => split(firstUnits(rest, units)));
	const dataset = firstUnits(rest, units);

	const pairs = new Map<string, Pair>();
	for (const [attempt, key] of keys.entries()) {
		const added = rowsOf(table, withDay(unit, attempt), key);
		// Streamed records are sampled by position. Elsewhere the unit comes first, which moves everybody else.
		const rows = table.registration?.stream ? [...dataset.rows, ...added] : [...added, ...dataset.rows];
		const neighbour = { ...table, rows };
		const sizes = await split(neighbour);
		if (sizes === undefined) throw new Error(`The node refuses the added unit: ${added[0]}`);

		const name = sizes.heldOut > heldOut ? "held-out unit" : "training unit";
		if (!pairs.has(name)) pairs.set(name, { name, dataset, neighbour, steps: 1 });
		if (pairs.size === 2) break;
	}
	return [...pairs.values()].toSorted((a, b) => b.name.localeCompare(a.name));
}

/** A record's part depends on its cells and not on its key, so each attempt has another date beyond the bounds. */
function withDay(unit: Unit, attempt: number): Unit {
	return unit.map((cells) => new Map([...cells, ["seen", `${2030 + attempt}-01-01`]]));
}

/**
 * A job over joined records discloses the intersection, so the unit replaces a common one that is in the cohort.
 * @param hasCohort marks the replaced unit too. If the mark is the table's only column, nothing then differs
 */
export function replacedUnit(table: Table, unit: Unit, hasCohort: boolean): Pair[] {
	const [first] = table.rows as [Row];
	const others = table.rows.filter(([key]) => key !== first[0]);
	// Other values may move a record to the other part, which a declared capacity hides. A person's part is fixed.
	const registration = table.description.person === undefined ? { capacity: 2 * UNITS } : {};
	const withRows = (rows: Row[]) => ({ ...table, registration, rows: [...rows, ...others] });

	const dataset = withRows([hasCohort ? withMark(table, first) : first]);
	return [{ name: "common unit", dataset, neighbour: withRows(rowsOf(table, unit, first[0]!)), steps: 2 }];
}
