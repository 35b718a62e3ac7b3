/** Mistakes in the terms of a formula. Each case follows the advice in the explanation, and checks the study again. */
import { afterAll, beforeAll, describe } from "vitest";
import type { Fleet } from "../../daemon/fleet.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { followRemedies } from "../../daemon/remedies/remedy.ts";
import { startMembers } from "./members.ts";
import {
	buildCase,
	copyKey,
	copyTerm,
	cox,
	glm,
	PRIVATE,
	type Row,
	removeKey,
	rewrite,
	setKey,
} from "./studies.ts";

const aft = (terms: string) => ({ ...cox(terms), kind: "aft" });
const multinomial = (formula: string) => ({ kind: "multinomial", formula });

const TERMS: readonly Row[] = [
	["no coefficient", glm("died ~ 0"), rewrite("died ~ 0 + age")],
	["a number as a term", glm("died ~ age + 2"), rewrite("died ~ I(age + 2)")],
	["a product with a number", glm("died ~ age * 2"), rewrite("died ~ I(age * 2)")],
	["a constant term", glm("died ~ age + I(2)"), rewrite("died ~ age")],
	[
		"a subtracted offset",
		glm("bmi ~ sex - offset(age)"),
		copyTerm("bmi ~ sex + TERMage)", /offset\(-(?=x\))/),
	],
	["an offset in an interaction", glm("bmi ~ sex * offset(age)"), rewrite("bmi ~ sex + offset(age)")],
	[
		"only NA in ifelse()",
		glm("died ~ ifelse(age > 60, NA, NA)"),
		rewrite("died ~ ifelse(age > 60, bmi, NA)"),
	],
	[
		"breaks that descend by a positive step",
		glm("died ~ cut(age, seq(100, 0, 20))"),
		rewrite("died ~ cut(age, seq(0, 100, 20))"),
	],
	["a column as a knot", glm("died ~ ns(age, knots = c(bmi))"), rewrite("died ~ ns(age, knots = c(60))")],
	["too many breaks", glm("died ~ cut(days, seq(0, 365, 2))"), rewrite("died ~ cut(days, seq(0, 365, 73))")],
	["too many interactions", glm("died ~ factor(bmi) * ward * sex * age"), rewrite("died ~ ward * sex * age")],
	["a recoded site()", glm('died ~ I(site() == "North")'), copyTerm("died ~ TERM", /site\(\)/)],
	[
		"two references for one factor",
		glm('died ~ relevel(ward, ref = "icu")', { reference: { ward: "surgery" } }),
		() => ({ reference: undefined }),
	],
	["a category as weights", glm("died ~ age", { weights: "ward" }), () => ({ weights: "bmi" })],
	[
		"a private spline without finite bounds",
		glm("died ~ ns(bmi / days, 2)", PRIVATE),
		copyTerm("died ~ ns(bmi / days, 2, TERM = c(0, 2))", /Boundary\.knots/),
	],
];

const MODELS: readonly Row[] = [
	["a Weibull model without an intercept", aft("age - 1"), () => aft("age")],
	["an offset in a Weibull model", aft("age + offset(bmi)"), () => aft("age")],
	["a multinomial model without an intercept", multinomial("ward ~ 0 + age"), rewrite("ward ~ age")],
	["an offset in a multinomial model", multinomial("ward ~ age + offset(bmi)"), rewrite("ward ~ age")],
	[
		"start-stop data in a Weibull model",
		{ kind: "aft", formula: "Surv(bmi, days, died) ~ age" },
		(message) => ({ kind: message.find("cox") }),
	],
	[
		"a level that the order repeats",
		{ kind: "ordinal", formula: "ward ~ age", order: ["icu", "surgery", "icu"] },
		setKey("order", ["icu", "surgery", "cardiology"]),
	],
	[
		"a reference for an ordered outcome",
		{ kind: "ordinal", formula: 'relevel(ward, ref = "icu") ~ age' },
		(message) => ({ formula: "ward ~ age", [message.find("order")]: ["icu", "surgery", "cardiology"] }),
	],
	[
		"a family for a meta-analysis of survival",
		{ ...cox("age"), kind: "meta_analysis", family: "binomial" },
		removeKey("family"),
	],
	[
		"a horizon for a meta-analysis without survival",
		{ kind: "meta_analysis", formula: "died ~ age", horizon: 100 },
		removeKey("horizon"),
	],
	[
		"validating a Poisson model",
		{ kind: "validation", formula: "days ~ age", family: "poisson" },
		setKey("family", "gaussian"),
	],
	["validating a Cox model without a horizon", { ...cox("age"), kind: "validation" }, setKey("horizon", 180)],
	[
		"validating a stratified Cox model",
		{ ...cox("age + strata(ward)"), kind: "validation", horizon: 180 },
		rewrite("Surv(days, died) ~ age + ward"),
	],
];

const CLUSTERS: readonly Row[] = [
	[
		"cluster() in a private study",
		glm("died ~ age + cluster(site())", PRIVATE),
		(message) => ({ job: { privacy: { mechanism: message.find("none") } } }),
	],
	[
		"cluster() with imputation",
		glm("died ~ age + cluster(site())", { impute: true }),
		() => ({ impute: undefined }),
	],
	[
		"site() beside its cluster()",
		glm("died ~ age + site() + cluster(site())"),
		copyTerm("died ~ age + TERM + cluster(site())", /strata\(site\(\)\)/),
	],
	[
		"random intercepts in the gamma family",
		glm("bmi ~ age + (1 | site())", { family: "gamma" }),
		(message) => ({ formula: `bmi ~ age + ${message.find("strata")}(site())`, ...copyKey("link")(message) }),
	],
	["a random term without an effect", glm("bmi ~ age + (0 | site())"), rewrite("bmi ~ age + (1 | site())")],
	[
		"uncorrelated slopes of a factor",
		glm("bmi ~ ward + (ward || site())"),
		rewrite("bmi ~ ward + (ward | site())"),
	],
	[
		"an offset as a random slope",
		glm("bmi ~ (1 + offset(age) | site())"),
		rewrite("bmi ~ offset(age) + (1 | site())"),
	],
	["private random slopes", glm("bmi ~ age + (age | site())", PRIVATE), rewrite("bmi ~ age")],
	["REML without random effects", glm("bmi ~ age", { reml: true }), removeKey("reml")],
	[
		"cluster effects without random terms",
		glm("bmi ~ age", { clusterEffects: true }),
		removeKey("clusterEffects"),
	],
	[
		"strata(site()) with a common baseline",
		cox("age + strata(site())", { baseline: "common" }),
		() => ({ baseline: undefined }),
	],
];

let fleet: Fleet;
beforeAll(async () => {
	fleet = await startMembers();
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("terms", () => followRemedies(TERMS.map(buildCase), openShell));
describe("terms that a kind of model lacks", () => followRemedies(MODELS.map(buildCase), openShell));
describe("clusters and random effects", () => followRemedies(CLUSTERS.map(buildCase), openShell));
