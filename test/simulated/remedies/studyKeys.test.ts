/** Keys of a study that do not go together. Each case follows the advice in the explanation, and checks the study again. */
import { afterAll, beforeAll, describe } from "vitest";
import type { Fleet } from "../../daemon/fleet.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { followRemedies } from "../../daemon/remedies/remedy.ts";
import { startMembers } from "./members.ts";
import {
	buildCase,
	copyKey,
	cox,
	curves,
	glm,
	PRIVATE,
	type Row,
	removeKey,
	rewrite,
	setKey,
} from "./studies.ts";

const PROPENSITY = { kind: "propensity", name: "ipw", formula: "sex ~ age" };
const WEIGHTED = { weights: "ipw", after: PROPENSITY };
const START_STOP = { kind: "cox", formula: "Surv(bmi, days, died) ~ sex" };
const CLUSTERED = glm("bmi ~ age + cluster(site())", { correlation: "exchangeable" });

const subgroups = (effect: string, by: string) => ({ subgroups: { effect, by: [by] } });

const COMPARISONS: readonly Row[] = [
	[
		"crude effects with a ridge penalty",
		glm("died ~ age + sex", { crude: true, ridge: 1 }),
		removeKey("ridge"),
	],
	[
		"crude effects without an intercept",
		glm("died ~ 0 + age + sex", { crude: true }),
		rewrite("died ~ age + sex"),
	],
	[
		"crude effects with propensity weights",
		glm("died ~ sex + bmi", { crude: true, ...WEIGHTED }),
		removeKey("crude"),
	],
	[
		"subgroups by organization",
		glm("died ~ sex", subgroups("sex", "site()")),
		(message) => ({ ...removeKey("subgroups")(message), ...copyKey("kind")(message) }),
	],
	[
		"subgroups of a spline's effect",
		glm("died ~ ns(age, 3) + bmi", subgroups("ns(age, 3)", "sex")),
		() => subgroups("bmi", "sex"),
	],
	[
		"subgroups of an effect that interacts",
		glm("died ~ sex * age", subgroups("sex", "ward")),
		rewrite("died ~ sex + age"),
	],
	[
		"subgroups that are computed from the effect",
		glm("died ~ age", { subgroups: { effect: "age", by: ["sex", "I(age > 60)"] } }),
		() => subgroups("age", "sex"),
	],
	[
		"subgroups that are strata",
		cox("sex + strata(ward)", subgroups("sex", "ward")),
		rewrite("Surv(days, died) ~ sex"),
	],
];

const STANDARDIZING: readonly Row[] = [
	[
		"a scenario that is listed twice",
		glm("died ~ sex", { standardize: [{ sex: "F" }, { sex: "M" }, { sex: "F" }] }),
		setKey("standardize", [{ sex: "F" }, { sex: "M" }]),
	],
	[
		"a column with too many levels",
		glm("died ~ age", { standardize: "age" }),
		setKey("standardize", [{ age: 50 }, { age: 70 }]),
	],
	[
		"standardizing with imputation",
		glm("died ~ sex", { standardize: "sex", impute: true }),
		removeKey("impute"),
	],
	[
		"standardizing with split follow-up",
		cox("sex", { standardize: "sex", times: [90], splitAt: [180] }),
		removeKey("splitAt"),
	],
	[
		"standardizing start-stop data",
		{ ...START_STOP, standardize: "sex", times: [90] },
		removeKey("standardize"),
	],
];

const IMPUTING: readonly Row[] = [
	["propensity weights", glm("died ~ sex", { impute: true, ...WEIGHTED }), removeKey("impute")],
	["start-stop data", { ...START_STOP, impute: true }, removeKey("impute")],
	[
		"the test of proportional hazards",
		cox("age", { impute: true, proportionalHazardsTest: true }),
		removeKey("impute"),
	],
	[
		"an auxiliary column that is a term",
		glm("died ~ age", { impute: { auxiliary: ["age", "bmi"] } }),
		() => ({ impute: { auxiliary: ["bmi"] } }),
	],
	["no column to impute", glm("died ~ 1", { impute: true }), removeKey("impute")],
];

const CORRELATIONS: readonly Row[] = [
	["a ridge penalty", { ...CLUSTERED, ridge: 1 }, removeKey("ridge")],
	["model-based errors", { ...CLUSTERED, errors: "model" }, removeKey("errors")],
	[
		"the quasi-Poisson family",
		{ ...CLUSTERED, formula: "days ~ age + cluster(site())", family: "quasipoisson" },
		(message) => ({ family: message.find("poisson") }),
	],
	["random intercepts", { ...CLUSTERED, formula: "bmi ~ age + (1 | site())" }, () => CLUSTERED],
];

const SURVIVAL: readonly Row[] = [
	[
		"competing risks with split follow-up",
		{ kind: "cox", formula: 'Surv(days, ward == "icu") ~ age', competing: ["surgery"], splitAt: [180] },
		removeKey("splitAt"),
	],
	["a split after the end of follow-up", cox("age", { splitAt: [1825] }), setKey("splitAt", [180])],
	["a step for start-stop data", { ...START_STOP, baseline: "common", step: 30 }, removeKey("step")],
	[
		"testing proportional hazards with a common baseline",
		cox("age", { proportionalHazardsTest: true, baseline: "common" }),
		removeKey("baseline"),
	],
	["revealed times without a common baseline", cox("age", { revealTimes: true }), removeKey("revealTimes")],
	["a curve's time after the end of follow-up", curves({ times: [1825] }), setKey("times", [180])],
	[
		"a restricted mean after the end of follow-up",
		curves({ restrictedMean: 1825 }),
		setKey("restrictedMean", 180),
	],
	["a horizon below the time's bounds", curves({ time: "age", horizon: 5 }), setKey("horizon", 80)],
];

const WITH_NOISE: readonly Row[] = [
	["crude effects", glm("died ~ age + sex", { crude: true, ...PRIVATE }), removeKey("crude")],
	[
		"the test of proportional hazards",
		cox("age", { proportionalHazardsTest: true, ...PRIVATE }),
		removeKey("proportionalHazardsTest"),
	],
	["weighted curves", curves({ weights: "bmi", ...PRIVATE }), removeKey("weights")],
	["merged levels", glm("died ~ ward", { smallLevels: "merge", ...PRIVATE }), removeKey("smallLevels")],
];

const WHOLE_STUDY: readonly Row[] = [
	[
		"two analyses with one name",
		glm("died ~ age", { name: "ipw", after: PROPENSITY }),
		() => ({ name: "risk" }),
	],
	[
		"weights with the name of a column",
		glm("died ~ sex", { weights: "bmi", after: { ...PROPENSITY, name: "bmi" } }),
		() => WEIGHTED,
	],
	[
		"one row per person without persons",
		glm("died ~ age", { onePerPerson: { first: "days" } }),
		removeKey("onePerPerson"),
	],
	[
		"labels for the levels of a number",
		glm("died ~ bmi", { job: { labels: { bmi: { levels: { 1: "Low" } } } } }),
		() => ({ job: { labels: { bmi: "Body mass index" } } }),
	],
];

let fleet: Fleet;
beforeAll(async () => {
	fleet = await startMembers();
});
afterAll(() => fleet?.end());

const follow = (rows: readonly Row[]) =>
	followRemedies(rows.map(buildCase), () => openWithPatients(fleet.nodes));

describe("crude effects and subgroups", () => follow(COMPARISONS));
describe("standardized risks", () => follow(STANDARDIZING));
describe("what imputation does not support", () => follow(IMPUTING));
describe("what a working correlation does not support", () => follow(CORRELATIONS));
describe("survival analyses", () => follow(SURVIVAL));
describe("what a private study does not support", () => follow(WITH_NOISE));
describe("the whole study", () => follow(WHOLE_STUDY));
