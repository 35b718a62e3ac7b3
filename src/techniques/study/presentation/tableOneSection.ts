/** Table 1 as a paper prints it. */
import { dateText } from "../../../charts/scales.ts";
import { listText } from "../../../jobs/results/methods.ts";
import type { LevelSummary, NumberSummary, TableOne, TableOneRow } from "../contract/answer.ts";
import { type Context, groupTitle, labelOf, levelLabel, type SectionBody, withUnit } from "./context.ts";
import { countText, decimalsOf, fixed, NO_VALUE, percentText, pText } from "./numbers.ts";

type Shown = Exclude<TableOneRow, { kind: "withheld" }>;
/** A label, and a cell for all records and for each group. */
type Line = readonly string[];

const HIDDEN = "*";

export function tableOneSection(table: TableOne, context: Context): SectionBody {
	const hasComparison = table.groups.length > 1;
	const size = (records: number) => `(n ${context.isPrivate ? "≈" : "="} ${countText(records)})`;
	const columns = [
		"Characteristic",
		`Overall ${size(table.records)}`,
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
		if (hasComparison) head.splice(-2, 2, fixed(row.standardizedDifference, 3), pText(row.test?.pValue));
		for (const line of linesOf(row, context)) indented.push(rows.push(padded(line)) - 1);
	}
	const title =
		table.by === undefined
			? "Characteristics of the cohort"
			: `Characteristics by ${labelOf(table.by, context)}`;
	return { summary: [], tables: [{ title, columns, rows, indented }], notes: notesOf(table, context) };
}

function linesOf(row: Shown, context: Context): Line[] {
	const missing = [row.overall, ...row.groups].map((summary) => summary.missing);
	return [
		...(row.kind === "category"
			? levelLines([row.overall, ...row.groups], (level) => levelLabel(row.column, level, context))
			: numberLines([row.overall, ...row.groups], row.kind === "date")),
		...(missing.some((count) => count !== 0)
			? [["Missing", ...missing.map((count) => (count === null ? HIDDEN : countText(count)))]]
			: []),
	];
}

function levelLines(summaries: readonly LevelSummary[], labelFor: (level: string) => string): Line[] {
	return summaries[0]!.levels.map(({ level }) => [
		labelFor(level),
		...summaries.map(({ levels }) => {
			const own = levels.find((one) => one.level === level);
			if (own === undefined) return NO_VALUE;
			if (own.count === null) return HIDDEN;
			const interval = own.interval === undefined ? "" : `; ${own.interval.map(percentText).join(" to ")}`;
			return `${countText(own.count)} (${percentText(own.proportion)}${interval})`;
		}),
	]);
}

function numberLines(summaries: readonly NumberSummary[], isDate: boolean): Line[] {
	const { standardDeviation, mean } = summaries.find(({ count }) => count) ?? summaries[0]!;
	const decimals = isDate ? 0 : decimalsOf(standardDeviation || mean, 3);
	const text = (value: number | null) =>
		isDate && value !== null ? dateText(Math.round(value)) : fixed(value, decimals);
	const line = (label: string, cell: (summary: NumberSummary) => string) => [
		label,
		...summaries.map((one) => (one.count === null ? HIDDEN : cell(one))),
	];
	const hasInterval = summaries.some(({ meanInterval }) => meanInterval !== undefined);
	return [
		line(isDate ? "Mean (SD in days)" : "Mean (SD)", (one) =>
			one.mean === null ? NO_VALUE : `${text(one.mean)} (${fixed(one.standardDeviation, decimals)})`,
		),
		...(hasInterval
			? [line("95% CI of the mean", (one) => one.meanInterval?.map(text).join(" to ") ?? NO_VALUE)]
			: []),
		line("Median [IQR]", (one) =>
			one.median === null
				? NO_VALUE
				: `${text(one.median)} [${text(one.lowerQuartile)}, ${text(one.upperQuartile)}]`,
		),
	];
}

/** Such as `Welch's t-test (age and size)`, for each test that the table uses. */
export function testsUsed({ rows }: TableOne, context: Context): string[] {
	const tested = rows.flatMap((row) =>
		row.kind === "withheld" || !row.test ? [] : [[row.test.name, labelOf(row.column, context)]],
	);
	return [...Map.groupBy(tested, ([name]) => name)].map(
		([name, uses]) => `${name} (${listText(uses.map(([, column]) => column!))})`,
	);
}

function notesOf(table: TableOne, context: Context): string[] {
	const { isPrivate, setting } = context;
	const tests = testsUsed(table, context);
	const averaged = table.groups.length > 2 ? ", averaged over all pairs of groups" : "";
	const difference = table.groups.length > 1 ? ` SMD: absolute standardized mean difference${averaged}.` : "";
	return [
		`Percentages are of the values that are not missing${isPrivate ? ", and are followed by their 95% intervals" : ""}. IQR: lower and upper quartile.${difference}`,
		...(isPrivate ? [`${NO_VALUE}: the noise dominates the value.`] : []),
		...(table.rows.some((row) => "hasHidden" in row)
			? [
					`${HIDDEN}: hidden, because it describes fewer than ${setting.smallestCell} records or persons, or would reveal such a value by subtraction.${table.groups.length > 1 ? " Its row has no SMD or test, which would too." : ""}`,
				]
			: []),
		...(tests.length === 0 ? [] : [`Tests: ${tests.join("; ")}.`]),
		...table.rows.flatMap((row) =>
			row.kind === "withheld" ? [`${labelOf(row.column, context)} is withheld: ${row.reason}`] : [],
		),
	];
}
