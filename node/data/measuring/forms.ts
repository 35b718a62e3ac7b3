/**
 * The forms of a column's cells. A record counts toward at most one of them. The histogram has so few cells that it tells a
 * column's kind in a table that is too small to show its bounds.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { NoisyCells } from "./ranges.ts";

/**
 * The cells of the histogram. A `flag` is 0 or 1, and `whole` any other integer. A `moment` is a date with a time after the
 * first hour, and an `annotated` date is followed by other text. A `serial` is a text that is spelled like an identifier.
 */
export const FORMS = ["flag", "whole", "fraction", "day", "moment", "annotated", "text", "serial"] as const;
export type Form = (typeof FORMS)[number];

export const NUMBER_FORMS: readonly Form[] = ["flag", "whole", "fraction"];
export const DATE_FORMS: readonly Form[] = ["day", "moment", "annotated"];
export const TEXT_FORMS: readonly Form[] = ["text", "serial"];

/** Noise alone lifts a count above this many standard deviations once in 4,000 times. */
const CLEAR_SIGMAS = 3.5;
/** A column of 0 and 1 may show this many standard deviations of other numbers. */
const OTHERS_OF_FLAG = 2;
const DOUBTFUL_OTHERS = 0.75;

/** Returns the noisy number of records that have one of these forms, or 0 if noise alone could explain it. */
export function recordsIn({ counts, sigma }: NoisyCells, forms: readonly Form[]): number {
	const own = forms.map((form) => counts[FORMS.indexOf(form)]!);
	const clear = own.filter((count) => count > CLEAR_SIGMAS * sigma);
	const total = sumOf(own);
	return total > CLEAR_SIGMAS * sigma * Math.sqrt(own.length) ? Math.max(total, sumOf(clear)) : sumOf(clear);
}

/** Whether a column shows text, but neither numbers nor dates. */
export function holdsOnlyText(forms: NoisyCells): boolean {
	return (
		recordsIn(forms, TEXT_FORMS) > 0 && recordsIn(forms, NUMBER_FORMS) + recordsIn(forms, DATE_FORMS) === 0
	);
}

/** Whether a column shows 0 and 1, and nothing else. */
export function holdsOnlyFlags(forms: NoisyCells): boolean {
	const [, whole, fraction] = forms.counts;
	const hasOthers = Math.max(whole!, fraction!) > OTHERS_OF_FLAG * forms.sigma;
	const rest = recordsIn(forms, DATE_FORMS) + recordsIn(forms, TEXT_FORMS);
	return recordsIn(forms, ["flag"]) > 0 && !hasOthers && rest === 0;
}

/** Whether the noise could hide many other numbers in a column that shows only 0 and 1. */
export function mayHoldOtherNumbers({ counts: [, whole, fraction], sigma }: NoisyCells): boolean {
	return Math.max(whole!, fraction!) > DOUBTFUL_OTHERS * sigma;
}

/** Whether a column shows integers beyond 0 and 1, and at most a tenth as many fractions. */
export function holdsWholeNumbers(forms: NoisyCells): boolean {
	return recordsIn(forms, ["whole"]) > 10 * recordsIn(forms, ["fraction"]);
}
