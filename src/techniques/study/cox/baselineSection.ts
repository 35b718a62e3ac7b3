/** Shows the baseline hazard that the answer of a Cox model has, so that a reader can compute absolute risks. */
import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import { exp } from "#src/statistics/elementary.ts";
import type { FittedBaseline, StratumHazard } from "../contract/fits.ts";
import { decimalsOf, fixed, timeText } from "../presentation/numbers.ts";

const MAX_SHOWN_TIMES = 5;

/** Returns no table and no note if no stratum has a baseline. */
export function presentBaseline(baseline: FittedBaseline | undefined): {
	tables: PrintedTable[];
	notes: string[];
} {
	const hasStrata = baseline?.strata.some(({ stratum }) => stratum !== undefined);
	const rows = (baseline?.strata ?? []).flatMap((one) =>
		choosePoints(one).map(({ time, cumulative }) => [
			...(hasStrata ? [one.stratum!] : []),
			fixed(baseline!.center, 4),
			timeText(time),
			fixed(cumulative, decimalsOf(cumulative, 3, 4)),
			fixed(exp(-cumulative), 4),
		]),
	);
	if (baseline === undefined || rows.length === 0) return { tables: [], notes: [] };

	const columns = [
		...(hasStrata ? ["Stratum"] : []),
		"Linear predictor",
		"Time",
		"Cumulative hazard",
		"Survival",
	];
	return {
		tables: [{ title: "Baseline hazard", columns, rows }],
		notes: [
			`The baseline hazard pools all organizations, and is approximate. It applies to a record whose linear predictor is c = ${fixed(baseline.center, 4)}. Another record's survival is the baseline survival to the power of exp(linear predictor − c).`,
		],
	};
}

/** Returns the times that the analysis asked for, or else evenly spaced points that end with the last one. */
function choosePoints({
	times,
	cumulative,
	atTimes = [],
}: StratumHazard): readonly { time: number; cumulative: number }[] {
	if (atTimes.length > 0) return atTimes;
	const count = Math.min(MAX_SHOWN_TIMES, times.length);
	return Array.from({ length: count }, (_, at) => {
		const point = Math.ceil(((at + 1) * times.length) / count) - 1;
		return { time: times[point]!, cumulative: cumulative[point]! };
	});
}
