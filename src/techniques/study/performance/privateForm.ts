/** A model's performance with differential privacy. The method is that of src/learning/performance/noised. */

import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { measureWithNoise, planNoisedSums } from "#src/learning/performance/noised/index.ts";
import { type NoisedPass, shareBudget, splitRows } from "#src/learning/performance/noised/passes.ts";
import type { Row } from "#src/learning/performance/passes.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { HELD_OUT_FRACTION } from "../../training/local/localData.ts";
import { refuseExactKey, refuseJob } from "../contract/addedKeys.ts";
import type { NoisedSum, PrivateAnalysis, Steps } from "../contract/analysis.ts";
import type { Prospect } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { shownIfClear } from "../noisyCounts/estimates.ts";
import { noisySum } from "../noisyCounts/rowSums.ts";
import { type Evaluation, isComplete, prepareEvaluation } from "./evaluation.ts";
import type { PerformanceSpec } from "./keys.ts";
import { buildNoisedResult } from "./noisedResult.ts";
import type { ModelPerformance } from "./result.ts";

/** A row with its subgroup or -1, and its organization. */
interface PlacedRow extends Row {
	group: number;
	site: number;
}

/** The relative shares of the budget of all rows, of the subgroups and of the sites. */
const PART_SHARES = [3, 2, 2] as const;
/** Each unit's vector is cleared and clipped whole, so its length bounds the time for a record. */
const MAX_LENGTH = 2 ** 17;
/** Below this many units, in standard deviations of the noise of one count, there are usually no figures. */
const MIN_UNITS = { classification: 70, regression: 100, survival: 170 };
/** Below this multiple of that, the intervals are wide. */
const USEFUL_FACTOR = 4;

/** @throws AlthingError `job.invalid` */
export function buildPrivatePerformance(
	spec: PerformanceSpec,
	setting: StudySetting,
): PrivateAnalysis<ModelPerformance> {
	if (spec.revealTimes) throw refuseExactKey("revealTimes");
	if (spec.weightedBy === "rows") throw refuseExactKey("weightedBy: rows");
	const evaluation = prepareEvaluation(spec, setting);
	const { question } = evaluation;

	const [groups, sites] = countParts(spec, evaluation, setting);
	const { shares, maxLength: ofPart } = planNoisedSums(question);
	const maxLength = (1 + groups + sites) * ofPart + 1;
	if (maxLength > MAX_LENGTH)
		throw refuseJob(
			`With differential privacy, the classes or horizons of all subgroups and sites need ${maxLength} sums, and the limit is ${MAX_LENGTH}. Remove \`by\` or \`sites\`, or use an exact study.`,
		);

	function* steps(mu: number): Steps<NoisedSum, ModelPerformance> {
		const measureEach = (count: number) => Array.from({ length: count }, () => measureWithNoise(question));
		const statistic = shareBudget(
			[
				measureWithNoise(question),
				splitRows(measureEach(groups), (row) => (row as PlacedRow).group),
				splitRows(measureEach(sites), (row) => (row as PlacedRow).site),
			],
			PART_SHARES,
		);
		let step = statistic.next();
		let dropped = 0;
		for (let index = 0; !step.done; index++) {
			const sum = sumOverUnits(`predictions ${index + 1}`, step.value, evaluation);
			const { totals, noise } = yield* noisySum(sum, mu, shares[index]!);
			dropped = shownIfClear(totals.at(-1)!, noise);
			step = statistic.next({ totals: totals.subarray(0, -1), noise });
		}
		const [overall, ofGroups, ofSites] = step.value;
		return buildNoisedResult({ overall, ofGroups, ofSites, dropped }, evaluation, setting);
	}
	return { shares, maxLength, steps };
}

function countParts({ sites }: PerformanceSpec, { by }: Evaluation, { organizations }: StudySetting) {
	return [by?.levels.length ?? 0, sites ? organizations.length : 0] as const;
}

/**
 * A unit adds the mean of its complete rows' vectors, whose norm is at most 1. A unit without a complete row adds 1 to the
 * last sum instead.
 */
function sumOverUnits(name: string, pass: NoisedPass, { source, by }: Evaluation): NoisedSum {
	const local: NoisedSum["local"] = (table) => {
		const scored = source.score(table);
		const levels = by?.values(table);
		const readRow = (at: number): PlacedRow => ({
			predictions: Float64Array.from(scored.predictions, (values) => values[at]!),
			outcome: scored.outcomes[at]!,
			time: scored.times?.[at] ?? Number.NaN,
			entry: Number.NEGATIVE_INFINITY,
			score: scored.scores?.[at] ?? Number.NaN,
			weight: 1,
			endsUnit: true,
			group: levels !== undefined && levels[at]! >= 0 ? levels[at]! : -1,
			site: table.organization,
		});
		return (start, end, vector) => {
			let complete = 0;
			for (let at = start; at < end; at++) if (isComplete(scored, at)) complete++;
			for (let at = start; at < end; at++)
				if (isComplete(scored, at)) pass.add(vector, 0, readRow(at), 1 / complete);
			if (complete === 0 && end > start) vector[pass.length] = 1;
		};
	};
	return { name, length: pass.length + 1, bound: 1, local };
}

/** Warns if the noise would hide the figures overall, or those of subgroups and sites of equal size. */
export function foreseePerformance(
	spec: PerformanceSpec,
	setting: StudySetting,
	{ mu, units }: Prospect,
): AnswerWarning[] {
	const evaluation = prepareEvaluation(spec, setting);
	const { question } = evaluation;
	const counts = [1, ...countParts(spec, evaluation, setting)];
	const allShares = sumOf(PART_SHARES.filter((_, part) => counts[part]! > 0));
	const tested = (setting.predictions?.testSetsOf?.length ?? 0) / setting.organizations.length;
	const scoredUnits = units * (1 - Math.min(1, tested) * (1 - HELD_OUT_FRACTION));
	const outputs = question.task === "classification" ? question.outputs : 1;

	return ["in all", "per subgroup", "per site"].flatMap((where, part) => {
		const size = scoredUnits / counts[part]!;
		const needed = (MIN_UNITS[question.task] * Math.sqrt((outputs * allShares) / PART_SHARES[part]!)) / mu;
		if (counts[part] === 0 || size >= USEFUL_FACTOR * needed) return [];

		const outcome =
			size < needed
				? "will probably produce no metrics"
				: "will have wide intervals, and may lack some metrics";
		const fewer = ["", "fewer subgroups, ", "no `sites`, "][part];
		const message = `With about ${Math.round(size)} ${setting.hasPersons ? "persons" : "records"} ${where}, the validation ${outcome}${part === 0 ? "" : " there"}. Use ${fewer}more records, a larger epsilon, or an exact study.`;
		return [{ code: "study.too_noisy", message }];
	});
}
