/** Table 1 as a paper prints it. */
import { dateText } from "#src/charts/scales.ts";
import { listText } from "#src/jobs/results/methods.ts";
import type { LevelSummary, NumberSummary, TableOne, TableOneRow } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { KindPresentation } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import { SITE } from "../formula/columns.ts";
import {
	type Context,
	groupTitle,
	labelOf,
	levelLabel,
	type SectionBody,
	withUnit,
} from "../presentation/context.ts";
import { countDecimals, countText, fixed, NO_VALUE, percentText, upTo } from "../presentation/numbers.ts";
import { sortByName } from "../presentation/siteOrder.ts";
import { isRounded, partText } from "../presentation/sizes.ts";
import { fewText, HIDDEN, hiddenNotes } from "../presentation/smallCells.ts";
import { compareCounts } from "./exact/categoryRow.ts";
import { describeBinnedRanks, describePValue, diagnoseRanks, findBounds } from "./rankSection.ts";
import { chooseDecimals, type ShownRow as Shown } from "./shownCells.ts";
import { wideBounds } from "./wideBounds.ts";

/** A label, and a cell for all records and for each group. */
type Line = readonly string[];

const JOINED = "†";
const FROM_ROUNDED =
	"The percentages and SMDs of categories are computed from the rounded counts, so they are approximate. Rounding would distort their tests, so those are omitted.";

export const tableOnePresentation: KindPresentation<AnalysisSpec, TableOne> = {
	title: () => "Table 1",
	plainName: () => "summary table",
	section: tableOneSection,
	method: tableText,
	sectionWarnings: (table, { isPrivate, setting, rowsPerUnit }) =>
		isPrivate ? wideBounds(table, setting, rowsPerUnit) : [],
	diagnose: diagnoseRanks,
	sortSites,
};

function sortSites(table: TableOne, context: Context): TableOne {
	if (table.by !== SITE) return table;
	const peerOf = (_: object, at: number) => table.groups[at]!.group;
	const rows = table.rows.map((row) =>
		row.kind === "withheld" ? row : { ...row, groups: sortByName<object>(row.groups, peerOf, context) },
	);
	return { ...table, groups: sortByName(table.groups, peerOf, context), rows: rows as TableOneRow[] };
}

/** Compares the printed counts of a row whose missing values are joined with a level. The gate does so for rounded counts. */
function comparisonOf(
	row: Shown,
	{ size }: Context,
): Pick<Shown, "standardizedDifference" | "test"> & { readonly mark?: string } {
	if (row.kind !== "category" || !row.overall.hasFewMissing || size) return row;
	const counts = row.groups.map(({ levels }) =>
		levels.map(({ count, withMissing }) => withMissing?.count ?? count ?? Number.NaN),
	);
	if (counts.flat().some(Number.isNaN)) return row;
	const { isSparse, ...compared } = compareCounts(counts);
	if (row.test) return { ...compared, test: row.test, mark: JOINED };
	return isSparse ? row : { ...compared, mark: JOINED };
}

function tableOneSection(table: TableOne, context: Context): SectionBody {
	const hasComparison = table.groups.length > 1;
	const size = (records: number) =>
		context.size
			? `(n ${partText(records, context)})`
			: `(n ${context.isPrivate ? "≈" : "="} ${countText(records)})`;
	const columns = [
		"Characteristic",
		`Overall ${context.size ? `(n: ${context.size})` : size(table.records)}`,
		...table.groups.map(({ group, records }) => `${groupTitle(table.by!, group, context)} ${size(records)}`),
		...(hasComparison ? ["SMD", "p"] : []),
	];
	const padded = (line: Line) => columns.map((_, at) => line[at] ?? "");
	const [rows, indented]: [string[][], number[]] = [[], []];
	for (const row of table.rows) {
		const head = padded(
			row.kind === "withheld"
				? [labelOf(row.column, context), "withheld"]
				: [
						row.kind === "category"
							? `${labelOf(row.column, context)}, n (%)`
							: withUnit(row.column, context),
					],
		);
		rows.push(head);
		if (row.kind === "withheld") continue;
		const { standardizedDifference, test, mark = "" } = comparisonOf(row, context);
		if (hasComparison)
			head.splice(
				-2,
				2,
				upTo(standardizedDifference, row.overall.hasFewMissing ? 2 : 3) + mark,
				describePValue(test, mark),
			);
		for (const line of linesOf(row, context, isRounded(table))) indented.push(rows.push(padded(line)) - 1);
	}
	const title =
		table.by === undefined
			? "Characteristics of the cohort"
			: `Characteristics by ${labelOf(table.by, context)}`;
	return { summary: [], tables: [{ title, columns, rows, indented }], notes: notesOf(table, rows, context) };
}

function linesOf(row: Shown, context: Context, hasRounded: boolean): Line[] {
	const missing = [row.overall, ...row.groups].map((summary) => summary.missing);
	return [
		...(row.kind === "category"
			? levelLines([row.overall, ...row.groups], (level) => levelLabel(row.column, level, context), context)
			: numberLines([row.overall, ...row.groups], row, hasRounded)),
		...(missing.some((count) => count !== 0) ? [["Missing", ...missingCells(row, context)]] : []),
	];
}

/** The bound of all groups together follows from the groups' cells. */
function missingCells({ overall, groups }: Shown, context: Context): string[] {
	const { smallestCell, hasPersons } = context.setting;
	const cells = [overall, ...groups].map((one) =>
		one.hasFewMissing ? fewText(context) : one.missing === null ? HIDDEN : partText(one.missing, context),
	);
	const few = groups.filter(({ hasFewMissing }) => hasFewMissing).length;
	const known = groups.reduce((sum, { missing }) => sum + (missing ?? 0), 0);
	if (!overall.hasFewMissing || known + few <= 1) return cells;
	if (context.size) return cells.with(0, HIDDEN);

	const bound = `<${countText(known + few * smallestCell)}`;
	if (!hasPersons) return cells.with(0, bound);
	return cells.with(0, known > 0 ? `>${countText(known)}` : `${bound} persons`);
}

function levelLines(
	summaries: readonly LevelSummary[],
	labelFor: (level: string) => string,
	context: Context,
): Line[] {
	const percent = (share: number | null) =>
		context.size && share !== null ? fixed(100 * share, 0) : percentText(share);
	const joined = summaries.flatMap(({ levels }) =>
		levels.flatMap((one) => (one.withMissing ? one.level : [])),
	);
	return summaries[0]!.levels.map(({ level }) => [
		labelFor(level) + (joined.includes(level) ? " or missing" : ""),
		...summaries.map(({ levels }) => {
			const own = levels.find((one) => one.level === level);
			if (own === undefined) return NO_VALUE;
			if (own.withMissing)
				return `${partText(own.withMissing.count, context)} (${percent(own.withMissing.proportion)})${JOINED}`;
			if (own.count === null) return HIDDEN;
			const interval = own.interval === undefined ? "" : `; ${own.interval.map(percentText).join(" to ")}`;
			return `${partText(own.count, context)} (${percent(own.proportion)}${interval})`;
		}),
	]);
}

function numberLines(summaries: readonly NumberSummary[], row: Shown, hasRounded: boolean): Line[] {
	const isDate = row.kind === "date";
	const decimals = chooseDecimals(summaries, row);
	const text = (value: number | null, places = decimals) =>
		isDate && value !== null ? dateText(Math.round(value)) : fixed(value, places);
	const meanText = (one: NumberSummary) => {
		const known = Math.max(countDecimals(one.mean), countDecimals(one.standardDeviation));
		const places = Math.max(0, Math.min(decimals, one.decimals ?? decimals, hasRounded ? known : decimals));
		return one.mean === null
			? NO_VALUE
			: `${text(one.mean, places)} (${fixed(one.standardDeviation, places)})`;
	};
	const line = (label: string, cell: (summary: NumberSummary) => string) => [
		label,
		...summaries.map((one) => (one.count === null && !one.hasFewMissing ? HIDDEN : cell(one))),
	];
	const hasInterval = summaries.some(({ meanInterval }) => meanInterval !== undefined);
	return [
		...(row.isSkewed ? [] : [line(isDate ? "Mean (SD in days)" : "Mean (SD)", meanText)]),
		...(hasInterval
			? [
					line(
						"95% CI of the mean",
						(one) => one.meanInterval?.map((end) => text(end)).join(" to ") ?? NO_VALUE,
					),
				]
			: []),
		line("Median [IQR]", (one) =>
			one.median === null
				? NO_VALUE
				: `${text(one.median)} [${text(one.lowerQuartile)}, ${text(one.upperQuartile)}]`,
		),
	];
}

/** Such as `Welch's t-test (age and size)`, for each test that the table uses. */
function testsUsed(table: TableOne, context: Context): string[] {
	const tested = table.rows.flatMap((row) => {
		const test = row.kind === "withheld" ? undefined : comparisonOf(row, context).test;
		return test ? [[test.name, labelOf(row.column, context)]] : [];
	});
	return [...Map.groupBy(tested, ([name]) => name)].map(
		([name, uses]) => `${name} (${listText(uses.map(([, column]) => column!))})`,
	);
}

function notesOf(table: TableOne, printed: readonly Line[], context: Context): string[] {
	const { isPrivate, setting } = context;
	const withFewMissing = table.rows.filter(
		(row) => row.kind !== "withheld" && [row.overall, ...row.groups].some((one) => one.hasFewMissing),
	);
	const hasJoined = withFewMissing.some(({ kind }) => kind === "category");
	const tests = testsUsed(table, context);
	const averaged = table.groups.length > 2 ? ", averaged over all pairs of groups" : "";
	const difference = table.groups.length > 1 ? ` SMD: absolute standardized mean difference${averaged}.` : "";
	const kinds = table.rows.flatMap(({ kind }) => (kind === "withheld" ? [] : [kind]));
	const percentages = kinds.includes("category")
		? `Percentages are based on the values that are not missing${hasJoined ? `, plus the missing values that are included in a cell marked ${JOINED}` : ""}${isPrivate ? ", and are followed by their 95% intervals" : ""}.`
		: "";
	const quartiles = kinds.some((kind) => kind !== "category") ? " IQR: lower and upper quartile." : "";
	const definitions = `${percentages}${quartiles}${difference}`.trim();
	return [
		...(definitions === "" ? [] : [definitions]),
		...(isPrivate ? [`${NO_VALUE}: the noise dominates the value.`] : []),
		...hiddenNotes(printed, context).map((note) =>
			table.groups.length > 1
				? `${note} The SMD and the test are omitted where they would reveal a hidden value.`
				: note,
		),
		...(hasJoined
			? [
					`${JOINED}: where fewer than ${setting.smallestCell} records or persons in a group have a missing value, they are counted in the variable's first level, including in the percentages, the SMD and the test.`,
				]
			: []),
		...(withFewMissing.some(({ kind }) => kind !== "category")
			? [
					"If a numeric variable has only a few missing values, it is summarized without them, and the summaries are rounded to hide how many values are missing.",
				]
			: []),
		...(context.size && kinds.includes("category") ? [FROM_ROUNDED] : []),
		...describeBinnedRanks(table, context),
		...(tests.length === 0 ? [] : [`Tests: ${tests.join("; ")}.`]),
		...table.rows.flatMap((row) =>
			row.kind === "withheld"
				? [`${labelOf(row.column, context)} is withheld: ${describeFinding(row.reason)}`]
				: [],
		),
	];
}

function tableText(table: TableOne, context: Context): string {
	const { isPrivate } = context;
	const skewed = table.rows.some((row) => row.kind !== "withheld" && row.isSkewed)
		? " (skewed ones by quartiles only)"
		: "";
	const binned = table.rows.some(findBounds)
		? `, with rare values ranked in bins of at least ${context.setting.smallestCell} records or persons`
		: "";
	const numbers = `numeric variables by mean, standard deviation and ${isPrivate ? "approximate " : ""}quartiles${skewed}, and `;
	const hasNumbers = table.rows.some(({ kind }) => kind !== "category");
	const summarized = `summarized ${hasNumbers ? numbers : ""}categorical variables by counts and percentages`;
	if (table.groups.length < 2) return summarized;
	return `${summarized}, and compared ${table.by === SITE ? "the organizations" : `the groups of ${labelOf(table.by!, context)}`} by ${listText(["standardized mean differences", ...testsUsed(table, context).map((test) => (/^(Welch|Fisher)/.test(test) ? test : `the ${test}`))])}${binned}`;
}
