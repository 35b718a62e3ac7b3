/** The Pareto frontier of epsilon and score, and its knee. */

import { meanOf } from "../../statistics/sumOf.ts";
import { bootstrap } from "./bootstrap.ts";
import { type Curve, curveOf } from "./curve.ts";
import { writtenSetting } from "./setting.ts";
import { type Effort, type Estimate, freshEstimates, type Sweep } from "./sweep.ts";

export type Point = readonly [epsilon: number, score: number];

export interface Pareto extends Curve {
	/** The epsilons of the winners that no smaller epsilon matches. */
	readonly frontier: readonly number[];
	/** `support` is the fraction of bootstrap resamples of the seeds that put the knee at the same epsilon. */
	readonly knee: { readonly epsilon: number; readonly support: number } | undefined;
	/** The job's own hyperparameters at the same epsilons, on the same fresh seeds. */
	readonly asWritten: readonly Estimate[];
}

/** A curve that stays closer than this to its chord, relative to its rise, has no knee. */
const MIN_BEND = 0.05;

/** @throws AlthingError as {@link curveOf} */
export async function paretoOf(sweep: Sweep, effort: Effort): Promise<Pareto> {
	const curve = await curveOf(sweep, effort);
	const written = curve.best.map(({ setting: { epsilon } }) => ({ ...writtenSetting(sweep.job), epsilon }));
	const asWritten = await freshEstimates(
		sweep,
		"the job as written",
		written,
		effort.seeds,
		curve.withoutPrivacy.setting,
	);
	const frontierOn = (seeds: readonly number[]) =>
		frontierOf(
			curve.best.map(({ setting, scores }) => [setting.epsilon!, meanOf(seeds.map((i) => scores[i]!))]),
		);
	const seeds = [...Array(effort.seeds).keys()];
	const frontier = frontierOn(seeds);
	const epsilon = kneeOf(frontier);
	const support = meanOf(bootstrap(seeds, (resample) => Number(kneeOf(frontierOn(resample)) === epsilon)));
	return {
		frontier: frontier.map(([level]) => level),
		knee: epsilon === undefined ? undefined : { epsilon, support },
		...curve,
		asWritten,
	};
}

/** Returns the points that no other point dominates in both epsilon and score, by ascending epsilon. */
export function frontierOf(points: readonly Point[]): Point[] {
	const frontier: Point[] = [];
	for (const point of points.toSorted((a, b) => a[0] - b[0] || b[1] - a[1]))
		if (frontier.length === 0 || point[1] > frontier.at(-1)![1]) frontier.push(point);
	return frontier;
}

/**
 * The epsilon whose point lies highest above the frontier's chord, over log epsilon (after Satopää et al. 2011,
 * "Kneedle"). Beyond it, doubling epsilon buys less than on average. Undefined where the frontier does not bend.
 */
export function kneeOf(frontier: readonly Point[]): number | undefined {
	if (frontier.length < 3) return undefined;
	const [[least, worst], [largest, best]] = [frontier[0]!, frontier.at(-1)!];
	const heights = frontier.map(
		([epsilon, score]) =>
			(score - worst) / (best - worst) - Math.log(epsilon / least) / Math.log(largest / least),
	);
	const highest = Math.max(...heights);
	return highest < MIN_BEND ? undefined : frontier[heights.indexOf(highest)]![0];
}
