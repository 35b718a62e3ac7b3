/** Says from public facts alone, before any budget is spent, whether a private fit can have intervals. */

import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { pow } from "#src/statistics/elementary.ts";
import type { Prospect } from "../contract/kind.ts";
import type { Design } from "../formula/types.ts";
import { MIN_INTERVALS, NEEDED_INTERVALS } from "./baseline.ts";

/** Intervals need units × mu of at least this many times parameters^1.5. `npm run bench -- coverage` checks it. */
const UNITS_PER_PARAMETER = 16;
/** They need about this many events per parameter without noise, and this many divided by mu for the noise. */
const [EVENTS_PER_PARAMETER, EVENTS_FOR_NOISE] = [8, 7];
/** The number of events is not public. A fit is warned of if it needs them in more than this share of the units. */
const USUAL_EVENT_SHARE = 1 / 8;

const rounded = (count: number) => Number(count.toPrecision(2));

/** @param hasEvents false for the gaussian family */
export function foreseeIntervals(design: Design, prospect: Prospect, hasEvents = true): AnswerWarning[] {
	const warning =
		tooFewUnits(design, prospect) ?? (hasEvents ? manyEventsNeeded(design, prospect) : undefined);
	return warning === undefined ? [] : [warning];
}

function tooFewUnits(design: Design, { mu, units }: Prospect): AnswerWarning | undefined {
	const extra = design.time === undefined ? 0 : NEEDED_INTERVALS;
	const needed = (UNITS_PER_PARAMETER * pow(design.terms.length + extra, 1.5)) / mu;
	if (units >= needed) return undefined;
	const affordable = Math.floor(pow((units * mu) / UNITS_PER_PARAMETER, 2 / 3)) - extra;
	const fewer = affordable > Number(design.hasIntercept) ? `at most ${affordable} coefficients, ` : "";
	const message =
		`With this budget, "${design.formula}" needs about ${rounded(needed)} records or persons to estimate confidence intervals, ` +
		`and more if events or levels are rare. There are about ${Math.round(units)}, so some or all intervals will probably be withheld. ` +
		`Use exact mode, ${fewer}fewer analyses or an epsilon about ${Math.ceil((10 * needed) / units) / 10} times as large.`;
	return { code: "study.intervals_unlikely", message };
}

function manyEventsNeeded(design: Design, { mu, units }: Prospect): AnswerWarning | undefined {
	const parameters = design.terms.length + (design.time === undefined ? 0 : MIN_INTERVALS);
	const needed = parameters * Math.sqrt(EVENTS_PER_PARAMETER ** 2 + (EVENTS_FOR_NOISE / mu) ** 2);
	if (needed <= USUAL_EVENT_SHARE * units) return undefined;
	const message =
		`With this budget and about ${Math.round(units)} records or persons, "${design.formula}" needs about ${rounded(needed)} events to estimate confidence intervals. ` +
		"If you expect fewer events, use exact mode, fewer terms or analyses, or a larger epsilon.";
	return { code: "study.events_needed", message };
}
