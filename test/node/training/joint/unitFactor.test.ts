/** Another unit in a column that spreads over many powers of two, and is often zero. */
import { describe, expect, it } from "vitest";
import { differencesOf } from "../../../../node/training/member/differences.ts";
import { type ColumnsAnswer, EDGES } from "../../../../src/techniques/queries/columnGrids.ts";
import { seededRandomForTests } from "../../../../testnet/simulate/seededRandom.ts";

interface Member {
	readonly rows: number;
	readonly factor?: number;
	readonly zeros?: number;
	/** The standard deviation of the values' binary logarithm. */
	readonly octaves?: number;
	/** The share of values from a cluster of large ones. */
	readonly large?: number;
}

function warningsFor(members: readonly Member[], sigma = 20): string[] {
	const random = seededRandomForTests(1);
	const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
	const histograms = members.map(({ rows, factor = 1, zeros = 0.4, octaves = 2.5, large = 0 }) => {
		const counts = EDGES.magnitudes.slice(1).map(() => 0);
		for (let row = 0; row < rows; row++) {
			const value = random() < zeros ? 0 : factor * 2 ** (octaves * normal() + (random() < large ? 14 : 7));
			counts[EDGES.magnitudes.findLastIndex((edge) => edge <= value)]!++;
		}
		return counts;
	});

	const answerOf = (counts: number[], standardError: number): ColumnsAnswer => ({
		kind: "columns",
		standardError,
		columns: [{ column: "height", grid: "magnitudes", missing: 0, counts }],
	});
	const pooled = histograms[0]!.map((_, cell) =>
		histograms.reduce((sum, counts) => sum + counts[cell]!, sigma * normal()),
	);
	return histograms.map((own) =>
		differencesOf(answerOf(own, 0), answerOf(pooled, sigma), "ill", new Map()).join(),
	);
}

const [FIRST, SECOND] = [{ rows: 6000 }, { rows: 4000 }];

describe("a widely spread column with many zeros", () => {
	it.each([0.3048, 2.2046, 12])("tells only the member whose values are %d times the others'", (factor) => {
		const [first, second, third = ""] = warningsFor([FIRST, SECOND, { rows: 3000, factor }]);
		expect([first, second]).toEqual(["", ""]);
		expect(Number(/F seems to be about (.*)\.$/.exec(third)?.[1]) * factor).toBeCloseTo(1, 0.5);
	});

	it.each<[string, Partial<Member>]>([
		["narrow", { octaves: 0.4 }],
		["negative", { factor: -1 }],
	])("is also compared if it is %s", (_, shape) => {
		const pounds = { rows: 3000, ...shape, factor: 2.2046 * (shape.factor ?? 1) };
		expect(warningsFor([{ ...FIRST, ...shape }, { ...SECOND, ...shape }, pounds])).toEqual([
			"",
			"",
			expect.stringContaining("times larger here"),
		]);
	});

	it("asks the member with most values to agree on a unit first", () => {
		expect(warningsFor([{ rows: 9000 }, { rows: 4000, factor: 0.1 }])).toEqual([
			expect.stringContaining("agree on a unit first"),
			expect.stringContaining("If its unit differs"),
		]);
	});

	it.each<[string, Partial<Member>]>([
		["values half as large again", { factor: 1.5 }],
		["more zeros", { zeros: 0.7 }],
		["a wider spread", { octaves: 3.5 }],
		["a group of large values", { large: 0.2 }],
		["few records", { rows: 40 }],
	])("says nothing of a member with %s", (_, member) => {
		expect(warningsFor([FIRST, SECOND, { rows: 3000, ...member }])).toEqual(["", "", ""]);
	});

	it("says nothing under heavy noise", () => {
		expect(warningsFor([FIRST, SECOND, { rows: 3000 }], 300)).toEqual(["", "", ""]);
	});
});
