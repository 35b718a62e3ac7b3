import { describe, expect, it } from "vitest";
import { Draws } from "../../../../../src/techniques/study/imputation/draws.ts";
import { hasSettled } from "../../../../../src/techniques/study/imputation/settling.ts";
import { codesOf } from "../regression/fitting.ts";
import { sequence } from "../survival/tables.ts";
import { recovery, SCENARIOS, simulatedFit } from "./simulation.ts";

const CLOSE = SCENARIOS["correlation 0.98, 70 % missing"];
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

	it("takes one sweep for one incomplete column", () => {
		const scenario = { ...CLOSE, lacks: (_: unknown, column: string) => (column === "a" ? 0.5 : 0) };
		expect(simulatedFit(scenario, trial).imputation).toMatchObject({ sweeps: 1, hasSettled: true });
	});
});

describe("simulated tables", { tags: "slow" }, () => {
	it.each([undefined, 1000])(
		"recover the effect of closely correlated columns, in blocks of %s",
		(blockUnits) => {
			const { mean, unsettled } = recovery(CLOSE, 3, { rows: 4500, impute: { copies: 5 }, blockUnits });
			// Five sweeps of donors' values gave 0.37. The mean's standard error is 0.03.
			expect(Math.abs(mean - CLOSE.truth)).toBeLessThan(0.08);
			expect(unsettled).toBe(0);
		},
	);

	it.each(Object.entries(SCENARIOS))("give unbiased intervals: %s", (_, scenario) => {
		const trials = 10;
		const { mean, standardError, coverage } = recovery(scenario, trials, {
			rows: 600,
			impute: { copies: 5 },
		});
		expect(Math.abs(mean - scenario.truth)).toBeLessThan((3 * standardError) / Math.sqrt(trials));
		expect(coverage).toBeGreaterThanOrEqual(0.8);
	});
});
