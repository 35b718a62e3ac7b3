/** Derives from a fit's coefficients what its answer says about whole terms. It takes no sums. */
import { studentQuantile } from "#src/statistics/distributions.ts";
import type { Fit } from "../contract/answer.ts";
import type { ModelTerms, SplineTerm } from "../contract/modelTerms.ts";
import type { Spline } from "../formula/splines.ts";
import { textOf } from "../formula/syntax.ts";
import type { Design } from "../formula/types.ts";
import {
	combine,
	contrastTest,
	type Estimates,
	jointTests,
	placesOfTerms,
	residualDegrees,
} from "./jointTests.ts";

/** The steps of a curve from one boundary knot to the other. */
const CURVE_STEPS = 40;

export function knotsOf({ name, argument, knots, states }: Spline, isFromRecords: boolean): SplineTerm {
	const unstated = isFromRecords ? "quantiles" : "even";
	return {
		term: name,
		variable: textOf(argument),
		knots: knots.slice(1, -1),
		boundaryKnots: [knots[0]!, knots.at(-1)!],
		placement: states.interior ? "formula" : unstated,
	};
}

/** @param hasTests false if a penalty changes the distribution of the statistics */
export function describeTerms(design: Design, fit: Fit, hasTests: boolean): ModelTerms {
	const terms = jointTests(design, fit).map(({ term, test }) => ({
		term,
		...(hasTests && test && { test }),
	}));
	const fitted = fittedDesign(design, fit);
	if (fitted === undefined) return { terms };

	const columns = fitted.terms.map(({ expression }) => expression);
	return { terms, predictor: { columns, ...(fitted.offset && { offset: fitted.offset.expression }) } };
}

/** Returns the design without the levels that the fit found empty, if that has exactly the fit's coefficients. */
export function fittedDesign(design: Design, { coefficients, references }: Fit): Design | undefined {
	const names = coefficients.map(({ term }) => term);
	const isSame = ({ terms }: Design) =>
		terms.length === names.length && terms.every(({ name }, j) => name === names[j]);
	if (isSame(design)) return design;

	const counts = design.factors.map(({ name, levels }, index) => {
		const own = design.terms.filter((term) => term.levels.some(({ factor }) => factor === index));
		const used = own.filter((term) => names.includes(term.name)).flatMap((term) => term.levels);
		const isOwn = (column: string) => column === name || own.every(({ columns }) => columns.includes(column));
		return levels.map((text, level) => {
			const hasCoefficient = used.some((one) => one.factor === index && one.level === level);
			return Number(hasCoefficient || references.some((one) => isOwn(one.column) && one.level === text));
		});
	});
	if (counts.some((ofLevels) => ofLevels.filter(Boolean).length < 2)) return undefined;
	const reduced = design.withoutEmptyLevels(counts);
	return isSame(reduced) ? reduced : undefined;
}

/** As {@link fittedDesign}, for any fit. One with strata reports no intercept, and an ordinal one has thresholds besides its terms. */
export function matchDesign(design: Design, fit: Fit): Design | undefined {
	const names = new Set(design.terms.map(({ name }) => name));
	const coefficients = fit.coefficients.filter(({ term }) => names.has(term));
	const [first] = coefficients;
	if (first === undefined) return undefined;

	const intercept = design.terms[0]!.name;
	const lacksIntercept = design.hasIntercept && first.term !== intercept;
	const missing = lacksIntercept ? [{ ...first, term: intercept }] : [];
	return fittedDesign(design, { ...fit, coefficients: [...missing, ...coefficients] });
}

/** Returns nothing for a spline that is only in interactions. */
export function splineEffect(
	spline: Spline,
	design: Design,
	fit: Estimates,
	hasTests: boolean,
): Pick<SplineTerm, "curve" | "nonlinearity"> {
	const { name, knots, basis } = spline;
	const places = placesOfTerms(design, fit).get(name);
	if (places?.length !== basis.length) return {};
	const [first, last] = [knots[0]!, knots.at(-1)!];

	const reference = knots[(knots.length - 1) >> 1]!;
	const steps = Array.from({ length: CURVE_STEPS }, (_, k) => first + ((last - first) * k) / CURVE_STEPS);
	const quantile = studentQuantile(0.975, residualDegrees(fit, places));
	const finite = (value: number) => (Number.isFinite(value) ? value : null);
	const points = [...new Set([...steps, ...knots])]
		.sort((one, other) => one - other)
		.map((value) => {
			const contrast = Float64Array.from(basis, ({ at }) => at(value) - at(reference));
			const { estimates, covariance } = combine(fit, places, contrast);
			const [estimate, reach] = [estimates[0]!, quantile * Math.sqrt(covariance[0]!)];
			return {
				value,
				estimate: finite(estimate),
				lower: finite(estimate - reach),
				upper: finite(estimate + reach),
			};
		});

	const bends = listBends(spline).flat();
	const nonlinearity = hasTests && bends.length > 0 && contrastTest(fit, places, Float64Array.from(bends));
	return { curve: { reference, points }, ...(nonlinearity && { nonlinearity }) };
}

/** Returns a contrast of the basis for each interior knot. A natural spline is a straight line exactly if all are 0. */
export function listBends({ knots, basis }: Spline): number[][] {
	const [first, last] = [knots[0]!, knots.at(-1)!];
	return knots
		.slice(1, -1)
		.map((knot) => basis.map(({ at }) => at(knot) - (at(last) * (knot - first)) / (last - first)));
}
