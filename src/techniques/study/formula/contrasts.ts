/** Turns terms into the columns of R's `model.matrix`, with treatment contrasts. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { Model } from "./model.ts";
import type { BasisFunction } from "./splineBasis.ts";
import { MAX_PARAMETERS } from "./terms.ts";

/** A variable's value, the indicator of one of its levels, or one function of its basis. */
export interface Part {
	readonly variable: number;
	readonly level?: number;
	readonly basis?: BasisFunction;
}

/**
 * Returns each column as the parts whose product it is. The intercept has none.
 * @throws AlthingError `job.invalid` if there are more than {@link MAX_PARAMETERS} columns
 */
export function productsOf(model: Model): Part[][] {
	const intercept: Part[][] = model.hasIntercept && model.time === undefined ? [[]] : [];
	const choices = choicesOf(model);
	const sizes = choices.map((term) => term.reduce((size, parts) => size * parts.length, 1));
	const count = sizes.reduce((sum, size) => sum + size, intercept.length);
	if (count > MAX_PARAMETERS)
		throw refuseJob(
			`The formula has more than ${MAX_PARAMETERS} coefficients. Remove terms or interactions, or merge levels.`,
		);
	return [...intercept, ...choices.flatMap(combinations)];
}

/** Returns every way to pick one item of each list. The first list's item changes fastest. */
export function combinations<Item>(lists: readonly (readonly Item[])[]): Item[][] {
	let picks: Item[][] = [[]];
	for (const list of lists) picks = list.flatMap((item) => picks.map((pick) => [...pick, item]));
	return picks;
}

/**
 * Returns the parts that each variable of each term contributes. A factor leaves out its reference level if an earlier
 * term contains the rest of its term. Without an intercept, the first factor keeps all its levels.
 */
function choicesOf({ variables, terms, hasIntercept }: Model): Part[][][] {
	const sets = terms.map((term) => new Set(term));
	let spansIntercept = hasIntercept;
	return terms.map((term, rank) => {
		const lacking = sets.slice(0, rank).map((earlier) => term.filter((variable) => !earlier.has(variable)));
		return term.map((variable) => {
			const factor = variables[variable]!;
			if (!("levels" in factor)) return factor.bases?.map((basis) => ({ variable, basis })) ?? [{ variable }];
			const hasMargin =
				term.length === 1 || lacking.some((absent) => absent.every((one) => one === variable));
			const first = hasMargin && spansIntercept ? 1 : 0;
			spansIntercept = true;
			return factor.levels.map((_, level) => ({ variable, level })).slice(first);
		});
	});
}
