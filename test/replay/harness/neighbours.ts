/** Pairs of neighbouring datasets, cut from one table. */
import { COMMON_ROWS, firstUnits, type Row, type Table } from "../cases/tables.ts";

export interface Pair {
	readonly name: string;
	/** Pairs that share this object share their recorded run. */
	readonly dataset: Table;
	readonly neighbour: Table;
	/** The tables of the next node, if they differ too. */
	readonly atNextNode?: Pick<Pair, "dataset" | "neighbour">;
	/** 2 where a record is replaced, which is one removal and one addition. */
	readonly steps: 1 | 2;
	/** The rounded number of records differs, which a job may disclose as its public size. */
	readonly changesPublicSize?: true;
	/** The nodes together hold the same records, so the totals of an exact study are the same. */
	readonly keepsTotals?: true;
	/** The node may refuse the neighbor's format. The case then runs on the dataset instead. */
	readonly mayRefuseFormat?: true;
}

/** The exact numbers of records or persons in a table's two parts. */
interface Sizes {
	readonly train: number;
	readonly heldOut: number;
}

/** Splits a table under the node's key; undefined where the node refuses the table. */
export type Split = (table: Table) => Promise<Sizes | undefined>;

/** The cap on records that cases state, where a job has one. */
export const RECORD_CAP = 100;

const ODD_CELLS = {
	"extreme values": { number: "-1e30", text: undefined },
	"missing values": { number: "", text: "" },
	"non-finite values": { number: "NaN", text: undefined },
	"a category that nobody else has": { number: undefined, text: "only this person" },
} as const;

/** Finds a size in the middle of a rounding step, so that one record or person more or less keeps the public size. */
export async function inMidStep(
	sizesOf: (units: number) => Promise<Sizes | undefined>,
): Promise<Sizes & { readonly units: number }> {
	for (let units = RECORD_CAP + 2; ; units++) {
		const sizes = await sizesOf(units);
		if (sizes === undefined) throw new Error(`The node refuses a table of size ${units}.`);
		if ([units, sizes.train, sizes.heldOut].every((count) => count % 10 >= 2)) return { ...sizes, units };
	}
}

/** Neighbours that add or remove one record. Tables that the node refuses to register are left out. */
export async function addOrRemove(table: Table, split: Split): Promise<Pair[]> {
	const first = (rows: number) => firstUnits(table, rows);
	const known = new Map<number, Sizes>();
	const sizes = async (rows: number) => {
		const found = known.get(rows) ?? (await split(first(rows)));
		if (found === undefined)
			throw new Error(`The node refuses the first ${rows} rows of ${table.description.name}.`);
		known.set(rows, found);
		return found;
	};
	const { units: rows, heldOut } = await inMidStep(sizes);
	const dataset = first(rows);
	const pairs: Pair[] = [];
	const add = (name: string, changed: readonly Row[]) =>
		pairs.push({ name, dataset, neighbour: { ...table, rows: changed }, steps: 1 });
	// The smaller table is recorded: only a record that the recording lacks is sure to be sampled (see `Tape.sample`).
	const remove = (name: string, changed: readonly Row[]) =>
		pairs.push({ name, dataset: { ...table, rows: changed }, neighbour: dataset, steps: 1 });
	remove("first record removed", dataset.rows.slice(1));
	remove("middle record removed", dataset.rows.toSpliced(rows >> 1, 1));
	remove("last record removed", dataset.rows.slice(0, -1));
	add("duplicate added", [...dataset.rows, dataset.rows[3]!]);
	for (const [name, cells] of Object.entries(ODD_CELLS)) {
		// Extreme records are tried in both parts, which have mechanisms of their own.
		const parts = new Set(name === "extreme values" ? ["training", "held-out"] : ["training"]);
		for (let spare = rows; spare < table.rows.length && parts.size > 0; spare++) {
			const odd = oddRow(table, table.rows[spare]!, cells, spare);
			const changed = odd && [odd, ...dataset.rows];
			const found = changed && (await split({ ...table, rows: changed }));
			if (changed === undefined || found === undefined) break;
			const part = found.heldOut > heldOut ? "held-out" : "training";
			if (parts.delete(part)) add(`${part} record with ${name}`, changed);
		}
	}
	// A declared capacity keeps the public size, so nothing may show that the cap, and a round number, is crossed.
	// The added record is the opposite of the last one, which a cap would push out.
	const complete = table.rows.filter((row) => !row.includes(""));
	const [high, low] = [1, 3].map(
		(variant) => oddRow(table, complete.at(-variant)!, ODD_CELLS["extreme values"], variant)!,
	);
	const registration = { ...table.registration, capacity: 2 * RECORD_CAP };
	const capped = { ...table, rows: [...complete.slice(0, RECORD_CAP - 1), low!], registration };
	const overCap = [high!, ...capped.rows];
	pairs.push({ name: "across a cap", dataset: capped, neighbour: { ...capped, rows: overCap }, steps: 1 });
	let step = RECORD_CAP;
	while ((await sizes(step)).train % 10 !== 0 || (await sizes(step + 1)).train % 10 !== 1) step++;
	const across = { dataset: first(step), neighbour: first(step + 1) };
	return [...pairs, { name: "across a rounding step", ...across, steps: 1, changesPublicSize: true }];
}

/**
 * Neighbours for jobs over joined records. They disclose the intersection, so it stays the same: the values of a
 * common record are replaced, or a record outside the intersection is added or removed.
 */
export async function keepingIntersection(table: Table, split: Split): Promise<Pair[]> {
	const pairs = await addOrRemove(table, split);
	const common = (rows: readonly Row[]) => rows.filter(([key]) => key?.startsWith("common")).length;
	const kept = pairs.filter(({ dataset, neighbour }) =>
		[dataset, neighbour].every(({ rows }) => common(rows) === COMMON_ROWS),
	);
	// Other values may move a record to the other part.
	const dataset = { ...pairs[0]!.neighbour, registration: { capacity: 2 * RECORD_CAP } };
	const replaced = [0, COMMON_ROWS >> 1, COMMON_ROWS - 1].map((row, i): Pair => {
		const odd = [
			...oddRow(table, dataset.rows[row]!, ODD_CELLS[i === 1 ? "missing values" : "extreme values"], i)!,
		];
		const { label } = table.description;
		if (label.kind === "class") odd[odd.length - 1] = label.classes.find((one) => one !== odd.at(-1))!;
		const name = `${["first", "middle", "last"][i]} common record replaced`;
		return { name, dataset, neighbour: { ...dataset, rows: dataset.rows.with(row, odd) }, steps: 2 };
	});
	return [...replaced, ...kept];
}

/**
 * Returns the pair in which the first record or person moves to the next node. Both tables must declare a capacity, which
 * keeps their public sizes.
 */
export function moveToNextNode(table: Table, next: Table): Pair {
	const moved = firstUnits(table, 1).rows;
	return {
		name: "first unit moved to the next node",
		dataset: table,
		neighbour: { ...table, rows: table.rows.filter((row) => !moved.includes(row)) },
		atNextNode: { dataset: next, neighbour: { ...next, rows: [...moved, ...next.rows] } },
		steps: 1,
		keepsTotals: true,
	};
}

/** A row whose features are odd; undefined where the table has no column for that. @param variant makes rows differ */
function oddRow(
	{ description: { label, key, features }, header }: Table,
	row: Row,
	cells: { readonly number: string | undefined; readonly text: string | undefined },
	variant: number,
): Row | undefined {
	const columns = "columns" in features ? features.columns : [];
	const odd = row.map((cell, place) => {
		const name = header[place];
		if (name === key || (label.kind === "class" && name === label.column)) return cell;
		const kind = columns.find((column) => column.name === name)?.kind ?? "number";
		if (kind === "text")
			return cells.text ?? (cells.number === "-1e30" ? `${variant} ${"unheard-of ".repeat(500)}` : cell);
		if (kind !== "number") return kind === "category" || cells.text === "" ? (cells.text ?? cell) : cell;
		if (cells.number !== "-1e30") return cells.number ?? cell;
		return `${(place + (variant >> 1)) % 2 === 0 ? "-" : ""}${1 + variant}e30`;
	});
	return odd.some((cell, place) => cell !== row[place]) ? odd : undefined;
}
