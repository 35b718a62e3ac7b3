/** Random tables and studies, some ordinary and some aimed at a few records. */
import * as fc from "fast-check";
import type { Study, Table } from "./trying.ts";

/** `rank` numbers the rows, `a`, `b` and `c` have gaps, and each person has two rows. */
export async function randomTable(seed: number, rows: number, hasPersons = false): Promise<Table> {
	const draws = await fc.sample(fc.noBias(fc.nat(9999)), { seed, numRuns: 11 * rows });
	const draw = () => draws.pop()! / 10_000;
	const column = (cell: (row: number) => number | string | null) =>
		Array.from({ length: rows }, (_, row) => cell(row));
	const measured = (missing: number) =>
		column((row) => (row > 1 && draw() < missing ? null : 1 + 50 * draw()));
	return {
		...(hasPersons && { id: column((row) => row >> 1) }),
		rank: column((row) => row),
		y: column(() => 30 * draw()),
		days: column(() => 1 + Math.floor(900 * draw())),
		died: column(() => Number(draw() < 0.4)),
		arm: column((row) => "pqr"[row < 3 ? row : Math.floor(3 * draw())]!),
		a: measured(2 / rows),
		b: measured(0.03),
		c: measured(0.2),
	};
}

export function studiesOn(rows: number): fc.Arbitrary<Study> {
	const half = rows >> 1;
	const mostly = <T>(usual: T[], rare: T[]) =>
		fc.oneof(
			{ weight: 6, arbitrary: fc.constantFrom(...usual) },
			{ weight: 1, arbitrary: fc.constantFrom(...rare) },
		);
	const where = mostly(
		[undefined, undefined, `rank < ${half}`, `rank > ${half}`, "arm = 'p'"],
		["rank > 0", "rank < 2", "died and rank > 3", "c is null", "c is not null or rank < 5", "b > 1.5"],
	);
	const term = mostly(
		["a", "b", "c", "arm", "log(b)", "a:c"],
		["I(a + (rank == 1))", "I(1 / (rank + 0.001))", "I(rank == 4)", "capped", "filled"],
	);
	const terms = fc.uniqueArray(term, { minLength: 1, maxLength: 3 }).map((names) => names.join(" + "));
	const analysis = fc.oneof(
		fc.record({ kind: fc.constant("glm"), where, formula: terms.map((text) => `y ~ ${text}`) }),
		fc.record({
			kind: fc.constant("cox"),
			where,
			formula: terms.map((text) => `Surv(days, died) ~ ${text}`),
			horizon: mostly([undefined], [500, 505, 890]),
		}),
		fc.record({
			kind: fc.constant("table_one"),
			where,
			by: fc.constantFrom("arm", "died"),
			columns: fc.subarray(["y", "a", "b", "c"], { minLength: 1 }),
		}),
		where.chain((where) =>
			fc.constantFrom(
				{ kind: "kaplan_meier", where, time: "days", event: "died", by: "arm" },
				{ kind: "glm", where, formula: "y ~ a + b", impute: true },
			),
		),
	);
	// The same names stand for different columns in different studies.
	const derive = fc.constantFrom(40, 50.5).map((cap) => ({
		capped: { expression: `least(a, ${cap})`, bounds: [0, 60] },
		filled: { expression: `coalesce(a, ${cap})`, bounds: [0, 60] },
	}));
	const analyses = fc.array(analysis, { minLength: 1, maxLength: 3 });
	return fc.noBias(fc.record({ analyses, derive, smallestCell: mostly([10], [3, 20]) }));
}
