import type { RecordSource } from "#src/data/columns.ts";
import { personHashes } from "#src/data/persons/personIds.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Person as Row } from "./recordsForTests.ts";

const CLASSES = ["a", "b", "c"];
const CHUNK_ROWS = 500;

export const VISITS: DatasetSchema = {
	name: "visits",
	person: "patient",
	label: { kind: "class", column: "group", classes: CLASSES },
	features: {
		scale: "unit",
		columns: [
			{ name: "age", kind: "number", bounds: [0, 100] },
			{ name: "income", kind: "number", bounds: [0, 10_000] },
		],
	},
};

/** A source in which the persons' rows are interleaved: everyone's first row, then everyone's second, and so on. */
export function visitSource(persons: readonly (readonly Row[])[]): RecordSource {
	const visits = persons
		.flatMap((rows, person) => rows.map((row, visit) => ({ ...row, id: `p${person}`, visit })))
		.sort((a, b) => a.visit - b.visit);
	const column = { source: "visits", name: "patient", type: "text" } as const;
	return {
		name: "visits",
		columns: ["age", "income"],
		async *chunks() {
			for (let first = 0; first < visits.length; first += CHUNK_ROWS) {
				const rows = visits.slice(first, first + CHUNK_ROWS);
				yield {
					rows: rows.length,
					columns: [
						Float64Array.from(rows, ({ age }) => age),
						Float64Array.from(rows, ({ income }) => income),
					],
					labels: Float64Array.from(rows, ({ group }) => CLASSES.indexOf(group)),
					persons: personHashes(
						rows.map(({ id }) => id),
						column,
						first,
					),
				};
			}
		},
		interrupt() {},
		async close() {},
	};
}
