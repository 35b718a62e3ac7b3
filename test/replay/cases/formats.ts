/** `althing train` on files in which one person's cells contradict the decimal mark of everybody else's. */
import type { Pair } from "../harness/neighbours.ts";
import { writeTable } from "../harness/nodes.ts";
import { personSite } from "../harness/personNeighbours.ts";
import { type Case, caseOf } from "./case.ts";
import { clinic, type Table, withPersons } from "./tables.ts";
import { train } from "./train.ts";

const FLAGS = ["--epsilon", "22", "--person", "patient", "--model", "boosted_trees"];
/** Fewer than a tenth of the added person's rows. */
const FILLED_ROWS = 90;

/**
 * @param writeNumber spells the few numbers that the others have in a column
 * @param added the cell that the added person has there, in each of 1,000 rows
 * @param isJson the file then stores its numbers, and the operator states a decimal comma. It must not be refused
 */
function formatCase(name: string, writeNumber: (row: number) => string, added: string, isJson = false): Case {
	// Beside the extreme rows, some records look like totals.
	const flags = isJson ? [...FLAGS, "--decimal", "comma", "--accept"] : FLAGS;
	let dataset: Table;

	const pairs: Case["pairs"] = async (table, split): Promise<Pair[]> => {
		const site = await personSite(table, split);
		const place = table.header.indexOf("months");
		const cells = new Map(site.dataset.rows.map((row, i) => [row, i < FILLED_ROWS ? writeNumber(i) : ""]));
		const respell = (whole: Table) => ({
			...whole,
			isJson,
			rows: whole.rows.map((row) => row.with(place, cells.get(row) ?? added)),
		});
		dataset = respell(site.dataset);
		const neighbour = respell(site.withPerson("training", "equal"));
		return [{ name, dataset, neighbour, steps: 1, ...(!isJson && { mayRefuseFormat: true }) }];
	};

	const act: Case["act"] = async (run) => {
		let refusal = await train(run, flags);
		// The operator removes the rows that the refusal names.
		if (refusal?.includes("cannot be read without guessing")) {
			await writeTable(run.nodes[0]!, dataset);
			refusal = await train(run, flags);
		}
		if (refusal !== undefined) run.refusals.push(refusal);
	};

	const options = { members: 1, isRegistered: false, pairs };
	return caseOf(`person/althing train, format: ${name}`, withPersons(clinic()), act, options);
}

const writeWithComma = (row: number) => `"${row % 60},5"`;

export const formatCases: readonly Case[] = [
	formatCase("commas beside ambiguous numbers", (row) => `${1 + (row % 60)}.125`, '"0,5"'),
	formatCase("points beside a few commas", writeWithComma, "0.5"),
	formatCase("texts beside a few commas", writeWithComma, "declined"),
	formatCase("commas beside stored numbers", (row) => `${1 + (row % 60)}.125`, '"0,5"', true),
];
