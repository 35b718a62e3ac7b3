import { describe, expect, test } from "vitest";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { coxKind } from "#src/techniques/study/cox/kind.ts";
import type { CoxSpec } from "#src/techniques/study/survival/survivalKeys.ts";
import { type ExactRun, runExact } from "../harness.ts";
import { rotterdam, sequence } from "./tables.ts";
import { columns, inR, type Study, studyOf, weightedRotterdam } from "./timeToEvent.ts";

function cox({ setting, tables }: Study, formula: string, run: ExactRun = {}, keys: Partial<CoxSpec> = {}) {
	return runExact(coxKind.exact({ kind: "cox", formula, baseline: "common", ...keys }, setting), tables, run);
}

/** @param tolerance in standard errors */
function expectNearR({ coefficients }: CoxFit, name: string, tolerance: number) {
	const { estimates, errors } = inR[name]!;
	expect(coefficients).toHaveLength(estimates!.length);
	for (const [j, { estimate, standardError }] of coefficients.entries()) {
		expect(Math.abs(estimate! - estimates![j]!) / errors![j]!).toBeLessThan(tolerance);
		expect(Math.abs(standardError! / errors![j]! - 1)).toBeLessThan(0.05);
	}
}

describe("a common baseline without a step is close to R's coxph", () => {
	test.each([
		["lung", "lung", "age + sex + ecog", 0.1],
		["colon", "colon", "both + age + sex + nodes", 0.05],
		["pbc", "pbc", "age + log(bili) + albumin + edema", 0.15],
		["veteran", "veteran", "trt + karno + age", 0.2],
		["flchain", "flchain", "age + sex + group", 0.05],
		["strata", "colon", "both + age + nodes + strata(sex)", 0.05],
	])("on real tables: %s", (name, table, terms, tolerance) => {
		const result = cox(studyOf(columns[table]!), `Surv(time, event) ~ ${terms}`);
		expectNearR(result, name, tolerance);
		expect(result.tests![0]!.statistic / inR[name]!.ratio![0]!).toBeCloseTo(1, 1);
		expect(result).toMatchObject({ method: "common_baseline", warnings: [] });
	});

	test.each([
		["rotterdam", "dtime"],
		["ties", "years"],
	])("with an empty organization: %s", (name, time) => {
		expectNearR(cox(rotterdam(), `Surv(${time}, death) ~ age + nodes + hormon + pgr`), name, 0.1);
	});

	test("or else warns that its strata have few intervals", () => {
		const { warnings } = cox(
			studyOf(columns.veteran!),
			"Surv(time, event) ~ trt + karno + age + strata(cell)",
		);
		expect(warnings.map(({ code }) => code)).toEqual(["study.coarse_baseline"]);
	});

	test("with the organization as a term, at two of them", () => {
		const study = studyOf(columns.colon!, { sites: 2, siteOf: (row) => columns.colon!.site![row]! });
		expectNearR(cox(study, "Surv(time, event) ~ age + nodes + site()"), "site", 0.05);
	});

	test("with propensity weights and robust errors", () => {
		const { study, weights } = weightedRotterdam();
		const result = cox(study, "Surv(dtime, death) ~ hormon", { weights }, { weights: "ipw" });
		expectNearR(result, "external", 0.05);
		expect(result.errors).toBe("robust");
	});

	test.each([undefined, 20])("with start times and persons, in blocks of %s", (blockUnits) => {
		const study = studyOf(columns.cgd!, { persons: columns.cgd!.id! });
		expectNearR(cox(study, "Surv(start, time, event) ~ treated + age", { blockUnits }), "recurrent", 0.15);
	});
});

describe("its intervals", () => {
	const table = (events: (row: number) => boolean, more = {}) => ({
		time: sequence(120, (row) => 50 * row),
		event: sequence(120, (row) => Number(events(row))),
		x: sequence(120, (row) => (row * 7) % 11),
		...more,
	});
	const sumsOf = (study: Study, formula = "Surv(time, event) ~ x") => {
		const sums = new Map<string, number[]>();
		const result = cox(study, formula, { onSum: (name, totals) => sums.set(name, [...totals]) });
		return { result, sums, last: [...sums].findLast(([name]) => name.startsWith("intervals"))![1] };
	};

	test("come from counts that never cut a bin of fewer than 20 events", () => {
		const cuts = (events: number) =>
			[...sumsOf(studyOf(table((row) => row % 6 === 0 && row < 6 * events))).sums.keys()].filter((name) =>
				name.startsWith("event times"),
			);
		expect([cuts(19), cuts(20)]).toEqual([[], ["event times 1"]]);
	});

	test.each([10, 15])("each have the events of %d persons", (smallestCell) => {
		const persons = sequence(120, (row) => row >> 1);
		const { result, last } = sumsOf(
			studyOf(
				table((row) => row > 0),
				{ persons, smallestCell },
			),
		);
		expect(last).toHaveLength(result.intervals!);
		expect(last.length).toBeGreaterThan(1);
		expect(Math.min(...last)).toBeGreaterThanOrEqual(smallestCell);
	});

	test("take a stratum with one event or none, unless fewer than 10 are at risk at it", () => {
		const withSmall = (size: number) =>
			studyOf(
				table((row) => row < 90 || row === 110, {
					s: sequence(120, (row) => (row < 90 ? 0 : row >= 110 && row < 110 + size ? 1 : 2)),
				}),
			);
		const formula = "Surv(time, event) ~ x + strata(s)";
		expect(sumsOf(withSmall(10), formula).last.at(-1)).toBe(10);
		expect(() => sumsOf(withSmall(9), formula)).toThrow(/Fewer than 10 .* at risk .* s=1/);
	});

	test("do not depend much on the bound, until it hides the times", () => {
		const within = (bound: number) =>
			cox(studyOf(columns.lung!, {}, bound), "Surv(time, event) ~ age + sex + ecog");
		expectNearR(within(1e8), "lung", 0.15);
		expect(() => within(1e12)).toThrow(/so small relative to the time column's upper bound/);
	});
});

test("site() as a term needs enough records at each organization", () => {
	const study = studyOf(columns.lung!, { siteOf: (row) => (row < 9 ? 2 : row % 2) });
	expect(() => cox(study, "Surv(time, event) ~ age + site()")).toThrow(/With site\(\)/);
});
