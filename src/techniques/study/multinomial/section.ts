/** The section and the methods sentence of a multinomial logistic model. */
import type { CategoricalFit } from "../categorical/result.ts";
import { labelLevels } from "../categorical/section.ts";
import type { Context, KindPresentation } from "../contract/presentation.ts";
import { describeFit } from "../glm/section.ts";
import { coefficientTable, fitSection, fitText } from "../presentation/fitSection.ts";
import { sortSiteCoefficients } from "../presentation/siteOrder.ts";
import { type MultinomialFit, type MultinomialSpec, selectLevel } from "./multinomial.ts";

export const multinomialPresentation: KindPresentation<MultinomialSpec, MultinomialFit> = {
	title: () => "Multinomial logistic regression",
	plainName: () => "multinomial regression",
	section(fit, context) {
		const equations = listEquations(fit, context);
		const section = fitSection(equations[0]!.fit, context, {
			outcomeClause: `, where "${labelLevels(fit, context)[0]}" is the reference level`,
			measures: describeFit(fit),
			notes: [
				"Each odds ratio compares the odds of one level against the reference level, and is also called a relative risk ratio. A joint test covers a term's coefficients at all levels.",
			],
		});
		const tables = equations.map(({ fit: own, comparison }) => {
			const table = coefficientTable(own, context);
			return { ...table, title: `${table.title}: ${comparison}` };
		});
		return { ...section, tables };
	},
	method: (fit, context) =>
		`fitted the multinomial logistic regression ${fit.formula} against the reference level "${labelLevels(fit, context)[0]}"${fitText(fit, context)}`,
	sortSites: sortSiteCoefficients,
};

interface Equation {
	readonly level: string;
	/** Such as `severe versus mild`. */
	readonly comparison: string;
	/** As the tables and figures of regressions take it. */
	readonly fit: CategoricalFit;
}

/** Returns one for each level after the reference. They leave out the tests that cover all levels. */
export function listEquations(fit: MultinomialFit, context: Context): Equation[] {
	const [reference, ...labels] = labelLevels(fit, context);
	const terms = (fit.terms ?? []).map(({ term }) => ({ term }));
	return fit.levels.slice(1).map((level, index) => {
		const splines = (fit.splines ?? []).map(({ byLevel, nonlinearity: _, ...knots }) => ({
			...knots,
			...byLevel[index],
		}));
		const comparison = `${labels[index]} versus ${reference}`;
		return { level, comparison, fit: { ...selectLevel(fit, index), terms, splines } };
	});
}
