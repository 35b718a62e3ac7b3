/**
 * Tells the operator what an estimated schema loses of a file. The warnings hold exact counts, so they
 * must never reach a job, a model or its card.
 */

import { codeOf } from "#src/data/features/cellCodes.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { shortList } from "#src/data/shortList.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import { LIMIT_ADVICE, readerOf } from "../../data/describing/columnLook.ts";
import { missingCodesBeside, readingNotices } from "../../data/describing/distinctValues.ts";
import { FORMS } from "../../data/measuring/forms.ts";
import { MAX_NUMERIC_CLASSES } from "../../data/measuring/labelFinding.ts";
import { labelFeatureOf, UNNAMED_CLASS } from "../../data/measuring/measuredSchema.ts";
import type { MeasuringPlan } from "../../data/measuring/measuringPlan.ts";
import { inspectFirstCells } from "../read/kindCheck.ts";
import {
	type Estimate,
	leftOutWarnings,
	MAX_LISTED,
	partlyUsedWarnings,
	unnamedValuesOf,
} from "./unusedColumns.ts";

/** A column in which this share of the records has an unlisted category is always named. */
const LARGE_SHARE = 0.1;
/** In a small table, the noise can hide the other values of a number that is 0 or 1 in this share of the records. */
const FLAG_LIKE_SHARE = 0.75;

/** @param registered the node's answer to the registration, which has counted the cells of every row */
export function lossWarnings(estimate: Estimate, registered: Pick<DatasetDetail, "summary">): string[] {
	return [
		...leftOutWarnings(estimate),
		...partlyUsedWarnings(estimate),
		...outside(estimate, registered),
		...describeUnlistedCodes(estimate),
		...(registered.summary?.fileWarnings ?? []),
		...misread(estimate),
		...notOnlyFlags(estimate),
		...lostSpellings(estimate),
		...lostLabels(estimate),
		...guessedLabel(estimate),
	];
}

/** Reports how a label of a few integers was read, because counts and class codes can look alike. */
function guessedLabel({ plan, tallies, schema: { label } }: Estimate): string[] {
	const tally = tallies.columns.get(plan.label ?? "");
	if (tally === undefined || plan.labelKind !== undefined || tally.kinds.text > 0) return [];
	const values = ["0", "1", ...tally.values.keys.keys()].filter((value) => tally.countOf([value]) > 0);
	const areIntegers = values.every((value) => /^[+-]?\d+$/.test(value));
	if (!areIntegers || values.length <= 2 || values.length > MAX_NUMERIC_CLASSES) return [];

	const [read, other] =
		label.kind === "number"
			? ["a quantity", "its classes with --categories"]
			: ["classes", "its range with --bounds"];
	return [
		`Label "${plan.label}" holds ${values.length} different integers, and was read as ${read}. If that is wrong, run \`althing data rm\`, and declare ${other}.`,
	];
}

/** Reports the values that are clamped, and those that share the input for other categories. */
function outside(
	{ plan, tallies, schema: { features, label } }: Estimate,
	{ summary }: Pick<DatasetDetail, "summary">,
): string[] {
	const counts = new Map(summary?.columns.map((column) => [column.name, column]));
	const columns = [
		...columnsOf(features),
		...(label.kind === "number" ? [{ ...label, name: label.column }] : []),
	];
	const lossy = columns
		.map((column) => ({ column, count: counts.get(column.name)?.outside ?? 0 }))
		.filter(({ count }) => count > 0)
		.sort((a, b) => b.count - a.count);

	const clamped = lossy.flatMap(({ column, count }) =>
		"bounds" in column
			? `${count} in "${column.name}" (${sidesText(column.bounds, count, counts.get(column.name)!.below)})`
			: [],
	);
	// Columns with codes have no count here. See `describeUnlistedCodes`.
	const merged = lossy.flatMap(({ column, count }) => {
		if (!("values" in column) || column.codes) return [];
		const tally = tallies.columns.get(column.name);
		const isListable = tally === undefined || unnamedValuesOf(plan, tally, column.values).areLearnable;
		return { text: `${count} in "${column.name}" (${column.values.length} kept)`, isListable };
	});
	const mergedIf = (isListable: boolean) =>
		merged.flatMap((one) => (one.isListable === isListable ? one.text : []));
	const maxListed = Math.max(10, lossy.filter(({ count }) => count >= LARGE_SHARE * summary!.rows).length);
	// In a federation, the members' measurement may still give an unlisted category its own weight.
	const toOther = `${plan.isShared ? "may be" : "are"} merged into one category for unlisted values`;
	const findings = [
		[
			clamped,
			"lie outside their bounds and are clamped",
			"To keep them, declare wider bounds with --bounds. If they are a code such as -99, pass it to --missing-values",
		],
		[mergedIf(true), toOther, "To keep them, list a column's categories with --categories"],
		[
			mergedIf(false),
			toOther,
			"Most of these values are too rare for a differentially private model. To use them, group them in the file",
		],
	] as const;
	return findings.flatMap(([items, what, advice]) =>
		items.length === 0
			? []
			: `The file has ${summary!.rows} records. Some values ${what}: ${shortList(items, maxListed)}. ${advice}.`,
	);
}

/**
 * Reports the columns with codes in which many records have an unlisted category. The training decides whether such
 * categories get their own weights, and may merge them all. Columns with too many categories to list are left out.
 */
function describeUnlistedCodes({ plan, tallies, schema }: Estimate): string[] {
	const items = columnsOf(schema.features).flatMap((column) => {
		const tally = tallies.columns.get(column.name);
		if (column.kind !== "category" || !column.codes || tally === undefined) return [];
		const { name, values } = column;
		const count = tallies.rows - tally.missingBeside(values) - tally.countOf(values);
		const isListable = unnamedValuesOf(plan, tally, values).distinct <= MAX_LISTED;
		return isListable && count >= LARGE_SHARE * tallies.rows
			? `${atLeastIn(plan)}${count} in "${name}" (${values.length} listed)`
			: [];
	});
	if (items.length === 0) return [];
	return [
		`Many records have a category that the schema does not list: ${items.join(", ")}. The model may merge these categories into one. To keep them apart, list all of a column's categories with --categories.`,
	];
}

/** @param below is unknown if an older version registered the dataset */
function sidesText(
	[least, largest]: readonly (number | string)[],
	count: number,
	below: number | undefined,
): string {
	if (below === undefined) return `${least} to ${largest}`;
	if (below === 0) return `above ${largest}`;
	return below === count ? `below ${least}` : `${below} below ${least} and ${count - below} above ${largest}`;
}

/** Reports cells that are not of their column's kind. */
function misread({ plan, tallies, schema }: Estimate): string[] {
	const atLeast = atLeastIn(plan);
	const warnings: string[] = [];
	for (const { name, kind } of columnsOf(schema.features)) {
		const kinds = tallies.columns.get(name)?.kinds;
		if (kinds === undefined) continue;
		const advice = "If its values are categories, list them with --categories.";
		if (
			kind === "category" &&
			kinds.number > 0 &&
			!plan.declared.has(name) &&
			plan.columns.some((column) => column.name === name && column.findsBounds)
		)
			warnings.push(
				`Column "${name}": ${atLeast}${kinds.number} cells contain a number although the column is read as categories. They are all treated as a single "other" category. ${advice}`,
			);
		if (kind !== "number" && kind !== "date" && kind !== "timestamp") continue;
		const unreadable = tallies.rows - kinds.missing - kinds[kind === "number" ? kind : "date"];
		const hasLimits = kind === "number" && unreadable > 0 && inspectFirstCells(tallies, name).hasLimits;
		if (unreadable > 0)
			warnings.push(
				`Column "${name}": ${atLeast}${unreadable} cells hold no ${kind} and count as missing. ${hasLimits ? LIMIT_ADVICE : `If they are a code for that, pass it to --missing-values. ${advice}`}`,
			);
	}
	return warnings;
}

/**
 * Reports the numbers that the noise made look like flags. A run with new declarations draws new noise and costs budget
 * again, so the warning also names the columns that such a run could misread.
 */
function notOnlyFlags({ plan, tallies, schema }: Estimate): string[] {
	const mixed = columnsOf(schema.features)
		.flatMap(({ name, kind }) => {
			const tally = tallies.columns.get(name);
			if (tally === undefined || tally.kinds.number <= tally.kinds.text) return [];
			const flags = tally.forms[FORMS.indexOf("flag")]!;
			const count = tallies.rows - tally.kinds.missing - flags;
			return count > 0 ? { name, kind, count, flagShare: flags / (flags + count) } : [];
		})
		.sort((one, other) => other.count - one.count);
	const lossy = mixed.filter(({ kind }) => kind === "yes-no");
	if (lossy.length === 0) return [];

	const items = lossy.map(({ name, count }) => `${atLeastIn(plan)}${count} in "${name}"`);
	const similar = mixed
		.filter(
			({ name, kind, flagShare }) =>
				kind === "number" && flagShare >= FLAG_LIKE_SHARE && !plan.declared.has(name),
		)
		.map(({ name }) => `"${name}"`);
	const further =
		similar.length === 0
			? ""
			: ` Give ranges for these columns too, which another run could read as yes and no: ${shortList(similar)}.`;
	return [
		`Columns whose values are mostly 0 and 1 are read as yes and no, and their other values count as missing: ${shortList(items)}. To read one as a number, give its range with --bounds.${further}`,
	];
}

/** Names the words that count as missing, and the spellings that count as one value. */
function lostSpellings({
	tallies,
	schema: { features, label },
}: Pick<Estimate, "tallies" | "schema">): string[] {
	const missingValues = missingCodesBeside(label.kind === "class" ? label.classes : []);
	const predicted = label.kind === "none" ? [] : [{ ...labelFeatureOf(label), missingValues }];
	return [...columnsOf(features), ...predicted].flatMap((column) => {
		const { name, kind } = column;
		const format = tallies.formats.find((one) => one.column === name);
		const spellings = tallies.columns.get(name)?.spellings ?? [];
		const isMeasure = kind === "number" || kind === "date" || kind === "timestamp";
		const read = isMeasure ? readerOf({ name, kind }, spellings) : codeOf(column, format);
		return readingNotices(name, kind, spellings, read);
	});
}

function lostLabels({ plan, tallies, schema: { label } }: Estimate): string[] {
	const atLeast = atLeastIn(plan);
	const warnings: string[] = [];
	const classes = label.kind === "class" ? label.classes : [];
	const missing = tallies.wholeLabel?.missingBeside(classes) ?? tallies.missingLabels;
	if (missing > 0)
		warnings.push(
			`Label "${plan.label}" is missing in ${missing} of ${tallies.allRows} records, which are left out.${label.kind === "class" ? " If a word such as NA is a class, list all classes with --categories." : ""}`,
		);
	const fitting =
		tallies.readable.get(plan.label ?? "") ??
		(label.kind === "number" ? tallies.wholeLabel?.kinds.number : undefined);
	const strays = fitting === undefined ? 0 : tallies.allRows - tallies.missingLabels - fitting;
	if (strays > 0)
		warnings.push(
			`${strays} records have a label that does not fit its classes or is not a number, and are left out.`,
		);
	if (label.kind !== "class") return warnings;
	const tally = tallies.columns.get(label.column);
	if (tally === undefined) return warnings;
	const unselected = tallies.rows - tally.missingBeside(label.classes) - tally.countOf(label.classes);
	const fate = label.otherwise === UNNAMED_CLASS ? `count as "${UNNAMED_CLASS}"` : "are left out";
	if (unselected > 0)
		warnings.push(
			`${atLeast && "At least "}${unselected} records have a class that is too rare to be named, and ${fate}. To keep such classes, list all of them with --categories.`,
		);
	return warnings;
}

/** The tallies hold only one row of each person, so their counts are lower bounds. */
function atLeastIn({ person }: MeasuringPlan): string {
	return person === undefined ? "" : "at least ";
}
