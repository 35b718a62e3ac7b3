/** Builds the report for each kind of sweep. */

import { meanOf } from "../../statistics/sumOf.ts";
import type { Curve } from "../sweeps/curve.ts";
import type { Pareto } from "../sweeps/pareto.ts";
import type { Sensitivity } from "../sweeps/sensitivity.ts";
import type { Share } from "../sweeps/sobol.ts";
import { differenceOf, type Estimate } from "../sweeps/sweep.ts";
import type { Target, Tuned } from "../sweeps/target.ts";
import { benchmarkPlot, paretoPlot } from "./curvePlots.ts";
import type { Conditions, Report } from "./report.ts";
import { sensitivityPlot } from "./sensitivityPlot.ts";
import { asDetail, columnsFor, type Listing, measureTables, rowsOf, settingsTable } from "./tables.ts";
import { meanText, NAMES, percentText, valueText } from "./wording.ts";

const DISTANCE_METHOD =
	"The model without privacy is tuned with the same effort and trained on the same seeds. Disagreement is the fraction of test records that the two models classify differently. Output distance is the mean total variation distance between their predicted probabilities, or the mean difference between their predicted values.";

export function paretoReport(conditions: Conditions, pareto: Pareto): Report {
	const { best, asWritten, withoutPrivacy, frontier, knee } = pareto;
	const score = NAMES[conditions.score];
	const roleOf = ({ setting: { epsilon } }: Estimate) =>
		epsilon === knee?.epsilon ? "knee" : frontier.includes(epsilon!) ? "frontier" : "dominated";
	const tuned: Listing = {
		header: "point",
		entries: [...best.map((one) => [roleOf(one), one] as const), ["reference", withoutPrivacy]],
	};
	const written: Listing = { header: "point", entries: asWritten.map((one) => ["as written", one]) };
	const atKnee = best.find((one) => roleOf(one) === "knee");
	const [searched, fresh] = [best.map((one) => one.searchScore), best.map((one) => one.score.mean)].map(
		(scores) => meanOf(scores).toFixed(3),
	);
	return {
		title: `Privacy-utility trade-off of ${conditions.jobs[0]!.name}`,
		conditions,
		findings: [
			knee === undefined
				? "The frontier has no knee among these epsilons."
				: `The knee is at epsilon ${valueText(knee.epsilon)}, with ${score} ${meanText(atKnee!.score)}; ${percentText(knee.support)} of resamples put it there.`,
			`Without privacy, ${score} is ${meanText(withoutPrivacy.score)}.`,
			...mishaps(tuned, [pareto]),
		],
		svg: paretoPlot(conditions, pareto),
		tables: [
			settingsTable(tuned, conditions.score),
			...measureTables(tuned).map(asDetail),
			asDetail({ ...settingsTable(written, conditions.score), title: "The job as written" }),
		],
		method: [
			`${searchMethod(withoutPrivacy)} The best settings averaged ${searched} in the search, and ${fresh} when they were trained again.`,
			"The knee is the point farthest above the frontier's chord, over log epsilon. It depends on the range of epsilons, and does not indicate which epsilon is private enough.",
			DISTANCE_METHOD,
		],
		rows: [tuned, written].flatMap(rowsOf),
	};
}

/** @param curves one per entry of `conditions.jobs` */
export function benchmarkReport(conditions: Conditions, curves: readonly Curve[]): Report {
	const entries = curves.flatMap(({ best, withoutPrivacy }, i) =>
		[...best, withoutPrivacy].map((one) => [conditions.jobs[i]!.name, one] as const),
	);
	const listing = { header: "job", entries };
	const leads = [...Map.groupBy(entries, ([, { setting }]) => setting.epsilon)].flatMap(
		([epsilon, level]) => {
			const [first, second] = level.toSorted(([, a], [, b]) => b.score.mean - a.score.mean);
			if (first === undefined || second === undefined) return [];
			const lead = differenceOf(first[1], second[1]);
			const where = epsilon === undefined ? "Without privacy" : `At epsilon ${valueText(epsilon)}`;
			return lead.interval![0] > 0
				? `${where}, ${first[0]} leads by ${meanText(lead)} in ${NAMES[conditions.score]}.`
				: `${where}, the difference between ${first[0]} and ${second[0]} is not significant on these seeds.`;
		},
	);
	return {
		title: `Models and privacy levels on ${conditions.source.name}`,
		conditions,
		findings: [...leads, ...mishaps(listing, curves)],
		svg: benchmarkPlot(conditions, curves),
		tables: [...measureTables(listing), asDetail(settingsTable(listing, conditions.score))],
		method: [searchMethod(curves[0]!.withoutPrivacy), DISTANCE_METHOD],
		rows: rowsOf(listing),
	};
}

export function sensitivityReport(conditions: Conditions, found: Sensitivity): Report {
	const { parameters, unexplained, mean, standardDeviation } = found;
	const score = NAMES[conditions.score];
	const { parameter, total } = parameters[0]!;
	const shareText = ({ estimate, interval }: Share) =>
		`${percentText(estimate)} (${interval.map((end) => Math.round(100 * end)).join(" to ")})`;
	const columns = (name: string, { estimate, interval }: Share) => columnsFor(name, estimate, interval);
	const rows = parameters.map((one) => [
		NAMES[one.parameter],
		shareText(one.firstOrder),
		shareText(one.total),
	]);
	return {
		title: `Sensitivity analysis of the ${score} of ${conditions.jobs[0]!.name}`,
		conditions,
		findings: [
			total.interval[0] > 0
				? `The largest total effect is that of ${NAMES[parameter]}: ${shareText(total)} of the variance.`
				: "No parameter clearly has the largest effect. Use more samples or wider ranges.",
			`Over these ranges, ${score} has mean ${mean.toFixed(3)} and standard deviation ${standardDeviation.toFixed(3)}.`,
		],
		svg: sensitivityPlot(conditions, found),
		tables: [
			{
				title: "Shares of the variance, with 95 % intervals",
				headers: ["parameter", "first order", "total"],
				rows: [...rows, ["unexplained", "-", shareText(unexplained)]],
			},
		],
		method: [
			"The first-order index is the share of the variance that a parameter explains on its own. The total index adds its interactions, so totals can sum to more than 100 %. The unexplained share is due to the random split, sampling, noise and fitting error.",
			"The indices come from a polynomial chaos expansion fitted to the trials, and the intervals from a bootstrap. Ranges are sampled uniformly on a logarithmic scale, and the shares apply only to these ranges.",
		],
		rows: [
			...parameters.map((one) => ({
				parameter: one.parameter,
				...columns("firstOrder", one.firstOrder),
				...columns("total", one.total),
			})),
			{ parameter: "unexplained", ...columns("total", unexplained) },
		],
	};
}

export function tuningReport(
	conditions: Conditions,
	target: Target,
	{ tuned, asWritten, gain, isConfirmed }: Tuned,
): Report {
	const listing: Listing = {
		header: "job",
		entries: [["tuned", tuned], ...(asWritten === undefined ? [] : [["as written", asWritten] as const])],
	};
	const verdict = isConfirmed
		? `That is the smallest epsilon found to reach ${target.score}.`
		: `This result misses the target of ${target.score}, although the same settings met it during the search. Tune again with more seeds.`;
	return {
		title: `Tuning ${conditions.jobs[0]!.name}`,
		conditions,
		findings: [
			`At epsilon ${tuned.setting.epsilon}, ${NAMES[conditions.score]} is ${meanText(tuned.score)} on ${tuned.score.seeds} fresh seeds.`,
			...(target.score === undefined ? [] : [verdict]),
			...(gain === undefined ? [] : [`The gain over the job as written is ${meanText(gain)}.`]),
			...mishaps(listing, []),
		],
		tables: [settingsTable(listing, conditions.score), ...measureTables(listing).map(asDetail)],
		method: [searchMethod(tuned)],
		rows: rowsOf(listing),
	};
}

function searchMethod({ score }: Estimate): string {
	return `Settings are chosen by successive halving. The best of many noisy scores is biased upward, so each winner is trained again on ${score.seeds} fresh seeds, and the tables show only those runs. Each value is their mean, with a 95 % Student's t interval. The interval covers the split, sampling and noise, but not the choice of dataset.`;
}

function mishaps({ entries }: Listing, curves: readonly Curve[]): string[] {
	const diverged = entries.reduce((sum, [, { divergedTrials }]) => sum + divergedTrials, 0);
	const refused = curves.flatMap((curve) => curve.refused);
	return [
		...(diverged === 0
			? []
			: [`${diverged} of the reported trials diverged, and are scored as random guessing.`]),
		...(refused.length === 0
			? []
			: [
					`Nodes would refuse ${refused.length} of the settings, which are left out. One reason: ${refused[0]!.refusal}`,
				]),
	];
}
