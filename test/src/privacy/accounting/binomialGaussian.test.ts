import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { epsilonBounds } from "#src/privacy/accounting/accountant.ts";
import { binomialGaussian } from "#src/privacy/accounting/binomialEvent.ts";
import type { BinomialParameters } from "#src/privacy/accounting/binomialMixture.ts";
import { calibrateNoiseMultiplier, roundEvent } from "#src/privacy/accounting/calibration.ts";
import { privacyEventSchema } from "#src/privacy/accounting/eventSchema.ts";
import {
	gaussian,
	MAX_SITES,
	type PrivacyEvent,
	poissonSampled,
	selfComposed,
} from "#src/privacy/accounting/events.ts";
import { directionBounds } from "#src/privacy/accounting/pld/composition.ts";
import { pldDelta, pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import { binomialGaussianPair } from "#src/privacy/accounting/pld/mixturePair.ts";
import { repeatedStepEpsilon } from "#src/privacy/accounting/pld/repeatedStep.ts";
import { curveOf, rdpOf } from "#src/privacy/accounting/rdp.ts";
import { pricesBy, UNITS } from "#src/privacy/budget/proof/prices.ts";
import { epsilonOf } from "./mechanismsForTests.ts";

type Directions<Value> = BinomialParameters & { readonly remove: Value; readonly add: Value };

const reference: {
	readonly runs: readonly (Directions<number> & { readonly steps: number; readonly delta: number })[];
	readonly orders: readonly number[];
	readonly curves: readonly Directions<readonly number[]>[];
} = JSON.parse(readFileSync("test/vectors/dp-accounting/binomial-gaussian.json", "utf8"));

const NAME = "$sites sites, q $samplingProbability, z $noiseMultiplier";
const eventOf = ({ sites, samplingProbability, noiseMultiplier }: BinomialParameters) =>
	binomialGaussian(sites, samplingProbability, noiseMultiplier);

/** The hockey-stick divergence of one release, by the midpoint rule. */
function integratedDelta(
	{ sites, samplingProbability: q, noiseMultiplier: z }: BinomialParameters,
	epsilon: number,
): number {
	const density = (x: number, shift: number, coins = sites): number =>
		coins === 0
			? Math.exp((-x * x) / 2) / Math.sqrt(2 * Math.PI)
			: (1 - q) * density(x, shift, coins - 1) + q * density(x - shift / z, shift, coins - 1);
	let sum = 0;
	for (let x = -12; x < 15; x += 0.001) sum += Math.max(0, density(x, 1) - Math.exp(epsilon) * density(x, 0));
	return sum * 0.001;
}

describe("the event of a person at several participants", () => {
	it("is the usual event for one participant, and a plain Gaussian without sampling", () => {
		expect(roundEvent(0.1, 2)).toEqual(poissonSampled(0.1, gaussian(2)));
		expect(roundEvent(1, 2)).toEqual(gaussian(2));
		expect(roundEvent(1, 2, 4)).toEqual(gaussian(0.5));
	});

	it("has limits, also when a peer supplies it", () => {
		const largest = binomialGaussian(MAX_SITES, 0.5, 1);
		expect(privacyEventSchema.parse(largest)).toEqual(largest);
		for (const wrong of [
			{ sites: MAX_SITES + 1 },
			{ sites: 0 },
			{ sites: 2.5 },
			{ samplingProbability: 0 },
			{ samplingProbability: 1.1 },
			{ noiseMultiplier: 0 },
			{ noiseMultiplier: Number.POSITIVE_INFINITY },
		]) {
			const event = { ...largest, ...wrong } as BinomialParameters;
			expect(privacyEventSchema.safeParse(event).success).toBe(false);
			expect(() => eventOf(event)).toThrow(expect.objectContaining({ code: "privacy.bad_event" }));
		}
		expect(
			privacyEventSchema.safeParse({ kind: "poissonSampled", samplingProbability: 0.5, event: largest })
				.success,
		).toBe(false);
	});

	it("costs more than the participants' own charges together, in a budget proof too", () => {
		const [together, apart] = [
			selfComposed(roundEvent(0.1, 8, 4), 100),
			selfComposed(roundEvent(0.1, 8), 400),
		];
		const { upper } = epsilonBounds(together, 1e-6);
		expect(upper).toBeGreaterThan(2 * epsilonBounds(apart, 1e-6).upper);
		const prices = pricesBy({ ceiling: 3, delta: 1e-6, reference: gaussian(1) });
		const price = (prices.constant + prices.of(together)) / UNITS;
		expect(price).toBeGreaterThan(upper);
		expect(price).toBeLessThan(1.25 * upper);
	});
});

describe("its privacy loss distribution", () => {
	it.each(reference.runs)(
		`agrees with dp_accounting for ${NAME}`,
		({ steps, delta, remove, add, ...step }) => {
			const event = selfComposed(eventOf(step), steps);
			const library = Math.max(remove, add);
			const { lower, upper } = pldEpsilon(event, delta);
			expect(lower).toBeLessThanOrEqual(library);
			for (const bound of [upper, repeatedStepEpsilon(event, delta) ?? upper]) {
				expect(bound).toBeGreaterThanOrEqual(lower);
				expect(Math.abs(bound / library - 1)).toBeLessThan(5e-4);
			}
			expect(epsilonOf(event, delta)).toBeGreaterThan(upper);
		},
	);

	it.each(reference.runs)(`agrees on adding a person for ${NAME}`, ({ steps, delta, add, ...step }) => {
		const pairs = [{ components: [{ ...binomialGaussianPair(step), weight: 1 }], count: steps }];
		const { lower, upper } = directionBounds(pairs, "add", { delta }, 4e-4, 0, 4e-4, false);
		expect(lower).toBeLessThanOrEqual(add);
		expect(Math.abs(upper / add - 1)).toBeLessThan(2e-3);
	});

	it("brackets the integrated delta", () => {
		const step = { sites: 3, samplingProbability: 0.3, noiseMultiplier: 1.5 };
		const { lower, upper } = pldDelta(eventOf(step), 1.5);
		const delta = integratedDelta(step, 1.5);
		expect(lower).toBeLessThanOrEqual(delta * (1 + 1e-6));
		expect(upper).toBeGreaterThanOrEqual(delta * (1 - 1e-6));
		expect(upper).toBeLessThan(1.001 * delta);
	});

	it("calibrates the noise that dp_accounting needs", () => {
		const { remove: epsilon, noiseMultiplier, ...run } = reference.runs[1]!;
		expect(calibrateNoiseMultiplier({ ...run, epsilon }) / noiseMultiplier).toBeCloseTo(1, 3);
	});
});

describe("its Renyi curve", () => {
	it.each(reference.curves)(
		`is the integral, and covers addition, for ${NAME}`,
		({ remove, add, ...step }) => {
			for (const [i, value] of curveOf(eventOf(step), reference.orders).entries()) {
				expect(value).toBeGreaterThanOrEqual(Math.max(remove[i]!, add[i]!));
				expect(value).toBeLessThan(remove[i]! * (1 + 1e-9));
			}
		},
	);

	it("lies between those of one participant and of no sampling, and grows with the order", async () => {
		const powerOfTen = (min: number, max: number) =>
			fc.integer({ min: 100 * min, max: 100 * max }).map((power) => 10 ** (power / 100));
		const at = (event: PrivacyEvent) => curveOf(event, [1.005, 2, 40, 4096]);
		await fc.assert(
			fc.property(
				fc.integer({ min: 2, max: MAX_SITES }),
				powerOfTen(-9, 0),
				powerOfTen(-2, 5),
				(sites, q, z) => {
					const [curve, least, most] = [
						roundEvent(0.999 * q, z, sites),
						roundEvent(0.999 * q, z),
						roundEvent(1, z, sites),
					].map(at);
					for (const [i, value] of curve!.entries()) {
						// Below 0.1, both fractional orders have only upper bounds.
						if (i > 0 || z >= 0.1) expect(value).toBeGreaterThanOrEqual(least![i]!);
						expect(value).toBeGreaterThanOrEqual(curve![i - 1] ?? 0);
						expect(value).toBeLessThanOrEqual(most![i]!);
					}
				},
			),
			{ seed: 30, numRuns: 60 },
		);
	});

	it.each([
		[1e-300, 1],
		[0.5, 1e300],
		[1e-300, 0.1],
		[0.5, 1e-300],
	])("is a number at every order for q %d and z %d", (q, z) => {
		expect(rdpOf(binomialGaussian(MAX_SITES, q, z)).every((value) => value >= 0)).toBe(true);
	});
});
