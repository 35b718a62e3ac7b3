/** Measures the false negative and false positive rates of overlap detection between datasets. */
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import type { Bench, Cell } from "../bench.ts";
import {
	compareTables,
	EDITS,
	POPULATIONS,
	rowsOf,
	shippedTable,
	slice,
	type Table,
} from "./overlapCases.ts";

const SHIPPED = ["breast-cancer", "digits-8x8", "spambase", "letter-recognition", "simulated-trial"];
/** The row counts of the earlier table and the added table. */
const UNRELATED_SIZES = [
	[12, 12],
	[40, 40],
	[200, 200],
	[30, 250],
	[250, 30],
	[1000, 1000],
	[100, 2000],
] as const;

type Options = { readonly trials: readonly number[]; readonly rows: readonly number[] };

export const overlap: Bench<Options> = {
	name: "overlap",
	summary: "false negatives and false positives of dataset overlap detection",
	options: {
		trials: { description: "per edit; five times as many per size of unrelated tables", default: [4] },
		rows: { description: "of generated tables", default: [1000] },
	},
	libraries: [],
	notes: [
		"Every trial has its own sketch key. Generated tables are drawn again for each.",
		"Unrelated tables are independent draws from one population, or disjoint slices of one shipped file.",
	],
	async run({ trials: [trials = 1], rows: [rows = 1000] }) {
		const random = seededRandomForTests(1);
		const results: Record<string, Cell>[] = [];
		const missed: Record<string, Cell>[] = [];
		const measure = async (
			name: string,
			draw: () => Table,
			unrelated: (a: number, b: number) => [Table, Table],
		) => {
			const table = draw();
			for (const [edit, apply] of Object.entries(EDITS)) {
				if (table.length === 1 && /column|label/.test(edit)) continue;
				let misses = 0;
				for (let i = 0; i < trials; i++)
					if (!(await compareTables(apply(draw(), random), random)).overlaps) misses++;
				if (misses > 0) missed.push({ table: name, edit, misses, trials });
			}
			let [pairs, falseMatches] = [0, 0];
			for (const [a, b] of UNRELATED_SIZES) {
				if (SHIPPED.includes(name) && a + b > rowsOf(table)) continue;
				for (let i = 0; i < 5 * trials; i++, pairs++)
					if ((await compareTables(unrelated(a, b), random)).overlaps) falseMatches++;
			}
			results.push({ table: name, "unrelated pairs": pairs, "false matches": falseMatches });
		};
		for (const [name, population] of Object.entries(POPULATIONS))
			await measure(
				name,
				() => population(rows, random),
				(a, b) => [population(a, random), population(b, random)],
			);
		for (const name of SHIPPED) {
			const all = shippedTable(name, random);
			const slices = (a: number, b: number): [Table, Table] => {
				const from = Math.floor(random() * (rowsOf(all) - a - b));
				return [slice(all, from, from + a), slice(all, from + a, from + a + b)];
			};
			await measure(name, () => all, slices);
		}
		return [
			{ title: "False matches", rows: results },
			{ title: `Misses, among ${Object.keys(EDITS).length} edits of each table`, rows: missed },
		];
	},
};
