/** An answer lists organizations by their peer ids, which look random. People see them by name. */

import type { Coefficient, Fit } from "../contract/answer.ts";
import { SITE } from "../formula/columns.ts";
import type { Context } from "./context.ts";

const NAMES = new Intl.Collator("en", { numeric: true });
export const SITE_LEVEL = /(?<=(?:^|:)site\(\))[^:]+/;

export function sortByName<One>(
	all: readonly One[],
	peerOf: (one: One, at: number) => string,
	{ nameOf }: Context,
): One[] {
	return [...all.entries()]
		.sort(([i, a], [j, b]) => NAMES.compare(nameOf(peerOf(a, i)), nameOf(peerOf(b, j))))
		.map(([, one]) => one);
}

export function sortBySite<One extends { site: string }>(all: readonly One[], context: Context): One[] {
	return sortByName(all, ({ site }) => site, context);
}

/** Only the groups of `site()` are organizations, so others keep their order. */
export function sortGroups<One extends { group: string }>(
	all: readonly One[],
	by: string | undefined,
	context: Context,
): readonly One[] {
	return by === SITE ? sortByName(all, ({ group }) => group, context) : all;
}

/** The coefficients of one term of the formula differ only in their sites, and exchange places. */
export function sortSiteCoefficients<Result extends Fit>(fit: Result, context: Context): Result {
	const { coefficients, covariance } = fit;
	const termOf = ({ term }: Coefficient) => term.replace(SITE_LEVEL, "");
	const ofSites = coefficients.filter(({ term }) => SITE_LEVEL.test(term));
	const ofTerm = Map.groupBy(
		sortByName(ofSites, ({ term }) => SITE_LEVEL.exec(term)![0], context),
		termOf,
	);
	const order = coefficients.map((one) => coefficients.indexOf(ofTerm.get(termOf(one))?.shift() ?? one));
	return {
		...fit,
		coefficients: order.map((j) => coefficients[j]!),
		covariance: order.map((j) => order.map((k) => covariance[j]![k]!)),
	};
}
