/** Prepares a job's result, as its technique presents it, for the dashboard's tables. */
import {
	abbreviated,
	type Cell,
	capitalized,
	cellText,
	type ResultTable,
	type ResultView,
} from "#src/jobs/results/presentation.ts";

const digits = new Intl.NumberFormat("en", { maximumSignificantDigits: 17 });

/** The numbers of a result are already rounded, so this keeps all their digits. */
export function answerCellText(cell: Cell): string | undefined {
	return cellText(abbreviated(cell), digits.format);
}

/** Returns the tables of a result: its single values, its own tables, and then its details. */
export function answerTables({ values = [], tables = [], details = [] }: ResultView) {
	const rows = values.map(({ label, value }) => [capitalized(label), value]);
	const single: ResultTable[] = rows.length === 0 ? [] : [{ columns: ["", "answer"], rows }];
	return [...single, ...tables, ...details].map(({ title, columns, rows }) => ({
		title: title && capitalized(title),
		head: columns.map((column) => capitalized(column || "statistic")),
		rows,
	}));
}
