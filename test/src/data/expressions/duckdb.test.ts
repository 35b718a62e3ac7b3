import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { hasCode } from "#crypto/error.ts";
import { checkExpression } from "#src/data/expressions/check.ts";
import type { Expression } from "#src/data/expressions/expression.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { bareCondition, typedPair } from "./generators.ts";
import { COLUMNS, cellsOf, duckTable, EDGES, type Table } from "./table.ts";

/** Replaces columns of the edge table by random values, some of them null. */
async function randomTable(columns: Record<string, fc.Arbitrary<number>>): Promise<Table> {
	const numRuns = EDGES.x!.length;
	const drawn = Object.entries(columns).map(async ([name, value], seed) => [
		name,
		await fc.sample(fc.option(value, { freq: 10 }), { numRuns, seed, plugins: [fc.unbiased()] }),
	]);
	return { ...EDGES, ...Object.fromEntries(await Promise.all(drawn)) };
}

async function opened(table: Table) {
	const duck = await duckTable(table);
	onTestFinished(duck.close);
	return duck;
}

function checkedIfValid(text: string): Expression | undefined {
	try {
		return checkExpression(text, COLUMNS);
	} catch (error) {
		if (hasCode(error, "expression.invalid")) return undefined;
		throw error;
	}
}

const anyNumber = fc.oneof(
	fc.double({ noNaN: true, noDefaultInfinity: true }),
	fc.integer({ min: -4000, max: 4000 }).map((eighths) => eighths / 8),
);
const anyDay = fc.oneof(
	fc.integer({ min: -719_162, max: 2_932_896 }),
	fc.integer({ min: 10_900, max: 12_500 }),
);

test.each([
	["edge values", EDGES],
	["random values", await randomTable({ x: anyNumber, y: anyNumber, d: anyDay, e: anyDay })],
])("generated expressions equal DuckDB's on %s", { tags: "slow" }, async (_, table) => {
	const duck = await opened(table);
	await fc.assert(
		fc.property(typedPair, async ([text, sql]) => {
			// A bare null has no type, so a date minus it, or a result of it alone, means something else.
			const expression = checkedIfValid(text);
			fc.pre(expression !== undefined || !text.includes("null"));
			expect(cellsOf(text, table)).toEqual(await duck.cells(sql, expression!.type.kind));
		}),
		{ numRuns: sampleSize(150) },
	);
});

test("DuckDB reads a text and its canonical form with the same precedence", { tags: "slow" }, async () => {
	const small = fc.integer({ min: -4, max: 4 });
	const table = await randomTable({ x: small, y: small });
	const duck = await opened(table);
	await fc.assert(
		fc.property(bareCondition, async (text) => {
			const expression = checkedIfValid(text);
			fc.pre(expression !== undefined);
			const cells = cellsOf(text, table);
			expect(cells).toEqual(await duck.cells(text, "yes-no"));
			expect(cells).toEqual(await duck.cells(expression!.text, "yes-no"));
		}),
		{ numRuns: sampleSize(250) },
	);
});

test("other spellings and their canonical forms mean what they do in DuckDB", { tags: "slow" }, async () => {
	const small = fc.integer({ min: -40, max: 40 }).map((quarters) => quarters / 4);
	const table = await randomTable({ x: small, y: small });
	const duck = await opened(table);
	for (const text of [
		...["p is true", "p is not true", "not x > 0 is false", "p and q is not false"],
		...["x is distinct from y + 1", "p is not distinct from x > y", "ward is distinct from 'icu'"],
		...["d is distinct from null", "p = 'yes'", "'F' <> p", "p in (0)", "p = 1"],
		...["extract(YEAR from d)", "date_part('month', d)", "datediff('month', d, e)", "trunc(x)", "mod(x, 3)"],
		...["ifnull(x, y)", "if(p, x, y)", "if(p, 'high', 'low')"],
	]) {
		const { text: canonical, type } = checkExpression(text, COLUMNS);
		for (const sql of [text, canonical])
			expect(cellsOf(sql, table), sql).toEqual(await duck.cells(sql, type.kind));
	}
});
