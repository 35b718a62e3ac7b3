/**
 * Names the columns that an estimated schema leaves out or uses only in part, each with the reason and what would help. The
 * reasons rest on exact counts, so they are for the operator only.
 */
import { categoryIndex } from "#src/data/features/categories.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { isCodeName, isIdentifierName, namesCodes } from "#src/data/identifierNames.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { lookOf } from "../../data/describing/columnLook.ts";
import { PUBLIC_WORDS } from "../../data/describing/publicWords.ts";
import { mayHoldCodes } from "../../data/describing/repeatedIds.ts";
import type { ColumnTally } from "../../data/measuring/columnTally.ts";
import type { FileTallies } from "../../data/measuring/fileTallies.ts";
import { FORMS, type Form } from "../../data/measuring/forms.ts";
import type { MeasuringPlan } from "../../data/measuring/measuringPlan.ts";
import { numbersRows } from "../read/smallTable.ts";

export interface Estimate {
	readonly plan: MeasuringPlan;
	readonly tallies: FileTallies;
	/** With its label, although that is registered as a feature. */
	readonly schema: DatasetSchema;
}

/** Nobody lists more categories in a flag. */
export const MAX_LISTED = 50;
const AS_IDENTIFIERS = "Left out as identifiers or row numbers: @.";
const START_OVER = "run `althing data rm`, and train";

/** Returns one warning for each reason for which columns are left out. */
export function leftOutWarnings({ plan, tallies, schema: { ignore = [] } }: Estimate): string[] {
	const left = ignore.filter((name) => !plan.declared.has(name));
	const byReason = Map.groupBy(left, (name) =>
		isIdentifierName(name) ? AS_IDENTIFIERS : whyLeftOut(plan, name, tallies.columns.get(name)!),
	);
	return [...byReason].map(([reason, names]) => reason.replace("@", () => names.join(", ")));
}

/** @returns a warning with @ in place of the columns */
function whyLeftOut(plan: MeasuringPlan, name: string, tally: ColumnTally): string {
	const units = plan.person === undefined ? "records" : "persons";
	const { number, date, text } = tally.kinds;
	const filled = number + date + text + tally.doubtfulCells;
	if (number > text && numbersRows(tally)) return AS_IDENTIFIERS;
	if (filled === 0)
		return plan.isShared
			? "Left out for all members, because they are empty in your file: @. To use a column for which other members have values, train again with its range in --bounds, or its values in --categories."
			: "Left out as empty: @.";
	if (hasShortYears(name, tally))
		return "Left out, because their dates have two-digit years: @. To use one, give --bounds that span less than 100 years, so that the century can be determined.";
	if (!mayHoldCodes(name, countOf(tally, "serial") > countOf(tally, "text")))
		return "Left out, because their values seem to identify persons: @. If one holds categories, list them with --categories.";
	if (filled < plan.repeatFloor) return `Left out, because too few ${units} have a value to learn from: @.`;
	if (number + date > text && !isCodeName(name))
		return "Left out, because the privacy noise was too large to measure their values: @. To use one, give its range with --bounds.";

	const { areLearnable, distinct } = unnamedValuesOf(plan, tally, []);
	if (!areLearnable)
		return `Left out, because too few ${units} share each value for a private model to learn from it: @. To use such a column, group its values in the file, or pass --text if it holds free text.`;
	const cause = `Left out, because too few ${units} share each value for it to be listed under differential privacy: @.`;
	return distinct > MAX_LISTED && plan.training?.learnsCodes === false
		? `${cause} The additive model can learn such codes without listing them: ${START_OVER} with --model additive.`
		: `${cause} To use one, list its values with --categories.`;
}

/**
 * Describes the values of a column that a list lacks.
 * @returns `areLearnable` is whether most of their records have a value that is frequent enough for a model
 */
export function unnamedValuesOf(
	{ repeatFloor }: Pick<MeasuringPlan, "repeatFloor">,
	tally: ColumnTally,
	listed: readonly string[],
): { readonly areLearnable: boolean; readonly distinct: number } {
	const { cells, keys } = tally.values;
	const indexOf = categoryIndex(listed);
	const counted = [...PUBLIC_WORDS.map((word, cell) => [word, cells[cell]!] as const), ...keys];
	const counts = counted.flatMap(([value, count]) => (count > 0 && indexOf(value) < 0 ? count : []));

	const frequent = counts.reduce((sum, count) => (count > repeatFloor ? sum + count : sum), 0);
	// The rarest values of a column with very many are not counted.
	const unnamed = Math.max(
		counts.reduce((sum, count) => sum + count, 0),
		tally.kinds.text - tally.countOf(listed),
	);
	return { areLearnable: 2 * frequent >= unnamed && unnamed > 0, distinct: counts.length };
}

/** Returns the warnings about features of which the model misses an important part, or should use none. */
export function partlyUsedWarnings({ plan, tallies, schema }: Estimate): string[] {
	return columnsOf(schema.features).flatMap((column) => {
		const { name } = column;
		if (tallies.timedDates.has(name))
			return `Column "${name}" is declared as dates, so the model does not see its times of day. To use them, ${START_OVER} without its --bounds, or with a --schema in which it is a timestamp.`;
		const tally = tallies.columns.get(name);
		return (tally && whyPartlyUsed(plan, column, tally)) ?? [];
	});
}

function whyPartlyUsed(plan: MeasuringPlan, column: FeatureColumn, tally: ColumnTally): string | undefined {
	const { name } = column;
	const hasHours = column.kind === "timestamp" && column.parts?.includes("hour");
	if (
		!hasHours &&
		2 * countOf(tally, "moment") > tally.kinds.date &&
		"bounds" in column &&
		column.kind !== "number"
	)
		return plan.compared?.has(name)
			? `Column "${name}" is compared with another column, so it is read as dates and the model does not see its times of day. To use them, compare with cast("${name}" as date).`
			: `The model does not see the times of day in column "${name}". To use them, add a separate column for the part of the day, such as morning or night.`;
	if (column.kind === "category" && hasShortYears(name, tally))
		return `Column "${name}" is read as categories, because its dates have two-digit years. To use them as dates, ${START_OVER} with --bounds that span less than 100 years, so that the century can be determined.`;
	if (column.kind !== "number") return undefined;

	if (numbersRows(tally))
		return `Column "${name}" seems to contain row numbers, but the privacy noise hid this when the columns were measured. If the file is sorted, the model will look better than it is. Leave the column out with --ignore.`;
	if (namesCodes(name) && !column.codes && countOf(tally, "whole") > countOf(tally, "fraction"))
		return `Column "${name}" is read as a quantity. If it holds codes, list the frequent ones with --categories.`;
	return undefined;
}

function hasShortYears(name: string, { spellings }: ColumnTally): boolean {
	return lookOf(name, new Map(spellings.map((cell) => [cell, 1]))).hasShortYears === true;
}

function countOf({ forms }: ColumnTally, form: Form): number {
	return forms[FORMS.indexOf(form)]!;
}
