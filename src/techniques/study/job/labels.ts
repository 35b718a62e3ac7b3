/** The job's key `labels`: how tables and figures name columns and levels. The answer keeps the schema's names. */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { normalText } from "#src/data/features/text.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { ColumnLabels } from "../contract/presentation.ts";
import type { StudyColumn, StudySetting } from "../contract/table.ts";
import { findColumn, groupingOf, refuseUnknown } from "../formula/columns.ts";
import { levelIndex } from "../formula/numbers.ts";
import { isCondition, parseTerm, spellTerm, unlessInvalid } from "../formula/termNames.ts";
import { variableOf } from "../formula/variables.ts";
import { listComputedColumns } from "../recoding/computedColumns.ts";

/** The levels of a condition go by the same words as those of a yes-no column. */
const CONDITION: StudyColumn = { name: "condition", kind: "yes-no" };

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
				label: label.optional().describe("The column's display name in tables and figures."),
				levels: z.record(name, label).optional().describe("The display names of the column's levels."),
			}),
		]),
	)
	.describe(
		'Display names for columns, terms and their levels in tables and figures, such as `{age: "Age (years)", sex: {label: Sex, levels: {f: Female}}}`.',
	);

type Given = z.infer<typeof labelsKey>[string];

/**
 * Returns the labels by the schema's name of their column, or by {@link spellTerm} of their expression. As with a column,
 * no analysis needs to use that expression, so a smaller model can keep the labels.
 * @throws AlthingError `job.invalid`, whose facts name the invalid `label`, and the `level` if only that is unknown
 */
export function readLabels(
	job: {
		readonly labels?: z.infer<typeof labelsKey> | undefined;
		readonly analyses: readonly AnalysisSpec[];
	},
	setting: StudySetting,
): Map<string, ColumnLabels> {
	const computed = job.analyses.flatMap((spec) => listComputedColumns(spec, setting));
	return new Map(
		Object.entries(job.labels ?? {}).map(([written, given]) => {
			const column = findColumn(setting, written);
			const key = column ? normalText(column.name) : spellTerm(written);
			if (key === undefined) {
				const known = setting.columns.map((one) => one.name);
				throw refuseLabel(written, refuseUnknown("the schema has no such column.", written, known));
			}
			const own = column ?? computed.find((one) => spellTerm(one.column.name) === key)?.column;
			const subject = isCondition(written, setting) && !column ? CONDITION : own;
			return [key, readLabel(written, given, subject ?? compileTerm(written, setting))];
		}),
	);
}

/** Whether a label is valid in a study with any analyses. */
export function standsAlone(written: string, given: Given, setting: StudySetting): boolean {
	return (
		unlessInvalid(() => readLabels({ labels: { [written]: given }, analyses: [] }, setting)) !== undefined
	);
}

/** Returns a column with the levels of an expression. A number has none. */
function compileTerm(written: string, setting: StudySetting): StudyColumn {
	try {
		const variable = variableOf(parseTerm(written)!, setting);
		if ("bases" in variable || "isSite" in variable)
			throw refuseJob("a spline or a polynomial uses the label of its column, and site() cannot be labeled.");
		const { levels = [], column } = "levels" in variable ? variable : {};
		return column?.kind === "yes-no" ? column : { name: written, kind: "category", levels };
	} catch (cause) {
		throw cause instanceof AlthingError ? refuseLabel(written, cause) : cause;
	}
}

function readLabel(written: string, given: Given, column: StudyColumn): ColumnLabels {
	const { label, levels = {} } = typeof given === "string" ? { label: given } : given;
	const known = Object.keys(levels).length === 0 ? [] : listLevels(written, column);
	const byIndex = new Map<number, string>();
	for (const [level, text] of Object.entries(levels)) {
		const index = levelIndex(column, known, level);
		if (index < 0)
			throw refuseLabel(written, refuseUnknown(`it has no level "${level}".`, level, known), level);
		byIndex.set(index, text);
	}
	return { label, ofLevel: (level) => byIndex.get(levelIndex(column, known, level)) };
}

function listLevels(written: string, column: StudyColumn): readonly string[] {
	try {
		if (column.kind === "category" && column.levels.length === 0)
			throw refuseJob("it has no levels. Give it only a label.");
		return groupingOf(column).levels;
	} catch (cause) {
		throw cause instanceof AlthingError ? refuseLabel(written, cause) : cause;
	}
}

function refuseLabel(label: string, cause: AlthingError, level?: string): AlthingError {
	const facts = { key: "labels", label, ...(level !== undefined && { level }) };
	return new AlthingError("job.invalid", `labels.${label}: ${cause.message}`, facts, { cause });
}
