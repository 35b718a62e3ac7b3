/** The tables and tidy rows of absolute effects: standardized predictions, restricted means and the risks of curves. */
import { capitalized, type PrintedTable } from "#src/jobs/results/presentation.ts";
import type { GroupComparison, GroupContrast, GroupEstimate } from "../contract/contrasts.ts";
import type { TidyRow } from "../contract/presentation.ts";
import { decimalsOf, fixed, NO_VALUE, pText, timeText } from "./numbers.ts";

interface Layout {
	readonly title: string;
	/** The heading of the column of times. Without it, the table has none. */
	readonly timeTitle?: string | undefined;
	readonly isPercent?: boolean;
	label(group: string): string;
}

/** Returns one table, or none if there are no estimates. */
export function tabulateEstimates(estimates: readonly GroupEstimate[], layout: Layout): PrintedTable[] {
	if (estimates.length === 0) return [];
	const cells = formatColumn(estimates, layout.isPercent ? 100 : 1, layout.isPercent ? 1 : 0);
	const columns = ["Group", layout.isPercent ? "Percent (95% CI)" : "Mean (95% CI)"];
	const rows = estimates.map(({ group }, at) => [layout.label(group), cells[at]!]);
	return [addTimes({ title: layout.title, columns, rows }, estimates, layout)];
}

/** Returns one table with each group's difference and ratio side by side, or none if there are no contrasts. */
export function tabulateContrasts(contrasts: readonly GroupContrast[], layout: Layout): PrintedTable[] {
	if (contrasts.length === 0) return [];
	const { title, label, isPercent } = layout;
	const differences = contrasts.filter(({ measure }) => measure === "difference");
	const ratios = contrasts.filter(({ measure }) => measure === "ratio");
	const differenceCells = formatColumn(differences, isPercent ? 100 : 1, isPercent ? 1 : 0);
	const ratioCells = formatColumn(ratios, 1, 2);
	const columns = [
		"Group",
		`Difference${isPercent ? " in percentage points" : ""} (95% CI)`,
		"p",
		...(ratios.length > 0 ? ["Ratio (95% CI)"] : []),
	];
	const rows = differences.map(({ group, pValue }, at) => [
		label(group),
		differenceCells[at]!,
		pText(pValue),
		...ratioCells.slice(at, at + 1),
	]);
	return [
		addTimes(
			{ title: `${title}, against ${label(contrasts[0]!.reference)}`, columns, rows },
			differences,
			layout,
		),
	];
}

function addTimes(
	table: PrintedTable,
	values: readonly GroupEstimate[],
	{ timeTitle }: Layout,
): PrintedTable {
	if (timeTitle === undefined) return table;
	const rows = table.rows.map((cells, at) => [timeText(values[at]!.time!), ...cells]);
	return { ...table, columns: [timeTitle, ...table.columns], rows };
}

/** All cells get the decimals that show two digits of the narrowest interval's width. */
function formatColumn(values: readonly GroupEstimate[], factor: number, minDecimals: number): string[] {
	const widths = values.flatMap(({ lower, upper }) =>
		lower === null || upper === null ? [] : upper - lower,
	);
	const decimals = decimalsOf(widths.length > 0 ? factor * Math.min(...widths) : null, 2, minDecimals);
	const text = (value: number) => fixed(factor * value, decimals);
	return values.map(({ estimate, lower, upper }) => {
		if (estimate === null) return NO_VALUE;
		if (lower === null || upper === null) return `${text(estimate)} (no interval)`;
		return `${text(estimate)} (${text(lower)} to ${text(upper)})`;
	});
}

/** The contrasts are named as in `riskDifference`, and their `level` is the group that they compare with. */
export function listComparisonRows(quantity: string, { estimates, contrasts }: GroupComparison): TidyRow[] {
	return [
		...estimates.map((estimate) => ({ quantity, ...estimate })),
		...contrasts.map(({ measure, reference, ...values }) => ({
			quantity: quantity + capitalized(measure),
			level: reference,
			...values,
		})),
	];
}
