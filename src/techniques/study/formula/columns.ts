/** Finds a study's columns by name, and views them as outcomes or groups. */

import { AlthingError } from "#crypto/error.ts";
import { wordsOf } from "#src/data/features/featureColumns.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { describeMisspelling, nearest } from "#src/yaml/nearest.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { quotedName } from "./syntax.ts";

/** The most levels of a factor or a grouping, as in DataSHIELD. */
export const MAX_LEVELS = 40;
/** Stands for the organization, in a formula or under `by`. */
export const SITE = "site()";
/** Joins the peer ids of organizations that form one group. */
export const SITE_SEPARATOR = " + ";
/** The level of the values that the schema does not list. */
export const OTHER = "other";
const MAX_LISTED_NAMES = 12;
/** The levels that name an event or a treatment, besides the words for yes, and those that name its absence. */
const EVENT = /^(dead|death|deceased|died|event|case|treated|treatment)$/;
const NO_EVENT = /^(false|none|alive|censored|control|placebo|untreated|(no|non|not)([ _-].*)?)$/;

export interface Grouping {
	readonly name: string;
	readonly levels: readonly string[];
	/** Returns the index of each row's level, or NaN. */
	values(table: StudyTable): Float64Array;
}

/** The second level is the event. */
export interface Binary extends Grouping {
	readonly levels: readonly [string, string];
}

/** Returns a sentence that helps to correct a name that is not among the known ones. */
export function choicesFor(name: string, known: readonly string[]): string {
	const closest = nearest(name, known);
	if (closest !== undefined) return `Did you mean "${closest}"?`;
	const more = known.length > MAX_LISTED_NAMES ? ` and ${known.length - MAX_LISTED_NAMES} more` : "";
	return `Choose from ${known.slice(0, MAX_LISTED_NAMES).join(", ")}${more}.`;
}

/**
 * Returns the error for a name that is not among the known ones. Its facts let ../remedies/ correct the name.
 * @param key the job's key that has the name, unless that is an analysis
 */
export function refuseUnknown(
	problem: string,
	name: string,
	known: readonly string[],
	key?: string,
): AlthingError {
	const facts = { ...describeMisspelling(name, known), ...(key && { key }) };
	return new AlthingError("job.invalid", `${problem} ${choicesFor(name, known)}`, facts);
}

export function findColumn(
	{ columns }: Pick<StudySetting, "columns">,
	name: string,
): StudyColumn | undefined {
	return (
		columns.find((column) => column.name === name) ??
		columns.find((column) => normalText(column.name) === normalText(name))
	);
}

/** Returns a column that the schema lists under `clusters`. */
export function findClusterColumn(setting: StudySetting, name: string): StudyColumn | undefined {
	const column = findColumn(setting, name);
	return column && setting.clusterColumns?.includes(column.name) ? column : undefined;
}

/** @throws AlthingError `job.invalid` if the schema has no such column, or if its values have no public meaning */
export function columnOf(setting: Pick<StudySetting, "columns">, name: string): StudyColumn {
	const column = findColumn(setting, name);
	if (column !== undefined && "isCluster" in column) {
		const written = quotedName(column.name);
		throw refuseJob(
			`The cluster labels in "${column.name}" stay at each organization. Write cluster(${written}) or strata(${written}) in a glm or cox analysis, or (1 | ${written}) in a glm. For other uses, also list the column as a category under the schema's \`features\`.`,
		);
	}
	if (column?.kind === "category" && column.levels.length === 0)
		throw refuseJob(
			`"${column.name}" is a column of codes with no listed values, so a study cannot use it. List its values in the schema.`,
		);
	if (column !== undefined) return column;
	const known = setting.columns.map((one) => one.name);
	throw refuseUnknown(`The schema has no column "${name}".`, name, known);
}

/**
 * Applies the job's key `levels`.
 * @throws AlthingError `job.invalid` unless each list holds distinct values of a numeric column
 */
export function withListedLevels(
	columns: readonly StudyColumn[],
	levels: Readonly<Record<string, readonly number[]>> = {},
): StudyColumn[] {
	const changed = [...columns];
	for (const [name, listed] of Object.entries(levels)) {
		const invalid = (problem: string) =>
			new AlthingError("job.invalid", `levels.${name}: ${problem}`, { key: "levels" });
		const column = findColumn({ columns }, name);
		if (column?.kind !== "number") {
			const numbers = columns.flatMap((one) => (one.kind === "number" ? one.name : []));
			throw refuseUnknown(`levels.${name}: the schema has no such numeric column.`, name, numbers, "levels");
		}
		const [least, largest] = column.bounds;
		if (new Set(listed).size < listed.length) throw invalid("list each level once.");
		if (!column.isUnclamped && listed.some((value) => value < least || value > largest))
			throw invalid(`list each level within the bounds ${least} to ${largest}.`);
		changed[columns.indexOf(column)] = { ...column, listed };
	}
	return changed;
}

/** Gives the unlisted values of these categories a level: the schema's own "other", or else a last one of that name. */
export function withOtherLevel(setting: StudySetting, names: readonly string[] = []): StudySetting {
	if (names.length === 0) return setting;
	const columns = setting.columns.map((column) => {
		if (column.kind !== "category" || !names.includes(column.name)) return column;
		const listed = column.levels.findIndex((level) => caseless(level) === OTHER);
		if (listed >= 0) return { ...column, other: listed };
		return { ...column, levels: [...column.levels, OTHER], other: column.levels.length };
	});
	return { ...setting, columns };
}

/**
 * Returns the groups of the key `by`: a column's levels, or with `site()` the participants' peer ids.
 * @throws AlthingError as {@link columnOf} and {@link groupingOf}
 */
export function groupsBy(
	setting: StudySetting,
	by: string,
): Grouping & { readonly columns: readonly string[] } {
	if (by !== SITE) {
		const grouping = groupingOf(columnOf(setting, by));
		return { ...grouping, columns: [grouping.name] };
	}
	if (setting.organizations.length > MAX_LEVELS)
		throw refuseJob(`site() allows at most ${MAX_LEVELS} organizations. Remove it.`);
	const values = ({ rows, organization }: StudyTable) => new Float64Array(rows).fill(organization);
	return { name: SITE, levels: setting.organizations, values, columns: [] };
}

/**
 * Views a column as groups: a category's levels, `no` and `yes`, a number's listed levels, or the integers within its
 * bounds. Any other number has no level.
 * @throws AlthingError `job.invalid` for a date, or for more than {@link MAX_LEVELS} levels
 */
export function groupingOf(column: StudyColumn): Grouping {
	const { name } = column;
	const values = (table: StudyTable) => table.values(name);
	if (column.kind === "yes-no") return { name, levels: ["no", "yes"], values };
	if (column.kind === "category") {
		if (formsGroups(column)) return { name, levels: column.levels, values };
		throw refuseJob(
			`"${name}" has ${column.levels.length} levels, and the limit is ${MAX_LEVELS}. Merge levels in a derived column.`,
		);
	}
	const { listed } = column;
	if (listed !== undefined) {
		const indices = new Map(listed.map((value, index) => [value, index]));
		const levelsOf = (table: StudyTable) => values(table).map((value) => indices.get(value) ?? Number.NaN);
		return { name, levels: listed.map(String), values: levelsOf };
	}
	const first = Math.ceil(column.bounds[0]);
	if (!formsGroups(column))
		throw refuseJob(
			`"${name}" cannot form groups: it must be a category, a yes-no column, or a number whose bounds span at most ${MAX_LEVELS} integers. List its values under \`levels\`, or group them in a derived column.`,
		);
	const length = integersIn(column.bounds);
	const isLevel = (value: number) => Number.isInteger(value) && value >= first && value < first + length;
	return {
		name,
		levels: Array.from({ length }, (_, index) => String(first + index)),
		values: (table) => values(table).map((value) => (isLevel(value) ? value - first : Number.NaN)),
	};
}

/** Whether {@link groupingOf} takes the column. */
export function formsGroups(column: StudyColumn): boolean {
	if (column.kind === "yes-no") return true;
	if (column.kind === "category") return column.levels.length <= MAX_LEVELS;
	if (column.listed !== undefined) return true;
	const count = integersIn(column.bounds);
	return column.kind === "number" && count >= 1 && count <= MAX_LEVELS;
}

function integersIn([least, largest]: readonly [number, number]): number {
	return Math.floor(largest) - Math.ceil(least) + 1;
}

/**
 * Views a column as 0 and 1. Of a category's two levels, the event is the second unless the first reads more like one.
 * A number must have the bounds 0 and 1, or 1 and 2 as in R's `Surv`.
 * @throws AlthingError `job.invalid` if the column can have other values
 */
export function binaryOf(column: StudyColumn): Binary {
	const { name } = column;
	if (!hasTwoValues(column))
		throw refuseJob(
			`"${name}" must have two values: a yes-no column, a category with two levels, or a number with the bounds 0 and 1. Compare it with a value, in the formula or in a derived column.`,
		);
	const { levels, values } = groupingOf(column);
	const [first, second] = levels as [string, string];
	if (!isFirstTheEvent(name, first, second)) return { name, levels: [first, second], values };
	return { name, levels: [second, first], values: (table) => values(table).map((level) => 1 - level) };
}

/** Whether {@link binaryOf} takes the column. */
export function hasTwoValues(column: StudyColumn): boolean {
	if (column.kind === "yes-no") return true;
	if (column.kind === "category") return column.levels.length === 2;
	if (column.listed !== undefined) return column.listed.length === 2;
	const [low, high] = column.bounds;
	return column.kind === "number" && (low === 0 || low === 1) && high === low + 1;
}

/** Of two numbers, the greater is the event, so 1 is not read as yes next to 2. */
function isFirstTheEvent(column: string, first: string, second: string): boolean {
	const difference = Number(first) - Number(second);
	return Number.isNaN(difference) ? eventRank(column, first) > eventRank(column, second) : difference > 0;
}

function eventRank(column: string, level: string): number {
	const word = caseless(level);
	if (word === caseless(column)) return 2;
	if (wordsOf({}).yes.includes(word) || EVENT.test(word)) return 1;
	return NO_EVENT.test(word) ? -1 : 0;
}
