import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import type { Refusal } from "#src/techniques/study/contract/answer.ts";
import { dropRandomTerms, dropTerm, straightenSpline } from "#src/techniques/study/remedies/dropTerms.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { answerStudy, resolveStudy } from "./routes.ts";

const glm = (formula: string, keys: object = {}) => ({ kind: "glm", formula, ...keys });
const cox = (terms: string, keys: object = {}) => ({
	kind: "cox",
	formula: `Surv(days, died) ~ ${terms}`,
	...keys,
});
const curves = (by: string, keys: object = {}) => ({
	kind: "kaplan_meier",
	time: "days",
	event: "died",
	by,
	...keys,
});
const table = (by: string) => ({ kind: "table_one", by, columns: ["age"] });
const MERGE = { smallLevels: "merge" };
const COMMON = "route <> 'rare'";

describe("the line that ends a refusal runs", { tags: "slow" }, () => {
	it.each([
		["rare_levels", glm("died ~ age + route", { reference: { route: "b" } }), MERGE],
		[
			"rare_levels",
			cox("age * ward", { reference: { ward: "main" } }),
			{ formula: "Surv(days, died) ~ age" },
		],
		["rare_levels", glm("died ~ age + route", { impute: true }), MERGE],
		["curve_groups", curves("route"), MERGE],
		["curve_groups", curves("ward"), {}],
		["table_group", table("route"), MERGE],
		["table_group", table("ward"), {}],
		["table_group", { ...table("ward"), columns: ["died"], fisher: ["died"] }, {}],
		["inverse_link", glm("days ~ died + offset(age / 100)", { family: "gamma" }), { link: "log" }],
		[
			"rare_combination",
			glm("days ~ route * I(age > 87)", { where: COMMON }),
			{ formula: "days ~ route + I(age > 87)" },
		],
		["rare_value", glm("died ~ age + I(days * (ward == 'side'))"), { formula: "died ~ age" }],
		["one_level", glm("died ~ age + ward", { where: "ward = 'main'" }), { formula: "died ~ age" }],
		["reference", glm("died ~ route", { reference: { route: "rare" }, where: COMMON }), {}],
		["terms", glm("days ~ age + months"), { formula: "days ~ age" }],
		["terms", glm("died ~ age + cured"), { formula: "died ~ age" }],
		["cox", cox("age + months"), { formula: "Surv(days, died) ~ age" }],
		["cox", cox("age + cured"), { formula: "Surv(days, died) ~ age" }],
		["fractional", glm("I(days / 7) ~ age", { family: "poisson" }), { errors: "robust" }],
		["grid_interval", cox("age", { baseline: "common", step: 10 }), { baseline: "common" }],
		["knots", glm("days ~ ns(age, 3)", { where: "days < 35" }), { formula: "days ~ age" }],
		["site_term", glm("days ~ site() + I(age > 87)"), { formula: "days ~ I(age > 87) + strata(site())" }],
		["curve_sites", curves("site()", { where: "days < 40" }), {}],
		["curve_cohort", curves("route", { where: "days < 25" }), {}],
		[
			"knots",
			glm("days ~ ns(as.numeric(pmax(age, 88)), 3)"),
			{ formula: "days ~ as.numeric(pmax(age, 88))" },
		],
		[
			"outcome_cells",
			{ kind: "multinomial", formula: "route ~ died + I(age > 87)", where: COMMON, errors: "robust" },
			{ formula: "route ~ died" },
		],
		["outcome_levels", { kind: "ordinal", formula: "cut(days, c(0, 300, 600, 900)) ~ age + months" }, {}],
		["random_perfect_fit", glm("months ~ age + (1 | site)"), { formula: "months ~ age" }],
		["rare_levels", { kind: "propensity", name: "ipw", formula: "died ~ route" }, MERGE],
		["rare_levels", glm("days ~ route + (1 | site)"), MERGE],
		["rare_levels", { kind: "ordinal", formula: "cut(days, c(0, 300, 600, 900)) ~ route" }, MERGE],
	])("for %s in %j", (variant, analysis, change) => {
		const job = resolveStudy([analysis]);
		const answer = answerStudy(job);
		const { refused } = answer.analyses[0] as Refusal;
		expect(refused).toMatchObject({ facts: { variant }, remedy: change });
		expect(showStudyAnswer(job, answer)).toEqual(answer);

		const pasted = parse(refused.reason!.split("run this analysis instead: ")[1]!);
		expect(pasted).toEqual(refused.remedy);
		expect(answerStudy(resolveStudy([pasted])).analyses[0]).not.toHaveProperty("refused");
	});
});

it("the line for an expression without a finite range defines a column", { tags: "slow" }, () => {
	const line = /derive: (.*)$/;
	const summarize = (column: string, data = {}) =>
		resolveStudy([{ kind: "table_one", columns: [column] }], { data });
	expect.assertions(1);
	try {
		summarize("days / age");
	} catch (error) {
		const derive = parse(line.exec((error as Error).message)![1]!);
		expect(answerStudy(summarize("value", { derive })).analyses[0]).toMatchObject({
			rows: [{ overall: { count: 600 } }],
		});
	}
});

it.each([
	["y ~ a * b + (1 | site)", "a", "y ~ b + (1 | site)"],
	["y ~ (a + b + c)^2 - 1", "b:a", "y ~ 0 + a + b + c + a:c + b:c"],
	["y ~ . + offset(w)", "b", "y ~ a + offset(w)"],
	["y ~ a", "a", "y ~ 1"],
	["y ~ a", "b", undefined],
])("%s without %s is %s", (formula, label, expected) => {
	expect(dropTerm(formula, label, ["a", "b"])).toBe(expected);
});

it("removes random terms, and straightens a spline", () => {
	expect(dropRandomTerms("y ~ a + (1 | site)")).toBe("y ~ a");
	expect(straightenSpline("y ~ b * ns(a / 2, 3)", "ns(a/2, 3)")).toBe("y ~ b * I(a/2)");
});
