/** The job's key `labels`: how tables and figures name columns and levels. The answer keeps the schema's names. */
import { z } from "zod";
import { normalText } from "../../../data/features/text.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { ColumnLabels } from "../contract/presentation.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn, groupingOf, refuseUnknown } from "../formula/columns.ts";
import { levelIndex } from "../formula/numbers.ts";
import { listComputedColumns, withColumns } from "../recoding/computedColumns.ts";

const name = z.string().min(1).max(256);
const label = z
	.string()
	.min(1)
	.max(100)
	.regex(/^[^\p{Cc}\p{Bidi_Control}]*$/u, "must be one line, without control characters");

export const labelsKey = z
	.record(
		name,
		z.union([
			label,
			z.strictObject({
				label: label.optional().describe("The label of the column."),
				levels: z.record(name, label).optional().describe("The labels of its levels."),
			}),
		]),
	)
	.describe(
		'How tables and figures name columns and their levels, such as `{age: "Age (years)", sex: {label: Sex, levels: {f: Female}}}`.',
	);

/** As {@link labelsOf}, where the expressions of curves and tables count as columns. */
export function readLabels(
	job: {
		readonly labels?: z.infer<typeof labelsKey> | undefined;
		readonly analyses: readonly AnalysisSpec[];
	},
	setting: StudySetting,
): Map<string, ColumnLabels> {
	const computed = job.analyses.flatMap((spec) => listComputedColumns(spec, setting));
	return labelsOf(job.labels, withColumns(setting, computed));
}

/**
 * Returns the labels by the schema's name of their column.
 * @throws AlthingError `job.invalid` for an unknown column or level
 */
function labelsOf(labels: z.infer<typeof labelsKey> = {}, setting: StudySetting): Map<string, ColumnLabels> {
	const byColumn = new Map<string, ColumnLabels>();
	for (const [written, given] of Object.entries(labels)) {
		const column = findColumn(setting, written);
		if (column === undefined)
			throw refuseUnknown(
				`labels.${written}: the schema has no such column.`,
				written,
				setting.columns.map((one) => one.name),
				"labels",
			);

		const { label, levels = {} } = typeof given === "string" ? { label: given } : given;
		const known = Object.keys(levels).length === 0 ? [] : groupingOf(column).levels;
		const byIndex = new Map<number, string>();
		for (const [level, text] of Object.entries(levels)) {
			const index = levelIndex(column, known, level);
			if (index < 0)
				throw refuseUnknown(`labels.${written}: it has no level "${level}".`, level, known, "labels");
			byIndex.set(index, text);
		}
		byColumn.set(normalText(column.name), {
			label,
			ofLevel: (level) => byIndex.get(levelIndex(column, known, level)),
		});
	}
	return byColumn;
}
