/** The core shared by all sweeps: trial requests, seed ranges, and estimates from fresh seeds. */
import { AlthingError } from "#crypto/error.ts";
import type { Distance } from "../../learning/measures/distance.ts";
import { type OverSeeds, overSeeds } from "../../learning/measures/seeds.ts";
import type { Measures } from "../../learning/measures/testMetrics.ts";
import type { SkillLost } from "../measures.ts";
import type { SimulatedJob } from "../simulation/simulatedJob.ts";
import type { Setting } from "./setting.ts";
import type { Space } from "./space.ts";

/** The measures that a sweep can maximize. */
export type Score = "accuracy" | "auc" | "f1" | "r2";

/** Measures of a model's distance from the baseline without privacy. */
export const DISTANCES = [
	"aucLost",
	"logLossAdded",
	"r2Lost",
	"accuracyLost",
	"disagreement",
	"outputDistance",
] as const satisfies (keyof Distance | keyof SkillLost)[];
export const QUALITIES = [
	"accuracy",
	"auc",
	"f1",
	"calibrationError",
	"r2",
	"meanAbsoluteError",
	"rootMeanSquaredError",
	"groupGap",
	"groupAucGap",
] as const satisfies (keyof Measures | "groupGap" | "groupAucGap")[];
const MEASURES = [...QUALITIES, ...DISTANCES] as const;
export type Measure = (typeof MEASURES)[number];

export interface TrialRequest {
	readonly setting: Setting;
	readonly seed: number;
	/**
	 * If set, the trial also measures the distance to the model trained with this setting and the same seed.
	 */
	readonly reference?: Setting | undefined;
}

export interface MeasuredTrial {
	/** Epsilon and the noise multiplier are both absent without differential privacy. */
	readonly epsilon?: number | undefined;
	readonly noiseMultiplier?: number | undefined;
	/** Whether training diverged. If so, the measures are those of guessing. */
	readonly diverged: boolean;
	readonly measures: { readonly [M in Measure]?: number | undefined };
}

/** A trial's measurements, or the reason why nodes would refuse its setting. */
export type TrialResult = MeasuredTrial | { readonly refusal: string };

export interface Sweep {
	readonly job: SimulatedJob;
	readonly space: Space;
	readonly score: Score;
	/**
	 * Returns the results in request order. Identical requests are computed once.
	 * @param stage a label for progress output
	 */
	run(stage: string, requests: readonly TrialRequest[]): Promise<TrialResult[]>;
}

export interface Effort {
	/** Settings drawn for one level of privacy. */
	readonly candidates: number;
	/** The number of seeds behind each reported value, at least 2. */
	readonly seeds: number;
}

/**
 * The first seed of each stage. The best of many noisy scores is biased upward (the winner's curse), so seeds
 * used for selection are never used for reporting.
 */
export const FIRST_SEED = { search: 0, check: 1_000_000, fresh: 2_000_000, sensitivity: 3_000_000 } as const;

/** A setting's performance on seeds that played no part in choosing it. */
export interface Estimate {
	/** The setting, with both epsilon and the noise multiplier filled in. */
	readonly setting: Setting;
	readonly score: OverSeeds;
	/** One score per seed. */
	readonly scores: readonly number[];
	readonly measures: { readonly [M in Measure]?: OverSeeds };
	readonly divergedTrials: number;
}

/** R² is unbounded below. Without this floor, one outlier would dominate every mean and variance. */
const MIN_SCORE = -1;

export function refusedSetting(refusal: string): AlthingError {
	return new AlthingError(
		"analysis.bad_sweep",
		`Nodes would refuse a setting that this sweep needs. Change the swept values. Reason: ${refusal}`,
	);
}

function measured(result: TrialResult): MeasuredTrial {
	if ("refusal" in result) throw refusedSetting(result.refusal);
	return result;
}

/** @throws AlthingError `analysis.bad_sweep` for a refusal, `analysis.too_few_records` */
export function scoreOf(result: TrialResult, score: Score): number {
	const value = measured(result).measures[score];
	if (value !== undefined) return Math.max(MIN_SCORE, value);
	throw new AlthingError(
		"analysis.too_few_records",
		`A trial has no ${score}, because its test records all have the same label. Use more records, or choose another measure with --score.`,
	);
}

/**
 * Runs every setting on the same seeds, which reduces the variance of their differences.
 * @returns [settings, seeds]
 */
export async function onSeeds(
	sweep: Sweep,
	stage: string,
	settings: readonly Setting[],
	{ first, count }: { readonly first: number; readonly count: number },
	reference?: Setting,
): Promise<TrialResult[][]> {
	const requests = settings.flatMap((setting) =>
		Array.from({ length: count }, (_, i) => ({ setting, seed: first + i, reference })),
	);
	const results = await sweep.run(stage, requests);
	return settings.map((_, i) => results.slice(i * count, (i + 1) * count));
}

/** @throws AlthingError as {@link scoreOf} */
export function estimateOf(setting: Setting, results: readonly TrialResult[], score: Score): Estimate {
	const trials = results.map(measured);
	const { epsilon, noiseMultiplier } = trials[0]!;
	const scores = trials.map((trial) => scoreOf(trial, score));
	const measures = MEASURES.flatMap((measure) => {
		const values = trials.flatMap((trial) => trial.measures[measure] ?? []);
		return values.length === 0 ? [] : [[measure, overSeeds(values)]];
	});
	return {
		setting: { epsilon, noiseMultiplier, ...setting },
		score: overSeeds(scores),
		scores,
		measures: Object.fromEntries(measures),
		divergedTrials: trials.filter(({ diverged }) => diverged).length,
	};
}

/** Estimates settings on fresh seeds, omitting those that nodes would refuse. */
export async function freshEstimates(
	sweep: Sweep,
	stage: string,
	settings: readonly Setting[],
	seeds: number,
	reference?: Setting,
): Promise<Estimate[]> {
	const results = await onSeeds(sweep, stage, settings, { first: FIRST_SEED.fresh, count: seeds }, reference);
	return results.flatMap((own, i) =>
		"refusal" in own[0]! ? [] : [estimateOf(settings[i]!, own, sweep.score)],
	);
}

/** Returns the paired difference of scores, which cancels the effect of each seed's split. */
export function differenceOf(one: Estimate, other: Estimate): OverSeeds {
	return overSeeds(one.scores.map((score, seed) => score - other.scores[seed]!));
}
