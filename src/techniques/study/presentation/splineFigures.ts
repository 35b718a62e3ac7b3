/** The curve of each spline term of a fit. */
import type { Figure } from "#src/charts/figure.ts";
import { splinePlot } from "#src/charts/splinePlot.ts";
import { capitalized } from "#src/jobs/results/presentation.ts";
import type { Fit } from "../contract/answer.ts";
import { type Context, labelOf, withUnit } from "./context.ts";
import { effectName } from "./fitSection.ts";
import { pStatement } from "./numbers.ts";
import { isDate, valueText } from "./termSection.ts";

export function splineFigures(fit: Fit, context: Context): Figure[] {
	const { ratio, terms = [], splines = [] } = fit;
	const effect = ratio === undefined ? "Difference" : effectName(fit);
	return splines.flatMap((spline) => {
		const { term, variable, knots, boundaryKnots, nonlinearity, curve } = spline;
		if (curve === undefined || curve.points.some(({ estimate }) => estimate === null)) return [];

		const overall = terms.find((one) => one.term === term)?.test;
		const tests = Object.entries({ overall, nonlinearity }).flatMap(([name, test]) =>
			test ? [`${name} ${pStatement(test.pValue)}`] : [],
		);
		const svg = splinePlot({
			variable: withUnit(variable, context),
			isDate: isDate(spline, context),
			effect: ratio === undefined ? effect : `${effect} (log scale)`,
			isRatio: ratio !== undefined,
			points: curve.points,
			knots: [...knots, ...boundaryKnots],
			note: capitalized(tests.join("; ")),
		});

		const name = labelOf(variable, context);
		const hasBand = curve.points.every(({ lower }) => lower !== null);
		const hasInteraction = terms.some((one) => one.term !== term && one.term.includes(term));
		const caption = [
			`The curve compares each value of ${name} with ${valueText(curve.reference, spline, context)}. Dots mark the knots.`,
			hasBand ? "The band is a pointwise 95% interval." : "It has no interval, and may be far off.",
			...(hasInteraction ? ["The terms that it interacts with are 0 or at their reference level."] : []),
		];
		return [{ title: `${effect} by ${name}`, caption: caption.join(" "), svg }];
	});
}

/** Whether a coefficient is that of one function of a spline's basis, which a forest plot leaves out. */
export function isOfSpline(coefficient: string, { splines = [] }: Pick<Fit, "splines">): boolean {
	return splines.some(({ term }) => coefficient.includes(term));
}
