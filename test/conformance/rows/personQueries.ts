/** The queries about persons, on the patients' rows grouped into persons of known sizes. */
import { type CodedRecords, gather } from "#src/data/dataset.ts";
import type { QueryAnswer } from "#src/techniques/queries/answer.ts";
import { parseQueryRelease, releaseQueries } from "#src/techniques/queries/release.ts";
import { seededWords } from "../../src/data/seededWords.ts";
import type { Cell, Comparison } from "../cell.ts";
import { QUERY_PROTOCOLS, queried } from "../runners/query.ts";
import { type Table, tableOf } from "../tables.ts";

const ROWS_OF_PERSONS = [1, 3, 3, 3, 3, 40];
const MEDIAN_ROWS = 3;
const PERSONS = 1200;
const input = "1 to 40 rows per person";
const privacy = { unit: "person" };

function grouped(records: CodedRecords, persons: number): CodedRecords {
	const personStarts = new Uint32Array(persons + 1);
	for (let person = 0; person < persons; person++)
		personStarts[person + 1] = personStarts[person]! + ROWS_OF_PERSONS[person % ROWS_OF_PERSONS.length]!;
	const rows = new Int32Array(personStarts[persons]!).map((_, row) => row % records.rows);
	return { ...gather(records, rows), personStarts };
}

async function visits(organizations: number): Promise<Table> {
	const { description, parts } = await tableOf("patients");
	return {
		description: { ...description, person: "patient" },
		parts: Array.from({ length: organizations }, () => grouped(parts[0]!, PERSONS / organizations)),
	};
}

function compared(answer: QueryAnswer): Comparison {
	if (answer.kind === "persons") return { name: "persons", reference: PERSONS, ...answer.persons };
	const median = answer.kind === "rowsPerPerson" ? answer.quantiles?.[0] : undefined;
	return { name: "median", reference: MEDIAN_ROWS, value: median?.value ?? null, interval: median?.interval };
}

export const PERSON_QUERY_CELLS: readonly Cell[] = [
	...Object.entries(QUERY_PROTOCOLS).flatMap(([protocol, ask]) =>
		["persons", "rowsPerPerson"].map((kind) => ({
			protocol: protocol as keyof typeof QUERY_PROTOCOLS,
			statistic: kind,
			input,
			async run() {
				const table = await visits(protocol === "query job" ? 3 : 1);
				return { comparisons: [compared(ask(table, { kind, privacy }))] };
			},
		})),
	),
	{
		protocol: "query release",
		statistic: "rowsPerPerson",
		input,
		async run() {
			const table = await visits(1);
			const release = parseQueryRelease({ epsilon: 1, privacy, queries: [{ kind: "rowsPerPerson" }] });
			const [released] = releaseQueries(queried(table.parts[0]!, table), release, seededWords(28));
			return { comparisons: [{ name: "median", reference: MEDIAN_ROWS, value: Number(released!.answer) }] };
		},
	},
];
