/**
 * Global sensitivity analysis: how strongly, and in which direction, each parameter affects a job's score.
 */
import { AlthingError } from "#crypto/error.ts";
import { overSeeds } from "../../learning/measures/seeds.ts";
import { meanOf } from "../../statistics/sumOf.ts";
import { haltonPoints } from "./halton.ts";
import { minPoints } from "./polynomialChaos.ts";
import type { Parameter } from "./setting.ts";
import { type Share, sobolIndices } from "./sobol.ts";
import { settingAt, valueAt, variedParameters } from "./space.ts";
import { FIRST_SEED, type Sweep, scoreOf } from "./sweep.ts";

interface Influence {
	readonly parameter: Parameter;
	readonly firstOrder: Share;
	readonly total: Share;
	/**
	 * The mean score of the trials near each value, regardless of the other parameters. Sorted by ascending
	 * value.
	 */
	readonly mainEffect: readonly { readonly value: number; readonly score: number }[];
}

export interface Sensitivity {
	readonly trials: number;
	/** The mean and standard deviation of the score over all trials. */
	readonly mean: number;
	readonly standardDeviation: number;
	/** Sorted by total index, descending. */
	readonly parameters: readonly Influence[];
	/** The share due to the random split, sampling, noise and fitting error. */
	readonly unexplained: Share;
}

const BINS_OF_RANGE = 5;

/**
 * @param samples the number of trials, each with a different setting and seed
 * @throws AlthingError `analysis.bad_sweep` if nothing varies, there are too few samples, or nodes would
 *   refuse a setting
 */
export async function sensitivityOf(sweep: Sweep, samples: number): Promise<Sensitivity> {
	const { space } = sweep;
	const varied = variedParameters(space);
	if (varied.length === 0)
		throw new AlthingError("analysis.bad_sweep", "No parameter varies. Give one a range, such as 0.5..8.");
	const levels = varied
		.map((one) => space[one]!)
		.map((domain) => ("from" in domain ? Number.POSITIVE_INFINITY : domain.length));
	if (samples < minPoints(levels))
		throw new AlthingError(
			"analysis.bad_sweep",
			`These parameters need at least ${minPoints(levels)} samples.`,
		);
	const points = haltonPoints(samples, varied.length, 0);
	const requests = points.map((point, i) => ({
		setting: settingAt(space, point),
		seed: FIRST_SEED.sensitivity + i,
	}));
	const scores = (await sweep.run("samples", requests)).map((result) => scoreOf(result, sweep.score));
	const { factors, unexplained } = sobolIndices(levels, points, scores);
	const { mean, standardDeviation } = overSeeds(scores);
	const parameters = varied.map((parameter, factor) => {
		const domain = space[parameter]!;
		const bins = "from" in domain ? BINS_OF_RANGE : domain.length;
		const byValue = Map.groupBy(scores, (_, i) =>
			valueAt(parameter, domain, (Math.floor(bins * points[i]![factor]!) + 0.5) / bins),
		);
		const mainEffect = [...byValue].map(([value, near]) => ({ value, score: meanOf(near) }));
		return { parameter, ...factors[factor]!, mainEffect: mainEffect.sort((a, b) => a.value - b.value) };
	});
	return {
		trials: scores.length,
		mean,
		standardDeviation,
		parameters: parameters.sort((a, b) => b.total.estimate - a.total.estimate),
		unexplained,
	};
}
