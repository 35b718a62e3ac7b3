/** The pooled performance of a survival model. */

import { log10 } from "#src/statistics/elementary.ts";
import { getBinFinder, sortDistinct } from "../binFinder.ts";
import { CURVE_GROUPS } from "../localPlan.ts";
import type { ConcordanceBins, Edges, SurvivalPlan } from "../plan.ts";
import type { CountedPerformance, Estimate } from "../report.ts";
import type { Census } from "./census.ts";
import { type Classes, sumCounts } from "./counts.ts";
import { chooseBins } from "./cuts.ts";
import { chooseHorizons, countPassed, type ShownHorizons } from "./horizons.ts";
import { measurePlan, measureSets, noteWithheld, type RowSet, type SumBounds } from "./measurement.ts";
import {
	type Axis,
	boundPlanLength,
	chooseAxisBins,
	choosePartBins,
	MAX_PLAN_SUMS,
	type OutputPlan,
	planOutput,
	REFINEMENTS,
	surveyAxis,
} from "./outputPlan.ts";
import { createRanker } from "./ranks.ts";
import type { GuardedPerformance, PooledPerformance } from "./result.ts";
import type { PooledQuestion } from "./settings.ts";
import { type PooledSteps, sumTogether, type View } from "./sums.ts";
import { boundSurveyLength, surveyValues } from "./survey.ts";
import { listTenths } from "./usualCuts.ts";

/** Two events in one time bin are not compared, which raises the concordance C by up to (C - 0.5) / TIME_BINS. */
const TIME_BINS = 320;
const RISK_BINS = 128;
const PART_RISK_BINS = 64;
const PASSES = 3 + REFINEMENTS;
/** Bounds what a pass holds for each horizon besides its bins. */
const VALUES_PER_HORIZON = 96;

type ScoreBins = Omit<ConcordanceBins, "times">;

const SCORE: Axis = {
	name: "score",
	isProbability: false,
	bins: 48,
	partBins: 48,
	read: ({ scores }) => scores!,
};

export function boundSurvivalSums({ length: horizons }: readonly number[], parts: number): SumBounds {
	const times = TIME_BINS + 2 * horizons + 1;
	const ofPlan =
		boundSurveyLength(TIME_BINS, 0) +
		boundPlanLength(SCORE.bins, 0, 1, parts) +
		horizons * boundPlanLength(RISK_BINS, CURVE_GROUPS, horizons + 1, parts);
	const ofHorizon = 2 * (CURVE_GROUPS + 1) * times + 3 * RISK_BINS + VALUES_PER_HORIZON;
	return {
		maxSums: 1 + MAX_PLAN_SUMS + PASSES * (1 + parts),
		maxLength: Math.max(ofPlan, 2 * times * (SCORE.bins + 1), horizons * ofHorizon),
	};
}

export function* measurePooledSurvival(
	census: Census,
	{ horizons, revealTimes }: Extract<PooledQuestion, { task: "survival" }>,
): PooledSteps<PooledPerformance> {
	const shown = yield* chooseHorizons(census, horizons);
	const shownTimes = shown.all.indices.map((index) => horizons[index]!);
	const [times, scores, risks] = yield* sumTogether([
		chooseTimeBins(census, shownTimes, !revealTimes && census.smallestBin > 1),
		planScore(census),
		sumTogether(shown.all.indices.map((index, at) => planRisk(census, index, shownTimes.slice(0, at + 1)))),
	]);

	function* measure({ part, select }: RowSet) {
		const own = part ? shown.parts : shown.all;
		const planned = own.indices.map((index) => {
			const risk = risks[shown.all.indices.indexOf(index)]!;
			return { time: horizons[index]!, ...(part ? risk.parts[part.index]! : risk.all) };
		});
		const ofHorizons = planned.flatMap(({ time }) => [time, time * (1 + Number.EPSILON)]);
		const plan: SurvivalPlan = {
			task: "survival",
			concordance: { times, ...(part ? scores.parts[part.index]! : scores.all) },
			times: sortDistinct(planned.length === 0 ? [] : [...times, ...ofHorizons]),
			horizons: planned,
		};
		const view: View = (rows) => {
			const selected = select(rows);
			return { ...selected, predictions: own.indices.map((index) => selected.predictions[index]!) };
		};
		return hideCounts(yield* measurePlan(census, plan, view), own, horizons);
	}
	// The table of times by scores is long, so each subgroup has sums of its own.
	return yield* measureSets(census, measure, 1);
}

/** The bins are narrow where events are dense, and also where rows are censored. Unless `isGrouped`, they may hold a single row. */
function* chooseTimeBins(
	{ all, smallestBin }: Census,
	horizons: readonly number[],
	isGrouped: boolean,
): PooledSteps<Edges> {
	const eventWeight = isGrouped ? 1 : Math.ceil(all.records / Math.max(1, all.outcomes[1]!));
	const minRows = isGrouped ? smallestBin * Math.ceil(all.records / all.units) : 0;
	// A range is divided only if it holds at least two rows.
	const resolution = { bins: TIME_BINS, minWeight: minRows || (eventWeight + 1) / 2, stretchesTails: false };
	const limits = isGrouped ? horizons : [];
	const ranges = yield* surveyValues({
		...resolution,
		isProbability: false,
		limits,
		halves: isGrouped,
		weigh: (edges, step) =>
			sumCounts(`time ${step}`, edges.length + 1, all.records * eventWeight, ({ times, outcomes }) => {
				const [weights, findBin] = [new Float64Array(edges.length + 1), getBinFinder(edges)];
				for (let row = 0; row < outcomes.length; row++)
					weights[findBin(times![row]!)]! += outcomes[row] === 1 ? eventWeight : 1;
				return weights;
			}),
	});
	return chooseBins(ranges, { ...resolution, minWeight: minRows }, limits);
}

function* planScore(
	census: Census,
): PooledSteps<{ readonly all: ScoreBins; readonly parts: readonly ScoreBins[] }> {
	const ranges = yield* surveyAxis(census, SCORE);
	const all = chooseAxisBins(census, SCORE, ranges);
	const parts = census.parts.length === 0 ? [] : (yield* choosePartBins(census, SCORE, all))();
	const addRanks = (scores: Edges) => ({ scores, rank: createRanker(ranges, scores) });
	return { all: addRanks(all), parts: parts.map(addRanks) };
}

/**
 * Two horizons can have the same calibration groups, so the events between them must not be few in any group either.
 * @param horizons those that are shown, up to this one
 */
function* planRisk(census: Census, output: number, horizons: readonly number[]): PooledSteps<OutputPlan> {
	const axis: Axis = {
		name: `risk ${output}`,
		isProbability: true,
		bins: RISK_BINS,
		partBins: PART_RISK_BINS,
		read: ({ predictions }) => predictions[output]!,
	};
	const intervals: Classes = {
		count: horizons.length + 1,
		find: ({ times, outcomes }, row) =>
			outcomes[row] === 1 ? countPassed(horizons, times![row]!, true) : horizons.length,
	};
	const ranges = yield* surveyAxis(census, axis);
	const fine = chooseAxisBins(census, axis, ranges, listTenths(ranges));
	return yield* planOutput(census, axis, { ranges, fine }, intervals, {
		first: [],
		hasCurve: true,
		last: [],
	});
}

function hideCounts(
	measured: CountedPerformance,
	shown: ShownHorizons,
	asked: readonly number[],
): GuardedPerformance {
	const { events = 0, measures, horizons = [], ...counts } = measured;
	const { hidesEvents, hidesEventFree, indices } = shown;
	const { concordance } = measures;
	const guarded = {
		...counts,
		...(!hidesEvents && { events }),
		measures: hidesEvents ? { concordance: concordance && roundEstimate(concordance) } : measures,
		horizons: horizons.map(({ eventFree, ...horizon }) =>
			hidesEventFree && eventFree > 0 ? horizon : { ...horizon, eventFree },
		),
	};
	return noteWithheld(guarded, {
		horizons: asked.filter((_, index) => !indices.includes(index)),
		events: hidesEvents,
		eventFree: guarded.horizons.some((horizon) => !("eventFree" in horizon)),
	});
}

/** The concordance's interval is widened by one event, so its exact width would give their number away. */
function roundEstimate({ value, interval: [low, high], standardError }: Estimate): Estimate {
	const decimals = Math.max(3, Math.min(8, 1 - Math.floor(log10(standardError || 1))));
	const round = (one: number) => Number(one.toFixed(decimals));
	return { value: round(value), interval: [round(low), round(high)], standardError: round(standardError) };
}
