/** Gives every kind of analysis that has a formula its knots and orthogonal polynomials beforehand, and its terms' tests afterward. */

import { refuseJob } from "../contract/addedKeys.ts";
import type { AnalysisResult, Fit } from "../contract/answer.ts";
import { together } from "../contract/composition.ts";
import type { AnalysisKind, AnalysisSpec } from "../contract/kind.ts";
import type { ClusterUse } from "../contract/spec.ts";
import type { StudySetting } from "../contract/table.ts";
import { findClusterCall } from "../formula/clusterCalls.ts";
import { findColumn, SITE } from "../formula/columns.ts";
import { buildTermsDesign } from "../formula/design.ts";
import { parseFormula } from "../formula/parse.ts";
import { listPolynomials, type Polynomial } from "../formula/polynomials.ts";
import { hasStart } from "../formula/response.ts";
import { type Spline, splineCalls, splineOf } from "../formula/splines.ts";
import { invalid, isCall, textOf } from "../formula/syntax.ts";
import type { DesignOptions } from "../formula/types.ts";
import { clusterCallsReveal } from "../mixed/clusterDisclosures.ts";
import { formulaOfTerms } from "../mixed/clusterTerm.ts";
import { advisingNearest } from "../mixed/nearest.ts";
import { describeTerms, knotsOf, splineEffect } from "./describeTerms.ts";
import { MAX_KNOT_LENGTH, MAX_KNOT_SUMS, placeKnots, SPLIT_CELLS } from "./knots.ts";
import { orthogonalize } from "./orthogonalize.ts";

/** An analysis's keys, with how its kind reads clusters. */
interface Keys extends AnalysisSpec, ClusterUse, Pick<DesignOptions, "reference" | "offset"> {
	readonly formula?: string;
	readonly ridge?: number;
	readonly errors?: string;
	readonly impute?: unknown;
}

export function withTerms(kind: AnalysisKind): AnalysisKind {
	const noised: AnalysisKind["private"] = (spec, setting, bounds) => {
		const keys = { ...spec, clusters: kind.clusters };
		checkClusterCalls(keys, setting, true);
		const analysis = kind.private!(spec, setting, bounds);
		refuseOpenRanges(unplacedSplines(spec, setting));
		const [orthogonal] = listOrthogonal(spec, setting);
		if (orthogonal)
			throw invalid(orthogonal.call, "A differentially private study cannot orthogonalize. Add raw = TRUE.");
		return {
			...analysis,
			*steps(mu) {
				return described(yield* analysis.steps(mu), keys, setting);
			},
		};
	};
	return {
		...kind,
		exact: (spec, setting) => exactWithTerms(kind, spec, setting),
		...(kind.private && { private: noised }),
		reveals: (spec, setting) => [
			...knotsReveal(spec, setting),
			...listOrthogonal(spec, setting).map(describeRevealedMoments),
			...kind.reveals(spec, setting),
			...callsReveal({ ...spec, clusters: kind.clusters }, setting),
		],
	};
}

function exactWithTerms(
	kind: AnalysisKind,
	spec: Keys,
	setting: StudySetting,
): ReturnType<AnalysisKind["exact"]> {
	const keys = { ...spec, clusters: kind.clusters };
	if (!kind.takesStart) refuseStart(spec);
	checkClusterCalls(keys, setting, false);
	const analysis = kind.exact(spec, setting);
	const unplaced = unplacedSplines(spec, setting);
	const orthogonal = listOrthogonal(spec, setting);
	const series = [unplaced.length, orthogonal.length].filter((terms) => terms > 0);
	return {
		...analysis,
		maxSums: analysis.maxSums + series.length * MAX_KNOT_SUMS,
		maxLength: Math.max(analysis.maxLength, ...series.map((terms) => terms * MAX_KNOT_LENGTH)),
		*steps(weights) {
			if (series.length === 0)
				return described(yield* advisingNearest(analysis.steps(weights), keys, setting), keys, setting);

			const found = yield* together(unplaced.map((spline) => placeKnots(spline, setting)));
			const knots = new Map(unplaced.map(({ name }, at) => [name, found[at]!]));
			const polynomials = yield* together(orthogonal.map((one) => orthogonalize(one, setting)));
			const placed = { ...setting, knots, polynomials };
			return described(
				yield* advisingNearest(kind.exact(spec, placed).steps(weights), keys, setting),
				keys,
				placed,
			);
		},
	};
}

export function splinesOf({ formula }: Keys, setting: StudySetting): Spline[] {
	if (formula === undefined) return [];
	return splineCalls(parseFormula(formula).predictors).map((call) => splineOf(call, setting));
}

export function unplacedSplines(spec: Keys, setting: StudySetting): Spline[] {
	return splinesOf(spec, setting).filter(({ states }) => !states.interior);
}

function listOrthogonal(spec: Keys, setting: StudySetting): Polynomial[] {
	return listPolynomials(spec.formula, setting).filter(({ isRaw }) => !isRaw);
}

function described<Result extends AnalysisResult>(result: Result, spec: Keys, setting: StudySetting): Result {
	const { formula, reference, offset, ridge } = spec;
	if (formula === undefined) return result;

	const fit = "covariance" in result ? (result as Fit) : undefined;
	const survival = isCall(parseFormula(formula).response, "Surv");
	const design =
		fit && buildTermsDesign(formulaOfTerms(formula, spec), setting, { survival, reference, offset });
	const splines = splinesOf(spec, setting).map((spline) => ({
		...knotsOf(spline, setting.knots !== undefined),
		...(design && splineEffect(spline, design, fit, !ridge)),
	}));
	const polynomials = listPolynomials(formula, setting).map((one) => one.described);
	return {
		...(design && describeTerms(design, fit, !ridge)),
		...(splines.length > 0 && { splines }),
		...(polynomials.length > 0 && { polynomials }),
		...result,
	};
}

function knotsReveal(spec: Keys, setting: StudySetting): string[] {
	const variables = new Set(unplacedSplines(spec, setting).map(({ argument }) => textOf(argument)));
	return [...variables].map(
		(variable) =>
			`to place a spline's knots, the numbers of records and persons with a value of ${variable}, and a histogram of it between round numbers${setting.hasPersons ? ", with the persons in its first and last bin" : ""} (a bin at a knot is split in ten if it has about ${SPLIT_CELLS * setting.smallestCell} records or persons or more, and a part may hold a single record)`,
	);
}

function callsReveal({ clusters, formula }: Keys, setting: StudySetting): string[] {
	return formula === undefined
		? []
		: clusterCallsReveal({ clusters, formula }, setting).map(({ detail }) => detail);
}

/** Every design accepts these terms, so a method that would ignore them must refuse them here. */
function checkClusterCalls(
	{ clusters, formula, errors, impute }: Keys,
	setting: StudySetting,
	isPrivate: boolean,
): void {
	const call = formula === undefined ? undefined : findClusterCall(parseFormula(formula).predictors, setting);
	if (formula === undefined || call === undefined) return;

	const term = textOf(call);
	if (clusters === undefined) throw invalid(call, `${term} belongs in a glm or cox analysis. Remove it.`);
	if (isPrivate)
		throw invalid(
			call,
			`${term} has no differentially private form. Remove it, or set privacy.mechanism to none.`,
		);
	if (impute)
		throw invalid(
			call,
			`A model with ${term} does not support imputation, because the imputation would ignore the clusters. Remove one of the two.`,
		);

	const { errorClusters, factors, terms } = buildTermsDesign(formulaOfTerms(formula, { clusters }), setting, {
		survival: clusters === "baselines",
	});
	if (errorClusters === undefined) return;
	if (errors === "model")
		throw invalid(
			call,
			"cluster() implies robust standard errors. Remove either cluster() or `errors: model`.",
		);
	const column = findColumn(setting, errorClusters);
	const labels = column?.kind === "category" ? column.levels : [];
	const isOwnFactor = ({ factor }: { readonly factor: number }) =>
		factors[factor]!.levels.every((level) => labels.includes(level));
	const isTerm =
		errorClusters === SITE
			? factors.some(({ name }) => name.includes(SITE))
			: terms.some(({ columns, levels }) => columns.includes(errorClusters) && levels.some(isOwnFactor));
	if (isTerm)
		throw invalid(
			call,
			`Cluster-robust standard errors cannot be computed for the coefficients of the clusters themselves. Write strata(${errorClusters}) instead of the term ${errorClusters}.`,
		);
}

/** A kind that does not read the start would put each row at risk from time 0. */
function refuseStart({ formula }: Keys): void {
	if (formula === undefined || !hasStart(parseFormula(formula).response)) return;
	throw refuseJob("Only a cox analysis supports Surv(start, stop, event). Use kind: cox.");
}

function refuseOpenRanges(splines: readonly Spline[]): void {
	const open = splines.find(({ x, states }) => !states.boundary && !x.bounds.every(Number.isFinite));
	if (open === undefined) return;
	throw refuseJob(
		`${textOf(open.argument)} has no finite bounds, and a differentially private study does not use the data to place knots. Specify Boundary.knots for ${open.name}.`,
	);
}

function describeRevealedMoments({ described }: ReturnType<typeof listOrthogonal>[number]): string {
	const { term, variable, columns } = described;
	return `for ${term}, the numbers of records and persons with a value of ${variable}, and the sums of its first ${4 * columns.length} powers`;
}
