/** The studies that scripts/record-studies.ts pins. A recording has its own copy, so a change affects only later ones. */
import {
	cox,
	curves,
	glm,
	IMPUTE,
	incidence,
	meta,
	POISSON,
	propensity,
	SURVIVAL,
	tableOne,
	validation,
} from "./analyses.ts";
import * as further from "./furtherAnalyses.ts";
import type { Layout } from "./tables.ts";

export interface StudyCase extends Layout {
	readonly name: string;
	/** The keys of the job file, without its name, technique and data. */
	readonly job: object;
}

const RECORDS = { sites: [150, 150, 150] };
const PERSONS = { ...RECORDS, rowsPerPerson: 3 };
const SMALL_SITE = { sites: [150, 150, 6] };
const MANY_RECORDS = { sites: [300, 300, 300] };

const EXACT = { privacy: { mechanism: "none" }, aggregation: { sumBits: 64 } };
const withEpsilon = (epsilon: number, keys: object = {}) => ({
	privacy: { mechanism: "distributed_gaussian", epsilon, ...keys },
});

/** The kinds that also have a differentially private form. */
const COMMON_KINDS = [
	tableOne(["age", "stage", "bmi", "smoker"], { by: "treated" }),
	glm("score ~ age + stage"),
	glm("died ~ age + treated"),
	glm("visits ~ stage", { ...POISSON, offset: "log(days)" }),
	curves({ by: "treated", step: 50 }),
	cox(`${SURVIVAL} ~ age + stage`),
];

const EVERY_KIND = [
	...COMMON_KINDS,
	propensity("ipw", "treated ~ age"),
	cox(`${SURVIVAL} ~ treated`, { weights: "ipw" }),
	incidence({ by: "treated", step: 100 }),
	meta("died ~ age"),
	validation("died ~ age"),
];

const OPTIONS = [
	propensity("att", "treated ~ age + stage", { estimand: "att", stabilized: true }),
	propensity("overlap", "treated ~ age", { estimand: "overlap" }),
	glm("died ~ treated", { weights: "att", errors: "model" }),
	glm("score ~ age * treated", { weights: "weight", errors: "robust", ridge: 1 }),
	glm("score ~ ns(age, df = 2) + site()"),
	glm("score ~ age + (1 | site)"),
	glm("died ~ age + (1 | site)"),
	glm("noise ~ age + (1 | ward)", { family: "gaussian", reml: false }),
	glm("died ~ age + strata(site())"),
	glm("died ~ age + strata(room)"),
	curves({ weights: "overlap", by: "treated", step: 100, times: [100, 200] }),
	curves({ by: "stage", horizon: 200 }),
	cox(`${SURVIVAL} ~ age + strata(stage)`, { proportionalHazardsTest: true }),
	cox(`${SURVIVAL} ~ treated`, { baseline: "common", step: 200 }),
	cox(`${SURVIVAL} ~ treated`, { baseline: "common" }),
	cox(`${SURVIVAL} ~ treated`, { weights: "att", errors: "model" }),
	cox("Surv(entry, days, died) ~ age"),
	meta(`${SURVIVAL} ~ age`, { knappHartung: true }),
	meta("died ~ treated", { weights: "att", errors: "model" }),
	validation(`${SURVIVAL} ~ age`, { horizon: 200 }),
	validation("score ~ age", { crossValidation: false }),
	tableOne(["age", "stage"], { by: "site()", where: ["age > 40", "stage != 'I'"] }),
];

const WARNINGS = [
	glm("score ~ age", POISSON),
	cox("Surv(days, never) ~ age"),
	cox(`${SURVIVAL} ~ age + strata(pairs)`, { baseline: "common", where: "order < 150" }),
	tableOne(["scarce", "fewGaps", "clamped", "rare"], { by: "stage" }),
	tableOne(["scarce"], { by: "unused", where: "age > 42" }),
	tableOne(["age"], { by: "dose" }),
	curves({ time: "rawDays", step: 50 }),
	cox("Surv(rawDays, died) ~ clamped"),
	cox("Surv(lateEntry, days, died) ~ age"),
	cox("Surv(oneDay, died) ~ age", { proportionalHazardsTest: true }),
	cox(`${SURVIVAL} ~ age`, { baseline: "common", where: "age > 62" }),
	glm("score ~ notAtLast"),
	glm("score ~ log(visits) + factor(dose)"),
	glm("nearAge ~ age"),
	propensity("poor", "selected ~ age"),
	meta("score ~ age + region"),
	meta("score ~ age + scarce"),
	meta("score ~ siteSize"),
	meta("diedAtFirst ~ age"),
	meta("score ~ notAtLast"),
	validation("diedAtFirst ~ age"),
	validation("died ~ onlyAtFirst"),
];

const REFUSALS = [
	glm("died ~ rare"),
	glm("score ~ single"),
	glm("score ~ unused", { reference: { unused: "a" } }),
	glm("score ~ age + months"),
	glm("score ~ fixed"),
	glm("died ~ isDead"),
	glm("diedAtFirst ~ site()"),
	glm("never ~ age"),
	glm("fixed ~ age"),
	glm("score ~ age", { family: "binomial" }),
	glm("score ~ tiny"),
	glm("visits ~ age", { ...POISSON, offset: "huge" }),
	glm("score ~ age", { where: "age > 78" }),
	glm("score ~ age", { where: "age > 99" }),
	glm("score ~ ns(fixed, df = 3)"),
	glm("score ~ siteSize + strata(site())"),
	glm("score ~ factor(siteSize) + (1 | site)"),
	glm("score ~ onlyAtFirst + (1 | site)"),
	glm("score ~ age + (1 | bed)"),
	glm("months ~ age + (1 | site)"),
	cox(`${SURVIVAL} ~ age + months`),
	cox(`${SURVIVAL} ~ fixed`),
	cox(`${SURVIVAL} ~ isDead`),
	glm("noise ~ age", { family: "binomial" }),
	curves({ by: "rare" }),
	curves({ weights: "tiny" }),
	tableOne(["age"], { by: "rare" }),
	propensity("refused", "treated ~ rare"),
	glm("died ~ treated", { weights: "refused" }),
	validation("score ~ age", { family: "binomial" }),
	validation("never ~ age"),
];

const GUARDS = [
	tableOne(["age"], { where: "order < 5" }),
	tableOne(["spike"]),
	tableOne(["sparse"], { by: "pairs" }),
	tableOne(["fewGaps"], { by: "treated", where: "order < 150" }),
	glm("isRare ~ age"),
	glm("score ~ spike"),
	glm("score ~ age + stage + noise + weight", { where: "order < 14" }),
	glm("score ~ age + noise + weight + cost", { where: "order < 12" }),
	glm("score ~ age", { weights: "heavy" }),
	glm("score ~ rareAtLast + site()"),
	glm("score ~ ns(age, df = 2)", { where: "order < 5" }),
	glm("score ~ age + (1 | room)", { where: "order < 60" }),
	glm("score ~ age + (1 | floor)"),
	glm("score ~ age + strata(bed)"),
	glm("months ~ age"),
	glm("parity ~ 1 + (1 | site)", { family: "gaussian" }),
	glm("wardDied ~ age + (1 | ward)"),
	glm("wardScore ~ age + (1 | ward)"),
	glm("died ~ outlier"),
	propensity("extreme_weights", "extreme ~ age"),
	curves({ by: "treated", weights: "heavy" }),
	cox(`${SURVIVAL} ~ age`, { baseline: "common", step: 10 }),
	cox(`${SURVIVAL} ~ age + strata(scarce)`, { baseline: "common", where: "order < 150" }),
	cox("Surv(instants, died) ~ age", { baseline: "common" }),
	cox(`${SURVIVAL} ~ age + offset(order)`, { baseline: "common", step: 200 }),
	cox("Surv(daysOrZero, died) ~ age", { proportionalHazardsTest: "log" }),
	meta("died ~ deadAtLast"),
	meta("score ~ rareAtLast"),
	meta("visits ~ age", { ...POISSON, offset: "huge" }),
	validation("score ~ lastRegion"),
	validation("score ~ age", { where: "order < 5" }),
	validation(`${SURVIVAL} ~ age`, { horizon: 1 }),
];

const REPEATED_PERSONS = [
	tableOne(["age"], { by: "treated" }),
	curves({ by: "treated", step: 100 }),
	incidence({ by: "treated", step: 100 }),
	glm("died ~ age"),
	glm("score ~ age", { errors: "model" }),
	glm("score ~ age + (1 | person)"),
	glm("visits ~ stage + (1 | person)", POISSON),
	glm("score ~ age + (1 | site)"),
	glm("score ~ age + (1 | ward)"),
	glm("score ~ age", { onePerPerson: { first: "fixed" } }),
	glm("score ~ age + (1 | person)", { onePerPerson: { last: "noise" } }),
	cox(`${SURVIVAL} ~ age`),
	meta("score ~ age", { errors: "model" }),
	glm("score ~ age + (1 | person)", { where: "order < 12 or dose == 0" }),
];

const AT_A_SMALL_SITE = [
	tableOne(["age"], { by: "site()" }),
	glm("score ~ age + site()"),
	glm("score ~ age + (1 | site)"),
	glm("score ~ age + strata(site())"),
	cox(`${SURVIVAL} ~ age`),
	meta("score ~ age"),
	validation("died ~ age"),
	validation("score ~ scarce"),
	curves({ by: "site()" }),
	cox(`${SURVIVAL} ~ site()`, { baseline: "common" }),
	glm("score ~ age + (1 | ward)"),
];

const CLUSTERED_ERRORS = [
	glm("score ~ age + cluster(floor)", { where: "order < 150" }),
	glm("died ~ age + cluster(ward)"),
	glm("score ~ age + cluster(site())"),
	glm("score ~ onlyAtFirst + cluster(site())"),
	cox(`${SURVIVAL} ~ age + cluster(room)`),
	glm("score ~ age + cluster(room)", { where: "order < 60" }),
	glm("score ~ rareAtLast + cluster(site())"),
	glm("diedAtFirst ~ age + strata(site()) + cluster(site())"),
	validation("score ~ region + rareAtLast"),
	validation("score ~ region + lastRegion + rareAtLast"),
	validation("died ~ deadAtLast", { where: "order >= 150" }),
];

const IMPUTATIONS = [
	glm("died ~ bmi + smoker", IMPUTE),
	glm("score ~ bmi * treated", IMPUTE),
	glm("score ~ age", IMPUTE),
	glm("score ~ fewGaps", IMPUTE),
	glm("score ~ age + skewedGaps", IMPUTE),
	glm("noise ~ noiseGaps + nearNoise", { ...IMPUTE, family: "gaussian" }),
	glm("score ~ log(noiseGaps - 0.3)", IMPUTE),
	cox("Surv(quickDays, died) ~ noiseGaps", IMPUTE),
];

const PRIVATE_WARNINGS = [
	tableOne(["loose", "cost"], { by: "rare" }),
	curves({ by: "rare", time: "signedDays", step: 100 }),
	glm("died ~ cost", { ridge: 1 }),
	glm("score ~ loose + rare"),
	glm("died ~ isDead"),
	glm("died ~ seldom"),
	glm("selected ~ age + loose"),
	glm("died ~ age + nearAge"),
	glm("score ~ huge + tiny"),
	tableOne(["age"], { by: "dose" }),
	cox("Surv(rawDays, died) ~ cost"),
];

function defineCase(name: string, layout: Layout, keys: object, analyses: object[]): StudyCase {
	return { name, ...layout, job: { ...keys, analyses } };
}

const PER_PERSON = withEpsilon(10, { unit: "person", rowsPerPerson: 2 });

export const CASES: readonly StudyCase[] = [
	defineCase("every exact kind", RECORDS, EXACT, EVERY_KIND),
	defineCase("exact options", RECORDS, EXACT, OPTIONS),
	defineCase("exact warnings", RECORDS, EXACT, WARNINGS),
	defineCase("exact refusals", RECORDS, EXACT, REFUSALS),
	defineCase("exact guards", RECORDS, EXACT, GUARDS),
	defineCase("exact persons", PERSONS, EXACT, REPEATED_PERSONS),
	defineCase("a small site", SMALL_SITE, EXACT, AT_A_SMALL_SITE),
	defineCase("clustered errors", RECORDS, EXACT, CLUSTERED_ERRORS),
	defineCase("imputation", RECORDS, EXACT, IMPUTATIONS),
	defineCase("every private kind", MANY_RECORDS, withEpsilon(10), COMMON_KINDS),
	defineCase("private warnings", MANY_RECORDS, withEpsilon(10), PRIVATE_WARNINGS),
	defineCase("private persons", PERSONS, PER_PERSON, COMMON_KINDS),
	defineCase("much noise", RECORDS, withEpsilon(2), PRIVATE_WARNINGS),
	defineCase("too much noise", RECORDS, withEpsilon(0.05), COMMON_KINDS),

	defineCase("further kinds", RECORDS, EXACT, further.KINDS),
	defineCase("further regressions", RECORDS, EXACT, further.REGRESSIONS),
	defineCase("further survival", RECORDS, EXACT, further.SURVIVAL_METHODS),
	defineCase("further tables and expressions", RECORDS, EXACT, further.TABLES_AND_EXPRESSIONS),
	defineCase("further persons", PERSONS, EXACT, further.REPEATED_PERSONS),
	defineCase("further findings", RECORDS, EXACT, further.FINDINGS),
	defineCase("exact performance", RECORDS, EXACT, further.PERFORMANCE),
	defineCase("private performance", MANY_RECORDS, withEpsilon(30), further.PERFORMANCE),
	defineCase("private performance of persons", PERSONS, PER_PERSON, further.PERFORMANCE.slice(0, 3)),
	defineCase("performance with too much noise", RECORDS, withEpsilon(0.05), further.PERFORMANCE),
];
