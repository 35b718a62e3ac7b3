/** The tables of Kaplan-Meier curves: medians, numbers at risk and survival at round times. */
import { numberTicks } from "../../../charts/scales.ts";
import { capitalized, type PrintedTable } from "../../../jobs/results/presentation.ts";
import type { Estimate, KaplanMeier, SurvivalCurve } from "../contract/answer.ts";
import { type Context, type SectionBody, withUnit } from "./context.ts";
import { countText, decimalsOf, fixed, NO_VALUE, percentText, testText, timeText } from "./numbers.ts";

const MAX_RISK_STEPS = 8;
const NOT_REACHED = "NR";

export function lastTime({ curves }: KaplanMeier): number {
	return Math.max(0, ...curves.map(({ points }) => points.at(-1)?.time ?? 0));
}

/** Returns the times of the risk table, from 0. They are on the grid, because nothing is known between its times. */
export function riskTimes(result: KaplanMeier, { isPrivate }: Context): number[] {
	const last = lastTime(result);
	if (last === 0) return [0];
	if (!isPrivate) return gridTicks(last, result.step);
	const longest = result.curves.find(({ points }) => points.at(-1)?.time === last)!;
	const ends = longest.points.map(({ time }) => time).filter((time) => time > 0);
	const every = Math.ceil(ends.length / MAX_RISK_STEPS);
	return [0, ...ends].filter((_, at) => at % every === 0);
}

/** Returns round times if they are multiples of the step, and otherwise other multiples. */
function gridTicks(last: number, step: number): number[] {
	const round = (numberTicks([0, last], MAX_RISK_STEPS)[1]?.value ?? last) / step;
	const isOnGrid = Math.abs(round - Math.round(round)) < 1e-9 * round;
	const spacing = step * (isOnGrid ? Math.round(round) : Math.ceil(last / step / MAX_RISK_STEPS));
	const length = 1 + Math.floor(last / spacing + 1e-9);
	return Array.from({ length }, (_, at) => Number((at * spacing).toPrecision(15)));
}

/**
 * Returns the number at risk at each time. A noisy point counts those who entered the interval that it ends, and a noisy
 * curve stops before all have left.
 */
export function atRiskTexts(
	{ points }: SurvivalCurve,
	times: readonly number[],
	{ isPrivate }: Context,
): string[] {
	return times.map((time) => {
		const next = points.find((point) =>
			isPrivate && time > 0 ? point.time > time : point.time >= time * (1 - 1e-12),
		);
		if (next !== undefined) return countText(next.atRisk);
		return isPrivate ? NO_VALUE : "0";
	});
}

export function groupLabel({ by }: KaplanMeier, { group }: SurvivalCurve): string {
	return by === undefined ? "All records" : `${by}: ${group}`;
}

export function survivalSection(result: KaplanMeier, context: Context): SectionBody {
	const { curves, logRank, eventLevel, event } = result;
	const time = withUnit(result.time, context);
	const times = riskTimes(result, context);
	const byTime = (
		title: string,
		at: readonly number[],
		cells: (curve: SurvivalCurve) => string[],
	): PrintedTable => {
		const columns = curves.map(cells);
		return {
			title,
			columns: [time, ...curves.map((curve) => groupLabel(result, curve))],
			rows: at.map((one, row) => [timeText(one), ...columns.map((column) => column[row]!)]),
		};
	};
	const medians: PrintedTable = {
		title: "Median time to the event",
		columns: ["Group", "Records", "Events", `Median ${time} (95% CI)`],
		rows: curves.map((curve) => [
			groupLabel(result, curve),
			countText(curve.records),
			countText(curve.events),
			curve.points.length === 0 ? NO_VALUE : medianText(curve.median, context.isPrivate),
		]),
	};
	const later = times.slice(1);
	return {
		summary: [
			`Time: ${time}. Event: ${event}${eventLevel === undefined ? "" : ` is "${eventLevel}"`}.`,
			...(logRank
				? [`${capitalized(logRank.name.replace(/^log-rank$/, "$& test"))}: ${testText(logRank)}.`]
				: []),
		],
		tables: [
			medians,
			byTime("Numbers at risk", times, (curve) => atRiskTexts(curve, times, context)),
			byTime("Survival in percent (95% CI)", later, (curve) => later.map((one) => survivalText(curve, one))),
		].filter(({ rows }) => rows.length > 0),
		notes: [
			`${NOT_REACHED}: not reached. ${NO_VALUE}: ${context.isPrivate ? "the noise hides the number at risk, or the grid has ended" : "follow-up has ended"}.`,
		],
	};
}

function medianText({ estimate, lower, upper }: Estimate, isPrivate: boolean): string {
	const decimals = decimalsOf(estimate ?? lower, 3);
	const shown = (time: number) => (isPrivate ? fixed(time, decimals) : timeText(time));
	const text = (time: number | null) => (time === null ? NOT_REACHED : shown(time));
	return `${text(estimate)} (${text(lower)} to ${text(upper)})`;
}

function survivalText({ points }: SurvivalCurve, time: number): string {
	const last = points.at(-1);
	if (last === undefined || (last.time < time * (1 - 1e-12) && last.estimate !== 0)) return NO_VALUE;
	const point = points.findLast((one) => one.time <= time * (1 + 1e-12)) ?? {
		estimate: 1,
		lower: 1,
		upper: 1,
	};
	const interval =
		point.lower === null ? "" : ` (${percentText(point.lower)} to ${percentText(point.upper)})`;
	return percentText(point.estimate) + interval;
}
