/** Kaplan-Meier curves with differential privacy. README.md has the method and the bounds of its sums. */

import type { PersonBounds } from "#src/jobs/keys/privacyUnit.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { NoisedSum, PrivateAnalysis, Steps } from "../contract/analysis.ts";
import type { KaplanMeier } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import type { Prospect } from "../contract/kind.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { OTHER } from "../formula/columns.ts";
import { CLEAR, shownIfClear } from "../noisyCounts/estimates.ts";
import { type Summing, sumOfRows, weightedPersons } from "../noisyCounts/rowSums.ts";
import { checkTimes, withTimes } from "../survival/chosenTimes.ts";
import type { GroupCounts } from "../survival/curves.ts";
import type { KaplanMeierSpec } from "../survival/survivalKeys.ts";
import { type SurvivalRecords, survivalRecordsOf } from "../survival/survivalRecords.ts";
import { checkHorizon, isBeyond, type TimeGrid } from "../survival/timeGrid.ts";
import { designEffects, type Placed } from "./dependence.ts";
import { chooseGrid, endOf, FOLLOW_UP_CELLS, gridUpTo, MAX_INTERVALS } from "./gridChoice.ts";
import { noisyCurve, noisyLogRank } from "./noisyCurves.ts";

interface Plan {
	readonly spec: KaplanMeierSpec;
	readonly records: SurvivalRecords;
	/** Present if the job gives both `step` and `horizon`. */
	readonly grid: TimeGrid | undefined;
	/** The share of mu² of each sum. A sum that is not taken has none. */
	readonly shares: Readonly<Record<"grid" | "counts" | "persons", number>>;
}

function planOf(spec: KaplanMeierSpec, setting: StudySetting, hasPersons: boolean): Plan {
	const records = survivalRecordsOf(spec, setting);
	checkHorizon(records.bounds, spec.horizon);
	if (records.bounds[1] <= 0) throw refuseJob(`The time "${spec.time}" must have a positive upper bound.`);
	const { step, horizon } = spec;
	if (spec.weights !== undefined)
		throw refuseJob(
			"Weighted curves have no differentially private form. Remove `weights`, or set privacy.mechanism to none.",
		);
	if (spec.times !== undefined && (step === undefined || horizon === undefined))
		throw refuseJob(
			"With differential privacy, `times` needs `step` and `horizon`, because the curves are known only on their grid. Set both, or remove `times`.",
		);
	checkTimes(spec, records.bounds);

	const grid = step === undefined || horizon === undefined ? undefined : gridUpTo(endOf(records, spec), step);
	const [choice, persons] = [grid === undefined ? 0.12 : 0, hasPersons ? 0.18 : 0];
	return {
		spec,
		records,
		grid,
		shares: { grid: choice, counts: 1 - choice - persons, persons },
	};
}

function placing(records: SurvivalRecords, { cells, cellOf, timeOf }: TimeGrid) {
	const times = Array.from({ length: cells }, (_, cell) => timeOf(cell));
	return (table: StudyTable) => {
		const { time, event, group } = records.read(table);
		return (row: number): Placed => {
			const cell = cellOf(time[row]!);
			const isEvent = event[row] === 1 && !isBeyond(time[row]!, times.at(-1));
			const part =
				isEvent || cell === 0 ? 1 : (time[row]! - times[cell - 1]!) / (times[cell]! - times[cell - 1]!);
			return { group: group[row]!, cell, isEvent, followed: clamp(part, 0, 1) };
		};
	};
}

/**
 * Counts events and censorings by group and cell. A record that is censored within an interval is divided between its
 * two ends, so that it is at risk for the part that it was followed. Rounding it up would bias the curve upward.
 */
function* countsOn(grid: TimeGrid, summing: Summing, { records, shares }: Plan) {
	const { cells } = grid;
	const droppedSlot = 2 * cells * records.groups.length;
	const local = (table: StudyTable) => {
		const placed = placing(records, grid)(table);
		return (row: number, weight: number, vector: Float64Array) => {
			const { group, cell, isEvent, followed } = placed(row);
			const slot = (2 * group + Number(!isEvent)) * cells + cell;
			vector[slot]! += weight * followed;
			if (followed < 1) vector[slot - 1]! += weight * (1 - followed);
		};
	};
	const sum = {
		name: "events and censorings",
		share: shares.counts,
		length: droppedSlot + 1,
		rowBound: 1,
		local,
	};
	const { totals, noise } = yield* sumOfRows(summing, sum, droppedSlot);
	const part = (index: number) => totals.subarray(index * cells, (index + 1) * cells);
	const groups = records.groups.map(
		(group, g): GroupCounts => ({ group, events: part(2 * g), censored: part(2 * g + 1) }),
	);
	return { groups, noise, dropped: shownIfClear(totals[droppedSlot]!, noise) };
}

function warningsOf({ records }: Plan, grid: TimeGrid, noise: number, hidden: readonly string[]): Finding[] {
	const noisy = createFinding("study.noisy_curves", {
		noise: Math.ceil(noise),
		end: grid.timeOf(grid.cells - 1),
		negativeTimes: records.bounds[0] < 0 ? "dropped" : "impossible",
	});
	return hidden.length > 0
		? [noisy, createFinding("study.small_groups/curves", { groups: hidden })]
		: [noisy];
}

function* steps(summing: Summing, plan: Plan): Steps<NoisedSum, KaplanMeier> {
	const { spec, records, shares } = plan;
	const grid = plan.grid ?? (yield* chooseGrid(summing, records, spec, shares.grid));
	const { groups, noise, dropped } = yield* countsOn(grid, summing, plan);
	const effects =
		summing.bounds &&
		(yield* designEffects(summing, { groups, noise, share: shares.persons }, placing(records, grid)));
	const curves = groups.map((counts, g) =>
		noisyCurve(counts, { noise, effect: effects?.curves[g] ?? 1, timeOf: grid.timeOf }),
	);
	const shown = groups.filter((_, g) => curves[g]!.points.length > 0);
	const listed = curves.filter(({ group, points }) => group !== OTHER || points.length > 0);
	const hidden = listed.filter(({ points }) => points.length === 0).map(({ group }) => group);
	const logRank = noisyLogRank(shown, noise, effects?.test ?? 1);
	return {
		kind: "kaplan_meier",
		time: spec.time,
		event: spec.event,
		eventLevel: records.causes[0]!,
		...(spec.by !== undefined && { by: spec.by }),
		step: grid.step,
		records: sumOf(curves.map((curve) => curve.records)),
		dropped,
		curves: listed.map((curve) => withTimes(curve, spec, 1)),
		...(logRank && { logRank }),
		warnings: [...warningsOf(plan, grid, noise, hidden), ...weightedPersons(summing)],
	};
}

/** @throws AlthingError `job.invalid` for an unfit column, or if `step` and `horizon` give too many intervals */
export function privateKaplanMeier(
	spec: KaplanMeierSpec,
	setting: StudySetting,
	bounds: PersonBounds | undefined,
): PrivateAnalysis<KaplanMeier> {
	const plan = planOf(spec, setting, bounds !== undefined);
	const { records, shares, grid } = plan;
	const isComplete: Summing["isComplete"] = (table) => {
		const { group } = records.read(table);
		return (row) => !Number.isNaN(group[row]);
	};
	return {
		shares: [shares.grid, shares.counts, shares.persons].filter((share) => share > 0),
		maxLength: Math.max(FOLLOW_UP_CELLS, 2 * records.groups.length * (grid?.cells ?? MAX_INTERVALS + 1) + 1),
		steps: (mu) => steps({ mu, bounds, isComplete }, plan),
	};
}

/** Warns if the noise would hide the numbers at risk early, even in groups of equal size. */
export function foreseeKaplanMeier(
	spec: KaplanMeierSpec,
	setting: StudySetting,
	{ mu, units }: Prospect,
): AnswerWarning[] {
	const { records, shares, grid } = planOf(spec, setting, setting.hasPersons);
	// The job's step may span all of the bounds. Otherwise a small study gets about six cells.
	const cells =
		grid?.cells ?? (spec.step ? Math.min(MAX_INTERVALS, endOf(records, spec) / spec.step) + 1 : 6);
	const needed = (CLEAR * Math.sqrt((2 * cells) / shares.counts)) / mu;
	const size = units / records.groups.length;
	if (size >= 3 * needed) return [];
	const outcome = size < needed ? "will probably have no curves" : "will have wide bands, and may end early";
	const remedy = spec.step === undefined ? "" : "a larger step or an earlier horizon, ";
	return [
		{
			code: "study.too_noisy",
			message: `With about ${Math.round(size)} ${setting.hasPersons ? "persons" : "records"} per group, the Kaplan-Meier analysis ${outcome}. Use ${remedy}fewer groups or analyses, a larger epsilon, or an exact study.`,
		},
	];
}
