/** The methods of published multi-center analyses, at default settings, against test/vectors/study/patterns.R. */
import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import type { RowWeights } from "#src/techniques/study/contract/analysis.ts";
import type {
	Coefficient,
	Fit,
	KaplanMeier,
	MetaAnalysis,
	Validation,
} from "#src/techniques/study/contract/answer.ts";
import type { AnalysisSpec } from "#src/techniques/study/contract/kind.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { runExact, splitStudy } from "./harness.ts";
import { vector } from "./pooledTable.ts";
import { category, numeric } from "./survival/tables.ts";

type Row = Record<string, string | number>;

const R = JSON.parse(String(vector("patterns.json")));
const [HEADER, ...LINES] = String(gunzipSync(vector("rotterdam.csv.gz")))
	.trim()
	.split(/\r?\n/)
	.map((line) => line.split(","));
const PATIENTS: Row[] = LINES.map((cells) =>
	Object.fromEntries(cells.map((cell, at) => [HEADER![at], cell])),
);
const BOUNDS = { age: 110, nodes: 60, pgr: 6000, dtime: 8000, period: 2, days: 8000 };
const [FOUR_SITES, TWO_SITES] = [[1987, 1989, 1991], [1989]];

/** @param years those in which the next site starts */
function analyzed<Result>(spec: object, years = FOUR_SITES, rows = PATIENTS, weights?: RowWeights): Result {
	const numbers = (name: string) => rows.map((row) => Number(row[name]));
	const columns = [
		...Object.entries(BOUNDS).map(([name, upper]) => numeric(name, upper, numbers(name))),
		...["hormon", "chemo", "meno", "recur", "death"].map((name) => numeric(name, 1, numbers(name))),
		category(
			"size",
			["<=20", "20-50", ">50"],
			rows.map(({ size }) => String(size)),
		),
	];
	const siteOf = (row: number) => years.filter((year) => Number(rows[row]!.year) >= year).length;
	const { setting, tables } = splitStudy(columns, { sites: years.length + 1, siteOf });
	const stated = spec as AnalysisSpec;
	return runExact(KINDS[stated.kind].exact(stated, setting), tables, { weights }) as Result;
}

const fitted = (spec: object, years?: number[]) =>
	analyzed<Fit>(spec, years).coefficients.find(({ term }) => term === "hormon")!;
const pooled = (keys: object, rows?: Row[]) =>
	analyzed<MetaAnalysis>({ kind: "meta_analysis", ...keys }, FOUR_SITES, rows).pooled.find(
		({ term }) => term === "chemo",
	)!.random;
function atFirstSite(keys: object) {
	const [first] = analyzed<Validation>({ kind: "validation", ...keys }).sites;
	return "performance" in first! ? first.performance : undefined;
}

function expectWithin(errors: number, { estimate, standardError }: Coefficient, [value, error]: number[]) {
	expect(Math.abs(estimate! - value!) / error!).toBeLessThan(errors);
	expect(Math.abs(standardError! / error! - 1)).toBeLessThan(errors);
}

describe("a published pattern", { tags: "slow" }, () => {
	it("pooled linear model", () =>
		expectWithin(1e-4, fitted({ kind: "glm", formula: "log1p(pgr) ~ hormon + age + site()" }), R.linear));

	it("GLM at two sites", () =>
		expectWithin(
			1e-4,
			fitted({ kind: "glm", formula: "recur ~ hormon + age + nodes" }, TWO_SITES),
			R.logistic,
		));

	it("meta-analysis of GLMs in a subgroup", () =>
		expectWithin(1e-4, pooled({ formula: "recur ~ chemo + age", where: "nodes > 0" }), R.subgroup));

	it("meta-analysis of hazard ratios", () =>
		expectWithin(1e-4, pooled({ formula: "Surv(dtime, death) ~ chemo + age + nodes" }), R.hazards));

	it("meta-analysis of Poisson models on split time", () => {
		const rows = PATIENTS.flatMap((row) =>
			Number(row.dtime) <= 1000
				? [{ ...row, period: 1, days: row.dtime! }]
				: [
						{ ...row, period: 1, days: 1000, death: 0 },
						{ ...row, period: 2, days: Number(row.dtime) - 1000 },
					],
		);
		const keys = { family: "poisson", formula: "death ~ chemo + age + period", offset: "log(days)" };
		expectWithin(1e-4, pooled(keys, rows), R.splitTime);
	});

	it("Cox model with the site as a term, at two sites", () => {
		const formula = "Surv(dtime, death) ~ hormon + age + nodes + site()";
		expectWithin(0.05, fitted({ kind: "cox", formula, baseline: "common" }, TWO_SITES), R.country);
	});

	it("Cox model that leaves out one site", () => {
		const performance = atFirstSite({ formula: "Surv(dtime, death) ~ age + nodes", horizon: 1825 });
		expect(performance!.concordance!.estimate).toBeCloseTo(R.concordance, 6);
	});

	it("logistic model with its AUC", () =>
		expect(atFirstSite({ formula: "recur ~ age + nodes + size" })!.auc!.estimate).toBeCloseTo(R.auc, 6));

	it("linear mixed model", () =>
		expectWithin(
			1e-4,
			fitted({ kind: "glm", formula: "log1p(pgr) ~ hormon + age + (1 | site)" }),
			R.linearMixed,
		));

	it("logistic mixed model", () =>
		expectWithin(
			1e-4,
			fitted({ kind: "glm", formula: "recur ~ hormon + meno + (1 | site)" }),
			R.logisticMixed,
		));

	it("weighted Cox model and curves with one baseline", () => {
		const propensity = { kind: "propensity", name: "ipw", formula: "hormon ~ age + nodes + meno" };
		const { rowWeights } = analyzed<{ rowWeights: RowWeights }>(propensity);
		const weighted = <Result>(spec: object) =>
			analyzed<Result>({ ...spec, weights: "ipw" }, FOUR_SITES, PATIENTS, rowWeights);

		const cox = weighted<Fit>({ kind: "cox", formula: "Surv(dtime, death) ~ hormon", baseline: "common" });
		expectWithin(0.05, cox.coefficients[0]!, R.weighted);
		const curves = weighted<KaplanMeier>({
			kind: "kaplan_meier",
			time: "dtime",
			event: "death",
			by: "hormon",
		});
		expect(curves.logRank!.pValue).toBeCloseTo(cox.coefficients[0]!.pValue!, 1);
	});
});
