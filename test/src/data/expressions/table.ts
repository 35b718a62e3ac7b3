/** A table of edge values, as codes and in DuckDB. */
import { DuckDBInstance } from "@duckdb/node-api";
import { checkExpression } from "#src/data/expressions/check.ts";
import { evaluate } from "#src/data/expressions/evaluate.ts";
import type { ValueType } from "#src/data/expressions/expression.ts";
import { dayOf } from "#src/data/features/featureColumns.ts";

export type Code = number | null;
export type Table = Readonly<Record<string, readonly Code[]>>;
type Cell = number | string | null;

export const WARDS = ["cardiology", "icu", "surgery"];

export const COLUMNS = new Map<string, ValueType>([
	...["x", "y"].map((name) => [name, { kind: "number" }] as const),
	...["d", "e"].map((name) => [name, { kind: "date" }] as const),
	...["p", "q"].map((name) => [name, { kind: "yes-no" }] as const),
	["ward", { kind: "category", values: WARDS }],
	["grade", { kind: "category", values: ["0", "2", "10"], complete: true }],
]);

const NUMBERS = [
	...[null, 0, 1, -1, 2, -3, 0.5, -0.5, 2.5, -7.25, 0.49999999999999994, 18, 1000, 1234.5678, 709.9],
	...[2 ** 52 + 1, 2 ** 53, 1e308, -1e308, 5e-324],
];
const DATES = [
	null,
	...`0001-01-01 1600-02-29 1899-12-31 1900-02-28 1900-03-01 1969-12-31 1970-01-01 2000-02-29 2001-02-28 2001-03-01
	2004-02-28 2004-02-29 2019-12-31 2020-01-01 2020-01-31 2020-04-30 2020-05-30 2021-01-30 9999-12-31`
		.split(/\s+/)
		.map(dayOf),
];

const ROWS = NUMBERS.length ** 2;
const cycle = (values: readonly Code[], run: number): Code[] =>
	Array.from({ length: ROWS }, (_, row) => values[Math.floor(row / run) % values.length] ?? null);

/** Holds every pair of x and y, of d and e, of p and q, and of y and d. */
export const EDGES: Table = {
	x: cycle(NUMBERS, NUMBERS.length),
	y: cycle(NUMBERS, 1),
	d: cycle(DATES, DATES.length),
	e: cycle(DATES, 1),
	p: cycle([null, 0, 1], 3),
	q: cycle([null, 0, 1], 1),
	ward: cycle([null, -1, 0, 1, 2], 7),
	grade: cycle([null, 0, 1, 2], 11),
};

/** Returns the codes of an expression. */
export function codesOf(text: string, table: Table, columns = COLUMNS): Code[] {
	const codes = Object.entries(table).map(
		([name, values]) => [name, values.map((v) => v ?? Number.NaN)] as const,
	);
	const result = evaluate(checkExpression(text, columns), new Map(codes), codes[0]![1].length);
	return Array.from(result, (code) => (Number.isNaN(code) ? null : code));
}

/** Returns the values of an expression, with categories as texts and an unlisted one as `other`. */
export function cellsOf(text: string, table: Table, columns = COLUMNS): Cell[] {
	const { type } = checkExpression(text, columns);
	return codesOf(text, table, columns).map((code) =>
		code === null || type.kind !== "category" ? code : (type.values[code] ?? "other"),
	);
}

/** The documented differences from DuckDB. `list_filter` keeps a macro from repeating its argument. */
const MACROS = `
	create macro finite(a) as list_filter([a], lambda v: isfinite(v))[1];
	create macro rem(a, b) as case when abs(a / b) < 9007199254740992 then a % b end;
	create macro moved(a, n) as case when n = floor(n) and (a - date '1970-01-01') + n between -719162 and 2932896
		then try(a + try_cast(n as integer)) end;`;

const AS_CELL = {
	number: (sql: string) => `finite((${sql})::double)`,
	"yes-no": (sql: string) => `(${sql})::double`,
	date: (sql: string) => `((${sql})::date - date '1970-01-01')::double`,
	category: (sql: string) => `(${sql})::varchar`,
};

/** Loads a table with {@link COLUMNS} into DuckDB. */
export async function duckTable(table: Table) {
	const instance = await DuckDBInstance.create(":memory:", { threads: "1" });
	const connection = await instance.connect();
	const columns = [...COLUMNS].map(([name, type]) => {
		const codes = `unnest('[${table[name]!.map(String)}]'::double[])`;
		if (type.kind === "category")
			return `['other', '${type.values.join("', '")}'][${codes}::int + 2] as ${name}`;
		if (type.kind === "date") return `date '1970-01-01' + ${codes}::int as ${name}`;
		return `${codes}${type.kind === "yes-no" ? "::boolean" : ""} as ${name}`;
	});
	// The optimizer rewrites floating-point arithmetic, and takes most of the time.
	await connection.run(`pragma disable_optimizer; set ieee_floating_point_ops = false; ${MACROS}
		create table t as select ${columns}`);
	return {
		async cells(sql: string, kind: ValueType["kind"]): Promise<Cell[]> {
			const [cells] = (await connection.runAndReadAll(`select ${AS_CELL[kind](sql)} from t`)).getColumns();
			return (cells as Cell[]).map((cell) => (cell === 0 ? 0 : cell));
		},
		close(): void {
			connection.closeSync();
			instance.closeSync();
		},
	};
}
