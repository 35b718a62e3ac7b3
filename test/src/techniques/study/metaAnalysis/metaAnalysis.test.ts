import { describe, expect, test } from "vitest";
import type { MetaAnalysisSpec } from "#src/techniques/study/metaAnalysis/keys.ts";
import { exactMetaAnalysis } from "#src/techniques/study/metaAnalysis/metaAnalysis.ts";
import { poolTerm } from "#src/techniques/study/metaAnalysis/pooling.ts";
import { type ExactRun, runExact } from "../harness.ts";
import { expectNear, numbers, PERSONS, periods, references, SITE, sizes } from "../siteFits/tables.ts";
import { numeric } from "../survival/tables.ts";

type Keys = Omit<MetaAnalysisSpec, "kind">;

const CASES: Record<string, Keys> = {
	logistic: { formula: "death ~ age + size + nodes + chemo" },
	linear: { formula: "log(pgr + 1) ~ age + size", weights: "copies", knappHartung: true },
	poisson: { formula: "death ~ age + nodes", family: "poisson", offset: "log(dtime)" },
	cox: { formula: "Surv(dtime, death) ~ age + size + nodes" },
	persons: { formula: "death ~ age + nodes" },
};
const BY_SIZE = { formula: "death ~ age + size" };

function run(keys: Keys, { setting, tables } = periods(), options: ExactRun = {}) {
	return runExact(exactMetaAnalysis({ kind: "meta_analysis", ...keys }, setting), tables, options);
}

function reasonsOf({ sites }: ReturnType<typeof run>) {
	return sites.map((one) => ("excluded" in one ? one.excluded.reason : "included"));
}

describe.each([
	["in memory", {}],
	["streamed", { blockUnits: 300 }],
] as const)("%s", (_, options) => {
	test.each(Object.keys(CASES))("the %s model agrees with metafor", (name) => {
		const result = run(CASES[name]!, periods(name === "persons" ? { persons: PERSONS } : {}), options);
		const expected = references.metaAnalysis[name]!;
		expect(result.pooled.map(({ term }) => term)).toEqual(Object.keys(expected));
		expect(result.records).toBe(2982);

		for (const { term, sites, fixed, random, heterogeneity } of result.pooled) {
			const r = expected[term]!;
			const tolerance = 1e-5 * r.fixed![1]!;
			const { q, pValue, iSquared, tauSquared, prediction } = heterogeneity!;
			expectNear(
				sites.map(({ estimate }) => estimate),
				r.sites!,
				tolerance,
			);
			expectNear(
				sites.map(({ standardError }) => standardError),
				r.errors!,
				tolerance,
			);
			expectNear([fixed.estimate, fixed.standardError], r.fixed!, tolerance);
			expectNear(
				[random.estimate, random.standardError, random.lower, random.upper],
				r.random!.slice(0, 4),
				tolerance,
			);
			expectNear(
				[random.pValue, q, pValue, iSquared],
				[r.random![4]!, ...r.heterogeneity!.slice(0, 3)],
				1e-4,
			);
			expectNear([tauSquared], [r.heterogeneity![3]!], 10 * tolerance * r.fixed![1]!);
			expectNear([prediction.lower, prediction.upper], r.heterogeneity!.slice(4), 10 * tolerance);
			expectNear(
				[...sites.map((one) => one.fixedWeight), ...sites.map((one) => one.randomWeight)],
				r.weights!,
				1e-5,
			);
		}
	});
});

describe("a site", () => {
	test.each([
		["of its only term", { formula: "death ~ size" }],
		["without an intercept", { formula: "death ~ 0 + size + age" }],
	])("is excluded for a rare level %s, and reveals nothing but why", (_, keys) => {
		const withLarge = (count: number) => {
			let seen = 0;
			return periods(
				{},
				sizes((size, site) => (site === 1 && size === ">50" && ++seen > count ? "20-50" : size)),
			);
		};
		expect(reasonsOf(run(keys, withLarge(10)))[1]).toBe("included");

		let revealed: Float64Array = new Float64Array();
		const result = run(keys, withLarge(9), { onSum: (_, totals) => (revealed = totals) });
		expect(reasonsOf(result)[1]).toBe(
			'A level or value of "size" has fewer than 10 records or persons there.',
		);
		expect(result.warnings.map(({ code }) => code)).toEqual(["study.sites_excluded"]);
		expect(result.records).toBe(2982 - 974);
		const own = revealed.subarray(revealed.length / 4, revealed.length / 2);
		expect(own.subarray(8).every((piece) => piece === 0)).toBe(true);
	});

	test.each([undefined, 300])("is excluded with few rows or none, in blocks of %s", (blockUnits) => {
		const study = periods({ sites: 6, siteOf: (row) => (row < 9 ? 4 : SITE[row]!) });
		const reasons = reasonsOf(run(CASES.cox!, study, { blockUnits }));
		expect(reasons.slice(3)).toEqual([
			"included",
			expect.stringMatching(/too few/),
			expect.stringMatching(/too few/),
		]);
	});

	test("is excluded without a finite estimate", () => {
		const chemo = numbers("chemo");
		const death = numbers("death").map((own, row) => (SITE[row] === 2 && chemo[row] === 1 ? 0 : own));
		const result = run(CASES.logistic!, periods({}, numeric("death", 1, death)));
		expect(reasonsOf(result)[2]).toMatch(/no finite estimate.*"chemo"/);
		expect(result.pooled[1]!.sites.map(({ site }) => site)).toEqual(["site-0", "site-1", "site-3"]);
	});

	test("has no estimate of a factor whose reference it lacks, unless another is chosen", () => {
		const study = periods(
			{},
			sizes((size, site) => (site === 0 && size === "<=20" ? "" : size)),
		);
		for (const reference of [{}, { size: "<=20" }]) {
			const result = run({ ...BY_SIZE, reference }, study);
			expect(result.pooled.map(({ sites }) => sites.length)).toEqual([3, 4, 3, 3]);
			expect(result.sites[0]).not.toHaveProperty("notAdjustedFor");
		}
		expect(reasonsOf(run({ formula: "death ~ size" }, study))[0]).toMatch(
			/lacks the reference level.*"size"/,
		);

		const { pooled } = run({ ...BY_SIZE, reference: { size: "20-50" } }, study);
		expect(pooled.slice(2).map(({ term, sites }) => [term, sites.length])).toEqual([
			["size<=20", 3],
			["size>50", 4],
		]);
	});

	test("cannot make its rare level the reference of all", () => {
		const levels = ["none", "<=20", "20-50", ">50"];
		const result = run(
			BY_SIZE,
			periods(
				{},
				sizes((size, _, row) => (row === 0 ? "none" : size), levels),
			),
		);
		expect(result.references).toEqual([{ column: "size", level: "<=20" }]);
		expect(result.pooled.at(-1)!.sites).toHaveLength(3);
	});
});

test("warns of negative times and of values outside the schema", () => {
	const times = numbers("dtime").map((time, row) => (row < 3 ? -time : time));
	const { warnings, dropped } = run(
		CASES.cox!,
		periods({}, numeric("dtime", 8000, times), numeric("nodes", 20, numbers("nodes"))),
	);
	expect(dropped).toBe(3);
	expect(warnings.map(({ message }) => message)).toEqual([
		expect.stringMatching(/negative in 3 records/),
		expect.stringMatching(/"nodes" are outside/),
	]);
});

test("reports every site if none has an estimate", () => {
	const result = run(BY_SIZE, periods({ smallestCell: 500 }));
	expect(result.pooled).toEqual([]);
	expect(reasonsOf(result)).not.toContain("included");
});

test("one site's estimate has no heterogeneity", () => {
	const pooled = poolTerm("x", [{ site: "a", estimate: 2, variance: 4 }], {
		hasRatio: false,
		knappHartung: true,
	});
	expect(pooled.random).toMatchObject({ estimate: 2, standardError: 2 });
	expect(pooled.heterogeneity).toBeUndefined();
});

test("false totals are refused", () => {
	const onSum = (name: string, totals: Float64Array) => name === "site fits" && totals.fill(0x7ff0);
	expect(() => run(BY_SIZE, periods(), { onSum })).toThrow(/false totals/);
});

test.each([
	[{ formula: "death ~ age + site()" }, /cannot use site\(\)/],
	[{ formula: "death ~ age", horizon: 5 }, /needs a Surv/],
	[{ ...CASES.cox!, family: "poisson" }, /Remove `family`/],
	[{ ...CASES.cox!, offset: "age" }, /offset\(x\)/],
] as const)("refuses %j", (keys, message) => {
	expect(() => run(keys)).toThrow(message);
});
