/** The tables and the method of Kaplan-Meier curves, and what cumulative incidences share with them. */

import { listText } from "#src/jobs/results/methods.ts";
import { capitalized, type PrintedTable } from "#src/jobs/results/presentation.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Curve, CurveAnalysis, Estimate, KaplanMeier } from "../contract/answer.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { SITE } from "../formula/columns.ts";
import { findPercentStep } from "../presentation/caveats.ts";
import {
	type Context,
	describeLevel,
	groupTitle,
	labelOf,
	type SectionBody,
	withUnit,
} from "../presentation/context.ts";
import { tabulateContrasts, tabulateEstimates } from "../presentation/contrastTables.ts";
import { hideCurveCounts } from "../presentation/curveCounts.ts";
import { listCurveCounts } from "../presentation/groupCounts.ts";
import { countText, decimalsOf, fixed, NO_VALUE, testText, timeText } from "../presentation/numbers.ts";
import { sortGroups } from "../presentation/siteOrder.ts";
import { partText } from "../presentation/sizes.ts";
import { cellText, hiddenNotes, shownEvents, shownGroupEvents } from "../presentation/smallCells.ts";
import { estimateAt } from "../survival/chosenTimes.ts";
import type { KaplanMeierSpec } from "../survival/survivalKeys.ts";
import { gridTicks, isBeyond, MAX_TICKS } from "../survival/timeGrid.ts";

const NOT_REACHED = "NR";
/** Within a grouped interval, its number at risk is shown only if this share of it remains at the end. */
const MIN_REMAINING = 0.75;

export type Curves = CurveAnalysis & { readonly curves: readonly Curve[] };

export const kaplanMeierPresentation: KindPresentation<KaplanMeierSpec, KaplanMeier> = {
	title: () => "Kaplan-Meier curves",
	plainName: () => "survival curves",
	section: survivalSection,
	method: survivalMethod,
	sortSites: (result, context) => ({ ...result, curves: sortGroups(result.curves, result.by, context) }),
};

export const kaplanMeierCells: SmallCells<KaplanMeier> = {
	listCounts: (result) => listCurveCounts(result, [result.curves]),
	hideFields(result, rules) {
		const { curves, records } = result;
		const hidesGroups = curves.some((one) => shownEvents(one, rules) === null);
		const total = shownEvents({ records, events: sumOf(curves.map(({ events }) => events)) }, rules);
		return {
			curves: curves.map((curve) =>
				hideCurveCounts(curve, result, shownGroupEvents(curve, curves, rules), rules),
			),
			...(hidesGroups && total !== null && { totalEvents: total }),
		};
	},
};

export function lastTime({ curves }: Curves): number {
	return Math.max(0, ...curves.map(({ points }) => points.at(-1)?.time ?? 0));
}

/** Returns the times of the risk table, from 0. They are on the grid, because nothing is known between its times. */
export function riskTimes(result: Curves, { isPrivate }: Context): number[] {
	const last = lastTime(result);
	if (last === 0) return [0];
	if (!isPrivate) return gridTicks(last, result.step);
	const longest = result.curves.find(({ points }) => points.at(-1)?.time === last)!;
	const ends = longest.points.map(({ time }) => time).filter((time) => time > 0);
	const every = Math.ceil(ends.length / MAX_TICKS);
	return [0, ...ends].filter((_, at) => at % every === 0);
}

/**
 * Returns the number at risk at each time. A noisy or grouped point counts those who entered the interval that it ends,
 * and such a curve stops before all have left.
 */
export function atRiskTexts(
	{ isGrouped }: Curves,
	{ points }: Curve,
	times: readonly number[],
	context: Context,
): string[] {
	const { isPrivate, setting } = context;
	const hasIntervals = isPrivate || isGrouped;
	return times.map((time) => {
		const at = points.findIndex((point) =>
			hasIntervals && time > 0 ? point.time > time : point.time >= time * (1 - 1e-12),
		);
		const next = points[at];
		const isWithin = isGrouped && isBeyond(time, points[at - 1]?.time ?? 0);
		if (isWithin && (points[at + 1]?.atRisk ?? 0) < MIN_REMAINING * (next?.atRisk ?? 0)) return NO_VALUE;
		if (next !== undefined)
			return next.atRisk === null ? `<${setting.smallestCell}` : partText(next.atRisk, context);
		return hasIntervals ? NO_VALUE : "0";
	});
}

export function groupLabel({ by }: Curves, { group }: Curve, context: Context): string {
	return by === undefined ? "All records" : groupTitle(by, group, context);
}

/** Returns tables with a row for each chosen time, or else for round times. */
export function timeTables(result: Curves, context: Context) {
	const chosen = result.curves[0]?.atTimes?.map(({ time }) => time);
	const times = chosen ? [0, ...chosen] : riskTimes(result, context);
	const byTime = (title: string, at: readonly number[], cells: (curve: Curve) => string[]): PrintedTable => {
		const columns = result.curves.map(cells);
		return {
			title,
			columns: [
				withUnit(result.time, context),
				...result.curves.map((curve) => groupLabel(result, curve, context)),
			],
			rows: at.map((one, row) => [timeText(one), ...columns.map((column) => column[row]!)]),
		};
	};
	const later = times.slice(1);
	return {
		atRisk: byTime("Numbers at risk", times, (curve) => atRiskTexts(result, curve, times, context)),
		estimates: (title: string, initial: 0 | 1) =>
			byTime(title, later, (curve) => {
				const decimals = result.isGrouped && findPercentStep(curve, context) >= 1 ? 0 : 1;
				return later.map((time, at) =>
					percentWithInterval(curve.atTimes?.[at] ?? estimateAt(curve, time, initial), decimals),
				);
			}),
	};
}

export function weightNotes({ spec: { weights } }: Context): string[] {
	return weights === undefined
		? []
		: [
				`Estimates are weighted by ${weights}. The numbers of records and events and the numbers at risk are unweighted.`,
			];
}

export function describeIntervals(
	{ intervalScale = "log-log", isGrouped }: Curves,
	context: Context,
): string {
	if (context.isPrivate) return "The curves' intervals include the noise.";
	const scale = `The curves' intervals are computed on the ${intervalScale} scale.`;
	if (!isGrouped) return scale;
	return `${scale} Times are grouped into steps of at least ${context.setting.smallestCell} events or censored records. Numbers at risk are rounded, so they can be too high or slightly too low, and a value is omitted where grouping makes it inaccurate.`;
}

export function explainNoValue({ isGrouped }: CurveAnalysis, { isPrivate }: Context): string {
	if (isPrivate) return `${NO_VALUE}: the noise hides the number at risk, or the grid has ended.`;
	if (isGrouped)
		return `${NO_VALUE}: too few records leave around or after that time to give a value, or rounding may have reversed a difference.`;
	return `${NO_VALUE}: follow-up has ended.`;
}

function describeStrata({ strata }: KaplanMeier): string {
	if (strata === undefined) return "";
	return `, stratified by ${listText(strata.map((name) => (name === SITE ? "organization" : name)))}`;
}

function survivalSection(result: KaplanMeier, context: Context): SectionBody {
	const { curves, logRank, eventLevel, event } = result;
	const time = withUnit(result.time, context);
	const { atRisk, estimates } = timeTables(result, context);
	const medians: PrintedTable = {
		title: "Median time to the event",
		columns: ["Group", "Records", "Events", `Median ${time} (95% CI)`],
		rows: curves.map((curve) => [
			groupLabel(result, curve, context),
			partText(curve.records, context),
			cellText(curve.events),
			curve.points.length === 0 ? NO_VALUE : medianText(curve.median, context.isPrivate),
		]),
	};
	return {
		summary: [
			`Time: ${time}. Event: ${describeLevel(event, eventLevel, context)}.`,
			...(logRank
				? [
						`${capitalized(logRank.name.replace(/log-rank$/, "$& test"))}${describeStrata(result)}: ${testText(logRank)}.`,
					]
				: []),
		],
		tables: [
			medians,
			atRisk,
			estimates("Survival in percent (95% CI)", 1),
			...listContrastTables(result, context),
		].filter(({ rows }) => rows.length > 0),
		notes: [
			`${NOT_REACHED}: not reached. ${explainNoValue(result, context)}`,
			describeIntervals(result, context),
			...hiddenNotes(medians.rows, context),
			...totalNotes(result, context),
			...weightNotes(context),
		],
	};
}

function listContrastTables(
	{ by, time, riskContrasts, restrictedMeans }: KaplanMeier,
	context: Context,
): PrintedTable[] {
	const layout = {
		timeTitle: withUnit(time, context),
		label: (group: string) => (by === undefined ? "All records" : groupTitle(by, group, context)),
	};
	return [
		...tabulateContrasts(riskContrasts ?? [], { ...layout, title: "Comparison of risks", isPercent: true }),
		...tabulateEstimates(restrictedMeans?.estimates ?? [], {
			...layout,
			title: "Restricted mean time without the event",
		}),
		...tabulateContrasts(restrictedMeans?.contrasts ?? [], {
			...layout,
			title: "Comparison of restricted means",
		}),
	];
}

/** Gives the events of all groups together, if those of every group are hidden. */
function totalNotes({ totalEvents }: KaplanMeier, { events }: Context): string[] {
	const total = totalEvents === undefined ? events : countText(totalEvents);
	return total === undefined ? [] : [`All groups together have ${total} events.`];
}

function medianText({ estimate, lower, upper }: Estimate, isPrivate: boolean): string {
	const decimals = decimalsOf(estimate ?? lower, 3);
	const shown = (time: number) => (isPrivate ? fixed(time, decimals) : timeText(time));
	const text = (time: number | null) => (time === null ? NOT_REACHED : shown(time));
	return `${text(estimate)} (${text(lower)} to ${text(upper)})`;
}

function percentWithInterval({ estimate, lower, upper }: Estimate, decimals: number): string {
	const text = (share: number | null) => fixed(share && 100 * share, decimals);
	return text(estimate) + (lower === null ? "" : ` (${text(lower)} to ${text(upper)})`);
}

function survivalMethod(result: KaplanMeier, context: Context): string {
	const { time, by, logRank, intervalScale = "log-log" } = result;
	const isWeighted = context.spec.weights !== undefined;
	const variance = isWeighted ? "a robust variance (the infinitesimal jackknife)" : "Greenwood's variance";
	const bands = context.isPrivate ? "pointwise bands" : `pointwise ${intervalScale} bands from ${variance}`;
	const test = isWeighted ? "weighted log-rank test with a robust variance" : "log-rank test";
	return `estimated Kaplan-Meier curves of ${labelOf(time, context)}${by === undefined ? "" : ` by ${labelOf(by, context)}`} with ${bands}, ${gridText(result, context)}${logRank ? `, and compared them by the ${test}${describeStrata(result)}` : ""}${describeContrasts(result)}`;
}

function describeContrasts({ riskContrasts, restrictedMeans }: KaplanMeier): string {
	const end = restrictedMeans?.estimates[0]?.time;
	const parts = [
		...(riskContrasts ? ["risk differences and risk ratios"] : []),
		...(end === undefined ? [] : [`the restricted mean time without the event up to ${timeText(end)}`]),
	];
	return parts.length === 0
		? ""
		: `. From the curves, we derived ${parts.join(", and ")}, with Wald intervals`;
}

/** States the grid, the horizon and the weights. */
export function gridText(
	{ step, isGrouped }: CurveAnalysis,
	{ spec: { horizon, weights }, setting, isPrivate, hasPropensityWeights }: Context,
): string {
	// A private curve divides a censored record between the ends of its interval.
	const grid = isPrivate ? "from counts in intervals of" : "on times rounded up to multiples of";
	const source = hasPropensityWeights
		? `the propensity weights "${weights}" (treated as known)`
		: `the weights in ${weights}`;
	const grouped = isGrouped ? ` and grouped into intervals of at least ${setting.smallestCell} records` : "";
	return `${grid} ${timeText(step)}${grouped}${horizon === undefined ? "" : `, with follow-up censored at ${horizon}`}${weights === undefined ? "" : `, with ${source}`}`;
}
