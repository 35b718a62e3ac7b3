/** Exact Kaplan-Meier curves, with or without weights. */
import type { ExactAnalysis } from "../contract/analysis.ts";
import type { KaplanMeier } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { withTimes } from "./chosenTimes.ts";
import { checkRestriction, compareRestrictedMeans, compareRisks } from "./curveContrasts.ts";
import { curveOf, type GroupCounts, logRankTest } from "./curves.ts";
import { exitsAnalysis, type GroupExits } from "./exits.ts";
import { curveFindings } from "./findings.ts";
import { weightedCurve, weightedLogRank } from "./jackknife.ts";
import type { KaplanMeierSpec } from "./survivalKeys.ts";
import { survivalRecordsOf } from "./survivalRecords.ts";

/** @throws AlthingError as {@link survivalRecordsOf} and {@link exitsAnalysis} */
export function exactKaplanMeier(spec: KaplanMeierSpec, setting: StudySetting): ExactAnalysis<KaplanMeier> {
	const records = survivalRecordsOf(spec, setting);
	const isWeighted = spec.weights !== undefined;
	const { times, restrictedMean, intervalScale } = spec;
	if (restrictedMean !== undefined)
		checkRestriction(restrictedMean, Math.min(records.bounds[1], spec.horizon ?? Number.POSITIVE_INFINITY));
	return exitsAnalysis(spec, records, setting, ({ groups, strata, grid, summary }) => {
		const { time, event, warnings, ...counts } = summary;
		const curves = groups.map((one) =>
			isWeighted
				? weightedCurve(one, grid.timeOf, intervalScale)
				: curveOf(countsOf(one), grid.timeOf, intervalScale),
		);
		const logRank = isWeighted
			? weightedLogRank(...strata)
			: logRankTest(...strata.map((own) => own.map(countsOf)));
		const comparesRisks = times && groups.length > 1;
		const means =
			restrictedMean === undefined ? undefined : compareRestrictedMeans(groups, grid, restrictedMean);
		const short = means?.estimates.some(({ estimate }) => estimate === null)
			? [curveFindings.create("study.short_follow_up/restricted_mean", { time: restrictedMean! })]
			: [];
		return {
			kind: "kaplan_meier",
			time,
			event,
			eventLevel: records.causes[0]!,
			...counts,
			curves: curves.map((curve) => withTimes(curve, spec, 1)),
			...(logRank && { logRank }),
			...(spec.strata !== undefined && { strata: [spec.strata].flat() }),
			...(comparesRisks && { riskContrasts: compareRisks(groups, grid, times) }),
			...(means && { restrictedMeans: means }),
			warnings: [...warnings, ...short],
		};
	});
}

function countsOf({ group, counts: [events, censored] }: GroupExits): GroupCounts {
	return { group, events: events!, censored: censored! };
}
