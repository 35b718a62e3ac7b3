/** Lists the totals of a model's variables that its estimates may give away, so that the gate can compare them. It takes no sums. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { Expression, TermTotal } from "../contract/modelTerms.ts";
import { parseFormula } from "../formula/parse.ts";
import { namesIn } from "../formula/syntax.ts";
import type { Bounds } from "../formula/types.ts";
import type { Guarded } from "./guards.ts";
import { readLine } from "./lines.ts";
import type { Moments } from "./moments.ts";

/** Does not count interactions and the bases of curves, whose totals would often be close by chance. */
export function listTermTotals({ design, terms: moments, response, records }: Guarded): TermTotal[] {
	const terms = design.terms.map((term, at) => ({ ...term, ...moments[at]! }));
	const mainEffects = terms.filter(({ label }) => label !== "" && !label.includes(":"));
	const ofTerms = [...Map.groupBy(mainEffects, ({ label }) => label).values()].flatMap((own) => {
		const first = own[0]!;
		if (!first.isIndicator)
			return own.length === 1
				? unscale(totalNumber(first.columns, first, records), first.expression, records)
				: [];
		const factor = design.factors[first.levels[0]?.factor ?? -1];
		const names = [...own.map(({ levels }) => levels[0]?.level), 0].map(
			(level) => factor && `${factor.name}=${factor.levels[level!]}`,
		);
		return countLevels(first.columns, own, records, names);
	});
	for (const { label, columns, isIndicator } of terms)
		if (isIndicator && label.includes(":")) ofTerms.push({ columns, total: 1, isCrossed: true });
	if (response.spread === 0) return ofTerms;

	const columns = listOutcomeColumns(design.formula);
	if (design.response.levels) return [...ofTerms, ...countLevels(columns, [response], records)];
	return [...ofTerms, totalNumber(columns, { ...design.response, ...response }, records)];
}

export function listOutcomeColumns(formula: string): string[] {
	return namesIn(parseFormula(formula).response).map(({ name }) => name);
}

/** Returns the count of an outcome's event, or the sum of a numeric outcome, among those of {@link listTermTotals}. */
export function findOutcomeTotal(totals: readonly TermTotal[], formula: string): TermTotal | undefined {
	const outcome = String(listOutcomeColumns(formula));
	// A term can read the same columns, but its levels have names.
	const own = totals.filter(({ columns, level }) => level === undefined && String(columns) === outcome);
	return own.find(({ reach }) => reach === undefined) ?? own.at(-1);
}

/** A number that one record changes by at most 1 may be the code of two levels. */
export function mayCountLevel({ reach = 1 }: TermTotal): boolean {
	return reach <= 1;
}

export function listTermMeans({ terms }: Guarded): number[] {
	return terms.map(({ mean }) => mean);
}

/** Undoes a change of unit or origin, so that `pmin(age, 90) / 10` is compared with `age`. */
function unscale(own: TermTotal, expression: Expression, records: number): TermTotal {
	const { slope, shift } = readLine(expression);
	if (slope === 0) return own;
	return { ...own, total: (own.total - shift * records) / slope, reach: own.reach! / Math.abs(slope) };
}

/** The reference level has the remaining records. */
function countLevels(
	columns: readonly string[],
	levels: readonly Moments[],
	records: number,
	names: readonly (string | undefined)[] = [],
): TermTotal[] {
	const counts = levels.map(({ mean }) => Math.round(mean * records));
	return [...counts, records - sumOf(counts)].flatMap((total, at) =>
		total > 0 ? { columns, level: names[at], total } : [],
	);
}

export function totalNumber(
	columns: readonly string[],
	{ mean, spread, bounds: [low, high] }: Moments & { readonly bounds: Bounds },
	records: number,
): TermTotal {
	return { columns, total: mean * records, reach: Math.min(high - low, spread * Math.sqrt(records)) };
}
