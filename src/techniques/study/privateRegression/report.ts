/** Turns a solution into the fields of a fit, and decides which coefficients get no interval. It takes no sum. */

import { pow } from "#src/statistics/elementary.ts";
import type { Fit } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import { createFinding } from "../findings/shared.ts";
import type { DesignTerm } from "../formula/types.ts";
import { waldTable } from "../regression/wald.ts";
import { siblingsOf } from "./basis.ts";
import type { Location } from "./locate.ts";
import type { Problem, Solution } from "./noisyNewton.ts";

/**
 * A fit needs units × mu of this many times parameters^1.5, and events × mu of this many times its parameters. Below,
 * the other checks would pass only if noise overstated the information, and those intervals would be too narrow.
 */
const [MIN_UNITS, MIN_EVENTS] = [13, 6];
/** A coefficient needs this much information in the directions it depends on, as a multiple of the noise's. */
const MIN_SUPPORT = 1.5;
/** A last step of more standard errors than this means that the steps had not converged. */
const MAX_CORRECTION = 5;
/** The normal approximation fails for the log ratio of a level with a smaller share and a larger standard error. */
const [RARE_SHARE, MAX_RARE_ERROR] = [0.1, 0.5];
/** It fails for all coefficients of a model with ratios if the linear predictor's standard error is larger. */
const MAX_PREDICTOR_ERROR = 0.45;

/** Beyond this standard error of the linear predictor, even the estimates are noise, and are left out. */
const USELESS_PREDICTOR_ERROR = 1.5;

export interface Findings {
	readonly mu: number;
	readonly problem: Problem;
	readonly solution: Solution;
	/** One for each term but the intercept. */
	readonly locations: readonly Location[];
}

/** @param warnings those of the kind of model, which come first */
export function fitOf(findings: Findings, ratio: Fit["ratio"], warnings: readonly Finding[] = []): Fit {
	const { problem, solution } = findings;
	const { design, hasPersons } = problem.sample;
	const size = solution.beta.length;
	const terms = design.terms.filter((_, at) => !problem.unshown.includes(at - Number(design.hasIntercept)));
	const shown = terms.map((term) => size - design.terms.length + design.terms.indexOf(term));
	const isRatio = ratio !== undefined;
	const forAll = reasonToWithholdAll(findings, isRatio) ?? unadjusted(findings);
	const withheld = shown.map((index) => forAll ?? reasonToWithhold(findings, index, isRatio));
	// The sandwich is a first-order result. This allows for the link's curvature over the estimate's error.
	const widening = isRatio ? 1 + solution.predictorError ** 2 : 1;
	// Without support or a link, nothing limits the error of an estimate that has no interval.
	const isUseless = (term: number) =>
		isRatio
			? !(
					solution.predictorError <= USELESS_PREDICTOR_ERROR && solution.support[shown[term]!]! >= MIN_SUPPORT
				)
			: withheld[term] !== undefined;
	const table = waldTable(
		terms.map(({ name }) => name),
		shown.map((index, term) => (isUseless(term) ? Number.NaN : solution.beta[index]!)),
		shown.flatMap((row) => shown.map((column) => widening * solution.covariance[row * size + column]!)),
		{ hasRatio: isRatio, withheld },
	);
	const skewed = skewedTerms(findings);
	return {
		formula: design.formula,
		records: Math.round(problem.counts.records),
		dropped: Math.round(problem.counts.dropped),
		...(hasPersons && { persons: Math.round(problem.counts.units) }),
		...table,
		coefficients: table.coefficients.map((one) =>
			skewed.includes(one.term) ? { ...one, caution: createFinding("study.skewed_term/coefficient") } : one,
		),
		errors: hasPersons ? "clustered" : "robust",
		...(ratio !== undefined && { ratio }),
		references: design.references,
		warnings: [
			...warnings,
			...skewed.map((term) => createFinding("study.skewed_term/fit", { term })),
			...warningsOf(problem, table.coefficients),
		],
	};
}

/** A product is skewed by its zeros. Its numbers are judged by their own terms, if they have any. */
function skewedTerms({ problem, locations }: Findings): string[] {
	const { terms, hasIntercept } = problem.sample.design;
	const numbers = terms.filter(({ isIndicator, columns }) => !isIndicator && columns.length === 1);
	const isCovered = ({ columns }: DesignTerm) =>
		columns.length > 1 && numbers.some((number) => columns.includes(number.columns[0]!));
	return terms
		.slice(Number(hasIntercept))
		.flatMap((term, at) => (locations[at]!.isSkewed && !isCovered(term) ? [term.name] : []));
}

function reasonToWithholdAll({ mu, problem, solution }: Findings, isRatio: boolean): Finding | undefined {
	const { counts, meanWeight, eventShare, beta } = problem;
	const parameters = beta.length - problem.unshown.length;
	if (mu * counts.units * meanWeight < MIN_UNITS * pow(parameters, 1.5))
		return createFinding("study.withheld/few_records");
	const hasEvents = mu * counts.units * meanWeight * eventShare >= MIN_EVENTS * parameters;
	return !isRatio || (hasEvents && solution.predictorError <= MAX_PREDICTOR_ERROR)
		? undefined
		: createFinding("study.withheld/few_events");
}

/** A term whose values the noise hides is left out of the fit in effect, which confounds the other coefficients. */
function unadjusted({ problem, solution, locations }: Findings): Finding | undefined {
	const lost = locations.findIndex(
		({ isHidden }, term) =>
			isHidden &&
			!problem.unshown.includes(term) &&
			!(solution.support.at(term - locations.length)! >= MIN_SUPPORT),
	);
	if (lost < 0) return undefined;
	const { name } = problem.sample.design.terms.at(lost - locations.length)!;
	return createFinding("study.withheld/unadjusted", { term: name });
}

function reasonToWithhold({ problem, solution, locations }: Findings, index: number, isRatio: boolean) {
	const size = solution.beta.length;
	const error = Math.sqrt(solution.covariance[index * (size + 1)]!);
	if (!(solution.support[index]! >= MIN_SUPPORT)) return createFinding("study.withheld/hidden_term");
	if (!(Math.abs(solution.correction[index]!) <= MAX_CORRECTION * error))
		return createFinding("study.withheld/not_converged");
	const terms = problem.sample.design.terms.slice(problem.sample.design.terms.length - locations.length);
	const term = index - (size - locations.length);
	if (!isRatio || !terms[term]?.isIndicator) return undefined;
	return error > MAX_RARE_ERROR && smallerShare(terms, locations, term) < RARE_SHARE
		? createFinding("study.withheld/rare_level")
		: undefined;
}

/** Returns the smaller of the noisy shares of an indicator's level and of its reference. */
function smallerShare(terms: readonly DesignTerm[], locations: readonly Location[], term: number): number {
	const levels = new Set([term, ...siblingsOf(terms, terms[term]!)]);
	const reference = [...levels].reduce((rest, level) => rest - locations[level]!.center, 1);
	return Math.min(locations[term]!.center, reference);
}

function warningsOf({ sample, hasRidge }: Problem, coefficients: Fit["coefficients"]): readonly Finding[] {
	const terms = coefficients.filter((one) => one.withheld !== undefined).map(({ term }) => term);
	return [
		terms.length > 0 && createFinding("study.intervals_withheld", { terms }),
		sample.hasPersons && createFinding("study.persons_weighted", { rowsPerPerson: sample.rowsPerUnit }),
		hasRidge && createFinding("study.private_ridge"),
	].filter((warning) => warning !== false);
}
