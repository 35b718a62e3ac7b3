/** Each table needs one ability of the fit. The model is compared with the function that generated the labels. */
import { describe, expect, it } from "vitest";
import { unlistedCode } from "#src/data/features/buckets.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { predictRisks } from "#src/learning/survival/survivalForm.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { predict } from "#src/techniques/boostedSplines/model/model.ts";
import {
	createSetting,
	FLAG,
	findLargestGap,
	fitSites,
	generateRows,
	listCategory,
	NUMBER,
	type Random,
} from "./fitting.ts";

/** Fits a noisy function, and returns the share of its variance that the model explains on new rows. */
function explain(
	columns: FeatureColumn[],
	count: number,
	create: (random: Random) => { codes: number[]; mean: number; label?: number },
) {
	const generate = (seed: number) =>
		generateRows(
			count,
			(random) => {
				const { codes, mean, label } = create(random);
				return { codes, label: seed === 1 ? (label ?? mean + 0.3 * random.normal()) : mean };
			},
			seed,
		);
	const { final } = fitSites(createSetting("regression", columns), [generate(1)]);
	const unseen = generate(2);
	const predicted = predict(
		final,
		unseen.flatMap(({ codes }) => codes),
	);
	const average = sumOf(unseen.map(({ label }) => label)) / count;
	const errors = sumOf(unseen.map(({ label }, i) => (label - predicted[i]!) ** 2));
	return { model: final, share: 1 - errors / sumOf(unseen.map(({ label }) => (label - average) ** 2)) };
}

describe("boosted splines", { tags: ["slow"] }, () => {
	it.each([
		[0, 1e-12],
		[-3e9, 1e6],
		[1e20, 1e19],
	])("follow a curve around %d with a spread of %d, despite outliers", (center, spread) => {
		const { share } = explain([NUMBER], 1000, ({ normal, uniform }) => {
			const x = normal();
			return uniform() < 0.02
				? { codes: [1e30], mean: 0 }
				: { codes: [center + spread * x], mean: Math.sin(2 * x) };
		});
		expect(share).toBeGreaterThan(0.96);
	});

	it("find an interaction of columns that have no effect alone", () => {
		const { share } = explain(new Array(6).fill(FLAG), 600, ({ flip }) => {
			const codes = Array.from({ length: 6 }, () => flip(0));
			return { codes, mean: codes[1]! ^ codes[4]! };
		});
		expect(share).toBeGreaterThan(0.93);
	});

	it("learn unlisted categories, numeric codes, and the hour of a timestamp", () => {
		const timestamp: FeatureColumn = { name: "at", kind: "timestamp", bounds: ["2000-01-01", "2000-01-02"] };
		const columns = [listCategory(0, true), { ...NUMBER, codes: true } as const, timestamp];
		const { share } = explain(columns, 3000, ({ below }) => {
			const [bucket, code, hour] = [below(120), below(100), below(24)];
			const mean = Math.sin(bucket * bucket) + Math.sin(code * code) + (hour % 2);
			return { codes: [unlistedCode(31 * bucket), 10_000 + 7 * code, 19_000 + below(400) + hour / 24], mean };
		});
		expect(share).toBeGreaterThan(0.98);
	});

	it("give a measurement in whole numbers no score for each value", () => {
		const { model } = explain([{ ...NUMBER, codes: true } as FeatureColumn], 3000, ({ below }) => {
			const points = 400 + below(100);
			return { codes: [points], mean: points / 1000 };
		});
		const scores = model.tables.flatMap((table) => [...table.scores]);
		expect(Math.max(0, ...scores.map(Math.abs))).toBeLessThan(1e-4);
	});

	it("give a number without a code its curve's value, and not the effect of being missing", () => {
		const { model } = explain([{ ...NUMBER, codes: true } as FeatureColumn], 3000, ({ below, flip }) => {
			const code = below(40);
			return flip(0) ? { codes: [Number.NaN], mean: 5 } : { codes: [400 + code], mean: (code % 2) - 0.5 };
		});
		const [even, near, between, odd, missing] = predict(model, [420, 420.01, 420.5, 421, Number.NaN]);
		expect(near).toBeCloseTo(even!, 1);
		expect(odd! - even!).toBeGreaterThan(0.7);
		expect(Math.abs(between!)).toBeLessThan(0.5);
		expect(missing).toBeCloseTo(5, 1);
	});

	it.each([
		[9, 0],
		[10, -3e38],
	])("keep to a bound unless the smallest cell lies beyond it, with %d there", (beyond, lowest) => {
		const rows = generateRows(200, ({ uniform }, i) => ({
			codes: [uniform()],
			label: i < beyond ? -1 : uniform(),
			isTest: false,
		}));
		const setting = { ...createSetting("regression", [NUMBER]), labelBounds: [0, 1] as const };
		expect(fitSites(setting, [rows]).final.bounds).toEqual([lowest, 1]);
	});

	it("choose a log link for costs that are mostly zero", () => {
		const { share, model } = explain([NUMBER, NUMBER, FLAG], 4000, ({ normal, flip, uniform }) => {
			const codes = [2 * uniform(), normal(), flip(0)];
			const mean = 500 * Math.exp(codes[0]! + 0.3 * codes[1]! + codes[2]!);
			return { codes, mean, label: uniform() < 0.6 ? 0 : -2.5 * mean * Math.log(uniform()) };
		});
		expect(model.logLink).toBeDefined();
		expect(share).toBeGreaterThan(0.9);
	});

	it("find a few columns among hundreds", () => {
		const { share } = explain(new Array(200).fill(NUMBER), 500, ({ normal }) => {
			const codes = Array.from({ length: 200 }, normal);
			return { codes, mean: codes[3]! - codes[150]! + Math.abs(codes[199]!) };
		});
		expect(share).toBeGreaterThan(0.9);
	});

	it("learn from a column's absence, and ignore constant and empty columns", () => {
		const { share, model } = explain([NUMBER, NUMBER, NUMBER, listCategory(2)], 300, ({ flip }) => {
			const isAbsent = flip(0);
			return { codes: [7, Number.NaN, isAbsent ? Number.NaN : 1, 0], mean: 2 * isAbsent };
		});
		expect(model.inputs.map(({ column }) => column)).toEqual([2]);
		expect(share).toBeGreaterThan(0.98);
	});

	it("fail for a constant label, and without a usable column", () => {
		const failure = expect.objectContaining({ code: "training.constant_label" });
		const fitTo = (drawLabel: (row: number) => number) => () => {
			const rows = generateRows(100, ({ normal }, row) => ({ codes: [normal()], label: drawLabel(row) }));
			fitSites(createSetting("regression", [NUMBER]), [rows]);
		};
		for (const label of [0, 0.1, -7, 123_456.7]) expect(fitTo(() => label)).toThrow(failure);
		expect(fitTo((row) => 1e6 + (row % 2))).not.toThrow();

		const rare = generateRows(2000, (_, i) => ({ codes: [1], label: Number(i < 20) }));
		expect(() => fitSites(createSetting("binary", [NUMBER]), [rare])).toThrow(failure);
	});

	it("stay finite if a column separates the classes", () => {
		const rows = generateRows(300, ({ flip, normal }) => {
			const label = flip(0);
			return { codes: [label, label, normal()], label };
		});
		const [no, yes] = predict(
			fitSites(createSetting("binary", [FLAG, FLAG, NUMBER]), [rows]).final,
			[0, 0, 0, 1, 1, 0],
		);
		expect(no).toBeGreaterThan(0);
		expect(no).toBeLessThan(0.02);
		expect(yes).toBeGreaterThan(0.98);
	});

	it("tell many classes apart, of which one never occurs", () => {
		const rows = generateRows(1200, ({ below, flip }) => {
			const codes = [below(6), flip(0)];
			return { codes, label: 2 * codes[0]! + ((codes[0]! + codes[1]!) % 2) };
		});
		const { final } = fitSites(createSetting("multiclass", [listCategory(6), FLAG], 13), [rows]);
		for (const { codes, label } of rows.slice(0, 50))
			expect(predict(final, codes)[label]).toBeGreaterThan(0.9);
	});

	it("give the observed risks if times are whole years", () => {
		const rows = generateRows(4000, ({ uniform }, row) => {
			const year = Math.ceil(Math.log(uniform()) / Math.log(0.7));
			return { codes: [row % 2], label: Math.min(year, 3), event: Number(year <= 3) };
		});
		const { final } = fitSites(createSetting("survival", [NUMBER]), [rows]);
		const observed = [1, 2, 3].map(
			(year) => rows.filter(({ label, event }) => event && label <= year).length / 4000,
		);
		expect(
			findLargestGap(predictRisks(final.baseline!, predict(final, [0.5]), [1, 2, 3]), observed),
		).toBeLessThan(0.005);
	});

	it("gives the events at time 0 to every horizon", () => {
		const rows = generateRows(2000, ({ flip, uniform }) => {
			const group = flip(0);
			const time = Math.max(0, Math.ceil(1000 * (-Math.log(uniform()) / (1 + 2 * group) - 0.2)));
			return { codes: [group], label: Math.min(time, 365), event: Number(time <= 365) };
		});
		const { final } = fitSites(createSetting("survival", [FLAG]), [rows]);
		const horizons = [1, 30, 365];
		const expected = [1, 3].flatMap((ratio) =>
			horizons.map((day) => -Math.expm1(-ratio * (0.2 + day / 1000))),
		);
		const risks = predictRisks(final.baseline!, predict(final, [0, 1]), horizons);
		expect(findLargestGap(risks, expected)).toBeLessThan(0.04);
	});

	it("follows a falling hazard with fewer than forty events", () => {
		const rows = generateRows(400, ({ normal }, i) => ({
			codes: [normal()],
			label: i < 44 ? Math.ceil(1800 * ((i + 1) / 44) ** 2.5) : 1800,
			event: Number(i < 44),
		}));
		const { final } = fitSites(createSetting("survival", [NUMBER]), [rows]);
		const observed = [100, 365].map((day) => rows.filter(({ label }) => label <= day).length / 400);
		expect(
			findLargestGap(predictRisks(final.baseline!, predict(final, [0]), [100, 365]), observed),
		).toBeLessThan(0.015);
	});
});
