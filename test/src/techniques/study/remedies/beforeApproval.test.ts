import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { AlthingError } from "#crypto/error.ts";
import type { JsonObject } from "#node/api/common.ts";
import { checkJobFile } from "#node/jobs/status/jobCheck.ts";
import { addStepToCheck, addStepToError } from "#node/jobs/status/nextSteps.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { suggestStudy } from "#src/techniques/study/remedies/nextStep.ts";
import { SCHEMA } from "../recoding/routes.ts";

const PRIVATE = { privacy: { mechanism: "distributed_gaussian", epsilon: 1 } };
const glm = (formula: string, keys = {}) => ({ kind: "glm", formula, ...keys });
const cox = (terms: string, keys = {}) => ({ kind: "cox", formula: `Surv(days, died) ~ ${terms}`, ...keys });
const curves = (keys: object) => ({ kind: "kaplan_meier", time: "days", event: "died", ...keys });
const writeJob = (analyses: object[], keys = {}) => ({
	name: "s",
	technique: "study",
	data: { set: "t" },
	privacy: { mechanism: "none" },
	analyses,
	...keys,
});

async function judge(spec: JsonObject) {
	const job = asProposed(checkAnyJob(spec));
	resolveSpecification(job, job.data.set === "t" ? SCHEMA : undefined);
	return { problems: [] };
}

async function check(job: object, judgeJob: Parameters<typeof checkJobFile>[1] = judge) {
	const text = JSON.stringify(job);
	return (await addStepToCheck(await checkJobFile(text, judgeJob), text, judgeJob)).problems;
}

/** Pastes the line into the job file, and checks that again. */
async function follow(job: ReturnType<typeof writeJob>) {
	const { purpose, text, job: suggested } = (await check(job))[0]!.nextStep!;
	const [, what, line] = /(analysis|job file) instead: (.*)$/.exec(text) ?? [];
	expect(what, text).toBeDefined();
	const pasted = what === "analysis" ? { ...job, analyses: [parse(line!)] } : parse(line!);
	expect(pasted).toEqual(suggested);
	expect(await check(pasted)).toEqual([]);
	return { purpose, job: pasted };
}

describe("the line that ends a refusal before approval passes the check", { tags: "slow" }, () => {
	it.each([
		["died ~ aeg + ruote", "died ~ age + route"],
		["deid ~ log(dyas)", "died ~ log(days)"],
		['died ~ I(ward == "sied")', 'died ~ I(ward == "side")'],
		['died ~ fct_collapse(route, x = c("a", "raer"))', 'died ~ fct_collapse(route, x = c("a", "rare"))'],
		["died ~ I(age**2)", "died ~ I(age^2)"],
		["died ~ I(age > 5 && days > 5)", "died ~ I(age > 5 & days > 5)"],
		['died ~ I((ward = "side"))', 'died ~ I((ward == "side"))'],
		["d$died ~ splines::ns(d$age, 3)", "died ~ ns(age, 3)"],
		["died ~ log(age", "died ~ log(age)"],
		["died ~ route + age > 50 + days", "died ~ route + I(age > 50) + days"],
		["died ~ !cured + age", "died ~ I(!cured) + age"],
		["died ~ age + age^2", "died ~ age + I(age^2)"],
		["died ~ bs(age) + ordered(route) - 1", "died ~ ns(age, df = 3) + factor(route) + 0"],
		["died ~ scale(age)", "died ~ age"],
		["died ~ scale(age * days)", "died ~ I(age * days)"],
		["died ~ factor(age)", "died ~ age"],
		["died ~ cut(age, 3)", "died ~ age"],
		["died ~ age + site", "died ~ age + site()"],
		["died ~ age + died", "died ~ age"],
		["died ~ age + strata(route)", "died ~ age + route"],
		["died ~ age + (age | site)", "died ~ age + (1 | site)"],
		["days ~ age + (1 | route)", "days ~ age + route"],
	])("for %s", async (written, formula) => {
		expect((await follow(writeJob([glm(written)]))).job.analyses).toEqual([glm(formula)]);
	});

	it.each([
		[glm("died ~ age", { famly: "binomial" }), 'with `family: "binomial"` and without `famly`'],
		[glm("died ~ age", { family: "binomal" }), 'with `family: "binomial"`'],
		[glm("died ~ route", { reference: { route: "raer" } }), 'with `reference: {"route":"rare"}`'],
		[
			glm("died ~ age", { where: "aeg > 50 and ward = 'mian'" }),
			"with `where: \"age > 50 and ward = 'main'\"`",
		],
		[glm("died ~ age", { weights: "dyas" }), 'with `weights: "days"`'],
		[glm("died ~ age**2"), "with the formula's syntax corrected and with I(age^2) in place of age^2"],
		[glm("died ~ age", { reml: false }), "without `reml`"],
		[glm("died ~ age", { impute: true, crude: true }), "without `crude`"],
		[glm("days ~ age + (1 | site)", { ridge: 1, errors: "robust" }), "with strata(site())"],
		[glm("days ~ age + strata(site())", { family: "gamma" }), 'with `link: "log"`'],
		[
			glm("days ~ age + (1 | site)", { family: "negative_binomial" }),
			"with strata(site()) in place of (1 | site)",
		],
		[glm("Surv(days, died) ~ age", { family: "binomial" }), 'with `kind: "cox"` and without `family`'],
		[glm("route ~ age"), 'with `kind: "multinomial"`'],
		[cox("age + (1 | site)"), "with strata(site()) in place of (1 | site)"],
		[cox("age", { step: 30 }), 'with `baseline: "common"`'],
		[cox("age", { times: [365, 9999] }), "with `times: [365]`"],
		[curves({ by: "ruote" }), 'with `by: "route"`'],
		[{ kind: "table_one", by: "route", columns: ["age", "route"] }, 'with `columns: ["age"]`'],
		[{ kind: "ordinal", formula: "route ~ age" }, 'with `kind: "multinomial"`'],
		[{ kind: "ordinal", formula: "died ~ age" }, 'with `kind: "glm"`'],
		[{ kind: "multinomial", formula: "route ~ age + offset(days)" }, "without offset(days)"],
	])("for %j, and says what it changes", async (analysis, change) => {
		expect((await follow(writeJob([analysis]))).purpose).toContain(`To continue ${change}`);
	});

	it.each([
		[glm("died ~ age", { crude: true, standardize: "age", smallLevels: "merge" }), glm("died ~ age")],
		[glm("died ~ age + (1 | site)"), glm("died ~ age")],
		[glm("died ~ poly(age, 2) * cured"), glm("died ~ poly(age, 2, raw = TRUE) * cured")],
		[glm("days ~ age", { family: "negative_binomial" }), glm("days ~ age", { family: "poisson" })],
		[cox("age + site() + strata(route)"), cox("age + route")],
	])("and keeps the privacy of %j", async (analysis, expected) => {
		expect((await follow(writeJob([analysis], PRIVATE))).job).toEqual(writeJob([expected], PRIVATE));
	});

	it.each([
		[
			cox("age", { competing: ["yes"] }),
			"cause-specific hazard ratios instead of those of a Fine-Gray model",
		],
		[glm("died ~ age", { subset: "age > 50" }), "does not apply `subset`"],
		[glm("died ~ factor(age)"), "a different model"],
		[glm("died ~ bs(age)"), "a different model"],
		[glm("route ~ age"), "a different kind of model"],
		[{ kind: "multinomial", formula: "route ~ age + offset(days)" }, "no longer adjusted for offset(days)"],
	])("for %j, and first says how that changes the estimates", async (analysis, effect) => {
		const [caution] = (await follow(writeJob([analysis]))).purpose.split(" To continue");
		expect(caution).toMatch(/^This suggestion changes the analysis: /);
		expect(caution).toContain(effect);
	});

	it.each([glm("died ~ age**2"), glm("died ~ age + site"), glm("died ~ age", { wieghts: "dyas" })])(
		"for %j, without a caution if only the spelling changes",
		async (analysis) => expect((await follow(writeJob([analysis]))).purpose).toMatch(/^To continue/),
	);

	it("and gives up privacy only if nothing else remains, and says so", async () => {
		const exactOnly = { kind: "multinomial", formula: "route ~ age" };
		expect(await follow(writeJob([exactOnly], PRIVATE))).toEqual({
			purpose: "To continue with exact results, which have no differential privacy",
			job: writeJob([exactOnly]),
		});
		const { job } = await follow(writeJob([exactOnly, glm("died ~ age")], PRIVATE));
		expect(job).toEqual(writeJob([glm("died ~ age")], PRIVATE));
	});

	it("and names a change to the cohort after any number of other changes", async () => {
		const misspelled = ["aeg", "dyas", "ruote", "wrad"].map((term) => glm(`died ~ ${term}`));
		const { purpose } = await follow(writeJob([...misspelled, glm("died ~ age", { subset: "age > 50" })]));
		expect(purpose).toMatch(/in place of wrad.* without `subset`$/);
	});

	it("for an invalid label, and keeps the others", async () => {
		const valid = { age: "Age", "I(age>=50)": { label: "Older", levels: { yes: "50+" } } };
		const labels = {
			...valid,
			"I(age>=50)": { label: "Older", levels: { yes: "50+", perhaps: "?" } },
			"I(nothing > 1)": "None",
			unheardOf: "None",
			days: "",
		};
		const { job } = await follow(writeJob([glm("died ~ age")], { labels }));
		expect(job).toEqual(writeJob([glm("died ~ age")], { labels: valid }));
	});

	it("for several analyses and the keys beside them", async () => {
		const keys = (age: string) => ({
			data: { set: "t", where: `${age} > 40`, derive: { old: { expression: `I(${age} > 70)` } } },
			labels: { [age]: "Age" },
		});
		const { job } = await follow(writeJob([glm("died ~ dyas"), cox("age^2")], keys("aeg")));
		expect(job).toEqual(writeJob([glm("died ~ days"), cox("I(age^2)")], keys("age")));
	});
});

describe("a refusal that no small change avoids ends with a command", { tags: "slow" }, () => {
	it.each([
		[writeJob([glm("died ~ cholesterol")]), "althing data show t"],
		[writeJob([glm("died ~ age", { where: "age +" })]), "althing data show t"],
		[
			writeJob([glm("died ~ age")], { data: { set: "t", where: "route = 'intravenous'" } }),
			"althing data show t",
		],
		[writeJob([glm("died ~ age")], { data: { set: "other" } }), "althing data ls --federation"],
	])("for %j", async (job, command) => {
		expect((await check(job))[0]!.nextStep!.text).toContain(`run \`${command}\`.`);
	});

	it("and never with a study that a policy refuses", async () => {
		const refuseExact = async (spec: JsonObject) => {
			await judge(spec);
			return { problems: [{ code: "policy.exact_disclosure", message: "No." }] };
		};
		const [problem] = await check(
			writeJob([{ kind: "multinomial", formula: "route ~ age" }], PRIVATE),
			refuseExact,
		);
		expect(problem!.nextStep).not.toHaveProperty("job");
	});

	it("after a bounded number of checks", async () => {
		let checks = 0;
		const terms = Array.from({ length: 150 }, (_, at) => `x${at}`);
		const [problem] = await check(writeJob([glm(`y ~ ${terms.join(" + ")}`)]), async () => {
			checks++;
			throw new AlthingError("job.invalid", "No.", { key: "analyses.0" });
		});
		expect([problem!.nextStep!.method, checks]).toEqual(["data.schema", 102]);
	});
});

it("a refused revision gets no hint about the dataset", async () => {
	const job = writeJob([glm("died ~ age")], { revision: 3 });
	const error = await judge(job).catch((thrown: unknown) => thrown);
	expect(await addStepToError(error, job, judge)).toBe(error);
	expect(await check(job)).toEqual([expect.not.objectContaining({ nextStep: expect.anything() })]);
});

it("a submission's error ends with the line, and other jobs get none", async () => {
	const job = writeJob([glm("died ~ aeg")]);
	const error = await judge(job).catch((thrown: unknown) => thrown);
	expect(await addStepToError(error, job, judge)).toMatchObject({
		code: "job.invalid",
		message: expect.stringMatching(/\nTo continue with age in place of aeg, run .*"died ~ age" }$/),
	});
	expect(await addStepToError(error, { ...job, technique: "query" }, judge)).toBe(error);
});

it("a line holds any text, and nothing that a terminal obeys", () => {
	const analysis = glm('y ~ `a"\\\n\u001b\u009b\u202e\u2028` } #');
	const { text } = suggestStudy({}, [`with ${analysis.formula}`], analysis);
	expect(text).toMatch(/^[ -~]+$/);
	expect(parse(text.split("instead: ")[1]!)).toEqual(analysis);
});
