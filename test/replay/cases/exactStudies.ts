/**
 * Analyses without noise. Another record may change the number of their sums, as their statements say. A record that only
 * changes its place changes no total, and so must change nothing that leaves a node.
 */
import { moveToNextNode, type Pair } from "../harness/neighbours.ts";
import { type Case, type CaseOptions, type JobFile, jobCase } from "./case.ts";
import { job } from "./persons/common.ts";
import { clinic, firstUnits, type Table, type Tables, withPersons } from "./tables.ts";

const UNITS = 100;

/** By default, the first unit moves to the next node. */
export function exactCase(name: string, given: Tables, file: JobFile, options: CaseOptions = {}): Case {
	const tables: Tables = async (node) => ({
		...firstUnits(await given(node), UNITS),
		registration: { capacity: 2 * UNITS },
	});
	const pairs: Case["pairs"] = async (table) => [moveToNextNode(table, await tables(1))];
	return jobCase(name, tables, { ...file, privacy: { mechanism: "none" } }, { pairs, ...options });
}

/** The totals of a model that is stratified by organization depend on where a record is, but not on its position there. */
async function reorder(table: Table): Promise<Pair[]> {
	const neighbour = { ...table, rows: [...table.rows.slice(1), table.rows[0]!] };
	return [{ name: "first record made the last", dataset: table, neighbour, steps: 1, keepsTotals: true }];
}

const study = (...analyses: JobFile[]) => job("study", { analyses });
const COUNTS = "age ~ months + smoker";
const SURVIVAL = "Surv(months, outcome) ~ age + smoker";
const SLOW = { isSlow: true };

export const exactStudyCases: readonly Case[] = [
	exactCase(
		"study/exact, pooled models",
		clinic(),
		study(
			{ kind: "table_one", by: "ward", columns: ["age", "smoker"], skewed: ["age"], fisher: ["smoker"] },
			{ kind: "glm", family: "negative_binomial", formula: COUNTS },
			{ kind: "glm", family: "quasipoisson", formula: COUNTS },
			{ kind: "glm", family: "gamma", formula: "age ~ smoker" },
			{ kind: "ordinal", formula: "ward ~ age + smoker", order: ["cardiology", "oncology", "surgery"] },
			{ kind: "multinomial", formula: "ward ~ age + smoker" },
			{ kind: "glm", formula: "outcome ~ age + smoker", standardize: "smoker" },
			{ kind: "glm", formula: "outcome ~ age", subgroups: { effect: "age", by: ["ward"] } },
			{ kind: "aft", formula: "Surv(age, outcome) ~ smoker" },
		),
		SLOW,
	),
	exactCase(
		"study/exact, rates, tables and log-rank test",
		clinic(),
		study(
			{ kind: "event_rates", formula: "outcome ~ smoker", personTime: "age" },
			// One node has only 3 smokers in surgery, so its local trial would hold a table by ward for an officer.
			{ kind: "two_by_two", formula: "outcome ~ smoker + strata(I(age > 55))" },
			{ kind: "kaplan_meier", time: "months", event: "outcome", by: "smoker", strata: "ward" },
		),
		SLOW,
	),
	exactCase(
		"study/exact, stratified models",
		clinic(),
		study(
			{ kind: "cox", formula: SURVIVAL, standardize: "smoker", times: [30] },
			{ kind: "cox", formula: SURVIVAL, splitAt: [30] },
			{ kind: "cox", formula: "Surv(months, ward == 'surgery') ~ age", competing: ["oncology"] },
		),
		{ ...SLOW, pairs: reorder },
	),
	exactCase(
		"person/study, exact models of repeated records",
		withPersons(clinic()),
		study(
			{ kind: "glm", formula: "age ~ months + (months | patient)" },
			{ kind: "glm", formula: "age ~ smoker", correlation: "exchangeable" },
		),
		SLOW,
	),
];
