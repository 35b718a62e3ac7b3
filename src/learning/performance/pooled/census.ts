/** The first sum: how many units each subgroup has, and which subgroups must be joined because of a small cell. */
import { sumOf } from "#src/statistics/sumOf.ts";
import { type ScoredRows, selectRows } from "../localRows.ts";
import { type Classes, countUnits, isFew, ONE_CLASS, sumCounts } from "./counts.ts";
import type { NoPerformance } from "./result.ts";
import type { PooledSettings } from "./settings.ts";
import { type GroupedRows, type PooledSteps, sumTogether } from "./sums.ts";

/** The most rows of an evaluation. */
const MAX_RECORDS = 2 ** 31;

/** A set of rows whose figures are shown, or follow by subtraction. */
export interface Part {
	/** Its subgroups in ascending order, with -1 for the rows that are in none. */
	readonly members: readonly number[];
	readonly records: number;
	readonly units: number;
	/** The units that have a row of each outcome. A regression has one outcome. */
	readonly outcomes: readonly number[];
}

export interface Census {
	readonly smallestCell: number;
	/** The fewest units in a bin of predictions. */
	readonly smallestBin: number;
	readonly all: Part;
	/** They divide all rows, and none is small. There are none without subgroups, or if they would all be joined. */
	readonly parts: readonly Part[];
}

export function countOutcomes({ question }: PooledSettings): number {
	if (question.task === "classification") return Math.max(2, question.outputs);
	return question.task === "survival" ? 2 : 1;
}

/** Takes one sum. */
export function* takeCensus(
	settings: PooledSettings,
	smallestBin: number,
): PooledSteps<Census | NoPerformance> {
	const { smallestCell, groups = 0 } = settings;
	const lines = groups + 1;
	const count = countOutcomes(settings);
	const classes: Classes = count === 1 ? ONE_CLASS : { count, find: ({ outcomes }, row) => outcomes[row]! };
	const locate = (rows: GroupedRows) => (row: number) => (groups === 0 ? 0 : rows.groups![row]! + 1);
	const [records, units, outcomes] = yield* sumTogether([
		sumCounts("census", lines, MAX_RECORDS, (rows) => {
			const [counts, findLine] = [new Float64Array(lines), locate(rows)];
			for (let row = 0; row < rows.outcomes.length; row++) counts[findLine(row)]!++;
			return counts;
		}),
		countUnits({ name: "units", lines, classes: ONE_CLASS, locate }, MAX_RECORDS),
		countUnits({ name: "outcomes", lines, classes, locate }, MAX_RECORDS),
	]);
	const each = Array.from(
		records,
		(own, line): Part => ({
			members: [line - 1],
			records: Math.round(own),
			units: units[line]!,
			outcomes: [...outcomes.subarray(line * count, (line + 1) * count)],
		}),
	);

	const all = joinParts(each);
	if (all.records === 0 || all.units === 0 || isFew(all.units, smallestCell)) return { refused: "few_units" };
	const isSmall = (part: Part) => isFew(part.units, smallestCell) || hasFewOutcomes(part, settings);
	if (isSmall(all)) return { refused: "few_outcomes" };
	const present = each.filter((part) => part.records > 0);
	return { smallestCell, smallestBin, all, parts: groups === 0 ? [] : joinSmallParts(present, isSmall) };
}

/** A few censored rows, or a rare one of many classes, withhold only the figures that would count them. */
function hasFewOutcomes({ outcomes }: Part, { question, smallestCell }: PooledSettings): boolean {
	if (question.task === "survival") return isFew(outcomes[1]!, smallestCell);
	return outcomes.length === 2 && outcomes.some((units) => isFew(units, smallestCell));
}

function joinParts(parts: readonly Part[]): Part {
	return {
		members: parts.flatMap(({ members }) => members).sort((one, other) => one - other),
		records: sumOf(parts.map(({ records }) => records)),
		units: sumOf(parts.map(({ units }) => units)),
		outcomes: parts[0]!.outcomes.map((_, at) => sumOf(parts.map(({ outcomes }) => outcomes[at]!))),
	};
}

/** Leaving out a small part would not hide it, because it is the total less the others. The joined part comes last. */
function joinSmallParts(parts: readonly Part[], isSmall: (part: Part) => boolean): Part[] {
	const joined = parts.filter(isSmall);
	if (joined.length === 0) return [...parts];

	const others = parts.filter((part) => !isSmall(part)).sort((one, other) => one.units - other.units);
	while (others.length > 0 && isSmall(joinParts(joined))) joined.push(others.shift()!);
	return others.length === 0 ? [] : [...parts.filter((part) => others.includes(part)), joinParts(joined)];
}

/** Whether a part has a subgroup. The rows that are in none get no figures of their own. */
export function isShown({ members }: Part): boolean {
	return members.at(-1)! >= 0;
}

/** Returns the function that finds the index of each row's part. */
export function locateParts(parts: readonly Part[], { groups }: GroupedRows): (row: number) => number {
	const indices = new Map(parts.flatMap(({ members }, at) => members.map((group) => [group, at] as const)));
	// Only false totals leave a subgroup with rows out of the parts.
	return (row) => indices.get(groups![row]!) ?? 0;
}

/** Returns the rows of a part, or all rows. They keep the weights that they have among all rows. */
export function selectPart(rows: GroupedRows, part: Part | undefined): ScoredRows {
	if (part === undefined) return rows;
	const members = new Set(part.members);
	const indices = new Uint32Array(rows.outcomes.length);
	let length = 0;
	for (let row = 0; row < indices.length; row++) if (members.has(rows.groups![row]!)) indices[length++] = row;
	return selectRows(rows, indices.subarray(0, length));
}
