/**
 * Tunes for a target: the best score at a given epsilon, or the smallest epsilon that reaches a given score.
 */
import { AlthingError } from "#crypto/error.ts";
import type { OverSeeds } from "../../learning/measures/seeds.ts";
import { race } from "./race.ts";
import { type Setting, writtenSetting } from "./setting.ts";
import { candidatesOf, neighbourhood, valueAt } from "./space.ts";
import {
	differenceOf,
	type Effort,
	type Estimate,
	estimateOf,
	FIRST_SEED,
	freshEstimates,
	onSeeds,
	type Sweep,
} from "./sweep.ts";

export interface Target {
	/** The target epsilon or, if `score` is set, the maximum. */
	readonly epsilon: number;
	/** The mean score to reach. */
	readonly score?: number | undefined;
}

export interface Tuned {
	readonly tuned: Estimate;
	/**
	 * The job's own hyperparameters at the same epsilon. `gain` is the improvement from tuning, paired by seed.
	 */
	readonly asWritten?: Estimate;
	readonly gain?: OverSeeds;
	/** False where the mean of the fresh seeds falls short of the target's score. */
	readonly isConfirmed: boolean;
}

/** The smallest epsilon that a job file allows. */
const MIN_EPSILON = 0.01;
/** The search ends when a sufficient epsilon is within this factor of an insufficient one. */
const EPSILON_TOLERANCE = 1.15;
/** The largest step below a sufficient epsilon. The best setting changes too much over a larger one. */
const MAX_STEP = 3;

/** @throws AlthingError `analysis.unreachable_target`, `analysis.bad_sweep`, and any error from a trial */
export async function tuneFor(sweep: Sweep, target: Target, effort: Effort): Promise<Tuned> {
	const written = writtenSetting(sweep.job);
	const coarse = await bestOf(
		sweep,
		target.epsilon,
		"search",
		candidatesOf(sweep.space, effort.candidates, written),
	);
	const best = await refined(sweep, target.epsilon, coarse, effort);
	const chosen = target.score === undefined ? best : await cheapest(sweep, best, target.score, effort);
	const settings = [chosen, { ...written, epsilon: chosen.epsilon }];
	const [tuned, asWritten] = (await freshEstimates(sweep, "fresh seeds", settings, effort.seeds)) as [
		Estimate,
		Estimate?,
	];
	const isConfirmed = target.score === undefined || tuned.score.mean >= target.score;
	if (asWritten === undefined) return { tuned, isConfirmed };
	const gain = differenceOf(tuned, asWritten);
	return { tuned, asWritten, gain, isConfirmed };
}

async function bestOf(
	sweep: Sweep,
	epsilon: number,
	stage: string,
	candidates: readonly Setting[],
): Promise<Setting> {
	const field = candidates.map((candidate) => ({ ...candidate, epsilon }));
	return (await race(sweep, `${stage} at epsilon ${epsilon}`, [field])).winners[0]!.setting;
}

function refined(sweep: Sweep, epsilon: number, centre: Setting, { candidates }: Effort): Promise<Setting> {
	return bestOf(
		sweep,
		epsilon,
		"refine",
		candidatesOf(neighbourhood(sweep.space, centre), candidates, centre, 1),
	);
}

/**
 * Bisects log epsilon, tuning again at each step. A setting suffices if the lower end of its interval reaches
 * the target on seeds that did not select it. Using the mean would miss the target half of the time.
 */
async function cheapest(sweep: Sweep, start: Setting, wanted: number, effort: Effort): Promise<Setting> {
	const checked = async (setting: Setting) => {
		const seeds = { first: FIRST_SEED.check, count: effort.seeds };
		const [results] = await onSeeds(sweep, `check at epsilon ${setting.epsilon}`, [setting], seeds);
		const { mean, interval } = estimateOf(setting, results!, sweep.score).score;
		return { mean, low: interval![0] };
	};
	const { mean, low } = await checked(start);
	if (low < wanted)
		throw new AlthingError(
			"analysis.unreachable_target",
			`No setting was shown to reach ${sweep.score} ${wanted} at epsilon ${start.epsilon}: the best has ${mean.toFixed(3)}, and its interval goes down to ${low.toFixed(3)}. Lower the target, or allow more epsilon, seeds or candidates.`,
			{ mean, low },
		);
	let [enough, tooLittle] = [start, MIN_EPSILON];
	while (enough.epsilon! > EPSILON_TOLERANCE * tooLittle) {
		const to = enough.epsilon!;
		const epsilon = valueAt("epsilon", { from: Math.max(tooLittle, to / MAX_STEP ** 2), to }, 0.5);
		const setting = await refined(sweep, epsilon, enough, effort);
		if ((await checked(setting)).low >= wanted) enough = setting;
		else tooLittle = epsilon;
	}
	return enough;
}
