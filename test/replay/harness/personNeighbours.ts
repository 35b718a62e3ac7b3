/** Pairs of datasets that differ in all rows of one person, at one node or at two. */
import { firstUnits, type Row, type Table } from "../cases/tables.ts";
import { inMidStep, type Pair, type Split } from "./neighbours.ts";

const ADDED_ROWS = 1000;
/** One person in five is held out, so this many ids reach both parts. */
const TRIED_IDS = 100;

type Part = "training" | "held-out";

/**
 * Equal rows add up in one cell and one direction, which tests the bounds on rows. Varied rows reach every cell, which
 * tests the bounds on cells.
 */
type Rows = "equal" | "varied";

/** The table of one node, and the means to add a person to either of its parts. */
export interface PersonSite {
	readonly dataset: Table;
	withPerson(part: Part, rows: Rows): Table;
}

/** Finds an id for each part. Nodes never compare ids, so a person may have another one at each. */
export async function personSite(table: Table, split: Split): Promise<PersonSite> {
	const { units, heldOut } = await inMidStep((units) => split(firstUnits(table, units)));
	const dataset = firstUnits(table, units);
	const ids = new Map<Part, string>();
	for (let i = 0; i < TRIED_IDS && ids.size < 2; i++) {
		const id = `added ${i}`;
		const found = await split({ ...dataset, rows: [extremeRow(table, id, 0), ...dataset.rows] });
		if (found === undefined) throw new Error(`The node refuses an extreme row in ${table.description.name}.`);
		ids.set(found.heldOut > heldOut ? "held-out" : "training", id);
	}
	const withPerson = (part: Part, rows: Rows) => withRowsOf(dataset, ids.get(part)!, rows);
	return { dataset, withPerson };
}

export function addedPerson({ dataset, withPerson }: PersonSite): Pair[] {
	const pair = (part: Part, rows: Rows): Pair => ({
		name: `${part} person with 1,000 ${rows} extreme rows`,
		dataset,
		neighbour: withPerson(part, rows),
		steps: 1,
	});
	return [pair("training", "equal"), pair("training", "varied"), pair("held-out", "equal")];
}

/** Each node splits with its own key, so the person can be in the training set at one and held out at the other. */
export function addedAtTwoNodes(first: PersonSite, second: PersonSite): Pair[] {
	const pair = (here: Part, there: Part): Pair => ({
		name: `person with 1,000 equal extreme rows at two nodes, ${here} and ${there}`,
		dataset: first.dataset,
		neighbour: first.withPerson(here, "equal"),
		atNextNode: { dataset: second.dataset, neighbour: second.withPerson(there, "equal") },
		steps: 1,
	});
	return [pair("training", "training"), pair("training", "held-out"), pair("held-out", "held-out")];
}

/**
 * Neighbours of a keyed table. Its last row is of the person with the most rows, who is at every node.
 * @param isJoined the job discloses the intersection, so that person's rows are replaced instead of added
 */
export function keyedPerson({ dataset: all, withPerson }: PersonSite, isJoined: boolean): Pair[] {
	const id = all.rows.at(-1)![0]!;
	const others = { ...all, rows: all.rows.filter(([key]) => key !== id) };
	const common = (["equal", "varied"] as const).map(
		(rows): Pair => ({
			name: `common person with 1,000 ${rows} extreme rows`,
			dataset: isJoined ? all : others,
			neighbour: withRowsOf(others, id, rows),
			steps: isJoined ? 2 : 1,
		}),
	);
	if (!isJoined) return common;
	const name = "person with 1,000 equal extreme rows outside the intersection";
	return [...common, { name, dataset: all, neighbour: withPerson("training", "equal"), steps: 1 }];
}

/** The added person comes first, which moves everybody else, and their rows are spread over the file. */
function withRowsOf(table: Table, id: string, kind: Rows): Table {
	const added = Array.from({ length: ADDED_ROWS }, (_, i) => extremeRow(table, id, kind === "equal" ? 0 : i));
	const rows = Array.from({ length: Math.max(ADDED_ROWS, table.rows.length) }, (_, i) =>
		[added[i], table.rows[i]].filter((row) => row !== undefined),
	);
	return { ...table, rows: rows.flat() };
}

/**
 * A row with numbers far outside their bounds, and a value that nobody else has in the last category column.
 * @param variant 0 takes the upper extreme of every column. Others mix signs, categories and missing values
 */
function extremeRow(
	{ description: { person, label, features }, header }: Table,
	id: string,
	variant: number,
): Row {
	const columns = "columns" in features ? features.columns : [];
	const unique = columns.findLast(({ kind }) => kind === "category");
	return header.map((name, place) => {
		// Another period in each column, so that the rows reach every combination.
		const oneOf = (...cells: string[]) => cells[Math.floor(variant / (1 + place)) % cells.length]!;
		if (name === person) return id;
		const column = columns.find((one) => one.name === name);
		if (column === undefined)
			return label.kind === "class" ? oneOf(...label.classes.toReversed()) : oneOf("1e30", "-1e30");
		if (column === unique) return "only this person";
		if (column.kind === "category") return oneOf(...column.values);
		if (column.kind === "number") return oneOf("1e30", "-1e30", "");
		return column.kind === "date" ? oneOf("2099-12-31", "1900-01-01", "") : oneOf("yes", "no", "");
	});
}
