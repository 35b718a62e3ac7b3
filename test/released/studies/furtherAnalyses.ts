/** The analyses of the pinned studies that use the less common kinds, keys and expressions. */
import { cox, curves, glm, incidence, model, POISSON, SURVIVAL, tableOne } from "./analyses.ts";

const [aft, multinomial, ordinal, twoByTwo] = [
	model("aft"),
	model("multinomial"),
	model("ordinal"),
	model("two_by_two"),
];
const rates = (formula: string, keys: object = {}) =>
	model("event_rates")(formula, { personTime: "days", ...keys });
const performance = (keys: object) => ({ kind: "model_performance", ...keys });

const STAGES = { order: ["I", "II", "III"] };
const MERGE = { smallLevels: "merge" };
const EXCHANGEABLE = { correlation: "exchangeable" };
const NEGATIVE_BINOMIAL = { family: "negative_binomial" };
const RELAPSE = 'Surv(days, cause == "relapse")';

export const KINDS = [
	aft(`${SURVIVAL} ~ age + stage`),
	aft(`${SURVIVAL} ~ age`, { distribution: "exponential", horizon: 200 }),
	aft(`${SURVIVAL} ~ age`, { distribution: "lognormal", weights: "weight", errors: "robust" }),
	aft(`${SURVIVAL} ~ age + cluster(room)`, { distribution: "loglogistic" }),
	rates("died ~ stage", { personTime: "days / 365.25", per: 1000 }),
	rates("visits ~ site()"),
	multinomial("cause ~ age + treated"),
	multinomial("cause ~ age", { reference: { cause: "death" }, weights: "weight", errors: "robust" }),
	ordinal("stage ~ age + days", STAGES),
	ordinal("stage ~ days", { ...STAGES, proportionalOddsTest: false, weights: "weight" }),
	twoByTwo("died ~ stage"),
	twoByTwo("died ~ treated + strata(site())"),
];

export const REGRESSIONS = [
	glm("died ~ age", { family: "quasibinomial" }),
	glm("visits ~ stage", { family: "quasipoisson" }),
	glm("cost ~ stage", NEGATIVE_BINOMIAL),
	glm("score ~ age", { family: "gamma" }),
	glm("score ~ age", { family: "gamma", link: "log" }),
	glm("died ~ age + treated", { standardize: "treated" }),
	glm("score ~ age + treated", { standardize: [{ age: 40 }, { age: 60 }] }),
	glm("died ~ age + stage", { crude: true, levelCounts: true }),
	glm("died ~ age + treated", { subgroups: { effect: "treated", by: ["stage", "I(age >= 55)"] } }),
	glm("score ~ age + cluster(room)", EXCHANGEABLE),
	glm("score ~ age + (1 | site)", { clusterEffects: true }),
	glm("died ~ age + (1 | site)", { integration: "laplace", clusterEffects: true }),
	glm("score ~ rare", MERGE),
];

export const SURVIVAL_METHODS = [
	curves({ by: "treated", step: 50, times: [100, 200], intervalScale: "log", restrictedMean: 200 }),
	curves({ by: "treated", step: 50, strata: ["stage", "site()"] }),
	curves({ by: "rare", step: 100, ...MERGE }),
	incidence({ by: "treated", step: 100, times: [200], intervalScale: "log" }),
	cox(`${SURVIVAL} ~ age`, { ties: "breslow" }),
	cox(`${SURVIVAL} ~ age`, { times: [100, 200] }),
	cox(`${SURVIVAL} ~ age`, { baseline: "common", revealTimes: true }),
	cox(`${SURVIVAL} ~ age`, { proportionalHazardsTest: "km" }),
	cox(`${RELAPSE} ~ age`, { competing: ["death"] }),
	cox(`${SURVIVAL} ~ age + treated`, { splitAt: [150], splitTerms: ["treated"] }),
	cox(`${SURVIVAL} ~ age + treated`, { standardize: "treated", times: [200] }),
	cox(`${SURVIVAL} ~ age + stage`, { crude: true, levelCounts: true }),
	cox(`${SURVIVAL} ~ age + treated`, { subgroups: { effect: "treated", by: ["stage"] } }),
];

export const TABLES_AND_EXPRESSIONS = [
	tableOne(["cost", "age", "stage", "smoker"], {
		by: "treated",
		skewed: ["cost"],
		fisher: ["stage", "smoker"],
	}),
	tableOne(["cost"], { by: "stage", skewed: ["cost"] }),
	tableOne(["age"], { by: "rare", ...MERGE }),
	tableOne(["rare"], { by: "treated", ...MERGE }),
	tableOne(["I(cost / 10)"], { by: "cut(age, c(0, 55, 100))" }),
	glm("died ~ cut(age, c(0, 50, 60, Inf))"),
	glm("score ~ as.numeric(cut(age, c(0, 50, 60, Inf)))"),
	glm('score ~ fct_collapse(stage, late = c("II", "III"))'),
	glm("score ~ ifelse(age > 55, 1, 0) + factor(pmin(visits, 2))"),
];

export const REPEATED_PERSONS = [
	glm("died ~ age", EXCHANGEABLE),
	glm("visits ~ stage", { ...POISSON, ...EXCHANGEABLE }),
	glm("score ~ noise + (noise | person)"),
	glm("score ~ age + (1 | site/person)"),
	aft(`${SURVIVAL} ~ age`),
	ordinal("stage ~ age", STAGES),
	rates("died ~ treated"),
	twoByTwo("died ~ treated"),
];

/** A sample of their warnings, refusals and degenerate results. */
export const FINDINGS = [
	aft("Surv(daysOrZero, died) ~ age"),
	aft("Surv(days, never) ~ age"),
	aft(`${SURVIVAL} ~ isDead`),
	rates("died ~ rare"),
	rates("isRare ~ treated"),
	rates("died ~ treated", { personTime: "rawDays" }),
	multinomial("rare ~ age"),
	multinomial("cause ~ isDead"),
	ordinal("cause ~ isDead", { order: ["none", "death", "relapse"] }),
	ordinal("unused ~ age", { order: ["a", "b", "c"] }),
	twoByTwo("died ~ isDead"),
	twoByTwo("died ~ treated + strata(rare)"),
	glm("cost ~ age", POISSON),
	glm("died ~ age", NEGATIVE_BINOMIAL),
	glm("visits ~ age", { family: "gamma" }),
	glm("score ~ age + cluster(bed)", EXCHANGEABLE),
	glm("died ~ treated", { subgroups: { effect: "treated", by: ["rare"] } }),
	curves({ by: "stage", step: 50, restrictedMean: 390 }),
	curves({ by: "treated", step: 50, strata: "rare" }),
	cox(`${SURVIVAL} ~ age`, { splitAt: [395] }),
	cox(`${SURVIVAL} ~ treated`, { standardize: "treated", times: [399] }),
	performance({ score: "noise", outcome: "isRare" }),
	performance({ score: "clamped", outcome: "died", by: "rare" }),
];

const LOGISTIC = { family: "logistic", formula: "died ~ age", intercept: -1.5, terms: { age: 0.025 } };
const LINEAR = { family: "linear", formula: "score ~ age", intercept: 18, terms: { age: 0.5 } };
const COX = {
	family: "cox",
	formula: `${SURVIVAL} ~ age + stage`,
	reference: { stage: "I" },
	terms: { age: 0.02, stageII: 0.3, stageIII: 0.7 },
	baselineSurvival: { 100: 0.85, 200: 0.6 },
	center: 1.4,
};

export const PERFORMANCE = [
	performance({ score: "noise", outcome: "died", scoreType: "probability", thresholds: [0.25, 0.5] }),
	performance({ coefficients: LOGISTIC }),
	performance({ coefficients: LINEAR }),
	performance({ coefficients: LOGISTIC, by: "treated", sites: true }),
	performance({ coefficients: COX, horizons: [200] }),
	performance({ score: "visits", outcome: "died", scoreType: "points" }),
	performance({ score: "age", outcome: "score", scoreType: "number" }),
	performance({ score: "noise", outcome: SURVIVAL, horizons: [200] }),
];
