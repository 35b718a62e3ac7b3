/** Mistakes in a study that a node finds before approval. Each case follows the advice in the explanation, and checks the study again. */
import { afterAll, beforeAll, describe } from "vitest";
import { parse } from "yaml";
import type { Fleet } from "../../daemon/fleet.ts";
import type { Message } from "../../daemon/remedies/message.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { followRemedies } from "../../daemon/remedies/remedy.ts";
import { startMembers } from "./members.ts";
import {
	buildCase,
	copyKey,
	copyTerm,
	cox,
	curves,
	glm,
	PRIVATE,
	type Row,
	removeKey,
	rewrite,
	setKey,
	tableOne,
} from "./studies.ts";

const FORMULAS: readonly Row[] = [
	["cut() without breaks", glm("died ~ cut(age, 3)"), copyTerm("died ~ TERM", /cut\(age, c\(.*?\)\)/)],
	[
		"a median in a formula",
		glm("died ~ I(age > median(age))"),
		copyTerm("died ~ TERM", /cut\(age, c\(.*?\)\)/),
	],
	[
		"fct_lump()",
		glm("died ~ fct_lump(ward)"),
		(message) => ({ ...glm("died ~ ward"), ...copyKey("smallLevels")(message) }),
	],
	["as.integer()", glm("died ~ as.integer(age)"), copyTerm("died ~ TERM(age)", /as\.numeric/)],
	[
		"frailty()",
		cox("age + frailty(ward)"),
		copyTerm("Surv(days, died) ~ age + TERM(ward)", /strata(?=\(g\))/),
	],
	["site without parentheses", glm("died ~ age + site"), copyTerm("died ~ age + TERM", /site\(\)/)],
	[
		"a level without quotes",
		glm("died ~ relevel(ward, ref = icu)"),
		rewrite('died ~ relevel(ward, ref = "icu")'),
	],
	["the outcome among the terms", glm("died ~ age + died"), rewrite("died ~ age")],
	["strata() of an ordinary column in a glm", glm("died ~ age + strata(ward)"), rewrite("died ~ age + ward")],
	[
		"random intercepts for an ordinary column",
		glm("bmi ~ age + (1 | ward)"),
		copyTerm("bmi ~ age + TERM", /\(1 \| site\(\)\)/),
	],
	[
		"cluster() of an ordinary column",
		glm("died ~ age + cluster(ward)"),
		copyTerm("died ~ age + TERM", /cluster\(site\(\)\)/),
	],
	[
		"a random slope in a logistic regression",
		glm("died ~ age + (age | site())"),
		copyTerm("died ~ age + TERM", /\(1 \| site\(\)\)/),
	],
	[
		"site() beside its random intercepts",
		glm("bmi ~ age + site() + (1 | site())"),
		copyTerm("bmi ~ age + TERM", /strata\(site\(\)\)/),
	],
	[
		"random intercepts in a Cox model",
		cox("age + (1 | ward)"),
		copyTerm("Surv(days, died) ~ age + TERM(ward)", /strata(?=\(g\))/),
	],
	[
		"Surv() without an event",
		{ kind: "cox", formula: "Surv(days) ~ age" },
		rewrite("Surv(days, died) ~ age"),
	],
	[
		"an event with three levels",
		{ kind: "cox", formula: "Surv(days, ward) ~ age" },
		rewrite('Surv(days, ward == "icu") ~ age'),
	],
];

const REGRESSIONS: readonly Row[] = [
	["a link outside the gamma family", glm("bmi ~ age", { link: "log" }), removeKey("link")],
	["strata() with the inverse link", glm("bmi ~ age + strata(site())", { family: "gamma" }), copyKey("link")],
	[
		"standardizing with the inverse link",
		glm("bmi ~ sex", { family: "gamma", standardize: "sex" }),
		copyKey("link"),
	],
	[
		"standardizing a column outside the formula",
		glm("died ~ age", { standardize: "sex" }),
		rewrite("died ~ age + sex"),
	],
	[
		"a correlation without clusters",
		glm("died ~ age", { correlation: "exchangeable" }),
		copyTerm("died ~ age + TERM(site())", /cluster(?=\()/),
	],
	[
		"random intercepts with a ridge penalty",
		glm("bmi ~ age + (1 | site())", { ridge: 1 }),
		copyTerm("bmi ~ age + TERM", /strata\(site\(\)\)/),
	],
	[
		"random intercepts with imputation",
		glm("bmi ~ age + (1 | site())", { impute: true }),
		copyTerm("bmi ~ age + TERM", /(?<= )site\(\)/),
	],
	[
		"cluster() with model-based errors",
		glm("died ~ age + cluster(site())", { errors: "model" }),
		removeKey("errors"),
	],
	[
		"an ordinal outcome without an order",
		{ kind: "ordinal", formula: "ward ~ age" },
		(message) => ({ [message.find("order")]: parse(message.match(/\[".*?"\]/)) }),
	],
	[
		"a multinomial model of two levels",
		{ kind: "multinomial", formula: "sex ~ age" },
		(message) => ({ kind: message.find("glm"), family: message.find("binomial") }),
	],
	[
		"site() in a meta-analysis",
		{ kind: "meta_analysis", formula: "died ~ age + site()" },
		rewrite("died ~ age"),
	],
	[
		"subgroups of a number",
		glm("died ~ sex", { subgroups: { effect: "sex", by: ["age"] } }),
		(message) => ({ subgroups: { effect: "sex", by: [message.match(/I\(age.*?\)/)] } }),
	],
];

const SURVIVAL: readonly Row[] = [
	["site() in a Cox model", cox("age + site()"), copyKey("baseline")],
	["a step without a common baseline", cox("age", { step: 30 }), removeKey("step")],
	["a Cox model without covariates", cox("1"), rewrite("Surv(days, died) ~ age")],
	["standardizing a Cox model without times", cox("sex", { standardize: "sex" }), copyKey("times")],
	[
		"terms to split without times",
		cox("age", { splitTerms: ["age"] }),
		(message) => ({ [message.find("splitAt")]: [180] }),
	],
	["a time beyond the horizon", cox("age", { horizon: 100, times: [180] }), setKey("horizon", 200)],
	[
		"a Fine-Gray model with a common baseline",
		{ kind: "cox", formula: 'Surv(days, ward == "icu") ~ age', competing: ["surgery"], baseline: "common" },
		copyKey("revealTimes"),
	],
	["a time between the steps of a curve", curves({ step: 30, times: [100] }), setKey("times", [90])],
	["a step that is too small", curves({ step: 0.001 }), setKey("step", 1)],
	["strata without groups", curves({ strata: "ward" }), setKey("by", "sex")],
	[
		"curves by a continuous column",
		curves({ by: "days" }),
		(message) => ({ job: { [message.find("levels")]: { days: [1, 2] } } }),
	],
	[
		"causes without a level for censoring",
		{ kind: "cumulative_incidence", time: "days", event: "ward" },
		(message) => ({ [message.find("censored")]: message.find("cardiology") }),
	],
];

const TABLES: readonly Row[] = [
	["a column that is also the groups", tableOne({ by: "ward" }), setKey("columns", ["age"])],
	["a skewed column that is not listed", tableOne({ skewed: ["bmi"] }), setKey("columns", ["age", "bmi"])],
	["Fisher's test without groups", tableOne({ fisher: ["ward"] }), setKey("by", "sex")],
	["Fisher's test of a number", tableOne({ by: "sex", fisher: ["age"] }), removeKey("fisher")],
	["the median of a category", tableOne({ skewed: ["ward"] }), removeKey("skewed")],
	[
		"a calculation without finite bounds",
		tableOne({ columns: ["bmi / days"] }),
		(message) => ({
			columns: ["value"],
			job: { data: { set: "patients", ...parse(message.match(/derive: \{.*?\} \}/)) } },
		}),
	],
];

const WITH_NOISE: readonly Row[] = [
	[
		"a private multinomial model",
		{ kind: "multinomial", formula: "ward ~ age", ...PRIVATE },
		(message) => ({ job: { privacy: { mechanism: message.find("none") } } }),
	],
	["private imputation", glm("died ~ age", { impute: true, ...PRIVATE }), removeKey("impute")],
	[
		"a private quasi-Poisson model",
		glm("days ~ age", { family: "quasipoisson", ...PRIVATE }),
		copyKey("family"),
	],
	[
		"strata() in a private Cox model",
		cox("age + strata(ward)", PRIVATE),
		rewrite("Surv(days, died) ~ age + ward"),
	],
	[
		"a private binomial outcome outside 0 to 1",
		glm("days ~ age", { family: "binomial", ...PRIVATE }),
		rewrite("days > 100 ~ age"),
	],
	[
		"times of private curves without a grid",
		curves({ times: [90], ...PRIVATE }),
		(message) => ({ [message.find("step")]: 30, [message.find("horizon")]: 360 }),
	],
	["private rank tests", tableOne({ skewed: ["age"], ...PRIVATE }), removeKey("skewed")],
];

const formatFit = (formula: string, flags: string) =>
	`althing fit '${formula}' --data patients --check ${flags}`;
const COX = "Surv(days, died) ~ age";

type FlagRow = readonly [name: string, mistake: string, correct: (message: Message) => string];

const FLAGS: readonly FlagRow[] = [
	[
		"--horizon without Surv()",
		formatFit("died ~ age", "--horizon 100"),
		(message) => formatFit(message.match(/Surv\(.*~ \w+/).replace("months", "days"), "--horizon 100"),
	],
	[
		"--distribution without Surv()",
		formatFit("days ~ age", "--distribution weibull"),
		(message) =>
			formatFit(message.match(/Surv\(.*~ \w+/).replace("months", "days"), "--distribution weibull"),
	],
	[
		"--order without its family",
		formatFit("ward ~ age", "--order cardiology --order surgery --order icu"),
		(message) => `${message.line} ${message.match(/--family \w+/)}`,
	],
	[
		"--ridge in a multinomial model",
		formatFit("ward ~ age", "--family multinomial --ridge 1"),
		(message) => message.removeFlag("--ridge"),
	],
	[
		"--family with --distribution",
		formatFit(COX, "--family cox --distribution weibull"),
		(message) => message.removeFlag("--family"),
	],
	[
		"--reference without its column",
		formatFit("died ~ ward", "--reference icu"),
		(message) => message.addFlag("--reference", "ward=icu"),
	],
	[
		"two references for one column",
		formatFit("died ~ ward", "--reference ward=icu --reference ward=surgery"),
		(message) => message.removeFlag("--reference"),
	],
];

let fleet: Fleet;
beforeAll(async () => {
	fleet = await startMembers();
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("formulas", () => followRemedies(FORMULAS.map(buildCase), openShell));
describe("regression models", () => followRemedies(REGRESSIONS.map(buildCase), openShell));
describe("survival analyses", () => followRemedies(SURVIVAL.map(buildCase), openShell));
describe("Table 1", () => followRemedies(TABLES.map(buildCase), openShell));
describe("private studies", () => followRemedies(WITH_NOISE.map(buildCase), openShell));

describe("the flags of althing fit", () =>
	followRemedies(
		FLAGS.map(([name, mistake, correct]) => ({
			name,
			mistake,
			code: "usage.invalid",
			remedy: (message) => [correct(message)],
		})),
		openShell,
	));
