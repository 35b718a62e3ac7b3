/** Queries, MPC programs and homomorphic sums, per person. */
import { type Case, type CaseOptions, type JobFile, merged } from "../case.ts";
import type { Tables } from "../tables.ts";
import {
	ALONE,
	actingCase,
	budget,
	CAPPED,
	DIVIDING,
	job,
	NO_DROPOUTS,
	personCase,
	shared,
	streamed,
	TWO_SITES,
	twice,
	WHOLE_COHORT,
} from "./common.ts";

const person = { unit: "person" };
const months = { column: "months", bounds: [0, 60] };
const huge = { column: "huge", bounds: [0, 10_000] };
const half = { column: "half", bounds: [0, 55] };
/** A mean skips null, and only the varied rows have other values too. */
const VARIED = { only: /varied/ };
const age = { column: "age", bounds: [0, 110] };
const ward = { column: "ward", categories: ["cardiology", "oncology", "surgery"] };
const outcome = { column: "outcome", categories: ["alive", "died"] };
const threeRows = { rowsPerPerson: 3 };
const twoCells = { cellsPerPerson: 2, rowsPerCell: 3 };
const TABLE = { kind: "contingencyTable", by: [ward, outcome], privacy: twoCells };
const SUM = { kind: "sum", ...age, privacy: threeRows };
const QUERIES = [
	TABLE,
	SUM,
	{ kind: "variance", ...age, ...CAPPED, privacy: threeRows },
	{ kind: "quantiles", ...age, levels: 3, privacy: threeRows },
	{
		kind: "columns",
		columns: [
			{ column: "age", grid: "magnitudes" },
			{ column: "ward", grid: "buckets" },
		],
		privacy: threeRows,
	},
	{ kind: "persons" },
	{ kind: "rowsPerPerson" },
];
const answers = { least: 0, largest: 50_000, step: 10 };
const RELEASE = [
	{ kind: "count", answers },
	{ kind: "sum", ...age, answers },
	{ kind: "mode", by: ward },
	{ kind: "quantile", ...age, fraction: 0.5 },
	{ kind: "rowsPerPerson" },
];

const queryJob = (query: JobFile, privacy: JobFile = {}) =>
	job("query", { query: merged(query, { privacy: { ...budget, ...privacy } }) });

function localQueries(name: string, privacy: JobFile, tables?: Tables): Case {
	const act: Case["act"] = async (run) => {
		for (const query of QUERIES)
			await run.ask("query.ask", { dataset: "clinic", query: merged(query, { privacy }) }, 0, query.kind);
	};
	return actingCase(`local queries, ${name}`, act, ALONE, tables);
}

const queries = [
	...QUERIES.map((query) => personCase(`query, ${query.kind}`, queryJob(query))),
	personCase("query, streamed", queryJob(TABLE), {}, streamed),
	localQueries("Laplace", { epsilon: 1, ...person }),
	localQueries("Gaussian", budget),
	localQueries("streamed", budget, streamed),
	actingCase(
		"local queries, exponential mechanism",
		async (run) => {
			const release = { epsilon: 1, privacy: { ...person, ...threeRows }, queries: RELEASE };
			await run.ask("query.release", { dataset: "clinic", release });
		},
		ALONE,
	),
	personCase("two sites, query", merged(queryJob(SUM, twice), NO_DROPOUTS), TWO_SITES),
	personCase("whole cohort, query", merged(queryJob({ ...SUM, ...huge }), WHOLE_COHORT)),
	personCase(
		"division by zero, query",
		merged(queryJob({ kind: "mean", ...half, privacy: threeRows }), DIVIDING),
		VARIED,
	),
];

type Bounded = readonly [program: JobFile & { readonly name: string }, bounds: JobFile];

const TOTAL: Bounded = [{ name: "sum", ...age }, threeRows];
const SUMS: readonly Bounded[] = [
	TOTAL,
	[{ name: "variance", ...age, ...CAPPED }, threeRows],
	[{ name: "histogram", by: [ward, outcome] }, twoCells],
	[{ name: "group_by", by: [ward], ...months }, twoCells],
];
const death = { column: "outcome", equals: "died" };
const OTHER_PROGRAMS: readonly Bounded[] = [
	[{ name: "survival", time: "months", until: 36, step: 6, event: death, ...CAPPED }, threeRows],
	[{ name: "correlation", columns: [age, months] }, threeRows],
	[{ name: "linear_regression", target: months, features: [age] }, threeRows],
	[{ name: "quantiles", ...age }, threeRows],
];

const homomorphic = ([program, bounds]: Bounded) =>
	job("homomorphic_encryption", { program, privacy: { ...shared, ...bounds } });
const mpc = (bounded: Bounded) =>
	merged(homomorphic(bounded), { technique: "secure_mpc", protocol: "secret_sharing" });
const TWO: CaseOptions = { members: 2 };
const hugeTotal: Bounded = [{ name: "sum", ...huge }, threeRows];

const computations = [
	...[...SUMS, ...OTHER_PROGRAMS].map((one) => personCase(`mpc, ${one[0].name}`, mpc(one))),
	...SUMS.map((one) => personCase(`homomorphic, ${one[0].name}`, homomorphic(one), TWO)),
	personCase("two sites, mpc", merged(mpc(TOTAL), { privacy: twice }), TWO_SITES),
	personCase("two sites, homomorphic", merged(homomorphic(TOTAL), { privacy: twice }), TWO_SITES),
	personCase("whole cohort, mpc", merged(mpc(hugeTotal), WHOLE_COHORT)),
	personCase("whole cohort, homomorphic", merged(homomorphic(hugeTotal), WHOLE_COHORT), TWO),
	personCase(
		"division by zero, mpc",
		merged(mpc([{ name: "variance", ...half }, threeRows]), DIVIDING),
		VARIED,
	),
];

export const personStatisticsCases: readonly Case[] = [...queries, ...computations];
