/** The labels and counts that every analysis prints. */

import { wordsOf } from "#src/data/features/featureColumns.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import type { AnalysisResult } from "../contract/answer.ts";
import type { ColumnLabels, Context, SectionBody } from "../contract/presentation.ts";
import { findColumn, SITE, SITE_SEPARATOR } from "../formula/columns.ts";
import { nameLevel, YES_NO } from "../formula/levelNames.ts";
import { findFactorColumn, isCondition, LOGICAL_LEVELS, spellTerm } from "../formula/termNames.ts";
import { countText } from "./numbers.ts";
import { partText } from "./sizes.ts";
import { isAtExcludedSites } from "./smallCells.ts";

export type { Context, SectionBody };

/** Returns what the job's `labels` give a column or a term. */
export function findLabels(name: string, { labels }: Context): ColumnLabels | undefined {
	const own = labels.get(normalText(name));
	const spelled = own === undefined && labels.size > 0 ? spellTerm(name) : undefined;
	return spelled === undefined ? own : labels.get(spelled);
}

/** Returns the label of a column or a term, or else its name. `factor(x)` goes by `x`, and a condition has no `I()`. */
export function labelOf(column: string, context: Context): string {
	if (column === SITE) return "Organization";
	const label = findLabels(column, context)?.label;
	if (label !== undefined) return label;
	const inner = findFactorColumn(column, context.setting);
	if (inner !== undefined) return labelOf(inner, context);
	return isCondition(column, context.setting) ? spellTerm(column)! : column;
}

/** Returns a level's label, or else its name. The levels of `site()` are the participants' peer ids. */
export function levelLabel(column: string, level: string, context: Context): string {
	if (column !== SITE)
		return findLabels(column, context)?.ofLevel(level) ?? nameUnlabeled(column, level, context);
	return level
		.split(SITE_SEPARATOR)
		.map((peer) => context.nameOf(peer))
		.sort()
		.join(SITE_SEPARATOR);
}

function nameUnlabeled(column: string, level: string, context: Context): string {
	const { setting } = context;
	const inner = findFactorColumn(column, setting);
	if (inner !== undefined) return levelLabel(inner, level, context);
	const answer = YES_NO[LOGICAL_LEVELS.indexOf(level)];
	return answer && isCondition(column, setting) ? answer : nameLevel(findColumn(setting, column), level);
}

/** Such as `Sex: Female`, or an organization's name. */
export function groupText(by: string, group: string, context: Context): string {
	const level = levelLabel(by, group, context);
	return by === SITE ? level : `${labelOf(by, context)}: ${level}`;
}

/** Names a group beside the others of its column. A label such as "Treated" needs no more, but "Yes" or "<65" does. */
export function groupTitle(by: string, group: string, context: Context): string {
	const level = levelLabel(by, group, context);
	const { no, yes } = wordsOf({});
	const isClear = /\p{L}/u.test(level) && ![caseless(group), ...no, ...yes].includes(caseless(level));
	return isClear ? level : groupText(by, group, context);
}

/** Such as `Death is "Yes"`. A condition, whose level is TRUE, stands by itself. */
export function describeLevel(column: string, level: string | undefined, context: Context): string {
	const label = labelOf(column, context);
	return level === undefined || level === "TRUE"
		? label
		: `${label} is "${levelLabel(column, level, context)}"`;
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
	const { isPrivate, setting, size, flowTexts, countsOnlyPersons } = context;
	const few = (noun: string) =>
		setting.hasPersons
			? `the ${noun}s of fewer than ${setting.smallestCell} persons`
			: `fewer than ${setting.smallestCell} ${noun}s`;
	const count = (value: number, noun: string, range?: string) =>
		range
			? `${range} ${noun}s`
			: `${isPrivate ? "about " : ""}${countText(value)} ${noun}${value === 1 ? "" : "s"}`;
	const describePersons = (value: number) => {
		if (!size) return count(value, "person");
		return value === result.records ? "about as many persons" : `${partText(value, context)} persons`;
	};
	const persons = result.persons === undefined ? "" : ` of ${describePersons(result.persons)}`;
	const total = context.statesEvents && "events" in result ? result.events : undefined;
	const hasEvents = total !== undefined && (total !== null || context.events !== undefined);
	const events = hasEvents
		? ` with ${count(total, countsOnlyPersons ? "weighted event" : "event", context.events)}`
		: "";
	const countLeftOut = (value: number | null, noun: string, range?: string) =>
		value === null && range === undefined ? few(noun) : count(value!, noun, range);
	const incomplete = countLeftOut(result.dropped, "incomplete record", flowTexts?.incomplete);
	const dropped = result.dropped === 0 && !isPrivate ? "no record" : incomplete;
	const from = result.contributors === undefined ? "" : ` from ${count(result.contributors, "organization")}`;
	const lost = result.flow?.dropped.find(isAtExcludedSites);
	const sites = "sites" in result ? result.sites.filter((site) => "excluded" in site).length : 0;
	const bound = lost?.moreThan;
	const excluded = lost
		? ` there, and ${bound ? "more than " : ""}${countLeftOut(bound ?? lost.records, "record", flowTexts?.dropped[0])} left out at ${count(sites, "excluded site")}`
		: "";
	if (countsOnlyPersons) {
		// A noisy count is 0 unless it stands out from the noise, so 0 does not mean that nobody was left out.
		const unscored =
			result.dropped === 0
				? `any persons who were left out for missing values are too few to count with noise`
				: `${count(result.dropped, "person")} left out for missing values`;
		return `${count(result.records, "person")}${events}${from}; ${unscored}`;
	}
	return `${count(result.records, "record", size)}${persons}${events}${from}; ${dropped} dropped${isPrivate ? " for missing values" : excluded}`;
}

/** Such as `, where "dead" is the event`. A condition or a yes-no column needs no explanation. */
export function levelClause(level: string | undefined, role = "event"): string {
	return level === undefined || level === "TRUE" ? "" : `, where "${level}" is the ${role}`;
}
