/** A record in a rare level moves that variable's coefficients by more than a typical record does, so they need wider steps. */
import type { Fit } from "../contract/answer.ts";
import type { TermTotal } from "../contract/modelTerms.ts";
import { mayCountLevel } from "../regression/termTotals.ts";

/** Fewer would let the rounding change an estimate by over a third of its standard error. */
const MIN_UNITS = 10;
/** A level with a larger share of the records is not rare. */
const RARE_SHARE = 0.25;

/**
 * Returns, for each coefficient, about how many units decide it.
 * @param fit as it was certified
 * @param units those of the whole fit
 */
export function countTermUnits({ coefficients, termTotals = [], records }: Fit, units: number): number[] {
	const shares = coefficients.map(({ term }) => {
		const own = termTotals.filter(({ columns }) => columns.some((column) => term.includes(column)));
		return Math.min(1, ...own.map((total) => findShare(total, records)));
	});
	return coefficients.map(({ term }, at) => {
		// An intercept or a threshold describes the reference levels, any of which may be the rare one.
		const share = /Intercept|\|/.test(term) ? Math.min(...shares) : shares[at]!;
		if (share > RARE_SHARE) return units;
		// A reader can work out the steps, so they give the level's size only within a factor of two.
		let grade = 1;
		while (2 * grade * share <= 1) grade *= 2;
		return Math.max(units / grade, Math.min(units, MIN_UNITS));
	});
}

function findShare(own: TermTotal, records: number): number {
	if (own.reach === undefined) return own.total / records;
	const upper = Math.abs(own.total / records) % 1;
	return mayCountLevel(own) && upper > 0 ? Math.min(upper, 1 - upper) : 1;
}
