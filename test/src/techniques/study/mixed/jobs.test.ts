import { describe, expect, it } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { studyDisclosure } from "#src/techniques/study/disclosure.ts";
import { settingOf, studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { clusterTermOf, sharedFormula } from "#src/techniques/study/mixed/clusterTerm.ts";

const COLUMNS = {
	y: { kind: "number", bounds: [0, 100] },
	x: { kind: "number", bounds: [0, 10] },
	treated: { kind: "yes-no" },
	ward: { kind: "category", values: ["a", "b"] },
};

function jobOf(keys: object, schema: object = {}, changes: object = {}): ResolvedStudyJob {
	const own = datasetSchemaShape.parse({
		name: "trial",
		features: { scale: "unit", columns: COLUMNS },
		...schema,
	});
	const job = {
		name: "mixed",
		technique: "study",
		data: { set: "trial" },
		privacy: { mechanism: "none" },
		analyses: [{ kind: "glm", ...keys }],
		...changes,
	};
	return resolveSpecification(checkAnyJob(job), own) as ResolvedStudyJob;
}

describe("a cluster term", () => {
	it.each([
		["y ~ x + (1 | site)", "y ~ x             ", "site", true],
		["y ~ (1|site()) + x - 1", "y ~ 1          + x - 1", "site", true],
		["y ~ 0 + (1 | person) + `𝒙`", "y ~ 0                + `𝒙`", "person", true],
		["`𝒚` ~ (1 | patient)", "`𝒚` ~ 1            ", "person", true],
		["y ~ I(a | b) + strata(site())", "y ~ I(a | b)                 ", "site", false],
	])("is split off %s", (formula, shared, cluster, isRandom) => {
		const setting = settingOf(jobOf({ formula: "y ~ x" }, { person: "patient" }));
		expect(sharedFormula(formula)).toBe(shared);
		expect(clusterTermOf(formula, setting)).toEqual({ cluster, isRandom });
	});

	it("stays in the signed job", () => {
		const job = jobOf({ formula: "treated ~ x + (1 | site)" });
		expect(job.analyses[0]).toMatchObject({ formula: "treated ~ x + (1 | site)", family: "binomial" });
	});

	it.each([
		["(1 | site)", "with (1 | site), each organization's own totals", "can be solved for each one's"],
		["(1 | person)", "with (1 | person), the totals of a person", "one person's totals"],
		["strata(site())", "with strata(site()), how far", "share of events"],
	])("is in the statement: %s", (term, headline, detail) => {
		const statement = JSON.stringify(
			studyDisclosure(jobOf({ formula: `y ~ x + ${term}` }, { person: "id" })),
		);
		expect(statement).toContain(headline);
		expect(statement).toContain(detail);
		expect(statement).not.toContain("with site(),");
	});
});

describe("before approval, a study refuses", () => {
	it.each([
		["y ~ x + strata(site()) + (1 | person)", {}, "site() + (1 | person)"],
		["y ~ x + (1 | ward)", {}, "Write (1 | site()) or (1 | id)"],
		["y ~ x * (1 | site)", {}, "term of its own"],
		["y ~ x + strata(ward)", {}, "strata() accepts only site()"],
		["y ~ site() + (1 | site)", {}, "twice"],
		["y ~ strata(site())", {}, "Add a term"],
		["y ~ 0 + x + strata(site())", {}, "Remove the 0"],
		["y ~ (1 | site) + agee", {}, "At character 18"],
		["y ~ x + (1 | site)", { errors: "robust" }, "Remove `errors`"],
		["y ~ x + (1 | person)", { ridge: 1 }, "Remove `ridge`"],
		["y ~ x + strata(site())", { impute: true }, "does not support imputation"],
		["y ~ x", { reml: true }, "`reml` applies only"],
		["treated ~ x + (1 | site)", { reml: false }, "`reml` applies only"],
	])("%s %j", (formula, keys, advice) => {
		expect(() => studyOf(jobOf({ formula, ...keys }, { person: "id" }))).toThrow(advice);
	});

	it("persons that the schema does not name", () => {
		expect(() => studyOf(jobOf({ formula: "y ~ (1 | person)" }))).toThrow("has no person column");
	});

	it("to take a column that is called site for the organization", () => {
		const features = { scale: "unit", columns: { ...COLUMNS, site: COLUMNS.ward } };
		expect(() => studyOf(jobOf({ formula: "y ~ (1 | site)" }, { features }))).toThrow("Write (1 | site())");
	});

	it("propensity weights with random intercepts", () => {
		const analyses = (term: string) => [
			{ kind: "propensity", name: "p", formula: "treated ~ x" },
			{ kind: "glm", formula: `y ~ treated + ${term}`, weights: "p" },
		];
		expect(() => studyOf(jobOf({}, {}, { analyses: analyses("(1 | site)") }))).toThrow("Remove `weights`");
		expect(studyOf(jobOf({}, {}, { analyses: analyses("strata(site())") })).analyses).toHaveLength(2);
	});

	it.each(["(1 | site)", "strata(site())"])("%s with differential privacy", (term) => {
		const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
		expect(() => studyOf(jobOf({ formula: `y ~ x + ${term}` }, {}, { privacy }))).toThrow(
			"no differentially private form",
		);
	});
});
