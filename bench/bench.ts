/** The interface between a benchmark and the runner, and shared statistics helpers. */

/** A value of an option: numbers may be given as a list, `--participants 5,12`. */
export type OptionValue = readonly number[] | string;

export interface BenchOption {
	readonly description: string;
	readonly default: OptionValue;
	/** The allowed values of a text option. Any other value is rejected. */
	readonly choices?: readonly string[];
}

export type Cell = number | string;

/** A table of measurements. Column names include the units. */
export interface Table {
	readonly title: string;
	readonly rows: readonly Readonly<Record<string, Cell>>[];
}

export interface Bench<Options extends Readonly<Record<string, OptionValue>>> {
	readonly name: string;
	readonly summary: string;
	readonly options: { readonly [K in keyof Options]: BenchOption & { readonly default: Options[K] } };
	/** Packages whose versions affect the measurements. */
	readonly libraries: readonly string[];
	/** Notes on what was measured and how, printed with the tables. */
	readonly notes: readonly string[];
	run(options: Options): Promise<readonly Table[]>;
}

/** Returns the result of `work` and its CPU time in seconds, which excludes other load on the machine. */
export function cpuSeconds<Result>(work: () => Result): readonly [Result, number] {
	const before = process.cpuUsage();
	const result = work();
	const { user, system } = process.cpuUsage(before);
	return [result, (user + system) / 1e6];
}

/** Returns the CPU time in milliseconds of work whose result is not needed. */
export function cpuMsOf(work: () => unknown): number {
	return cpuSeconds(work)[1] * 1000;
}

/** Median of the values; NaN for none. */
export function median(values: readonly number[]): number {
	return quantile(values, 0.5);
}

/** Returns a quantile by the nearest-rank method, or NaN if there are no values. */
export function quantile(values: readonly number[], fraction: number): number {
	const sorted = values.toSorted((a, b) => a - b);
	return sorted[Math.max(0, Math.ceil(fraction * sorted.length) - 1)] ?? Number.NaN;
}
