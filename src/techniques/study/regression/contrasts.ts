/** Wald intervals for a quantity in several groups, and for its differences and ratios by the delta method. */
import { clamp } from "#src/statistics/clamp.ts";
import { studentQuantile, studentTail } from "#src/statistics/distributions.ts";
import { exp, log } from "#src/statistics/elementary.ts";
import type { GroupComparison, GroupContrast } from "../contract/contrasts.ts";
import { finite } from "./wald.ts";

/** An estimate that the data cannot support is NaN. */
export interface Measured {
	readonly group: string;
	readonly value: number;
	readonly variance: number;
	/** With the first group's value. The default is 0. */
	readonly covariance?: number;
}

interface Options {
	readonly time?: number | undefined;
	/** The groups' own intervals are cut off at these ends. */
	readonly range?: readonly [number, number];
	readonly hasRatios: boolean;
	/** Uses Student's t instead of the normal distribution. */
	readonly degreesOfFreedom?: number | undefined;
}

/** A contrast whose variance is a smaller share of its two parts' is rounding error. */
const MIN_VARIANCE = 1e-12;

/** Compares each group with the first. A ratio's interval is symmetric on the logarithmic scale. */
export function compareGroups(groups: readonly Measured[], options: Options): GroupComparison {
	const { time, hasRatios, range: [least, largest] = [-Infinity, Infinity] } = options;
	const { degreesOfFreedom = Infinity } = options;
	const quantile = studentQuantile(0.975, degreesOfFreedom);
	const describe = (group: string, value: number, variance: number, toScale: (value: number) => number) => {
		const error = variance > 0 && Number.isFinite(value) ? Math.sqrt(variance) : Number.NaN;
		return {
			group,
			...(time !== undefined && { time }),
			estimate: Number.isFinite(value) ? finite(toScale(value)) : null,
			lower: finite(toScale(value - quantile * error)),
			upper: finite(toScale(value + quantile * error)),
			standardError: finite(error),
		};
	};

	const first = groups[0]!;
	const contrast = (other: Measured, measure: GroupContrast["measure"]): GroupContrast => {
		const isRatio = measure === "ratio";
		const [own, base] = isRatio ? [1 / other.value, 1 / first.value] : [1, 1];
		const value = isRatio ? log(other.value / first.value) : other.value - first.value;
		const parts = own * own * other.variance + base * base * first.variance;
		const variance = parts - 2 * own * base * (other.covariance ?? 0);
		const scale = isRatio ? exp : (difference: number) => difference;
		const described = describe(other.group, value, variance > MIN_VARIANCE * parts ? variance : 0, scale);
		const { standardError } = described;
		const pValue = standardError && 2 * studentTail(Math.abs(value) / standardError, degreesOfFreedom);
		return { measure, reference: first.group, ...described, pValue };
	};
	const measures = hasRatios ? (["difference", "ratio"] as const) : (["difference"] as const);
	return {
		estimates: groups.map(({ group, value, variance }) =>
			describe(group, value, variance, (end) => clamp(end, least, largest)),
		),
		contrasts: groups.slice(1).flatMap((other) => measures.map((measure) => contrast(other, measure))),
	};
}
