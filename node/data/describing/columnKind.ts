/**
 * The rule by which every command infers whether a column holds numbers, dates or text. `althing train` gives it noisy
 * counts, because it publishes the schema. The other commands give it exact ones.
 */

/** The number of a column's cells of each form. Missing cells do not count. */
export interface CellForms {
	readonly numbers: number;
	readonly dates: number;
	/** Results beyond a limit, such as `> 89`. */
	readonly limits: number;
	/** All other texts. */
	readonly texts: number;
	/** Whether the numbers look continuous. Among a few integers, `5+` is a category and no limit. */
	readonly isMeasured: boolean;
}

/** The share of other texts, such as totals or `unknown`, that a column of numbers or dates may have. */
export const STRAY_SHARES = {
	ofQuantities: 0.1,
	/** Among numbers that may be codes, such as diagnoses, more texts are codes too. */
	ofCodes: 0.01,
	ofFewIntegers: 0,
	/** A private histogram does not list numbers, so as text the column would lose them all. */
	ofUnlisted: 0.5,
} as const;

export function inferKind(
	{ numbers, dates, limits, texts, isMeasured }: CellForms,
	strayShare: number,
): "number" | "date" | "text" {
	const kind = numbers < dates ? "date" : "number";
	const values = Math.max(numbers, dates);
	const strays = kind === "number" && isMeasured ? texts : texts + limits;
	return values > 0 && strays <= strayShare * (values + limits + texts) ? kind : "text";
}
