/** Studies that are refused before approval, and are accepted after each change that the message offers. */
import { describe } from "vitest";
import {
	buildCategory,
	buildParticipation,
	type Case,
	followRemedies,
	listNames,
	repeatColumn,
} from "#test/src/catalog/remedyCases.ts";

const NUMBER = { kind: "number", bounds: [0, 100] };
const SCHEMA = {
	name: "t",
	clusters: ["clinic", "region"],
	features: {
		scale: "unit",
		columns: {
			age: NUMBER,
			days: { kind: "number", bounds: [0, 1826] },
			died: { kind: "yes-no" },
			sex: { kind: "category", values: ["F", "M"] },
			ward: buildCategory(3),
			cause: buildCategory(8),
			county: buildCategory(30),
			...repeatColumn(9, "x", NUMBER),
		},
	},
};
const glm = (formula: string, keys = {}) => ({ kind: "glm", formula, ...keys });
const cox = (terms: string, keys = {}) => ({ kind: "cox", formula: `Surv(days, died) ~ ${terms}`, ...keys });
const curves = (keys: object) => ({ kind: "kaplan_meier", time: "days", event: "died", ...keys });
const STUDY = {
	name: "s",
	technique: "study",
	data: { set: "t" },
	privacy: { mechanism: "none" },
	analyses: [glm("died ~ age")],
	schema: SCHEMA,
};
const PRIVATE = { privacy: { mechanism: "distributed_gaussian", epsilon: 1 } };
const COLUMNS = "schema.features.columns";

const analyze = (...analyses: object[]) => ({ analyses });
const rewrite = (formula: string) => ({ "analyses.0.formula": formula });
const setKey = (key: string, value: unknown) => ({ [`analyses.0.${key}`]: value });
const removeKey = (key: string) => setKey(key, undefined);
const addUp = (count: number) => listNames(count, "x").join(" + ");
const mergeLevels = (column: string) => ({
	"data.derive.merged.expression": `case when ${column} = 'v0' then 'none' when ${column} = 'v1' then 'first' else 'other' end`,
});

const FORMULAS: readonly Case[] = [
	{
		name: "NA in a calculation",
		mistake: rewrite("died ~ ifelse(age == NA + 1, 1, 0)"),
		says: "use is.na(). If you mean a column with this name, put the name in backticks.",
		remedies: [
			rewrite("died ~ ifelse(is.na(age), 1, 0)"),
			{ ...rewrite("died ~ ifelse(age == `NA` + 1, 1, 0)"), [`${COLUMNS}.NA`]: NUMBER },
		],
	},
	{
		name: "a column name in quotes",
		mistake: { ...rewrite('died ~ log("length of stay" + 1)'), [`${COLUMNS}.length of stay`]: NUMBER },
		says: "Put an unusual column name in `backticks`.",
		remedies: [rewrite("died ~ log(`length of stay` + 1)")],
	},
	{
		name: "a number that is too large",
		mistake: rewrite("died ~ I(age < 1e999) + sex"),
		says: "Write one below 1e308.",
		remedies: [rewrite("died ~ I(age < 9e307) + sex")],
	},
	{
		name: "too many interactions",
		mistake: rewrite(`died ~ (${addUp(9)})^9`),
		says: "terms. Remove terms or interactions.",
		remedies: [rewrite(`died ~ (${addUp(4)})^9`), rewrite(`died ~ (${addUp(9)})^2`)],
	},
	{
		name: "arithmetic with a constant",
		mistake: rewrite("died ~ 1 / days"),
		says: "Put arithmetic inside I().",
		remedies: [rewrite("died ~ I(1 / days)")],
	},
	{
		name: "a large term that is repeated",
		mistake: rewrite(`died ~ ${new Array(14).fill(`(${addUp(7)})^7`).join(":")}`),
		says: "Remove repeated terms.",
		remedies: [rewrite(`died ~ (${addUp(7)})^7`)],
	},
	{
		name: "an invisible character",
		mistake: rewrite("died ~ `\u202eage`"),
		says: "U+202E is not allowed. Remove it.",
		remedies: [rewrite("died ~ `age`")],
	},
	{
		name: "a group that is also a stratum",
		mistake: analyze({ kind: "two_by_two", formula: "died ~ sex + strata(sex, ward)" }),
		says: "sex is in the formula twice. Remove one.",
		remedies: [rewrite("died ~ sex + strata(ward)")],
	},
	{
		name: "two terms with one name",
		mistake: {
			...analyze({ kind: "meta_analysis", formula: "died ~ sex + sexM" }),
			[`${COLUMNS}.sexM`]: NUMBER,
		},
		says: "Put the numeric column in I(), or rename it.",
		remedies: [
			rewrite("died ~ sex + I(sexM)"),
			{ ...rewrite("died ~ sex + dose"), [`${COLUMNS}.sexM`]: undefined, [`${COLUMNS}.dose`]: NUMBER },
		],
	},
	{
		name: "an outcome with too many levels",
		mistake: analyze({ kind: "multinomial", formula: "cause ~ county + age" }),
		says: "Remove terms or merge levels.",
		remedies: [rewrite("cause ~ age"), { ...mergeLevels("cause"), ...rewrite("merged ~ county + age") }],
	},
	{
		name: "a numeric outcome with too many levels",
		mistake: {
			...analyze({ kind: "multinomial", formula: `grade ~ ${addUp(9)}` }),
			[`${COLUMNS}.grade`]: { kind: "number", bounds: [0, 30] },
		},
		says: "list the values that occur under `levels`.",
		remedies: [{ "levels.grade": [0, 10, 30] }],
	},
];

const CLUSTERS: readonly Case[] = [
	{
		name: "a cluster column as a term",
		mistake: rewrite("died ~ age + clinic"),
		says: "Write cluster(clinic) or strata(clinic) in a glm or cox analysis, or (1 | clinic) in a glm. For other uses, also list the column as a category under the schema's `features`.",
		remedies: [
			rewrite("died ~ age + cluster(clinic)"),
			rewrite("died ~ age + strata(clinic)"),
			analyze(cox("age + cluster(clinic)")),
			analyze(cox("age + strata(clinic)")),
			rewrite("died ~ age + (1 | clinic)"),
			{ [`${COLUMNS}.clinic`]: buildCategory(12) },
		],
	},
	{
		name: "strata of two cluster columns",
		mistake: analyze(cox("age + strata(region, clinic)")),
		says: "Keep the one with the smaller clusters.",
		remedies: [analyze(cox("age + strata(clinic)"))],
	},
	{
		name: "cluster strata with a common baseline",
		mistake: analyze(cox("age + strata(clinic)", { baseline: "common" })),
		says: "Remove either that term or `baseline: common`.",
		remedies: [rewrite("Surv(days, died) ~ age"), removeKey("baseline")],
	},
	{
		name: "cluster() in another kind of analysis",
		mistake: analyze({ kind: "meta_analysis", formula: "died ~ age + cluster(clinic)" }),
		says: "cluster(clinic) belongs in a glm or cox analysis. Remove it.",
		remedies: [rewrite("died ~ age")],
	},
	{
		name: "`integration` without random terms",
		mistake: setKey("integration", "laplace"),
		says: "with random intercepts. Remove it.",
		remedies: [removeKey("integration")],
	},
	{
		name: "too many random slopes",
		mistake: rewrite(`age ~ ${addUp(6)} + (${addUp(6)} | clinic)`),
		says: "Remove slopes, or make them uncorrelated with ||.",
		remedies: [
			rewrite(`age ~ ${addUp(6)} + (${addUp(5)} | clinic)`),
			rewrite(`age ~ ${addUp(6)} + (${addUp(6)} || clinic)`),
		],
	},
	{
		name: "three nested groupings",
		mistake: { ...rewrite("days ~ age + (1 | site/clinic/person)"), "schema.person": "id" },
		says: "as in site() + (1 | clinic/person).",
		remedies: [(message) => rewrite(`days ~ age + ${/as in (.*\))\./.exec(message)?.[1]}`)],
	},
	{
		name: "a grouping of four columns",
		mistake: rewrite("days ~ age + (1 | region:clinic:ward:sex)"),
		says: "at most 3 columns. Remove some.",
		remedies: [rewrite("days ~ age + (1 | region:clinic:ward)")],
	},
];

const LEVELS: readonly Case[] = [
	{
		name: "codes without listed values",
		mistake: {
			...rewrite("died ~ code"),
			[`${COLUMNS}.code`]: { kind: "category", values: [], codes: true },
		},
		says: "List its values in the schema.",
		remedies: [{ [`${COLUMNS}.code.values`]: ["A01", "B02"] }],
	},
	{
		name: "groups by a column with too many levels",
		mistake: { ...analyze(curves({ by: "town" })), [`${COLUMNS}.town`]: buildCategory(41) },
		says: "Merge levels in a derived column.",
		remedies: [{ ...mergeLevels("town"), ...setKey("by", "merged") }],
	},
	{
		name: "groups by too many organizations",
		mistake: { ...analyze(curves({ by: "site()" })), who: buildParticipation(41) },
		says: "site() allows at most 40 organizations. Remove it.",
		remedies: [removeKey("by")],
	},
	{
		name: "a term for too many organizations",
		mistake: { ...rewrite("died ~ age + site()"), who: buildParticipation(41) },
		says: "site() allows at most 40 organizations. Remove it.",
		remedies: [rewrite("died ~ age")],
	},
	{
		name: "too many competing causes",
		mistake: analyze({ kind: "cumulative_incidence", time: "days", event: "cause" }),
		says: "Merge causes in a derived column.",
		remedies: [{ ...mergeLevels("cause"), ...setKey("event", "merged") }],
	},
	{
		name: "too many strata for a log-rank test",
		mistake: analyze(curves({ by: "ward", strata: ["county", "sex"] })),
		says: "Use fewer strata, or a Cox model with strata().",
		remedies: [setKey("strata", ["county"]), analyze(cox("ward + strata(county, sex)"))],
	},
];

const UNBOUNDED_TIME = "Surv(days / age, died) ~ sex";
const BOUND_TIME = [{ [`${COLUMNS}.age.bounds`]: [18, 100] }, setKey("horizon", 50)];
const SCORES = { kind: "model_performance", score: "age", outcome: "days" };

const KEYS: readonly Case[] = [
	{
		name: "the transform km for a time without a bound",
		mistake: analyze({ kind: "cox", formula: UNBOUNDED_TIME, proportionalHazardsTest: "km" }),
		says: "The transform km needs a positive, finite upper bound",
		remedies: BOUND_TIME,
	},
	{
		name: "a common baseline for a time without a bound",
		mistake: analyze({ kind: "cox", formula: UNBOUNDED_TIME, baseline: "common" }),
		says: "A common baseline needs a positive, finite upper bound",
		remedies: BOUND_TIME,
	},
	{
		name: "too many coefficients by period",
		mistake: analyze(cox("county + cause", { splitAt: [100, 200, 300, 400, 500] })),
		says: "List fewer terms in `splitTerms`, or fewer times in `splitAt`.",
		remedies: [setKey("splitTerms", ["cause"]), setKey("splitAt", [100, 200])],
	},
	{
		name: "a scenario that names a column twice",
		mistake: analyze(glm("died ~ sex", { standardize: [{ sex: "F", "sex ": "F" }, { sex: "M" }] })),
		says: "names a column twice. Keep one.",
		remedies: [removeKey("standardize.0.sex ")],
	},
	{
		name: "too many standardized estimates",
		mistake: analyze(cox("cause", { baseline: "common", standardize: "cause", times: [1, 2, 3, 4, 5, 6] })),
		says: "List fewer scenarios or times.",
		remedies: [setKey("standardize", [{ cause: "v0" }, { cause: "v1" }]), setKey("times", [1, 2])],
	},
	{
		name: "performance by site()",
		mistake: analyze({ ...SCORES, by: "site()" }),
		says: "Write `sites: true` instead of site().",
		remedies: [{ ...removeKey("by"), ...setKey("sites", true) }],
	},
	{
		name: "thresholds for a numeric outcome",
		mistake: analyze({ ...SCORES, thresholds: [0.5] }),
		says: "Remove `thresholds`.",
		remedies: [removeKey("thresholds")],
	},
	{
		name: "an earlier revision",
		mistake: { revision: 3 },
		says: "Remove `revision`",
		remedies: [{ revision: undefined }, { revision: 4 }, { revision: 5 }],
	},
	{
		name: "too many values in one round",
		mistake: analyze(...new Array(16).fill(glm("died ~ county * ward * sex"))),
		says: "Use fewer analyses, terms or time intervals.",
		remedies: [
			analyze(glm("died ~ county * ward * sex")),
			analyze(...new Array(16).fill(glm("died ~ county + ward + sex"))),
		],
	},
];

const RECORDS: readonly Case[] = [
	{
		name: "ordering a person's rows by a category",
		mistake: { "schema.person": "id", ...setKey("onePerPerson", { first: "ward" }) },
		says: "Name a numeric or date column.",
		remedies: [
			setKey("onePerPerson.first", "days"),
			{
				...setKey("onePerPerson.first", "seen"),
				[`${COLUMNS}.seen`]: { kind: "date", bounds: ["2015-01-01", "2020-01-01"] },
			},
		],
	},
	{
		name: "records that a trainer holds",
		mistake: { schema: { name: "t", features: { heldBy: "trainer" } } },
		says: "Register the table with the node.",
		remedies: [{ schema: SCHEMA }],
	},
	{
		name: "site() as a derived column",
		mistake: { "data.derive.place.expression": "I(site())", ...rewrite("died ~ age + place") },
		says: "Write it as a term of its own.",
		remedies: [{ "data.derive": undefined, ...rewrite("died ~ age + site()") }],
	},
	{
		name: "a spline as a derived column",
		mistake: { "data.derive.curve.expression": "I(ns(age, knots = c(50)))", ...rewrite("died ~ curve") },
		says: "use it as a term, outside any calculation.",
		remedies: [{ "data.derive": undefined, ...rewrite("died ~ ns(age, 3)") }],
	},
];

const PREDICTIONS = {
	job: "a".repeat(32),
	model: "softmax-regression",
	trainedOn: "other",
	digest: "b".repeat(64),
	sizeBytes: 100,
	columns: ["age", "cause"],
	outcome: "cause",
	outputs: { task: "classification", classes: listNames(16, "v") },
};
const VALIDATION = { ...analyze({ kind: "model_performance" }), predictions: PREDICTIONS };

const PRIVACY_AND_MODELS: readonly Case[] = [
	{
		name: "a column with the name of the model's outcome",
		mistake: { ...VALIDATION, [`${COLUMNS}.outcome()`]: NUMBER },
		says: "Rename that column.",
		remedies: [{ [`${COLUMNS}.outcome()`]: undefined, [`${COLUMNS}.outcome`]: NUMBER }],
	},
	{
		name: "private performance of many classes in many parts",
		mistake: {
			...VALIDATION,
			...PRIVATE,
			...analyze({ kind: "model_performance", by: "town", sites: true }),
			[`${COLUMNS}.town`]: buildCategory(20),
			who: buildParticipation(30),
		},
		says: "Remove `by` or `sites`, or use an exact study.",
		remedies: [removeKey("by"), removeKey("sites"), { privacy: { mechanism: "none" } }],
	},
	{
		name: "noisy sums that do not fit",
		mistake: {
			...analyze(...new Array(16).fill(glm("died ~ county + cause + age"))),
			"schema.person": "id",
			privacy: { ...PRIVATE.privacy, epsilon: 0.01, delta: 1e-9, unit: "person", sitesPerPerson: 16 },
			who: buildParticipation(16),
		},
		says: "Raise privacy.epsilon, or use fewer analyses.",
		remedies: [{ "privacy.epsilon": 10 }, analyze(glm("died ~ county + cause + age"))],
	},
	{
		name: "an epsilon at which delta does not hold",
		mistake: { ...PRIVATE, "privacy.epsilon": 50, "privacy.delta": 1e-12 },
		says: "Lower epsilon or raise delta.",
		remedies: [{ "privacy.epsilon": 5 }, { "privacy.delta": 1e-2 }],
	},
];

describe.each([
	["formulas", FORMULAS],
	["clusters", CLUSTERS],
	["levels", LEVELS],
	["an analysis's keys", KEYS],
	["records", RECORDS],
	["privacy and stored models", PRIVACY_AND_MODELS],
])("remedies for %s", { tags: "slow" }, (_, cases) => followRemedies(STUDY, cases));
