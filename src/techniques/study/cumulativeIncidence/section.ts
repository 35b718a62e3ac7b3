/** The tables, figures and method of cumulative incidence curves. */

import type { Figure } from "../../../charts/figure.ts";
import type { CumulativeIncidence } from "../contract/answer.ts";
import {
	type Curves,
	curveFigures,
	gridText,
	groupLabel,
	timeTables,
	weightNotes,
} from "../kaplanMeier/section.ts";
import { type Context, groupText, type SectionBody, withUnit } from "../presentation/context.ts";
import { NO_VALUE, pStatement, testText } from "../presentation/numbers.ts";
import { partText } from "../presentation/sizes.ts";
import { cellText, hiddenNotes, shownCauses } from "../presentation/smallCells.ts";

/** A cause without events has no table or figure of its own. */
function observed(result: CumulativeIncidence, context: Context) {
	return result.causes
		.filter(({ curves }) => curves.some(({ events }) => events > 0))
		.map((one) => ({ ...result, ...one, label: groupText(result.event, one.cause, context) }));
}

export function incidenceSection(result: CumulativeIncidence, context: Context): SectionBody {
	const { event, censoredLevel, causes } = result;
	const all: Curves = { ...result, curves: causes[0]!.curves };
	const events = {
		title: "Events by cause",
		columns: ["Group", "Records", ...causes.map(({ cause }) => groupText(event, cause, context))],
		rows: all.curves.map((curve, at) => [
			groupLabel(all, curve, context),
			partText(curve.records, context),
			...shownCauses(result, at, context).map(cellText),
		]),
	};
	const incidences = observed(result, context).map((one) =>
		timeTables(one, context).estimates(`Cumulative incidence of ${one.label}, in percent (95% CI)`, 0),
	);
	return {
		summary: [
			`Time: ${withUnit(result.time, context)}. Censored: ${event} is "${censoredLevel}".`,
			...observed(result, context).flatMap(({ label, test }) =>
				test ? `Gray's test for ${label}: ${testText(test)}.` : [],
			),
		],
		tables: [events, timeTables(all, context).atRisk, ...incidences].filter(({ rows }) => rows.length > 0),
		notes: [
			`${NO_VALUE}: follow-up has ended.`,
			...hiddenNotes(events.rows, context),
			...weightNotes(context),
			...(context.spec.weights && result.by ? ["Gray's test does not allow for weights."] : []),
		],
	};
}

export function incidenceFigures(result: CumulativeIncidence, context: Context): Figure[] {
	return observed(result, context).flatMap(({ label, test, ...curves }) =>
		curveFigures(curves, context, {
			title: `Cumulative incidence of ${label}`,
			test: test && `Gray's test ${pStatement(test.pValue)}`,
			isIncidence: true,
		}),
	);
}

export function incidenceMethod(result: CumulativeIncidence, context: Context): string {
	const { event, by, causes } = result;
	const compared = causes.some(({ test }) => test) ? ", and compared the groups by Gray's test" : "";
	return `estimated the cumulative incidence of each cause in ${event}${by === undefined ? "" : ` by ${by}`} with the Aalen-Johansen estimator, treating the other causes as competing risks, with pointwise log-log bands from the infinitesimal jackknife, ${gridText(result, context)}${compared}`;
}
