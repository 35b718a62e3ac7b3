/** The parts that all results of an answer share. */

/** `null` means that the data cannot support the value. */
export interface Estimate {
	readonly estimate: number | null;
	readonly lower: number | null;
	readonly upper: number | null;
}

export interface HypothesisTest {
	/** Such as "Welch's t-test" or "log-rank". It is certified; see testNames.ts. */
	readonly name: string;
	readonly statistic: number;
	readonly degreesOfFreedom: readonly number[];
	readonly pValue: number;
}
