/** Efron's bootstrap, from a fixed seed: the same trials give the same report. */
import { seededRandomForTests } from "../../data/testnetPartition.ts";

const RESAMPLES = 500;

/** Computes a statistic on each of many resamples, drawn from `sample` with replacement. */
export function bootstrap<Item, Value>(
	sample: readonly Item[],
	statistic: (resample: Item[]) => Value,
): Value[] {
	const random = seededRandomForTests(1);
	const draw = () => sample[Math.floor(random() * sample.length)]!;
	return Array.from({ length: RESAMPLES }, () => statistic(sample.map(draw)));
}

/** Returns the central 95 % interval of the values. */
export function percentileInterval(values: readonly number[]): readonly [low: number, high: number] {
	const sorted = Float64Array.from(values).sort();
	const outside = Math.floor(0.025 * sorted.length);
	return [sorted[outside]!, sorted.at(-1 - outside)!];
}
