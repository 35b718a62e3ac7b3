/** Exact Kaplan-Meier curves, with or without weights. */
import type { ExactAnalysis } from "../contract/analysis.ts";
import type { KaplanMeier } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { withTimes } from "./chosenTimes.ts";
import { checkRestriction, compareRestrictedMeans, compareRisks } from "./curveContrasts.ts";
import { curveOf, type GroupCounts, logRankTest, medianOf } from "./curves.ts";
import type { GroupExits } from "./exitCounts.ts";
import { exitsAnalysis } from "./exits.ts";
import { curveFindings } from "./findings.ts";
import { dropFractions, reduceCurve, widenMedian } from "./groupedCurves.ts";
import { weightedCurve, weightedLogRank } from "./jackknife.ts";
import type { KaplanMeierSpec } from "./survivalKeys.ts";
import { survivalRecordsOf } from "./survivalRecords.ts";

/** @throws AlthingError as {@link survivalRecordsOf} and {@link exitsAnalysis} */
export function exactKaplanMeier(spec: KaplanMeierSpec, setting: StudySetting): ExactAnalysis<KaplanMeier> {
	const records = survivalRecordsOf(spec, setting);
	const isWeighted = spec.weights !== undefined;
	const { times, restrictedMean, intervalScale } = spec;
	const { smallestCell } = setting;
	if (restrictedMean !== undefined)
		checkRestriction(restrictedMean, Math.min(records.bounds[1], spec.horizon ?? Number.POSITIVE_INFINITY));
	return exitsAnalysis(spec, records, setting, ({ groups, strata, grid, summary, scores }) => {
		const { time, event, warnings, ...counts } = summary;
		const curves = groups.map((one) => {
			const whole = isWeighted
				? weightedCurve(one, grid.timeOf, intervalScale)
				: curveOf(countsOf(one), grid.timeOf, intervalScale);
			if (!one.grouped) return withTimes(whole, spec, 1);
			const curve = reduceCurve(whole, one, grid, { cause: 0, initial: 1, times, smallestCell });
			// Spreading the last records makes any curve fall, so a median among them counts only if the curve is reported there.
			const end = Math.max(curve.points.at(-1)?.time ?? 0, grid.timeOf(one.grouped.found.at(-1)!.from));
			const median = medianOf(dropFractions(whole).filter(({ time }) => time <= end));
			return { ...curve, median: widenMedian(median, one, grid, smallestCell) };
		});
		const test = () =>
			isWeighted
				? weightedLogRank(strata, scores?.[0])
				: logRankTest(
						strata.map((own) => own.map(countsOf)),
						scores?.[0],
					);
		const logRank = scores && !scores[0] ? undefined : test();
		const comparesRisks = times && groups.length > 1;
		const means =
			restrictedMean === undefined
				? undefined
				: compareRestrictedMeans(groups, grid, restrictedMean, smallestCell);
		const cause = spec.revealTimes ? "restricted_mean" : "grouped_mean";
		const short = means?.estimates.some(({ estimate }) => estimate === null)
			? [curveFindings.create(`study.short_follow_up/${cause}`, { time: restrictedMean! })]
			: [];
		return {
			kind: "kaplan_meier",
			time,
			event,
			eventLevel: records.causes[0]!,
			...counts,
			curves,
			...(logRank && { logRank }),
			...(spec.strata !== undefined && { strata: [spec.strata].flat() }),
			...(comparesRisks && { riskContrasts: compareRisks(groups, grid, times, curves, smallestCell) }),
			...(means && { restrictedMeans: means }),
			warnings: [...warnings, ...short],
		};
	});
}

function countsOf({ group, counts: [events, censored] }: GroupExits): GroupCounts {
	return { group, events: events!, censored: censored! };
}
