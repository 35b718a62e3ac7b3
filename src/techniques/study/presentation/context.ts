/** What the presentation of an analysis needs besides its answer. */

import { normalText } from "../../../data/features/text.ts";
import type { JobOutcome, ResultSection } from "../../../jobs/results/presentation.ts";
import {
	type AnalysisResult,
	HELD,
	type StudyAnswer,
	type TableOne,
	type TableOneRow,
} from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { SITE } from "../formula/columns.ts";
import type { DesignOptions } from "../formula/types.ts";
import { settingOf } from "../job/analyses.ts";
import { type ColumnLabels, labelsOf } from "../job/labels.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { withoutStoredMissing } from "../tableOne/exact/fewMissing.ts";
import { SITE_SEPARATOR } from "../tableOne/exact/smallSites.ts";
import { countText } from "./numbers.ts";
import { boundTotals } from "./printedTotals.ts";
import { partText } from "./sizes.ts";
import {
	boundOnExcluded,
	hasFewDropped,
	isAtExcludedSites,
	isFewDropped,
	type Rules,
	shownEvents,
} from "./smallCells.ts";

export interface Context extends Rules {
	readonly spec: AnalysisSpec & {
		readonly ridge?: number;
		readonly reference?: DesignOptions["reference"];
		readonly offset?: string;
		readonly step?: number;
		readonly horizon?: number;
		readonly stabilized?: boolean;
	};
	/** Whether `weights` names a propensity analysis instead of a column. */
	readonly hasPropensityWeights: boolean;
	readonly labels: ReadonlyMap<string, ColumnLabels>;
	readonly nameOf: JobOutcome["nameOf"];
}

export type SectionBody = Pick<ResultSection, "summary" | "tables" | "notes">;

/** Returns one context for each analysis. */
export function contextsOf(
	job: ResolvedStudyJob,
	{ analyses }: StudyAnswer,
	{ nameOf, earlier = [] }: Pick<JobOutcome, "nameOf" | "earlier">,
): Context[] {
	const setting = settingOf(job);
	const isPrivate = job.privacy.mechanism !== "none";
	const labels = labelsOf(job.labels, setting);

	const shown = analyses.map((one) => ("rows" in one ? revisedTable(one, { setting, isPrivate }) : one));
	const bounds = boundTotals(shown, job.analyses, earlier, { setting, isPrivate });

	// A Table 1 that is still held may hide anything.
	const isEarly =
		job.partOf !== undefined || analyses.some((one) => "refused" in one && one.refused.code === HELD);
	const rows = shown.flatMap((one) => ("rows" in one ? one.rows : []));
	const columnsWhere = (isHidden: (row: TableOneRow) => boolean) =>
		isEarly ? setting.columns.map(({ name }) => name) : rows.filter(isHidden).map(({ column }) => column);
	const hiddenColumns = columnsWhere((row) => row.kind === "category" && row.hasHidden === true);
	const hiddenMissing = columnsWhere((row) => row.kind !== "withheld" && row.overall.missing === null);

	return job.analyses.map((spec, at) => ({
		...bounds[at],
		hasOthers: isEarly || job.analyses.length > 1,
		hiddenColumns,
		hiddenMissing,
		spec,
		setting,
		isPrivate,
		hasPropensityWeights: job.analyses.some(
			({ kind, name }) => kind === "propensity" && name === spec.weights,
		),
		labels,
		nameOf,
	}));
}

/** A stored answer cannot change, so one from before revision 4 loses its small counts when it is shown. */
export function revisedTable(table: TableOne, { isPrivate, setting }: Rules): TableOne {
	return isPrivate || setting.behaviors.hidesFewMissing ? table : withoutStoredMissing(table, setting);
}

/** Returns a column's label, or else its name. */
export function labelOf(column: string, { labels }: Context): string {
	return column === SITE ? "Organization" : (labels.get(normalText(column))?.label ?? column);
}

/** Returns a level's label, or else its name. The levels of `site()` are the participants' peer ids. */
export function levelLabel(column: string, level: string, { labels, nameOf }: Context): string {
	if (column !== SITE) return labels.get(normalText(column))?.ofLevel(level) ?? level;
	return level
		.split(SITE_SEPARATOR)
		.map((peer) => nameOf(peer))
		.sort()
		.join(SITE_SEPARATOR);
}

/** Such as `Sex: Female`, or an organization's name. */
export function groupText(by: string, group: string, context: Context): string {
	const level = levelLabel(by, group, context);
	return by === SITE ? level : `${labelOf(by, context)}: ${level}`;
}

/** Names a group beside the others of its column. A level that has a label needs no more. */
export function groupTitle(by: string, group: string, context: Context): string {
	const level = levelLabel(by, group, context);
	return level === group ? groupText(by, group, context) : level;
}

/** Returns a column's label with its unit, unless the label has it. */
export function withUnit(name: string, context: Context): string {
	const label = labelOf(name, context);
	const column = context.setting.columns.find((one) => one.name === name);
	const unit = column?.kind === "number" ? column.unit : undefined;
	return unit === undefined || label.includes(unit) ? label : `${label} (${unit})`;
}

/** Such as `686 records with 299 events from 3 organizations; 13 incomplete records dropped`. */
export function countsText(result: AnalysisResult, context: Context): string {
	const { isPrivate, setting, size, flowTexts } = context;
	const few = (noun: string) =>
		setting.hasPersons
			? `the ${noun}s of fewer than ${setting.smallestCell} persons`
			: `fewer than ${setting.smallestCell} ${noun}s`;
	const count = (value: number, noun: string, range?: string) =>
		range
			? `${range} ${noun}s`
			: `${isPrivate ? "about " : ""}${countText(value)} ${noun}${value === 1 ? "" : "s"}`;
	const persons =
		result.persons === undefined
			? ""
			: ` of ${size ? `${partText(result.persons, context)} persons` : count(result.persons, "person")}`;
	const hasEvents = result.kind === "cox" && (context.events || shownEvents(result, context) !== null);
	const events = hasEvents ? ` with ${count(result.events, "event", context.events)}` : "";
	const incomplete = hasFewDropped(result, context)
		? few("incomplete record")
		: count(result.dropped, "incomplete record", flowTexts?.incomplete);
	const dropped = result.dropped === 0 && !isPrivate ? "no record" : incomplete;
	const from = result.contributors === undefined ? "" : ` from ${count(result.contributors, "organization")}`;
	const lost = result.flow?.dropped.find(isAtExcludedSites);
	const sites = "sites" in result ? result.sites.filter((site) => "excluded" in site).length : 0;
	const bound = lost && boundOnExcluded(result, lost, context);
	const excluded = lost
		? ` there, and ${bound ? "more than " : ""}${isFewDropped(lost, context) ? few("record") : count(bound ?? lost.records, "record", flowTexts?.dropped[0])} left out at ${count(sites, "excluded site")}`
		: "";
	return `${count(result.records, "record", size)}${persons}${events}${from}; ${dropped} dropped${excluded}`;
}

/** Such as `, where "dead" is the event`. A condition or a yes-no column needs no explanation. */
export function levelClause(level: string | undefined, role = "event"): string {
	return level === undefined || level === "TRUE" ? "" : `, where "${level}" is the ${role}`;
}
