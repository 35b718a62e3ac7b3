import { describe, expect, it } from "vitest";
import { additiveStateSchema } from "#src/techniques/training/additive/additiveState.ts";
import type { Axis } from "#src/techniques/training/additive/cells/axes.ts";
import { newGroup } from "#src/techniques/training/additive/cells/groups.ts";
import { networkOf } from "#src/techniques/training/additive/network.ts";
import { shapesOf } from "#src/techniques/training/additive/terms.ts";
import { batchOf, drawsOf, fitted, jobOf, predictions } from "./fitting.ts";

const COLUMNS = [
	{ name: "age", kind: "number", bounds: [-5, 5], missing: -5 },
	{ name: "region", kind: "category", values: ["north", "south"] },
	{ name: "smokes", kind: "yes-no", missing: true },
	{ name: "seen", kind: "timestamp", bounds: ["1970-01-01", "1970-03-01"], missing: "1970-01-01" },
	{ name: "income", kind: "number", bounds: [-5, 5], missing: 0 },
];
const LABEL = { column: "y", kind: "number", bounds: [-10, 10] };

describe("gaps", () => {
	const job = jobOf(COLUMNS, LABEL, {
		model: { kind: "additive", cells: 512 },
		training: { rounds: 50 },
	});
	const { normal, uniform } = drawsOf(1);
	// Only the income has gaps, and they add 3 to the label.
	const rows = Array.from({ length: 600 }, (_, i) => {
		const [age, region, smokes, lacks] = [
			normal(),
			Number(uniform() < 0.2),
			Number(uniform() < 0.5),
			i % 4 === 0,
		];
		const label = age + 2 * region + smokes + 3 * Number(lacks) + 0.3 * normal();
		return [age, region, smokes, 56 * uniform(), lacks ? Number.NaN : normal(), label];
	});
	const { additive, parameters } = fitted(job, batchOf(job, rows), { sigma: 2 });
	const predicted = async (some: number[][], by = parameters) =>
		(await predictions(job, by, batchOf(job, some))).map((value) => 10 * value);
	const without = (column: number) => rows.map((row) => row.with(column, Number.NaN));
	const meanChange = async (column: number) => {
		const [before, after] = [await predicted(rows), await predicted(without(column))];
		return after.reduce((sum, value, i) => sum + value - before[i]!, 0) / rows.length;
	};

	it.each([0, 1, 2, 3])("that training never saw leave the mean prediction: column %d", async (column) => {
		expect(Math.abs(await meanChange(column))).toBeLessThan(0.1);
	});

	it("that are common keep their effect", async () => {
		expect(additiveStateSchema.parse(additiveStateSchema.encode(additive)).rareGaps).toEqual([0, 1, 2, 3]);
		expect(await meanChange(4)).toBeCloseTo(0.75 * 3, 0);
	});

	it.each([0, 1, 2])(
		"that are rare lie in no cell of a table, and change no other row: column %d",
		async (column) => {
			const knotsOf = (curve: number): Axis => ({
				kind: "knots",
				curve,
				knots: [...shapesOf(job.terms, additive.quantiles)[curve]!.knots],
			});
			const own: Axis[] = [knotsOf(0), { kind: "inputs", inputs: [2, 4] }, { kind: "inputs", inputs: [5] }];
			const kept = [
				[own[column]!, knotsOf(2)],
				[knotsOf(2), own[column]!],
			].map((axes) => {
				const group = newGroup(axes, 1, 1);
				return { ...group, weights: group.weights.map(normal) };
			});
			const network = (groups: typeof kept, rareGaps = additive.rareGaps) =>
				networkOf(job.model, job.terms, { ...additive, rareGaps, cells: { tested: [], kept: groups } });
			const closeTo = (values: number[]) => values.map((value) => expect.closeTo(value, 3));

			expect(await predicted(without(column), network(kept))).toEqual(
				closeTo(await predicted(without(column), network([]))),
			);
			expect(await predicted(rows, network(kept))).toEqual(closeTo(await predicted(rows, network(kept, []))));
		},
	);
});
