import { describe, expect, it, vi } from "vitest";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import type { FitSetting } from "#src/techniques/boostedSplines/fit/contract.ts";
import { advanceFit, planSum, reportProgress, startFit } from "#src/techniques/boostedSplines/fit/fit.ts";
import { boundStateBytes, boundSumLength, MAX_FIT_SUMS } from "#src/techniques/boostedSplines/fit/limits.ts";
import { FitSite } from "#src/techniques/boostedSplines/fit/site.ts";
import { decodeFitState, encodeFitState, type FitState } from "#src/techniques/boostedSplines/fit/state.ts";
import { predict } from "#src/techniques/boostedSplines/model/model.ts";
import {
	createRandom,
	createSetting,
	FLAG,
	findLargestGap,
	fitSites,
	generateRows,
	listCategory,
	NUMBER,
	type Random,
	toRecords,
} from "./fitting.ts";

const TASKS = ["binary", "multiclass", "regression", "survival"] as const;

/** Returns a small table with missing values and an interaction, so that every stage has work. */
function createCase(task: FitSetting["task"], count = 500) {
	const setting = createSetting(task, [NUMBER, FLAG, listCategory(3, true)], task === "multiclass" ? 3 : 1);
	const rows = generateRows(count, ({ normal, flip, below, uniform }) => {
		const [x, flag] = [normal(), flip(0)];
		const codes = [uniform() < 0.1 ? Number.NaN : x, flag, below(8) - 5];
		const score = 2 * Math.sign(x) * (flag - 0.5);
		if (task === "binary") return { codes, label: flip(2 * score) };
		if (task === "multiclass") return { codes, label: flip(2 * score) + flip(2 * score) };
		return { codes, label: -Math.log(uniform()) * Math.exp(score), event: flip(1) };
	});
	return { setting, rows };
}

function expectWithinBounds(setting: FitSetting, state: FitState): void {
	expect(planSum(setting, state)!.length).toBeLessThanOrEqual(boundSumLength(setting));
	expect(state.sums).toBeLessThan(MAX_FIT_SUMS);
	expect(reportProgress(setting, state).sumsLeft).toBeGreaterThan(0);
	const encoded = encodeFitState(state);
	expect(encoded.length).toBeLessThanOrEqual(boundStateBytes(setting));
	expect(equalBytes(encodeFitState(decodeFitState(encoded)), encoded)).toBe(true);
}

describe.each(TASKS)("the sums of a %s fit", (task) => {
	const { setting, rows } = createCase(task);
	const codes = rows.flatMap((row) => row.codes);

	it("give the same model however the rows are split, and keep within their bounds", {
		tags: ["slow"],
	}, () => {
		const pooled = fitSites(setting, [rows], (state, totals) => {
			expectWithinBounds(setting, state);
			const { span } = planSum(setting, state)!;
			expect(span === "counts" || totals.every((total) => Math.abs(total) <= (span as number))).toBe(true);
		});
		const sorted = rows.toSorted((one, other) => one.label - other.label);
		const split = fitSites(setting, [sorted.slice(0, 300), sorted.slice(300, 499), sorted.slice(499), []]);

		expect(pooled.final.trees.length).toBeGreaterThan(5);
		expect(split.sums).toBe(pooled.sums);
		expect(findLargestGap(predict(split.final, codes), predict(pooled.final, codes))).toBeLessThan(1e-4);
	});

	it("are the same after a restart", { tags: ["slow"] }, () => {
		fitSites(setting, [rows], (state, totals) => {
			if (state.stage === "trees" && state.pass % 7 !== 0) return;
			const restored = decodeFitState(encodeFitState(state));
			const values = new FitSite(setting, toRecords(rows)).computeValues(restored);
			expect(values.every((value, i) => value === totals[i])).toBe(true);
			expect(
				equalBytes(
					encodeFitState(advanceFit(setting, restored, totals)),
					encodeFitState(advanceFit(setting, state, totals)),
				),
			).toBe(true);
		});
	});

	it("keep the test set's labels out of the tested model, but not out of the final one", {
		tags: ["slow"],
	}, () => {
		const changed = rows.map((row) => (row.isTest ? { ...row, label: 1, event: 1 } : row));
		const [one, other] = [fitSites(setting, [rows]).result, fitSites(setting, [changed]).result];

		expect(equalBytes(one.tested, other.tested)).toBe(true);
		expect(equalBytes(one.final, other.final)).toBe(false);
	});

	it("are applied without functions that differ between processors", { tags: ["slow"] }, () => {
		const steps: [FitState, Float64Array][] = [];
		fitSites(setting, [rows], (state, totals) => steps.push([decodeFitState(encodeFitState(state)), totals]));
		const names = ["exp", "expm1", "log", "log1p", "log10", "pow", "cos", "hypot", "random"] as const;
		const spies = names.map((name) => vi.spyOn(Math, name));
		for (const [state, totals] of steps) advanceFit(setting, state, totals);
		const calls = spies.map((spy) => spy.mock.calls.length);
		for (const spy of spies) spy.mockRestore();

		expect(calls).toEqual(names.map(() => 0));
	});

	const LIES: readonly ((total: number, random: Random) => number)[] = [
		() => 0,
		() => 1e300,
		(total) => -total,
		(_, { uniform }) => 1e4 * uniform(),
		(total, { normal, uniform }) => (uniform() < 0.2 ? normal() * 10 ** (30 * normal()) : total),
		(total, { below }) => [Number.NaN, Number.POSITIVE_INFINITY, total, total][below(4)]!,
	];

	it("may be false in any stage, and still end in a valid model or a refusal", {
		tags: ["slow"],
	}, () => {
		const small = createCase(task, 150).rows;
		const random = createRandom(3);
		let finished = 0;
		// Together, the tasks try every lie in every stage.
		for (const stage of ["size", "ranges", "keys", "census", "smooth", "choice", "trees", "calibration"])
			for (const lie of LIES.filter((_, i) => i % TASKS.length === TASKS.indexOf(task)))
				try {
					const { final } = fitSites(setting, [small], (state, totals) => {
						if (state.stage !== "trees" || state.pass % 16 === 0) expectWithinBounds(setting, state);
						if (state.stage === stage) totals.set(totals.map((total) => lie(total, random)));
					});
					expect(predict(final, codes).some(Number.isNaN)).toBe(false);
					finished++;
				} catch (error) {
					if (!hasCode(error, "training.too_few_records") && !hasCode(error, "training.constant_label"))
						throw error;
				}
		expect(finished).toBeGreaterThan(4);
	});
});

describe("a fit's state", () => {
	const { setting } = createCase("binary");

	it("refuses totals of another length", () => {
		expect(() => advanceFit(setting, startFit(setting), new Float64Array(4))).toThrow(/do not match/);
	});

	it("refuses damaged bytes", () => {
		const encoded = encodeFitState(startFit(setting));
		expect(() => decodeFitState(encoded.subarray(1))).toThrow(/damaged/);
		expect(() => decodeFitState(encodeFitState({ stage: "size", sums: -1 }))).toThrow(/damaged/);
	});
});
