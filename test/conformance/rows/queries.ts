/** Every kind of query, by every protocol for queries. */
import type { QueryAnswer } from "#src/techniques/queries/answer.ts";
import { releaseCaveats } from "#src/techniques/queries/caveats.ts";
import type { Estimate } from "#src/techniques/queries/estimate.ts";
import { parseQueryRelease, releaseQueries } from "#src/techniques/queries/release.ts";
import type { NoisyCounts } from "#src/techniques/queries/tables.ts";
import { seededWords } from "../../src/data/seededWords.ts";
import { type Cell, type Comparison, warningsOf } from "../cell.ts";
import { QUERY_PROTOCOLS, queried } from "../runners/query.ts";
import { pooled, tableOf } from "../tables.ts";
import {
	AWKWARD_COLUMNS,
	type AwkwardColumn,
	DESCRIPTIVE,
	TABLE_INPUTS,
	type TableName,
	WARDS,
} from "./descriptive.ts";
import { PERSON_QUERY_CELLS } from "./personQueries.ts";

type Kind = QueryAnswer["kind"];
type AnswerOf<K extends Kind> = Extract<QueryAnswer, { kind: K }>;

export interface QueryCase extends Pick<Cell, "input" | "excusedBy" | "refusedWith"> {
	readonly table: TableName;
	readonly query: { readonly kind: Kind };
	compare(answer: QueryAnswer): Comparison[];
}

function queryCase<K extends Kind>(
	on: Omit<QueryCase, "query" | "compare">,
	query: { readonly kind: K } & Readonly<Record<string, unknown>>,
	compare: (answer: AnswerOf<K>) => Comparison[],
): QueryCase {
	return { ...on, query, compare: (answer) => compare(answer as AnswerOf<K>) };
}

function noised(
	name: string,
	reference: number | null,
	estimate: Pick<Estimate, "value" | "interval"> | null | undefined,
): Comparison {
	return { name, reference, value: estimate?.value ?? null, interval: estimate?.interval };
}

function counted(references: readonly number[], { counts, halfWidth95 }: NoisyCounts): Comparison[] {
	return references.map((reference, cell) => {
		const value = counts[cell]!;
		return noised(`count ${cell}`, reference, {
			value,
			interval: [value - halfWidth95, value + halfWidth95],
		});
	});
}

function columnCases({ table, input, ...column }: AwkwardColumn): QueryCase[] {
	const reference = DESCRIPTIVE[table].columns[column.column]!;
	const on = { table, input };
	return [
		queryCase(on, { kind: "sum", ...column }, ({ sum }) => [noised("sum", reference.sum, sum)]),
		...(["mean", "variance"] as const).map((kind) =>
			queryCase(on, { kind, ...column }, ({ estimate, records }) => [
				noised(kind, reference[kind], estimate),
				noised("records", reference.count, records),
			]),
		),
		queryCase(on, { kind: "quantiles", ...column }, ({ quantiles }) =>
			reference.quantiles.map((value, i) => noised(`quartile ${i + 1}`, value, quantiles?.[i])),
		),
	];
}

function tableCases([table, input]: readonly [TableName, string]): QueryCase[] {
	const { records, wards, ages, wardByIll } = DESCRIPTIVE[table];
	const on = { table, input };
	const ill = { column: "ill", categories: ["no", "yes"] };
	return [
		queryCase(on, { kind: "count" }, ({ count }) => [noised("count", records, count)]),
		queryCase(on, { kind: "histogram", by: WARDS }, (answer) => counted(wards, answer)),
		queryCase(
			{ table, input: `${input}, values on the edges` },
			{ kind: "histogram", by: { column: "age", edges: [0, 40, 50, 60, 110] } },
			(answer) => counted(ages, answer),
		),
		queryCase(on, { kind: "contingencyTable", by: [WARDS, ill] }, (answer) => counted(wardByIll, answer)),
		queryCase(on, { kind: "topK", by: WARDS, k: 2 }, ({ top }) =>
			["a", "b"].map((ward, rank) =>
				noised(`ward ${ward}`, wards[rank]!, top[rank]?.category === ward ? top[rank].count : null),
			),
		),
	];
}

const AGE = { column: "age", bounds: [0, 110] };
const NOBODY = { ...AGE, where: [{ column: "ward", equals: "d" }] };
const EMPTY = { table: "patients", input: "empty group" } as const;

export const QUERY_CASES: readonly QueryCase[] = [
	...AWKWARD_COLUMNS.flatMap(columnCases),
	...TABLE_INPUTS.flatMap(tableCases),
	queryCase(EMPTY, { kind: "sum", ...NOBODY }, ({ sum }) => [noised("sum", 0, sum)]),
	...(["mean", "variance"] as const).map((kind) =>
		queryCase(EMPTY, { kind, ...NOBODY }, ({ estimate }) => [noised(kind, null, estimate)]),
	),
	queryCase(EMPTY, { kind: "quantiles", ...NOBODY }, ({ quantiles }) => [
		noised("median", null, quantiles?.[1]),
	]),
	queryCase(
		{ table: "million", input: "bounds narrower than the values", excusedBy: "query.clamped" },
		{ kind: "mean", column: "age", bounds: [0, 60] },
		({ estimate }) => [noised("mean", DESCRIPTIVE.million.columns.age!.mean, estimate)],
	),
	queryCase(
		{ table: "million", input: "stated cap below the size", refusedWith: "policy.many_records" },
		{ kind: "mean", ...AGE, maximumRecordsPerSite: 1_000_000 },
		() => [],
	),
];

function cellsOf({ table, query, compare, ...cell }: QueryCase): Cell[] {
	return Object.entries(QUERY_PROTOCOLS).map(([protocol, ask]) => ({
		...cell,
		protocol: protocol as keyof typeof QUERY_PROTOCOLS,
		statistic: query.kind,
		// These differ from the other local queries only in the law of the noise.
		isSlow: table === "million" && protocol === "local query with delta",
		async run() {
			const answer = ask(await tableOf(table), query);
			return { comparisons: compare(answer), warnings: warningsOf(answer) };
		},
	}));
}

/**
 * One query by the exponential mechanism.
 * @param measured turns an answer into the unit of the reference and of the reported error
 */
function releaseCell(
	[table, input]: readonly [TableName, string],
	query: { readonly kind: string } & Readonly<Record<string, unknown>>,
	reference: number,
	measured: (answer: number | string) => number = Number,
	tolerance?: number,
): Cell {
	return {
		protocol: "query release",
		statistic: query.kind,
		input,
		isSlow: table === "million",
		async run() {
			const read = await tableOf(table);
			const release = parseQueryRelease({ epsilon: 1, queries: [query] });
			const released = releaseQueries(queried(pooled(read.parts), read), release, seededWords(28))[0]!;
			const { answer, error95 } = released;
			const value = measured(answer);
			const interval = tolerance === undefined ? ([value - error95, value + error95] as const) : undefined;
			const warnings = warningsOf(releaseCaveats([released], release, read.description));
			return { comparisons: [{ name: query.kind, reference, value, interval, tolerance }], warnings };
		},
	};
}

function releaseCells(on: readonly [TableName, string]): Cell[] {
	const { records, wards, columns } = DESCRIPTIVE[on[0]];
	const upTo = (largest: number) => ({ least: 0, largest, step: largest / 4000 });
	const seen = { column: "seen", bounds: [1_700_000_000, 1_700_000_600], fraction: 0.5 };
	return [
		releaseCell(on, { kind: "count", answers: upTo(2 * records) }, records),
		releaseCell(on, { kind: "sum", ...AGE, answers: upTo(110 * records) }, columns.age!.sum),
		releaseCell(
			on,
			{ kind: "mode", by: WARDS },
			Math.max(...wards),
			(ward) => wards["abcd".indexOf(`${ward}`)]!,
		),
		// Its error is reported in ranks. Ten seconds hold a sixtieth of the records.
		releaseCell(
			[on[0], `${on[1]}, large offset`],
			{ kind: "quantile", ...seen },
			columns.seen!.quantiles[1]!,
			Number,
			10,
		),
	];
}

export const QUERY_CELLS: readonly Cell[] = [
	...QUERY_CASES.flatMap(cellsOf),
	...TABLE_INPUTS.flatMap(releaseCells),
	...PERSON_QUERY_CELLS,
	{
		...releaseCell(
			["patients", "more records than the largest answer"],
			{ kind: "count", answers: { least: 0, largest: 1000, step: 1 } },
			DESCRIPTIVE.patients.records,
		),
		excusedBy: "query.outside_answers",
	},
];
