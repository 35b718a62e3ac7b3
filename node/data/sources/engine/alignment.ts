/**
 * Matches the files of a dataset by the names of their columns. Every file is presented with the same columns in the same
 * order, so that a record has the same cells, and the same side of the split, in whichever file it is.
 */
import { z } from "zod";
import { TIME_UNITS } from "#src/data/features/durations.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { sqlName } from "./sql.ts";
import type { Table } from "./table.ts";

export const commonColumnSchema = z.strictObject({
	name: z.string(),
	/** `texts` if the files disagree. Each file's cells are still read by their own type. */
	holds: z.enum(["texts", "numbers", "dates"]),
	isRowNames: z.boolean().optional(),
	warning: z.string().optional(),
	/** Set if some file holds durations in it: the unit in which the first such file stores them. */
	storedUnit: z.enum(TIME_UNITS).optional(),
	/** Set if some file lacks it. */
	isPartial: z.boolean().optional(),
	/** Set if all files of a delivery lack it. */
	isAbsent: z.boolean().optional(),
	/**
	 * In a delivery: the name under which the dataset's split and sketches know the column, if a mapping has renamed it.
	 * Null for a column that earlier deliveries do not have, which is left out of both.
	 */
	hashedAs: z.string().nullable().optional(),
});
export type CommonColumn = z.infer<typeof commonColumnSchema>;

/** A column that the dataset has already. Its new files say what it holds. */
export type ExpectedColumn = Pick<CommonColumn, "name" | "isRowNames" | "hashedAs">;

type Named = { readonly name: string };

const ABSENT = "=(absent)";

/** Returns each wanted column's index among a file's own, or -1. Case counts only where it tells two columns apart. */
export function placesIn(own: readonly Named[], wanted: readonly Named[]): number[] {
	const places = wanted.map(() => -1);
	for (const keyOf of [normalText, caseless]) {
		const taken = new Set(places);
		const free = [...own.keys()].filter((place) => !taken.has(place));
		const byName = Map.groupBy(free, (place) => keyOf(own[place]!.name));
		for (const [i, { name }] of wanted.entries())
			if (places[i] === -1) places[i] = byName.get(keyOf(name))?.shift() ?? -1;
	}
	return places;
}

/** Collects the columns of a dataset's files, in the order in which they first appear. */
export class CommonColumns {
	readonly #columns: (ExpectedColumn & Partial<CommonColumn>)[];
	readonly #isDelivery: boolean;
	/** Whether every file so far has exactly these columns. */
	#isUniform = true;
	/** The number of files that have each column. */
	readonly #counts: number[] = [];
	#files = 0;

	constructor(expected?: readonly ExpectedColumn[]) {
		this.#columns = [...(expected ?? [])];
		this.#isDelivery = expected !== undefined;
	}

	add(own: readonly CommonColumn[]): void {
		const columns = this.#columns;
		const places = placesIn(own, columns);
		const known = new Set(places);
		for (const [place, { name }] of own.entries())
			if (!known.has(place)) {
				columns.push({ name, ...(this.#isDelivery && { hashedAs: null }) });
				places.push(place);
				this.#isUniform &&= this.#files === 0;
			}

		for (const [i, column] of columns.entries()) {
			const found = own[places[i]!];
			this.#isUniform &&= places[i] === i && column.hashedAs === undefined;
			if (found === undefined) continue;
			const { holds = found.holds, warning = found.warning, isRowNames = found.isRowNames } = column;
			this.#isUniform &&= holds === found.holds && (this.#files === 0 || column.warning === found.warning);
			this.#isUniform &&= !isRowNames === !found.isRowNames;
			this.#isUniform &&= this.#files === 0 || column.storedUnit === found.storedUnit;
			const { storedUnit = found.storedUnit } = column;
			const optional = {
				...(warning && { warning }),
				...(isRowNames && { isRowNames }),
				...(storedUnit && { storedUnit }),
			};
			columns[i] = { ...column, holds: holds === found.holds ? holds : "texts", ...optional };
			this.#counts[i] = (this.#counts[i] ?? 0) + 1;
		}
		this.#files++;
	}

	get all(): CommonColumn[] {
		return this.#columns.map((column, i) => ({
			holds: "texts",
			...column,
			...(this.#counts[i] !== this.#files && { isPartial: true }),
			...(this.#counts[i] === undefined && { isAbsent: true }),
		}));
	}

	/** The field `columns` of a location, which files that agree do not need. */
	get field(): { columns?: CommonColumn[] } {
		return this.#isUniform ? {} : { columns: this.all };
	}
}

/** Presents a table with the common columns. Those that it lacks are empty. */
export function aligned(table: Table, columns: readonly CommonColumn[] | undefined): Table {
	if (columns === undefined) return table;
	const places = placesIn(table.columns, columns);
	const absent = { sqlName: ABSENT, type: "VARCHAR", isAbsent: true };
	return {
		...(places.includes(-1) ? widened(table, [`NULL::VARCHAR AS ${sqlName(ABSENT)}`]) : table),
		columns: columns.map((column, i) => ({ ...(table.columns[places[i]!] ?? absent), ...column })),
	};
}

/** Adds SQL expressions to a table's FROM clauses. */
export function widened(table: Table, cells: readonly string[]): Table {
	const wider = (from: string) => `(SELECT *, ${cells.join(", ")} FROM ${from})`;
	const { from, seekable } = table;
	return {
		...table,
		from: wider(from),
		...(seekable && { seekable: { ...seekable, from: wider(seekable.from) } }),
	};
}
