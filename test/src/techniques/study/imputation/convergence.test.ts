import { describe, expect, it } from "vitest";
import { Draws } from "#src/techniques/study/imputation/draws.ts";
import { hasSettled } from "#src/techniques/study/imputation/settling.ts";
import { codesOf } from "../regression/fitting.ts";
import { sequence } from "../survival/tables.ts";
import { recovery, SCENARIOS, type Scenario, simulatedFit } from "./simulation.ts";

const CLOSE = SCENARIOS["correlation 0.98, 70 % missing"];
const SKEWED = SCENARIOS["log-normal, weakly predicted, high outcomes lack it"];
const LOOSE = SCENARIOS["correlation 0.5, 30 % missing"];

describe("chains of one quantity", () => {
	/** Returns the first sweep at which 20 autoregressive chains with the variance 1 count as settled. */
	function sweepsUntilSettled(autocorrelation: number, start: number, copies = 20): number {
		const draws = new Draws(new Uint8Array(32));
		const sweeps = [];
		let values = sequence(copies, () => start);
		do {
			values = values.map(
				(last) => autocorrelation * last + Math.sqrt(1 - autocorrelation ** 2) * draws.normal(),
			);
			sweeps.push(values.map((value) => ({ values: [value], variances: [1] })));
		} while (!hasSettled(sweeps) && sweeps.length < 200);
		return sweeps.length;
	}

	it("settle after six independent sweeps, or more with two copies", () => {
		expect(sweepsUntilSettled(0, 0)).toBe(6);
		expect(sweepsUntilSettled(0, 0, 2)).toBe(15);
	});

	it.each([
		[0.5, 100],
		[0.9, 10],
		[0.97, 2],
	])("with the autocorrelation %f forget a start of %i", (autocorrelation, start) => {
		const sweeps = sweepsUntilSettled(autocorrelation, start);
		expect(start * autocorrelation ** sweeps).toBeLessThan(0.4);
		expect(sweeps).toBeLessThan(200);
	});

	it("never settle if they hardly move, or are not numbers", () => {
		expect(sweepsUntilSettled(0.999, 0)).toBe(200);
		expect(sweepsUntilSettled(0, Number.NaN)).toBe(200);
	});
});

describe("an imputation", () => {
	const trial = { rows: 450, seed: 1, impute: { copies: 5 } };

	it("sweeps longer if its columns predict each other closely", () => {
		const [loose, close] = [LOOSE, CLOSE].map((scenario) => simulatedFit(scenario, trial));
		expect(loose!.imputation!.sweeps).toBeLessThan(10);
		expect(close!.imputation!.sweeps).toBeGreaterThan(10);
		expect([...codesOf(loose!), ...codesOf(close!)]).toEqual([]);
	});

	it("warns at its limit, and not if it settles there", () => {
		const { sweeps } = simulatedFit(CLOSE, trial).imputation!;
		const limitedTo = (maxSweeps: number) =>
			simulatedFit(CLOSE, { ...trial, impute: { copies: 5, maxSweeps } });
		expect(limitedTo(sweeps)).toMatchObject({ imputation: { sweeps, hasSettled: true }, warnings: [] });
		expect(limitedTo(sweeps - 1)).toMatchObject({
			imputation: { sweeps: sweeps - 1, hasSettled: false },
			warnings: [
				{ code: "study.imputation_unsettled", message: expect.stringContaining("impute.maxSweeps") },
			],
		});
	});

	it.each([undefined, 100])("warns of skewed gaps only if they lie apart, in blocks of %s", (blockUnits) => {
		const codesIn = (scenario: Scenario) => codesOf(simulatedFit(scenario, { ...trial, blockUnits }));
		expect(codesIn(SKEWED)).toEqual(["study.imputed_skew"]);
		expect(codesIn({ ...SKEWED, lacks: () => 0.3 })).toEqual([]);
		expect(codesIn({ ...LOOSE, lacks: SKEWED.lacks })).toEqual([]);
	});

	it("warns of a Cox model's strong effects only if many values are missing", () => {
		const strong = SCENARIOS["Cox, strong effects, 40 % missing"];
		const codesIn = (scenario: Scenario) =>
			codesOf(simulatedFit(scenario, { ...trial, impute: { copies: 10 } }));
		expect(codesIn({ ...strong, lacks: (_, column) => (column === "a" ? 0.6 : 0) })).toEqual([
			"study.imputed_strong_effect",
		]);
		expect(codesIn({ ...strong, lacks: (_, column) => (column === "a" ? 0.1 : 0) })).toEqual([]);
	});

	it("takes one sweep for one incomplete column", () => {
		const scenario = { ...CLOSE, lacks: (_: unknown, column: string) => (column === "a" ? 0.5 : 0) };
		expect(simulatedFit(scenario, trial).imputation).toMatchObject({ sweeps: 1, hasSettled: true });
	});
});

describe("simulated tables", { tags: "slow", timeout: 180_000 }, () => {
	it.each([undefined, 1000])(
		"recover the effect of closely correlated columns, in blocks of %s",
		(blockUnits) => {
			const { mean, unsettled } = recovery(CLOSE, 3, { rows: 4500, impute: { copies: 5 }, blockUnits });
			// Five sweeps of donors' values gave 0.37. The mean's standard error is 0.03.
			expect(Math.abs(mean - CLOSE.truth)).toBeLessThan(0.08);
			expect(unsettled).toBe(0);
		},
	);

	it("cover the effect of a skewed, weakly predicted column that high outcomes lack", () => {
		const { mean, coverage } = recovery(SKEWED, 20, { rows: 1500, impute: { copies: 5 } });
		// Donors' own values gave 0.45 and 60 %. The mean's standard error is 0.01.
		expect(Math.abs(mean - SKEWED.truth)).toBeLessThan(0.03);
		expect(coverage).toBeGreaterThanOrEqual(0.85);
	});

	const all = Object.entries<Scenario>(SCENARIOS);

	it.each(all.filter(([, one]) => one.isApproximate))("stay near and warn: %s", (_, scenario) => {
		const { mean, warned } = recovery(scenario, 10, { rows: 1000, impute: { copies: 5 } });
		expect(Math.abs(mean / scenario.truth - 1)).toBeLessThan(0.15);
		expect(warned).toBe(1);
	});

	it.each(all.filter(([, one]) => !one.isApproximate))("give unbiased intervals: %s", (_, scenario) => {
		const trials = 10;
		const { mean, standardError, coverage } = recovery(scenario, trials, {
			rows: 600,
			impute: { copies: 5 },
		});
		expect(Math.abs(mean - scenario.truth)).toBeLessThan((3 * standardError) / Math.sqrt(trials));
		expect(coverage).toBeGreaterThanOrEqual(0.8);
	});
});
