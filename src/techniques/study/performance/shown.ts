/** Hides the counts that other analyses of the study make small, and gives a result the form of the shared tables and figures. */
import { RANKS_ONLY } from "#src/jobs/results/performance/notes.ts";
import type { ShownPart, ShownPerformance } from "#src/jobs/results/performance/shown.ts";
import { describeWithheld } from "#src/learning/performance/pooled/withheldText.ts";
import type { Caps, Measures } from "#src/learning/performance/report.ts";
import { capText, describeCaps, threeDigits } from "../../training/evaluation/metricText.ts";
import type { Context, SmallCells } from "../contract/presentation.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { SITE, SITE_SEPARATOR } from "../formula/columns.ts";
import { labelOf, levelLabel } from "../presentation/context.ts";
import { listModelEvents } from "../presentation/groupCounts.ts";
import type { Figures, GroupFigures, ModelPerformance, SiteFigures } from "./result.ts";
import { roundFigures } from "./roundedFigures.ts";

/** The fields that count rows, or from which such a count follows at once. */
const COUNTS = ["records", "persons", "events", "eventFree", "ungrouped"];
const SHARES = ["meanObserved", "accuracy", "positiveRate"];

export const performanceCells: SmallCells<ModelPerformance> = {
	listCounts({ outcome, records, events, classes = [], by, groups = [], bySite = [] }) {
		const totals = events === undefined ? classes.map((one) => one.events) : [events];
		const parts = [
			...groups.map((one) => ({ ...one, by, group: one.levels.join(SITE_SEPARATOR) })),
			...bySite.map((one) => ({ ...("measures" in one && one), by: SITE, group: one.site })),
		];
		return {
			events: totals.flatMap((count) => listModelEvents({ formula: outcome, events: count })),
			groups: parts.flatMap(({ by, group, records, events }) =>
				records === undefined ? [] : { by, group, records, ...(events !== undefined && { events }) },
			),
			averaged: [{ records }],
		};
	},
	hideFields(exact, rules) {
		if (!rules.hasNearSets) return hideCounts(exact, rules);
		const rounded = roundFigures(exact);
		const { records, persons, events, dropped, flow, ...figures } = rounded;
		return { ...figures, ...hideCounts(rounded, rules) };
	},
};

function hideCounts(result: ModelPerformance, rules: Rules): Record<string, unknown> {
	const { records, persons, events, dropped, flow, warnings, ...figures } = result;
	if (rules.size !== undefined || rules.events !== undefined || hidesLateEvents(result))
		return { ...blankCounts(figures), hasHiddenCounts: true };
	if (!hidesGroupCounts(result, rules)) return {};
	return { ...blankCounts({ groups: result.groups!, ungrouped: 0 }), hasHiddenCounts: true };
}

/** Another analysis may print the total of the events, from which a reader could subtract those up to a horizon. */
function hidesLateEvents(result: ModelPerformance): boolean {
	return [result, ...(result.groups ?? [])].some(
		({ suppressed, horizons }) => suppressed?.events && horizons?.length,
	);
}

/** Another analysis may hide a small subgroup together with a different one, and a reader could subtract the two. */
function hidesGroupCounts({ by, groups = [], outcome }: ModelPerformance, rules: Rules): boolean {
	if (by === undefined || groups.length === 0) return false;
	const { hiddenColumns = [], hiddenMissing = [] } = rules;
	const isJoined = groups.some(({ levels, hasUngrouped }) => levels.length > 1 || hasUngrouped);
	return isJoined || [...hiddenColumns, ...hiddenMissing].includes(by) || hiddenColumns.includes(outcome);
}

function blankCounts<Value>(value: Value): Value {
	return JSON.parse(JSON.stringify(value), (key, field) => {
		if (SHARES.includes(key) && typeof field === "object") return undefined;
		return COUNTS.includes(key) && typeof field === "number" ? null : field;
	});
}

/** Returns the result for the shared tables, notes and figures. */
export function showPerformance(result: ModelPerformance, context: Context): ShownPerformance {
	const { measures, calibration, thresholds, decisionCurve, classes, horizons, by, groups, bySite } = result;
	const { size, events, isPrivate, setting } = context;
	const few = `${setting.smallestCell} records or persons`;
	const hidesSiteCounts =
		!isPrivate &&
		result.bySite?.some(
			(one) =>
				"measures" in one &&
				(one.records === undefined || (result.events !== undefined && one.events === undefined)),
		);
	return {
		records: size ?? result.records,
		events: events ?? result.events,
		measures,
		calibration,
		thresholds,
		decisionCurve,
		classes,
		horizons,
		capText: result.caps && capText(result.caps),
		groups: groups?.map((group) => showPart(nameGroup(group, by!, context), group)),
		sites: bySite?.map((site) => showSite(site, result, context)),
		isNoised: isPrivate,
		weights: setting.hasPersons ? (result.weightedBy ?? "persons") : undefined,
		notes: [
			...(result.ranksOnly ? [RANKS_ONLY] : []),
			...(result.caps ? explainCaps(result.caps) : []),
			...describeWithheld(result.suppressed, setting.smallestCell),
			...describeGroupsWithheld(result, context),
			...(hidesSiteCounts
				? [
						`The sites' counts are withheld, because a count of fewer than ${few} could be derived by subtraction.`,
					]
				: []),
			...(!result.hasHiddenCounts
				? []
				: [
						`Some counts, and the proportions that would reveal them, are withheld, because a count of fewer than ${few} could be derived by combining them with another analysis.`,
					]),
		],
	};
}

function explainCaps({ errorCap, gainCap, calibrationCap }: Caps): string[] {
	return [
		describeCaps(errorCap, gainCap),
		`The calibration slope and curve are computed from prediction errors that are capped at ${threeDigits(calibrationCap)}.`,
	];
}

/** Such as `Sex = Female`, `Stage = III or IV`, or `Sex = Female or missing`, as for a file. */
export function nameGroup({ levels, hasUngrouped }: GroupFigures, by: string, context: Context): string {
	const names = [
		...levels.map((level) => levelLabel(by, level, context)),
		...(hasUngrouped ? ["missing"] : []),
	];
	return `${labelOf(by, context)} = ${names.join(" or ")}`;
}

function showPart(
	name: string,
	part: Pick<Partial<Figures>, "records" | "events" | "caps"> & {
		measures: Measures;
		horizons?: ShownPart["horizons"];
	},
): ShownPart {
	const { records, events, measures, horizons, caps } = part;
	return { name: `${name}${capText(caps ?? {})}`, records, events, measures, horizons };
}

function showSite(site: SiteFigures, { horizons = [] }: ModelPerformance, context: Context): ShownPart {
	const name = context.nameOf(site.site);
	const few = `fewer than ${context.setting.smallestCell} records or persons`;
	const [ofAll, ofHorizon] = context.isPrivate
		? [
				"it has too few records relative to the privacy noise",
				"for which it has too few records relative to the privacy noise",
			]
		: [
				`it has ${few}, either in total or with one of the outcomes`,
				`where a count of ${few} could be derived`,
			];
	if ("isTooSmall" in site) return { name, withheld: ofAll };

	const lacking = horizons.filter(
		({ time, measures }) => measures.auc && !site.horizons?.some((own) => own.time === time),
	);
	const times = lacking.map(({ time }) => time).join(" and ");
	return {
		...showPart(name, site),
		withheld: times ? `only at time ${times}, ${ofHorizon}` : undefined,
	};
}

/** The subgroups share their cuts and horizons. Their tables print only the horizons, and the CSV has the rest. */
function describeGroupsWithheld(
	{ groups = [], suppressed }: ModelPerformance,
	{ setting }: Context,
): string[] {
	const own = groups[0]?.suppressed;
	const horizons = own?.horizons?.filter((time) => !suppressed?.horizons?.includes(time)) ?? [];
	const events = own?.events && !suppressed?.events;
	const printed = { ...(horizons.length > 0 && { horizons }), ...(events && { events }) };
	return describeWithheld(printed, setting.smallestCell, "the subgroups");
}
