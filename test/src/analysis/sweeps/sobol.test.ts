import { describe, expect, it } from "vitest";
import { haltonPoints } from "#src/analysis/sweeps/halton.ts";
import { sensitivityOf } from "#src/analysis/sweeps/sensitivity.ts";
import { sobolIndices } from "#src/analysis/sweeps/sobol.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { formulaSweep } from "./jobs.ts";

/** Ishigami and Homma's function with a = 7 and b = 0.1, whose partial variances have a closed form. */
const V1 = (1 + (0.1 * Math.PI ** 4) / 5) ** 2 / 2;
const V2 = 49 / 8;
const V13 = (0.08 * Math.PI ** 8) / 225;

function ishigami(samples: number, noiseVariance: number, seed: number) {
	const random = seededRandomForTests(seed);
	const points = haltonPoints(samples, 3, seed);
	const values = points.map((point) => {
		const [x = 0, y = 0, z = 0] = point.map((place) => Math.PI * (2 * place - 1));
		const noise = Math.sqrt(12 * noiseVariance) * (random() - 0.5);
		return Math.sin(x) * (1 + 0.1 * z ** 4) + 7 * Math.sin(y) ** 2 + noise;
	});
	const { factors, unexplained } = sobolIndices(Array(3).fill(Number.POSITIVE_INFINITY), points, values);
	const shares = [...factors.flatMap(({ firstOrder, total }) => [firstOrder, total]), unexplained];
	const parts = [V1, V1 + V13, V2, V2, 0, V13, noiseVariance];
	return shares.map((share, i) => ({ ...share, exact: parts[i]! / (V1 + V2 + V13 + noiseVariance) }));
}

describe("Sobol indices", () => {
	it("are those of the Ishigami function", () => {
		for (const { estimate, exact, interval } of ishigami(256, 0, 1)) {
			expect(Math.abs(estimate - exact)).toBeLessThan(0.005);
			expect(interval[1] - interval[0]).toBeLessThan(0.02);
		}
	});

	it("give noise to no factor", () => {
		for (const { estimate, exact } of ishigami(1024, 6, 1))
			expect(Math.abs(estimate - exact)).toBeLessThan(0.04);
	});

	it("have intervals that cover the exact values", { tags: "slow" }, () => {
		const shares = [...Array(10).keys()].flatMap((seed) => ishigami(256, 3, seed));
		const covered = shares.filter(({ interval: [low, high], exact }) => low <= exact && exact <= high);
		expect(covered.length / shares.length).toBeGreaterThan(0.9);
	});

	it("are exact for factors with a list of values", () => {
		// The product of two indicators with means 1/2 and 1/3 has variance 5/36: 1/36 and 2/36 alone, 2/36 together.
		const points = haltonPoints(60, 2, 0);
		const values = points.map(([x = 0, y = 0]) => Number(x < 1 / 2 && y < 1 / 3));
		const shares = sobolIndices([2, 3], points, values).factors.flatMap((one) => [one.firstOrder, one.total]);
		expect(shares.map(({ estimate }) => estimate)).toEqual(
			[0.2, 0.6, 0.4, 0.8].map((exact) => expect.closeTo(exact, 6)),
		);
	});

	it("are zero for a constant", () => {
		const none = { estimate: 0, interval: [0, 0] };
		expect(sobolIndices([2], haltonPoints(40, 1, 0), Array(40).fill(0.7))).toEqual({
			factors: [{ firstOrder: none, total: none }],
			unexplained: none,
		});
	});
});

describe("the sensitivity of a job", () => {
	it("names the parameter that matters, and its direction", async () => {
		const { parameters } = await sensitivityOf(
			formulaSweep({ epsilon: [1, 2] }, 0.01, ({ rounds }) => rounds! / 20),
			128,
		);
		expect(parameters.map(({ total }) => Math.round(total.estimate))).toEqual([1, 0, 0, 0, 0]);
		expect(parameters[0]!.parameter).toBe("rounds");
		for (const { value, score } of parameters[0]!.mainEffect) expect(score).toBeCloseTo(value / 20, 1);
	});

	it("is refused where nothing varies, or the design has holes", async () => {
		await expect(
			sensitivityOf(
				formulaSweep({ epsilon: [1], rounds: [5] }, 0, () => 1),
				8,
			),
		).rejects.toThrow("No parameter varies");
		const holed = formulaSweep({ epsilon: [1, 2] }, 0, ({ epsilon }) => (epsilon === 1 ? undefined : 1));
		await expect(sensitivityOf(holed, 8)).rejects.toThrow("at least 100 samples");
		await expect(sensitivityOf(holed, 100)).rejects.toThrow("no headroom");
	});
});
