/** Reads the crude effects and the subgroups' effects from the further models' fits. It takes no sums. */
import { identity } from "#src/statistics/matrices.ts";
import type { Coefficient, Fit } from "../contract/answer.ts";
import type { Cause } from "../contract/finding.ts";
import { nameLevel } from "../formula/levelNames.ts";
import type { Design, DesignTerm } from "../formula/types.ts";
import { waldTable } from "../regression/wald.ts";
import { matchDesign } from "../terms/describeTerms.ts";
import { combine, contrastTest, placesOfTerms } from "../terms/jointTests.ts";
import type { FurtherModel, SubgroupModel } from "./models.ts";
import type { CrudeFit, FurtherFit, LevelCount, Subgrouping } from "./result.ts";

export type Attempt = Fit | { readonly refused: Cause };

export function readCrude({ term, design }: FurtherModel<unknown>, fit: Attempt, main: Fit): CrudeFit {
	if ("refused" in fit) return { term, refused: fit.refused, coefficients: [] };
	const places = placesOfTerms(design, fit).get(term) ?? [];
	const test = contrastTest(fit, places, identity(places.length));
	const coefficients = places.map((place) => fit.coefficients[place]!);
	return { term, coefficients, ...(test && { test }), ...listNewWarnings(fit, main) };
}

export function readSubgroups(
	model: SubgroupModel<unknown>,
	fit: Attempt,
	counts: readonly LevelCount[],
	main: Fit,
): Subgrouping {
	const { term, column } = model.levels;
	const named = { term, ...(column !== undefined && { column }) };
	if ("refused" in fit) return { ...named, refused: fit.refused, levels: [] };

	const design = matchDesign(model.design, fit)!;
	const places = placesOfTerms(design, fit).get(model.interaction)!;
	const interaction = contrastTest(fit, places, identity(places.length));
	return {
		...named,
		levels: counts.map((one) => ({
			...one,
			coefficients: estimateWithin(one.level, model, design, fit),
		})),
		...(interaction && { interaction }),
		...listNewWarnings(fit, main),
	};
}

/**
 * Each coefficient of the effect, plus that of its interaction with the level. The reference level has no such interaction.
 * @param design the fit's, without empty levels
 */
function estimateWithin(
	level: string,
	model: SubgroupModel<unknown>,
	design: Design,
	fit: Fit,
): Coefficient[] {
	const places = placesOfTerms(design, fit);
	const listColumns = (label: string) =>
		design.terms
			.filter((one) => one.label === label)
			.map((term, k) => ({ term, place: places.get(label)![k]! }));
	const findLevel = ({ levels }: DesignTerm, label: string) => {
		const own = levels.find(({ factor }) => design.factors[factor]!.name === label);
		const factor = own && design.factors[own.factor]!;
		// A term that is not a factor has one column. For a yes-no column, that is the indicator of this level.
		return factor ? nameLevel(factor.column, factor.levels[own.level]!) : "yes";
	};

	return listColumns(model.effect).map(({ term, place }) => {
		const product = listColumns(model.interaction).find(
			(one) =>
				findLevel(one.term, model.term) === level &&
				findLevel(one.term, model.effect) === findLevel(term, model.effect),
		);
		const added = product ? [place, product.place] : [place];
		const { estimates, covariance } = combine(fit, added, new Float64Array(added.length).fill(1));
		const options = { degreesOfFreedom: fit.degreesOfFreedom, hasRatio: fit.ratio !== undefined };
		return waldTable([term.name], estimates, covariance, options).coefficients[0]!;
	});
}

function listNewWarnings(fit: Fit, main: Fit): Pick<FurtherFit, "warnings"> {
	const warnings = fit.warnings.filter(({ code }) => !main.warnings.some((one) => one.code === code));
	return warnings.length === 0 ? {} : { warnings };
}
