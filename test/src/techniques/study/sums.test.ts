import * as fc from "fast-check";
import { afterEach, describe, expect, test } from "vitest";
import { fromWide } from "#crypto/masking/wideRing.ts";
import { gaussianNoiseMultiplier } from "#src/privacy/accounting/gaussian.ts";
import { type Mechanism, setRecorder } from "#src/privacy/mechanisms/recording.ts";
import type { ExactSum, NoisedSum } from "#src/techniques/study/contract/analysis.ts";
import { exactRequests } from "#src/techniques/study/rounds/exactSums.ts";
import { type NoisedRequest, noisedRequests } from "#src/techniques/study/rounds/noisedSums.ts";
import { planNoise } from "#src/techniques/study/rounds/noisePlan.ts";
import type { Request } from "#src/techniques/study/rounds/request.ts";
import { noisedWords, noiseOf, runExact, runPrivate, splitStudy } from "./harness.ts";

const tablesOf = (rows: number, sites = 3) =>
	splitStudy([{ name: "x", kind: "number", bounds: [0, 1], values: new Float64Array(rows) }], { sites })
		.tables;

/** An analysis that returns the total of one value per participant. */
function totalOf(values: readonly number[], span: ExactSum["span"], sums = 1, more: Partial<ExactSum> = {}) {
	const sum: ExactSum = {
		name: "sum",
		length: 1,
		span,
		...more,
		local: (t) => Float64Array.of(values[t.organization]!),
	};
	return {
		maxSums: sums,
		maxLength: 1,
		*steps() {
			let total = 0;
			for (let i = 0; i < sums; i++) total = ((yield sum) as Float64Array)[0]!;
			return total;
		},
	};
}

function oneNoisedSum(length: number, bound: number, local: NoisedSum["local"]) {
	return {
		shares: [1],
		maxLength: length,
		*steps(mu: number) {
			return { mu, totals: (yield { name: "sum", length, bound, local }) as Float64Array };
		},
	};
}

const refusal = (code: string) => expect.objectContaining({ code });

describe("an exact sum", () => {
	const tables = tablesOf(3);

	test("is one ring element", () => {
		const analysis = totalOf([1e9, -1e9, -0.123], 1e9);
		expect(Math.abs(runExact(analysis, tables) + 0.123)).toBeLessThan(1e9 / 2 ** 50);
		const request = exactRequests(analysis, 3).next().value as Request;
		expect([...request.encode(tables[0]!).words]).toEqual([0, 2 ** 18, 0, 0]);
	});

	test.each([1, 3, 4097])("does not wrap around when %i participants are at the span or beyond", (k) => {
		for (const value of [7, -7, 14])
			expect(runExact(totalOf(new Array(k).fill(value), 7), tablesOf(k, k))).toBeCloseTo(k * value, 7);
	});

	test("of counts is exact up to 2^53, and refused beyond", () => {
		const most = Math.floor(Number.MAX_SAFE_INTEGER / 3);
		expect(runExact(totalOf([most, most, most - 1], "counts"), tables)).toBe(3 * most - 1);
		for (const bad of [most + 1, -1, 0.5, Number.NaN])
			expect(() => runExact(totalOf([bad, 0, 0], "counts"), tables)).toThrow(refusal("study.overflow"));
	});

	test("is within its resolution, after repetitions if necessary", async () => {
		const value = fc.double({ min: -1e6, max: 1e6, noNaN: true });
		await fc.assert(
			fc.property(fc.tuple(value, value, value), (values) => {
				const span = Math.max(1, 16 * Math.max(...values.map(Math.abs)));
				const error = runExact(totalOf(values, 1), tables) - (values[0] + values[1] + values[2]);
				expect(Math.abs(error)).toBeLessThan((5 * span) / 2 ** 50);
			}),
			{ seed: 1 },
		);
	});

	test("reports by how much a repetition has widened its span", () => {
		const factors: number[] = [];
		const wide = totalOf([-16, -16, -16], 1, 1, { widened: (factor) => factors.push(factor) });
		expect([runExact(wide, tables), factors]).toEqual([-48, [16 / 3]]);
	});

	test("is repeated a bounded number of times", () => {
		expect(runExact(totalOf([2 ** 32, 0, 0], 1, 4), tables)).toBe(2 ** 32);
		expect(() => runExact(totalOf([2 ** 32, 0, 0], 1, 5), tables)).toThrow(refusal("study.overflow"));
		for (const bad of [2 ** 32 + 1, Number.NaN, Number.POSITIVE_INFINITY])
			expect(() => runExact(totalOf([bad, 0, 0], 1), tables)).toThrow(refusal("study.overflow"));
	});

	test("is replaced by random words, flag included, at a participant that overflows", () => {
		const request = exactRequests(totalOf([2, 1, 0], 1), 3).next().value as Request;
		const wordsAt = (site: number) => [...request.encode(tables[site]!, (words) => words.fill(77)).words];
		expect(wordsAt(0)).toEqual([77, 77, 77, 77]);
		expect(wordsAt(1)).toEqual([0, 2 ** 18, 0, 0]);
	});

	test("is refused beyond the analysis's own limits", () => {
		const analysis = totalOf([1, 1, 1], 1, 2);
		expect(() => runExact({ ...analysis, maxSums: 1 }, tables)).toThrow(refusal("study.too_many_sums"));
		expect(() => runExact({ ...analysis, maxLength: 0 }, tables)).toThrow(refusal("study.failed"));
		expect(() => runExact(totalOf([1, 1, 1], Number.NaN), tables)).toThrow(refusal("study.failed"));
	});
});

describe("a noised sum", () => {
	afterEach(() => setRecorder(undefined));

	test("moves by at most its declared sensitivity, whatever a unit's vector holds", async () => {
		const calls: { mechanism: Mechanism; input: number[] }[] = [];
		setRecorder({
			mechanism: (mechanism, input, draw) => {
				calls.push({ mechanism, input: Array.from(input) });
				return draw();
			},
			sample: () => new Int32Array(0),
		});
		const coordinate = fc.oneof(fc.double(), fc.double({ min: -2, max: 2 }));
		const vectors = fc.array(fc.array(coordinate, { minLength: 6, maxLength: 6 }), { minLength: 1 });
		const size = fc.constantFrom(1, 1e3, 3e8, 1e10);
		await fc.assert(
			fc.property(vectors, fc.constantFrom(1e-100, 1, 1e100), size, (units, bound, largestSize) => {
				const analysis = oneNoisedSum(6, bound, () => (start, _, vector) => {
					vector.set(units[start]!);
					if (Object.is(vector[0], -0)) throw new Error("an analysis failed on this record");
				});
				const who = { participants: 3, minimumSurvivors: 3, corruption: 0, largestSize };
				const bits = largestSize < 1e10 ? 32 : 64;
				const [noise] = planNoise([{ ...analysis, budgetWeight: 1 }], 20, who, bits).analyses;
				const request = noisedRequests(analysis, noise!, bits).next().value as NoisedRequest;
				for (const rows of [units.length, units.length - 1]) noisedWords(request, tablesOf(rows, 1)[0]!);
				const [whole, less] = calls.splice(0);
				const distance = Math.hypot(...whole!.input.map((value, i) => value - less!.input[i]!));
				expect(distance).toBeLessThanOrEqual(whole!.mechanism.sensitivity);
			}),
			{ seed: 2, numRuns: 300 },
		);
	});

	test("loses only the unit on which preparing fails", () => {
		setRecorder({ mechanism: (_, input) => input as never, sample: () => new Int32Array(0) });
		const analysis = oneNoisedSum(1, 1, (table) => {
			if (table.values("x").includes(1)) throw new Error("an analysis failed on one record");
			return (_, __, vector) => vector.fill(1);
		});
		const who = { participants: 3, minimumSurvivors: 3, corruption: 0, largestSize: 1000 };
		const noise = planNoise([{ ...analysis, budgetWeight: 1 }], 5, who, 64).analyses[0]!;
		const values = Float64Array.from({ length: 500 }, (_, row) => Number(row === 7));
		const [table] = splitStudy([{ name: "x", kind: "number", bounds: [0, 1], values }], { sites: 1 }).tables;
		const words = noisedWords(noisedRequests(analysis, noise, 64).next().value as NoisedRequest, table!);
		expect(fromWide(words)[0]).toBe(499 * noise.scale);
	});

	test("keeps a failed unit's values out of the later units", () => {
		setRecorder({ mechanism: (_, input) => input as never, sample: () => new Int32Array(0) });
		const analysis = oneNoisedSum(1, 1, (table) => {
			let scratch = 0;
			return (start, _, vector) => {
				const x = table.values("x")[start]!;
				scratch += x;
				if (x === 1) throw new Error("an analysis failed before it cleared its buffer");
				vector.fill(scratch);
				scratch -= x;
			};
		});
		const who = { participants: 3, minimumSurvivors: 3, corruption: 0, largestSize: 1000 };
		const noise = planNoise([{ ...analysis, budgetWeight: 1 }], 5, who, 64).analyses[0]!;
		const values = Float64Array.from({ length: 500 }, (_, row) => Number(row === 7));
		const [table] = splitStudy([{ name: "x", kind: "number", bounds: [0, 1], values }], { sites: 1 }).tables;
		const words = noisedWords(noisedRequests(analysis, noise, 64).next().value as NoisedRequest, table!);
		expect(fromWide(words)[0]).toBe(0);
	});

	test("keeps its sensitivity beside ten billion units, whose total no double holds", async () => {
		const analysis = oneNoisedSum(1, 1, () => () => {});
		const who = { participants: 3, minimumSurvivors: 3, corruption: 0, largestSize: 1e10 };
		const noise = planNoise([{ ...analysis, budgetWeight: 1 }], 5, who, 64).analyses[0]!;
		setRecorder({ mechanism: (_, input) => input as never, sample: () => new Int32Array(0) });
		const request = noisedRequests(analysis, noise, 64).next().value as NoisedRequest;
		const encoded = (total: bigint) => fromWide(noisedWords(request, Float64Array.of(Number(total))))[0]!;
		const [unit, all] = [2n ** 36n, 2n ** 36n * 10n ** 10n];
		expect([encoded(all), encoded(-2n * all)]).toEqual([1e10 * noise.scale, -noise.coordinateBound]);
		const isBounded = (total: bigint) => encoded(total + unit) - encoded(total) <= noise.sensitivity;
		await fc.assert(fc.property(fc.bigInt(-2n * all, 2n * all), isBounded), { seed: 7, numRuns: 1000 });
	});

	test("has the noise that mu states, which is that of all three shares", () => {
		const analysis = oneNoisedSum(20_000, 5, () => () => {});
		const { mu, totals } = runPrivate(analysis, tablesOf(3), { epsilon: 2, seed: 3 });
		const deviation = Math.sqrt(totals.reduce((sum, total) => sum + total * total, 0) / totals.length);
		expect(deviation / (5 / mu)).toBeCloseTo(1, 1);
		expect(1 / mu / gaussianNoiseMultiplier(2, 0.99e-6)).toBeCloseTo(Math.sqrt(3 / 2), 2);
	});

	test.each([500, 1_000_000])("adds %i clipped records without wrapping or losing precision", (rows) => {
		const analysis = oneNoisedSum(2, 2, () => (_, __, vector) => {
			vector[0] = -30;
			vector[1] = 1e-2;
		});
		const tables = tablesOf(rows);
		const { mu, totals } = runPrivate(analysis, tables, { epsilon: 2, seed: 4 });
		expect(Math.abs(totals[0]! + 2 * rows)).toBeLessThan(8 / mu);
		expect(Math.abs(totals[1]! - rows / 1500)).toBeLessThan(8 / mu);
		const wide = noiseOf({ shares: [0.01, 0.99], maxLength: 400 }, tables, { epsilon: 2 });
		expect(wide.sensitivity / wide.scale).toBeLessThan(1.03);
	});
});
