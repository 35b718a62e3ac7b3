/**
 * Adaptive noise by validation-based decay (Yu, Liu, Pu, Gursoy and Truex 2019, section V). Noise does little
 * harm while the loss is falling, so a job starts at the noisiest level and moves to the next whenever the
 * loss stalls. The levels are fixed in the signed plan. Every node makes the same decision from the global
 * state, using only comparisons, sums and products of integers and released values.
 *
 * The parameters depend on earlier outputs, so the job's epsilon is that of a privacy filter
 * (privacy/accounting/filter.ts). The levels' prices make its stopping rule exact: any path whose prices sum
 * to at most {@link ALLOWANCE} passes the filter in every round.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { SAMPLE_TAIL } from "#src/jobs/kernel/recordReach.ts";
import { roundEvent } from "#src/privacy/accounting/calibration.ts";
import { composed, selfComposed } from "#src/privacy/accounting/events.ts";
import { RdpFilter } from "#src/privacy/accounting/filter.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import { ROUNDING_TAIL } from "#src/privacy/stochasticRounding.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { type ScheduledLevel, scheduledLevels } from "../job/noiseSchedule.ts";
import type { SharedNoise } from "../job/privacyChoice.ts";

/** There are few levels, because the loss is noisy and a stall takes time to detect. */
export const ADAPTIVE_LEVELS = 4;
/** The number of evaluations without progress after which the noise is lowered. */
const PATIENCE = 2;
/**
 * A loss counts as progress if it is below this fraction of the best so far. The value is exact in binary.
 */
const PROGRESS = 1 - 1 / 32;
/** The total price of all rounds, which corresponds to the job's whole epsilon. */
export const ALLOWANCE = 1e9;
/** The relative precision with which an even run approaches epsilon. */
const WIDTH = 1e-5;

/** The noise levels, noisiest first. They are part of the signed plan. */
export interface NoiseAllocation {
	/** Each level's price per round in units of {@link ALLOWANCE}, rounded up to an integer. */
	readonly prices: readonly number[];
}

/** Part of the global state. */
export interface AllocationState {
	/** The rounds that were run or abandoned at each level. Their sum is the next round's number. */
	readonly counts: readonly number[];
	/** Level of the next round. */
	readonly level: number;
	/** The lowest loss released so far; absent before the first evaluation. */
	readonly leastLoss?: number;
	/** The number of evaluations since the last progress or change of level. */
	readonly stalled: number;
}

const count = z.int().min(0);
export const allocationStateSchema = z
	.strictObject({
		counts: z.array(count).min(1).max(ADAPTIVE_LEVELS),
		level: count,
		leastLoss: z.number().min(0).optional(),
		stalled: count,
	})
	.refine(({ counts, level }) => level < counts.length);

/** A decoded state, without keys that have no value. */
export function allocationOf({
	leastLoss,
	...state
}: z.infer<typeof allocationStateSchema>): AllocationState {
	return leastLoss === undefined ? state : { ...state, leastLoss };
}

/**
 * The levels' noise multipliers and prices. Equal numbers of rounds at each level spend the whole epsilon.
 */
interface PlannedAllocation extends NoiseAllocation {
	readonly multipliers: readonly number[];
}

/** Divides the rounds over the levels as if the loss stalled at even intervals. */
function evenRun(privacy: Pick<SharedNoise, "noiseRatio">, rounds: number): ScheduledLevel[] {
	return scheduledLevels({ kind: "geometric", ratio: privacy.noiseRatio ?? 1 }, rounds, ADAPTIVE_LEVELS);
}

/** Returns the privacy filter that bounds the job and defines its epsilon. */
function filterOf({ epsilon, delta }: { readonly epsilon: number; readonly delta: number }): RdpFilter {
	return new RdpFilter({ epsilonLimit: epsilon, deltaLimit: delta });
}

/**
 * Calibrates the levels and their prices.
 * @param rounds at least {@link ADAPTIVE_LEVELS}
 * @throws AlthingError `privacy.unreachable_target` if no noise stays within epsilon and delta
 */
export function planAllocation(privacy: SharedNoise, rounds: number): PlannedAllocation {
	const filter = filterOf(privacy);
	const schedule = evenRun(privacy, rounds);
	const sampling = privacy.samplingRate ?? 1;
	const unreachable = (): never => {
		throw new AlthingError(
			"privacy.unreachable_target",
			`No adaptive noise schedule keeps ${rounds} rounds within epsilon ${privacy.epsilon} at delta ${privacy.delta}. Allow a larger epsilon or delta, or fewer rounds.`,
		);
	};
	// The factor 2 covers the slack of samplers and noise shares, which is far smaller than these tails.
	if (2 * (SAMPLE_TAIL + ROUNDING_TAIL) * rounds > filter.slackLimit) unreachable();
	const spentAt = (first: number) =>
		rdpOf(
			composed(
				...schedule.map((level) =>
					selfComposed(roundEvent(sampling, first * level.weight), level.rounds.length),
				),
			),
		);
	const first = nineDigitsUp(
		least((multiplier) => filter.epsilonOf(spentAt(multiplier)) <= privacy.epsilon, unreachable),
	);
	const multipliers = schedule.map(({ weight }) => Number((first * weight).toPrecision(9)));
	const { constant, slopes } = filter.linearBound(spentAt(first));
	const rest = privacy.epsilon - constant;
	if (!(rest > 0)) return unreachable();
	const prices = multipliers.map((multiplier) => {
		const curve = rdpOf(roundEvent(sampling, multiplier));
		const epsilon = slopes.reduce((sum, slope, i) => sum + (slope > 0 ? slope * curve[i]! : 0), 0);
		return Math.ceil((epsilon / rest) * (1 + 2 ** -40) * ALLOWANCE);
	});
	if (prices[0]! * rounds > ALLOWANCE) unreachable();
	return { multipliers, prices };
}

/** Returns the initial state, which starts at the noisiest level. */
export function initialAllocation({ prices }: NoiseAllocation): AllocationState {
	return { counts: prices.map(() => 0), level: 0, stalled: 0 };
}

/**
 * Returns the level of a round that starts from `state`. If the state's own round was abandoned, later rounds
 * use the noisiest level until one is released. The allowance always covers that.
 */
export function levelIn(state: AllocationState, round: number): number {
	return round === sumOf(state.counts) ? state.level : 0;
}

/**
 * Returns the state after a round was released.
 * @param loss the round's released loss, if it was evaluated
 */
export function allocationAfter(
	{ prices }: NoiseAllocation,
	state: AllocationState,
	released: { readonly round: number; readonly rounds: number; readonly loss: number | undefined },
): AllocationState {
	const { round, rounds, loss } = released;
	const counts = [...state.counts];
	counts[state.level]! += 1;
	// The rounds in between were abandoned, but their sums may have been seen, so they count.
	counts[0]! += round - sumOf(state.counts);
	const measured = measure(state, loss);
	const left = ALLOWANCE - spent(prices, counts);
	const open = rounds - round - 1;
	const last = prices.length - 1;
	// Stop saving once all remaining rounds can afford the lowest noise.
	const wanted = open * prices[last]! <= left ? last : Math.min(last, measured.level);
	const level = affordable(prices, wanted, left, open);
	return { ...measured, counts, level };
}

/** Updates the controller with a measured loss. */
function measure(
	{ level, leastLoss, stalled }: AllocationState,
	loss: number | undefined,
): Omit<AllocationState, "counts"> {
	if (loss === undefined) return { level, stalled, ...(leastLoss === undefined ? {} : { leastLoss }) };
	if (leastLoss === undefined || loss < leastLoss * PROGRESS) return { level, leastLoss: loss, stalled: 0 };
	return stalled + 1 < PATIENCE
		? { level, leastLoss, stalled: stalled + 1 }
		: { level: level + 1, leastLoss, stalled: 0 };
}

/**
 * Returns the requested level, or the nearest noisier one that leaves enough budget to run all later rounds
 * at the noisiest level.
 */
function affordable(prices: readonly number[], wanted: number, left: number, open: number): number {
	let level = wanted;
	while (level > 0 && prices[level]! + (open - 1) * prices[0]! > left) level -= 1;
	return level;
}

function spent(prices: readonly number[], counts: readonly number[]): number {
	return counts.reduce((sum, each, level) => sum + each * prices[level]!, 0);
}

/**
 * Finds the smallest multiplier that is enough, within a relative {@link WIDTH}. `enough` must be monotonic.
 */
function least(enough: (multiplier: number) => boolean, unreachable: () => never): number {
	let low = 0.05;
	let high = 1;
	while (!enough(high)) {
		if (high > 1e6) return unreachable();
		low = high;
		high *= 2;
	}
	while (high > low * (1 + WIDTH)) {
		const middle = Math.sqrt(low * high);
		if (enough(middle)) high = middle;
		else low = middle;
	}
	return high;
}

/**
 * Rounds up to nine digits, because every node derives the plan and logarithms may differ in the last bit.
 */
function nineDigitsUp(value: number): number {
	return Number((value * (1 + 1e-8)).toPrecision(9));
}
