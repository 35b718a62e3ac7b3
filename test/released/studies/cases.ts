/**
 * The studies that scripts/record-studies.ts pins. It records those of a release's newest revision. A recording has its own
 * copy, so a change affects only later ones.
 */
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
import * as added5 from "./revision5.ts";
import type { Layout } from "./tables.ts";

export interface StudyCase extends Layout {
	readonly name: string;
	/** Revision 1 is a job without the key `revision`. */
	readonly revision: number;
	/** The keys of the job file, without its name, technique, data and revision. */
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

function inRevisions(
	revisions: readonly number[],
	name: string,
	layout: Layout,
	keys: object,
	analyses: object[],
) {
	return revisions.map((revision): StudyCase => ({ name, revision, ...layout, job: { ...keys, analyses } }));
}

const PER_PERSON = withEpsilon(10, { unit: "person", rowsPerPerson: 2 });

/**
 * Revision 3 changed only imputation, and revision 4 only exact studies. Cases with the same name must have the same job,
 * because scripts/releases/mixedStudies.ts selects a job by its name, and runs it together with the previous release.
 */
export const CASES: readonly StudyCase[] = [
	...inRevisions([1, 2, 3, 4, 5], "every exact kind", RECORDS, EXACT, EVERY_KIND),
	...inRevisions([1], "exact sums of 32 bits", RECORDS, { ...EXACT, aggregation: {} }, COMMON_KINDS),
	...inRevisions([2, 4, 5], "exact options", RECORDS, EXACT, OPTIONS),
	...inRevisions([1, 2, 4, 5], "exact warnings", RECORDS, EXACT, WARNINGS),
	...inRevisions([1, 2, 4, 5], "exact refusals", RECORDS, EXACT, REFUSALS),
	...inRevisions([1, 2, 4, 5], "exact guards", RECORDS, EXACT, GUARDS),
	...inRevisions([1, 2, 4, 5], "exact persons", PERSONS, EXACT, REPEATED_PERSONS),
	...inRevisions([1, 2, 4, 5], "a small site", SMALL_SITE, EXACT, AT_A_SMALL_SITE),
	...inRevisions([4, 5], "clustered errors", RECORDS, EXACT, CLUSTERED_ERRORS),
	...inRevisions([3, 4, 5], "imputation", RECORDS, EXACT, IMPUTATIONS),
	...inRevisions([1, 2, 3, 4, 5], "every private kind", MANY_RECORDS, withEpsilon(10), COMMON_KINDS),
	...inRevisions([1, 2, 5], "private warnings", MANY_RECORDS, withEpsilon(10), PRIVATE_WARNINGS),
	...inRevisions([1, 2, 5], "private persons", PERSONS, PER_PERSON, COMMON_KINDS),
	...inRevisions([1, 2, 5], "much noise", RECORDS, withEpsilon(2), PRIVATE_WARNINGS),
	...inRevisions([1, 2, 5], "too much noise", RECORDS, withEpsilon(0.05), COMMON_KINDS),

	...inRevisions([5], "kinds of revision 5", RECORDS, EXACT, added5.KINDS),
	...inRevisions([5], "regressions of revision 5", RECORDS, EXACT, added5.REGRESSIONS),
	...inRevisions([5], "survival of revision 5", RECORDS, EXACT, added5.SURVIVAL_METHODS),
	...inRevisions([5], "tables and expressions of revision 5", RECORDS, EXACT, added5.TABLES_AND_EXPRESSIONS),
	...inRevisions([5], "persons of revision 5", PERSONS, EXACT, added5.REPEATED_PERSONS),
	...inRevisions([5], "findings of revision 5", RECORDS, EXACT, added5.FINDINGS),
	...inRevisions([5], "exact performance", RECORDS, EXACT, added5.PERFORMANCE),
	...inRevisions([5], "private performance", MANY_RECORDS, withEpsilon(30), added5.PERFORMANCE),
	...inRevisions([5], "private performance of persons", PERSONS, PER_PERSON, added5.PERFORMANCE.slice(0, 3)),
	...inRevisions([5], "performance with too much noise", RECORDS, withEpsilon(0.05), added5.PERFORMANCE),
];
