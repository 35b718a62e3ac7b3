/** The tables and the method of cumulative incidence curves. */

import type { CumulativeIncidence, Curve } from "../contract/answer.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import {
	type Curves,
	describeIntervals,
	explainNoValue,
	gridText,
	groupLabel,
	timeTables,
	weightNotes,
} from "../kaplanMeier/section.ts";
import {
	type Context,
	groupText,
	labelOf,
	levelLabel,
	type SectionBody,
	withUnit,
} from "../presentation/context.ts";
import { hideCurveCounts } from "../presentation/curveCounts.ts";
import { listCurveCounts } from "../presentation/groupCounts.ts";
import { testText } from "../presentation/numbers.ts";
import { sortGroups } from "../presentation/siteOrder.ts";
import { partText } from "../presentation/sizes.ts";
import { cellText, hiddenNotes, type Rules, shownParts } from "../presentation/smallCells.ts";
import type { CumulativeIncidenceSpec } from "../survival/survivalKeys.ts";

export const cumulativeIncidencePresentation: KindPresentation<CumulativeIncidenceSpec, CumulativeIncidence> =
	{
		title: () => "Cumulative incidence",
		plainName: () => "incidence curves",
		section: incidenceSection,
		method: incidenceMethod,
		sortSites: (result, context) => ({
			...result,
			causes: result.causes.map((cause) => ({
				...cause,
				curves: sortGroups(cause.curves, result.by, context),
			})),
		}),
	};

export const cumulativeIncidenceCells: SmallCells<CumulativeIncidence> = {
	listCounts: (result) =>
		listCurveCounts(
			result,
			result.causes.map(({ curves }) => curves),
		),
	hideFields(result, rules) {
		const byGroup = result.causes[0]!.curves.map((_, group) => shownCauses(result, group, rules));
		// The exits of one cause's points would give those of another back.
		const hideCurve = (curve: Curve, group: number, at: number) => ({
			...hideCurveCounts(curve, result, byGroup[group]!.includes(null) ? null : curve.events, rules),
			events: byGroup[group]![at],
		});
		const causes = result.causes.map((cause, at) => ({
			...cause,
			curves: cause.curves.map((curve, group) => hideCurve(curve, group, at)),
		}));
		return { causes };
	},
};

/** A cause without events has no table or figure of its own. */
export function observed(result: CumulativeIncidence, context: Context) {
	return result.causes
		.filter(({ curves }) => curves.some(({ points }) => points.some(({ estimate }) => estimate)))
		.map((one) => ({ ...result, ...one, label: groupText(result.event, one.cause, context) }));
}

function incidenceSection(result: CumulativeIncidence, context: Context): SectionBody {
	const { event, censoredLevel, causes } = result;
	const all: Curves = { ...result, curves: causes[0]!.curves };
	const events = {
		title: "Events by cause",
		columns: ["Group", "Records", ...causes.map(({ cause }) => groupText(event, cause, context))],
		rows: all.curves.map((curve, at) => [
			groupLabel(all, curve, context),
			partText(curve.records, context),
			...causes.map(({ curves }) => cellText(curves[at]!.events)),
		]),
	};
	const incidences = observed(result, context).map((one) =>
		timeTables(one, context).estimates(`Cumulative incidence of ${one.label}, in percent (95% CI)`, 0),
	);
	return {
		summary: [
			`Time: ${withUnit(result.time, context)}. Censored: ${labelOf(event, context)} is "${levelLabel(event, censoredLevel, context)}".`,
			...observed(result, context).flatMap(({ label, test }) =>
				test ? `Gray's test for ${label}: ${testText(test)}.` : [],
			),
		],
		tables: [events, timeTables(all, context).atRisk, ...incidences].filter(({ rows }) => rows.length > 0),
		notes: [
			explainNoValue(result, context),
			describeIntervals(all, context),
			...hiddenNotes(events.rows, context),
			...weightNotes(context),
			...(context.spec.weights && result.by ? ["Gray's test does not allow for weights."] : []),
		],
	};
}

function incidenceMethod(result: CumulativeIncidence, context: Context): string {
	const { event, by, causes, intervalScale = "log-log" } = result;
	const compared = causes.some(({ test }) => test) ? ", and compared the groups by Gray's test" : "";
	return `estimated the cumulative incidence of each cause in ${labelOf(event, context)}${by === undefined ? "" : ` by ${labelOf(by, context)}`} with the Aalen-Johansen estimator, treating the other causes as competing risks, with pointwise ${intervalScale} bands from the infinitesimal jackknife, ${gridText(result, context)}${compared}`;
}

/** Returns one group's events by cause. A cause is hidden in all groups or in none. */
function shownCauses({ causes, event }: CumulativeIncidence, group: number, rules: Rules): (number | null)[] {
	if (rules.events) return causes.map(() => null);
	const groups = causes[0]!.curves.map((_, at) => causesOf(causes, at, rules));
	// Two tables that hide different cells would fill each other's gaps.
	if (rules.hiddenColumns?.includes(event) && groups.flat().includes(null)) return causes.map(() => null);
	return groups[group]!.map((count, at) => (groups.some((one) => one[at] === null) ? null : count));
}

function causesOf(causes: CumulativeIncidence["causes"], group: number, rules: Rules): (number | null)[] {
	const own = causes.map(({ curves }) => curves[group]!);
	return shownParts(
		own[0]!.records,
		own.map(({ events }) => events),
		rules,
	);
}
