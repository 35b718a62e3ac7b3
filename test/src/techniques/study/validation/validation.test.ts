import { describe, expect, test } from "vitest";
import { jsonSchemaOf, keyRows } from "#scripts/reference/keys.ts";
import type { Estimate, Performance, Validation } from "#src/techniques/study/contract/answer.ts";
import { BINS } from "#src/techniques/study/validation/histogram.ts";
import type { ValidationSpec } from "#src/techniques/study/validation/keys.ts";
import { validationKeys } from "#src/techniques/study/validation/keys.ts";
import { PERFORMANCE_VALUES } from "#src/techniques/study/validation/sitePerformance.ts";
import { exactValidation } from "#src/techniques/study/validation/validation.ts";
import { type ExactRun, runExact, splitStudy } from "../harness.ts";
import {
	expectNear,
	type Numbers,
	numbers,
	PERSONS,
	periods,
	references,
	SITE,
	sizes,
} from "../siteFits/tables.ts";
import { numeric, sequence } from "../survival/tables.ts";

type Keys = Omit<ValidationSpec, "kind">;

const CASES: Record<string, Keys> = {
	logistic: { formula: "death ~ age + size + nodes + chemo" },
	linear: { formula: "log(pgr + 1) ~ age + size + log(er + 1)" },
	cox: { formula: "Surv(dtime, death) ~ age + size + nodes", horizon: 1825 },
};
const BY_SIZE = { formula: "death ~ age + size" };

function run(keys: Keys, { setting, tables } = periods(), options: ExactRun = {}) {
	return runExact(exactValidation({ kind: "validation", ...keys }, setting), tables, options);
}

function ownPerformances({ sites }: Validation) {
	return sites.map((one) => ("performance" in one ? one.performance : undefined));
}

function expectMeasures(
	performance: Performance,
	expected: Numbers,
	{ tolerance = 1e-3, isStreamed = false } = {},
) {
	for (const [measure, values] of Object.entries(expected)) {
		const own = performance[measure as keyof Performance] as Estimate;
		if (measure === "concordance" && isStreamed) expect(own).toBeUndefined();
		else expectNear([own.estimate, own.lower, own.upper], values, tolerance);
	}
}

describe.each([
	["in memory", {}, {}],
	["streamed", { blockUnits: 400 }, { tags: "slow" }],
] as const)("%s", (_, options, placement) => {
	test.each(Object.keys(CASES))("the %s model agrees with R", placement, (name) => {
		const result = run(CASES[name]!, periods(), options);
		const expected = references.validation[name]!;
		const isStreamed = "blockUnits" in options;
		// The wider tolerance allows for the bins, and for the factor n / (n - 1) in a variance.
		const tolerance = name === "cox" ? 1e-6 : 1e-3;
		expectMeasures(result.apparent, expected.apparent, { tolerance, isStreamed });
		expectMeasures(result.crossValidated!, expected.crossValidated, { tolerance, isStreamed });
		for (const [site, own] of ownPerformances(result).entries())
			expectMeasures(own!, expected.sites[site]!, { tolerance, isStreamed });
		expect(result.warnings).toEqual([]);
	});
});

test("a linear model's R² and RMSE have no intervals", () => {
	const { apparent } = run({ ...CASES.linear!, crossValidation: false });
	for (const measure of [apparent.rSquared, apparent.rmse])
		expect(measure).toEqual({ estimate: expect.any(Number), lower: null, upper: null });
	expect(apparent.slope!.lower).toBeLessThan(1);
});

test("the curves hold the records in the order of their predictions", () => {
	const { apparent } = run({ formula: "death ~ nodes", crossValidation: false });
	const [nodes, death] = [numbers("nodes"), numbers("death")];
	const ordered = [...nodes.keys()].sort((i, j) => nodes[i]! - nodes[j]!).map((row) => death[row]!);
	expect(apparent.calibration.length).toBeGreaterThan(4);
	for (const { records, observed } of apparent.calibration)
		expect(observed.estimate! * records).toBeCloseTo(ordered.splice(0, records).filter(Boolean).length, 6);
	expect(ordered).toEqual([]);

	const roc = apparent.roc!;
	const area = roc.slice(1).reduce((sum, [x, y], at) => sum + ((x - roc[at]![0]) * (y + roc[at]![1])) / 2, 0);
	expect([roc[0], roc.at(-1)]).toEqual([
		[0, 0],
		[1, 1],
	]);
	expect(area).toBeCloseTo(apparent.auc!.estimate!, 2);
});

describe("the smallest cell", () => {
	/** Returns the revealed numbers of events by bin, if all are at two values of the only term. */
	function eventPeaks(atLow: number, rowsPerPerson = 1) {
		const rows = sequence(100 * rowsPerPerson, (row) => Math.floor(row / rowsPerPerson));
		const columns = [
			numeric(
				"x",
				1,
				rows.map((person) => person % 2),
			),
			numeric(
				"y",
				1,
				rows.map((person) => Number(person < (person % 2 === 1 ? 60 : 2 * atLow))),
			),
		];
		let counts: number[] = [];
		const onSum = (name: string, totals: Float64Array) => {
			if (name.startsWith("scores")) counts = [...totals.subarray(BINS, 2 * BINS)];
		};
		run(
			{ formula: "y ~ x", crossValidation: false },
			splitStudy(columns, { siteOf: () => 0, persons: rows }),
			{ onSum },
		);
		return counts.filter((count, bin) => count > 0.1 && count > counts[bin - 1]! && count > counts[bin + 1]!);
	}

	test.each([1, 3])("hides a smaller peak in the histogram, with %i rows a person", (rows) => {
		expect(eventPeaks(10, rows)).toEqual([expect.closeTo(10 * rows, 6), expect.closeTo(30 * rows, 6)]);
		expect(eventPeaks(9, rows)).toHaveLength(1);
	});

	test("holds for each outcome in every calibration group", () => {
		const result = run(CASES.logistic!, periods({ smallestCell: 40 }));
		const groups = [result.apparent, result.crossValidated, ...ownPerformances(result)].flatMap(
			(one) => one!.calibration,
		);
		const rarer = groups.map(({ records, observed }) =>
			Math.round(records * Math.min(observed.estimate!, 1 - observed.estimate!)),
		);
		expect(Math.min(...rarer)).toBeGreaterThanOrEqual(40);
	});
});

describe("a site", () => {
	const withRareLevel = (isRareAt: (site: number) => boolean, count = 9) => {
		const seen = [0, 0, 0, 0];
		return periods(
			{},
			sizes((size, site) => (isRareAt(site) && size === ">50" && ++seen[site]! > count ? "20-50" : size)),
		);
	};

	test("that fails the guards changes no total of the fits or pooled measures", () => {
		const totals = (study: ReturnType<typeof periods>) => {
			const all: Float64Array[] = [];
			return {
				result: run(BY_SIZE, study, {
					onSum: (name, total) =>
						all.push(name.startsWith("scored") ? total.slice(0, -4 * 4 * PERFORMANCE_VALUES) : total),
				}),
				all,
			};
		};
		const [one, other] = [9, 2].map((count) => totals(withRareLevel((site) => site === 1, count)));
		expect(one!.result.sites[1]).toMatchObject({ excluded: { code: "study.disclosive" } });
		expect(one!.result.records).toBe(2982 - 974);
		expect(one!.all).toEqual(other!.all);
	});

	test("is not left out if only one passes the guards", () => {
		const result = run(
			BY_SIZE,
			withRareLevel((site) => site > 0),
		);
		expect(result.records).toBe(2982);
		expect(result.crossValidated).toBeUndefined();
		expect(result.warnings.map(({ code }) => code)).toEqual(["study.not_cross_validated"]);
	});

	test("cannot be predicted if it alone has a level", () => {
		const result = run(
			BY_SIZE,
			withRareLevel((site) => site > 0, 0),
		);
		expect(result.sites[0]).toMatchObject({ withheld: expect.stringMatching(/no other site has/) });
		expect(result.crossValidated!.records).toBe(2982 - 583);
		expect(result.warnings.map(({ code }) => code)).toEqual(["study.partly_cross_validated"]);
	});

	test("is reported if the fit without it is refused", () => {
		const chemo = numbers("chemo").map((own, row) => (SITE[row] === 3 ? own : 0));
		const result = run(CASES.logistic!, periods({}, numeric("chemo", 1, chemo)));
		expect(result.sites[3]).toMatchObject({
			withheld: expect.stringMatching(/refused.*"chemo" does not vary/),
		});
		expect(ownPerformances(result).filter(Boolean)).toHaveLength(3);
	});

	test("is excluded if its follow-up ends before the horizon", () => {
		const { sites } = run({ ...CASES.cox!, horizon: 4200, crossValidation: false });
		expect(sites.map((one) => "excluded" in one)).toEqual([false, false, true, true]);
		expect(() => run({ ...CASES.cox!, horizon: 7500 })).toThrow(/Choose another horizon/);
	});
});

test("with repeated records, the intervals are clustered by person", () => {
	const { crossValidated } = run(CASES.logistic!, periods({ persons: PERSONS }));
	const [auc, lower] = references.validation.logistic!.crossValidated.auc!;
	expectMeasures(crossValidated!, references.validation.persons!.crossValidated);
	expect(crossValidated!.auc).toMatchObject({
		estimate: expect.closeTo(auc!, 3),
		lower: expect.closeTo(lower!, 2),
	});
});

test("with repeated records, a Cox model has an interval only for its slope", () => {
	const { apparent } = run({ ...CASES.cox!, crossValidation: false }, periods({ persons: PERSONS }));
	expect(apparent.concordance).toMatchObject({ lower: null, upper: null });
	expect(apparent.slope!.lower).toBeLessThan(1);
});

test("a single calibration group does not coarsen the AUC or the slope", () => {
	const x = sequence(600, (row) => row / 600);
	const y = x.map((_, row) => Number(row >= 90 && row % (row < 450 ? 60 : 15) === 7));
	const study = splitStudy([numeric("x", 1, x), numeric("y", 1, y)], { siteOf: () => 0 });
	const { calibration, auc, slope } = run({ formula: "y ~ x", crossValidation: false }, study).apparent;

	const [cases, controls] = [1, 0].map((one) => x.filter((_, row) => y[row] === one)) as [number[], number[]];
	const ordered = cases.flatMap((own) => controls.filter((other) => other < own)).length;
	expect(calibration).toHaveLength(1);
	expect(auc!.estimate).toBeCloseTo(ordered / (cases.length * controls.length), 2);
	expect(auc!.upper! - auc!.lower!).toBeGreaterThan(0.15);
	expect(slope!.estimate).toBeCloseTo(1, 3);
});

test.each([
	[{ formula: "Surv(dtime, death) ~ age" }, /Set `horizon`/],
	[{ formula: "Surv(dtime, death) ~ age + strata(size)", horizon: 900 }, /a single baseline hazard/],
	[{ formula: "nodes ~ age", family: "poisson" }, /logistic, linear and Cox/],
	[{ formula: "I(age / 100) ~ nodes", family: "binomial" }, /must be 0 or 1/],
] as const)("refuses %j", (keys, message) => {
	expect(() => run(keys)).toThrow(message);
});

test("the reference lists only the families that a validation accepts", () => {
	const family = keyRows(jsonSchemaOf(validationKeys), "").find(({ key }) => key === "family");
	expect(family?.values).toBe("`gaussian`, `binomial`");
});
