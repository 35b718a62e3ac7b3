/** What has been released about a column. Everything here is noisy, so whatever is derived from it is post-processing. */
import { valuesAmong } from "../describing/distinctValues.ts";
import { counterpartOf } from "../describing/publicWords.ts";
import { FIRST_DATE_CELL } from "./columnTally.ts";
import type { Bulk, NoisyCells } from "./ranges.ts";

/** The noisy histogram in which each cell of a column counts toward one range, or as text. */
export interface Survey {
	readonly ranges: NoisyCells;
	readonly texts: number;
	readonly textSigma: number;
}

/** Values with their noisy counts, in descending order of those. */
export type Counted = readonly (readonly [value: string, count: number])[];

export interface NoisyCount {
	readonly count: number;
	readonly sigma: number;
}

/** A part is undefined if it was not released. */
export interface Measured {
	/** The histogram of forms.ts. */
	readonly forms: NoisyCells | undefined;
	readonly survey: Survey | undefined;
	readonly values: Counted;
	readonly valueSigma: number;
	/** The frequent numbers of a feature. Only an exact reading counts them. */
	readonly numberValues?: Counted;
	/** See `ColumnTally.consecutivePairs` and `ColumnTally.repeats`. */
	readonly pairs: NoisyCount | undefined;
	readonly repeats: NoisyCount | undefined;
}

export function numberCells({ ranges: { counts, sigma } }: Survey): NoisyCells {
	return { counts: counts.slice(0, FIRST_DATE_CELL), sigma };
}

export function dateCells({ ranges: { counts, sigma } }: Survey): NoisyCells {
	return { counts: counts.slice(FIRST_DATE_CELL), sigma };
}

export function reaches({ span: [least, largest] }: Bulk, magnitude: number): boolean {
	return Math.max(-least, largest) >= magnitude;
}

/** Returns the categories among selected values. A single word of a public pair brings the other. */
export function categoriesAmong(counted: Counted): string[] {
	const values = valuesAmong(counted.map(([value]) => value));
	const counterpart = values.length === 1 ? counterpartOf(values[0]!) : undefined;
	return counterpart === undefined ? values : [...values, counterpart];
}

export function total(counted: Counted): number {
	return counted.reduce((sum, [, count]) => sum + count, 0);
}
