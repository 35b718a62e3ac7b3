/** Pearson's dispersion against R (test/vectors/study/dispersion.R), and what a result says about it. */
import { describe, expect, it } from "vitest";
import { disclosureOf } from "#src/catalog/techniques.ts";
import type { GlmFit, MetaAnalysis, Pearson, StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { describeDispersion } from "#src/techniques/study/presentation/dispersionText.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { fitOn, jobOn } from "../mixed/hospitals.ts";
import { vector } from "../pooledTable.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { jobOf, schemaOf, siteOf, tryOn } from "../trial/trying.ts";

const { table, fits, sites } = JSON.parse(String(vector("dispersion.json")));
const PERSONS: Row[] = table.site.map((_: number, row: number) =>
	Object.fromEntries(Object.keys(table).map((name) => [name, table[name][row]])),
);
const ROWS: Row[] = PERSONS.map(({ id: _, ...row }) => row);
const { id: _id, site: _site, ...COLUMNS } = table;

const poisson = (formula: string, keys: object = {}) => ({
	kind: "glm",
	family: "poisson",
	formula,
	...keys,
});
const GROUPED = { kind: "glm", family: "binomial", formula: "share ~ arm", weights: "trials" };
const META = poisson("days ~ arm", { kind: "meta_analysis" });
const WARNING = "The counts are overdispersed";
const UNCHECKED = "The dispersion was not checked";

function expectPearson(pearson: Pearson | undefined, expected: Pearson, digits = 6): void {
	expect(pearson!.degreesOfFreedom).toBeCloseTo(expected.degreesOfFreedom, 9);
	expect(pearson!.statistic! / expected.statistic!).toBeCloseTo(1, digits);
	expect((pearson!.dispersion! * expected.degreesOfFreedom) / expected.statistic!).toBeCloseTo(1, digits);
}

describe("an overdispersed model", () => {
	it.each([
		["plain", poisson("days ~ arm + age"), ROWS, 6],
		["offset", poisson("days ~ arm", { offset: "log(years)" }), ROWS, 6],
		["weights", poisson("days ~ arm", { weights: "w" }), ROWS, 6],
		["strata", poisson("days ~ arm + strata(site())"), ROWS, 6],
		["grouped", GROUPED, ROWS, 6],
		["bySite", poisson("days ~ arm + (1 | site)"), ROWS, 3],
		["byPerson", poisson("days ~ arm + (1 | person)"), PERSONS, 3],
	])("has R's statistic and a warning: %s", (name, analysis, rows, digits) => {
		const { result, text, csv } = publish<GlmFit>(rows, analysis);
		expectPearson(result.pearson, fits[name], digits);
		expect(text).toContain(`${WARNING}: Pearson's dispersion is ${result.pearson!.dispersion!.toFixed(2)}`);
		expect(csv).toContain("pearsonDispersion");
		expect(csv).toContain(WARNING);
		expect(JSON.stringify(result)).not.toContain("overdispersed");
	});

	it("has the same statistic when its records are streamed", () => {
		const { result } = publish<GlmFit>(ROWS, poisson("days ~ arm + strata(site())"), { blockUnits: 30 });
		expectPearson(result.pearson, fits.strata);
	});

	it.each([
		["days ~ arm + age", "days ~ arm + age", ROWS, "set `errors: robust`"],
		["days ~ arm + (1 | site)", "days ~ arm + strata(site())", ROWS, "with strata(site()), and set"],
		["days ~ arm + (1 | person)", "days ~ arm", PERSONS, "remove the random term and set"],
	])("gets wider intervals and no warning from the remedy for %s", (formula, remedied, rows, remedy) => {
		const before = publish<GlmFit>(rows, poisson(formula));
		const after = publish<GlmFit>(rows, poisson(remedied, { errors: "robust" }));
		const errorOfArm = ({ result }: typeof before) =>
			result.coefficients.find(({ term }) => term === "arm")!.standardError!;

		expect(before.text).toContain(remedy);
		expect(errorOfArm(after)).toBeGreaterThan(1.5 * errorOfArm(before));
		expect(after.text).not.toContain(WARNING);
		expect(after.text).toContain("The robust standard errors allow for this dispersion");
	});

	it("has the same statistics with a column of clusters, and both of its remedies run", () => {
		const hospitals = { ...COLUMNS, h: table.id, node: table.id.map((id: number) => id % 3) };
		const random = fitOn(hospitals, poisson("days ~ arm + (1 | h)"));
		expectPearson(random.pearson, fits.byPerson, 3);

		const job = jobOn(hospitals, poisson(random.formula));
		const { warnings } = studies.showAnswer!(job, { analyses: [random] }) as StudyAnswer;
		expect(warnings!.at(-1)!.message).toContain("with cluster(h) or strata(h), and set `errors: robust`");
		const remedied = (term: string) =>
			fitOn(hospitals, poisson(`days ~ arm + ${term}`, { errors: "robust" }));
		expect(remedied("cluster(h)").errors).toBe("clustered");
		expectPearson(remedied("strata(h)").pearson, fits.clusterStrata);
	});

	it("averages the imputed copies", () => {
		const gappy = ROWS.map((row, at) => ({ ...row, age: at % 8 === 0 ? null : row.age! }));
		const { result, text } = publish<GlmFit>(gappy, poisson("days ~ arm + age", { impute: { copies: 2 } }));
		expect(result.imputation?.copies).toBe(2);
		expectPearson(result.pearson, fits.plain, 1);
		expect(text).toContain(WARNING);
	});

	it("has each site's statistic in a meta-analysis", () => {
		const { result, text } = publish<MetaAnalysis>(ROWS, META);
		for (const [at, site] of result.sites.entries())
			expectPearson("pearson" in site ? site.pearson : undefined, sites[at]);
		expect(result.pearson!.degreesOfFreedom).toBe(ROWS.length - 6);
		expect(text).toContain(WARNING);
		expect(publish(ROWS, { ...META, errors: "robust" }).text).not.toContain(WARNING);
	});

	it("is still fitted if a count's mean is almost 0", () => {
		const rows = ROWS.map((row, at) => (at === 0 ? { ...row, days: 3, years: 1e-30 } : row));
		const { text } = publish(rows, poisson("days ~ arm", { offset: "log(years)" }));
		expect(text).toMatch(/dispersion is more than 10.000.000/);
	});

	it("warns once in the answer that clients get", () => {
		const analysis = poisson("days ~ arm");
		const job = jobOf(schemaOf(COLUMNS), { analyses: [analysis] });
		const answer = { analyses: [publish(ROWS, analysis).result], organizations: 3, rounds: 9 };
		const shown = studies.showAnswer!(job, answer) as StudyAnswer;

		const warnings = [{ code: "study.overdispersed" }];
		expect(shown).toMatchObject({ warnings, analyses: [{ warnings }] });
		expect(shown.warnings![0]!.message).toMatch(/^analyses\[0\]/);
		expect(studies.showAnswer!(job, shown)).toEqual(shown);
	});
});

describe("a person-time model of an outcome of 0 or 1", () => {
	const rows = Array.from({ length: 200 }, (_, at) => ({
		arm: at % 2,
		died: Number(at % 5 < 2),
		years: at % 5 === 0 ? 0.1 : 5 + (at % 7),
	}));

	it.each([
		["died ~ arm + offset(log(years))", {}, "would not correct them"],
		["died ~ arm", { offset: "log(years)" }, "would not correct them"],
		["I(died * 1) ~ arm + offset(log(years))", {}, "may correct too much"],
	])("gets no advice to scale its errors: %s", (formula, keys, advice) => {
		const { result, text } = publish<GlmFit>(rows, poisson(formula, keys));
		expect(result.pearson!.dispersion).toBeGreaterThan(16);
		expect(text).toContain(advice);
		expect(text).toContain("errors: robust");
		expect(text).not.toMatch(/times as large|set the family/);
	});
});

describe("a model that is not overdispersed", () => {
	it("reports its dispersion without a warning", () => {
		const { result, text } = publish<GlmFit>(ROWS, poisson("calm ~ arm + age"));
		expectPearson(result.pearson, fits.calm);
		expect(text).toContain("on 237 residual degrees of freedom");
		expect(text).not.toContain(WARNING);
	});

	it("has none if its outcomes are 0 and 1, whatever their weights", () => {
		const rows = ROWS.map((row) => ({ ...row, share: Number(Number(row.share) > 0.5) }));
		const analysis = { ...GROUPED, formula: "I(share * 1) ~ arm" };
		const { result, text } = publish<GlmFit>(rows, analysis);
		expect(result).not.toHaveProperty("pearson");
		expect(text).not.toContain("dispersion");
	});
});

describe("a dispersion that is not measured", () => {
	it.each([poisson("days ~ arm"), poisson("days ~ arm + (1 | site)"), GROUPED, META])(
		"is called unchecked in a stored study of revision 4: %o",
		(analysis) => {
			expect(publish(ROWS, analysis, { revision: 4 }).text).toContain(UNCHECKED);
		},
	);

	it("needs no warning with robust errors", () => {
		const { text } = publish(ROWS, poisson("days ~ arm", { errors: "robust" }), { revision: 4 });
		expect(text).not.toContain(UNCHECKED);
	});

	it("is not summed with fewer residual degrees of freedom than the smallest cell", () => {
		const first = (count: number) =>
			ROWS.slice(0, count).map((row, at) => ({ site: at % 3, days: 1 + at ** 2, age: row.age! }));
		const publishFirst = (count: number) =>
			publish<GlmFit>(first(count), poisson("days ~ age"), { smallestCell: 10 } as never);

		const [few, enough] = [publishFirst(11), publishFirst(12)];
		expect(few.result.pearson).toMatchObject({ statistic: null, dispersion: null });
		expect(few.text).toContain("too few residual degrees of freedom");
		expect(enough.result.pearson!.statistic).toBeGreaterThan(0);
	});

	it("is named under a private fit", () => {
		const fit = { kind: "glm", family: "poisson", errors: "robust" } as GlmFit;
		expect(describeDispersion(fit, { isPrivate: true } as never).join()).toContain("assume that it is 1");
	});
});

describe("the sum of the squared residuals", () => {
	const schema = schemaOf(COLUMNS);
	const isDisclosed = (analysis: object) =>
		JSON.stringify(disclosureOf(jobOf(schema, { analyses: [analysis] }))).includes(
			"squared Pearson residuals",
		);

	it("is disclosed wherever it may be taken", () => {
		const measuring = [poisson("days ~ arm"), poisson("days ~ arm + (1 | site)"), GROUPED, META];
		expect(measuring.map((analysis) => isDisclosed(analysis))).not.toContain(false);
		expect(isDisclosed({ kind: "glm", formula: "arm ~ age" })).toBe(false);
	});

	it("does not restate a size that the tables only bound", () => {
		const rows = ROWS.with(0, { ...ROWS[0], days: null });
		const { shown, text, csv } = publish(rows, [
			{ kind: "table_one", columns: ["arm"] },
			poisson("days ~ arm"),
		]);

		expect((shown.analyses[1] as GlmFit).pearson).toEqual({
			dispersion: expect.any(Number),
			degreesOfFreedom: 233,
		});
		expect(text + csv).not.toMatch(/(?<![\d.])237(?![\d.])/);
	});

	it("is flagged by the trial if two models differ in one count", async () => {
		const own = siteOf(COLUMNS, (row) => row < 80);
		const second = Math.max(...table.days.slice(0, 80)) - 1;
		const derive = { capped: { expression: `least(days, ${second})`, bounds: [0, 1000] } };
		const flags = async (...analyses: object[]) =>
			(await tryOn(own, jobOf(schema, { analyses, derive }))).findings.length > 0;

		expect(await flags(poisson("days ~ arm"))).toBe(false);
		expect(await flags(poisson("days ~ arm"), poisson("capped ~ arm"))).toBe(true);
	});
});
