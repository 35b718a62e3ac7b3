/** Copies persons out of a dataset, with a bounded random sample of each person's rows. */
import { type Dataset, type Floats, gather } from "../dataset.ts";
import { drawRows, noPerson } from "./drawRows.ts";

type Grouped<Values extends Floats> = Dataset<Values> & { readonly personStarts: Uint32Array };

/**
 * Returns the given persons with at most `maxRows` rows of each, drawn anew on every call.
 * @throws AlthingError `data.no_person` if the dataset is not grouped by person
 */
export function boundedRows<Values extends Floats>(
	dataset: Dataset<Values>,
	persons: ArrayLike<number>,
	maxRows: number,
): Grouped<Values> {
	const { personStarts } = dataset;
	if (personStarts === undefined) throw noPerson();
	const rows: number[] = [];
	const starts = new Uint32Array(persons.length + 1);
	for (let i = 0; i < persons.length; i++) {
		for (const row of drawRows(personStarts, persons[i]!, maxRows)) rows.push(row);
		starts[i + 1] = rows.length;
	}
	return { ...gather(dataset, Int32Array.from(rows)), personStarts: starts };
}

/**
 * Yields all persons in order, as blocks of {@link boundedRows}.
 * @param blockRows a block ends with the person who reaches this many rows
 */
export function* boundedBlocks<Values extends Floats>(
	dataset: Grouped<Values>,
	maxRows: number,
	blockRows: number,
): Iterable<Grouped<Values>> {
	const { personStarts } = dataset;
	const persons: number[] = [];
	let rows = 0;
	for (let person = 0; person + 1 < personStarts.length; person++) {
		persons.push(person);
		rows += Math.min(maxRows, personStarts[person + 1]! - personStarts[person]!);
		if (rows < blockRows && person + 2 < personStarts.length) continue;
		yield boundedRows(dataset, persons.splice(0), maxRows);
		rows = 0;
	}
}
