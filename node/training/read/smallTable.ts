/**
 * Finds the columns of a file that private schema estimation cannot describe, and drafts a schema template for
 * them. Exact counts only decide whether to stop before any charge and which column kinds to
 * suggest.
 */

import { AlthingError } from "#crypto/error.ts";
import { categoryIndex } from "#src/data/features/categories.ts";
import { isDoubtfulWord } from "#src/data/features/cellCodes.ts";
import { DEFAULT_TIME_UNIT } from "#src/data/features/durations.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { MIDDLE } from "#src/data/features/middles.ts";
import { isCodeName } from "#src/data/identifierNames.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { valuesAmong } from "../../data/describing/distinctValues.ts";
import { type ColumnChoice, proposalText } from "../../data/describing/proposal.ts";
import { isYesOrNo, PUBLIC_WORDS } from "../../data/describing/publicWords.ts";
import type { ColumnTally } from "../../data/measuring/columnTally.ts";
import { type Findings, ROW_NUMBER_PAIRS } from "../../data/measuring/featureFinding.ts";
import type { FileTallies } from "../../data/measuring/fileTallies.ts";
import { MAX_NUMERIC_CLASSES } from "../../data/measuring/labelFinding.ts";
import { labelOf, schemaOf, UNNAMED_CLASS } from "../../data/measuring/measuredSchema.ts";
import { isExactReading, type MeasuringPlan } from "../../data/measuring/measuringPlan.ts";

/** A column that needs a declaration, with the most common kind among its cells. */
export interface OpenColumn {
	readonly name: string;
	readonly kind: "number" | "date" | "category" | "yes-no";
}

/** The facts of `train.too_few_records`, from which a client asks for declarations or writes a schema file. */
export type Undeclared = {
	readonly columns: readonly string[];
	readonly open: readonly OpenColumn[];
	/** The label, if it is a column of the file. */
	readonly label: string | undefined;
	/** A sentence that says why the columns are open. */
	readonly cause: string;
	/** The name and the text of a schema to complete. */
	readonly name: string;
	readonly template: string;
};

/**
 * The share of the records whose class may be too rare to be named: if they get a class of their own, if they do not,
 * and if the label may be a quantity.
 */
const MAX_UNNAMED = { apart: 0.2, merged: 0.05, ofQuantity: 0.01 };
/** The share of a numeric label that may lie outside its estimated bounds. */
const MAX_CLAMPED = 0.1;
/** A count has at least this many values, of which the largest few are rare. */
const COUNT = { values: 6, tail: 3, rareShare: 0.01 };
/** A label with a larger share of numbers that are not integers is suggested as a quantity. */
const MAX_FRACTIONS = 0.01;
/** A column with a larger share of other values is suggested as a category, because yes-no would lose them. */
const MAX_OTHER_ANSWERS = 0.01;
const MIN_ROWS_OF_ROW_NUMBERS = 20;
/** With more open columns, leaving some out lowers the records that a table needs by much. */
const MANY_OPEN = 10;

/**
 * Returns the columns that must be declared before schema estimation is worth its budget.
 * @param expected the findings of a cautious rehearsal
 * @param named the columns that the cohort flags need
 */
export function openColumns(
	plan: MeasuringPlan,
	tallies: FileTallies,
	expected: Findings,
	named: ReadonlySet<string>,
): OpenColumn[] {
	const undeclared = undeclaredColumns(plan, tallies);
	const isLabelOpen = !isLabelFound(plan, tallies, expected);
	if (plan.size !== "tiny" && isLabelOpen) return undeclared.filter(({ name }) => name === plan.label);
	const isOpen = isLabelOpen || schemaOf("draft", plan, expected) === undefined;
	if (isOpen || (plan.size === "tiny" && lacksDeclarations(plan, tallies, undeclared))) return undeclared;
	return undeclared.filter(
		({ name }) => named.has(name) && (expected.get(name)?.kind ?? "ignored") === "ignored",
	);
}

/** Whether a tiny table would lose more than the categories and flags that its operator chose not to declare. */
function lacksDeclarations(
	{ label, person, declared }: MeasuringPlan,
	{ columns }: FileTallies,
	undeclared: readonly OpenColumn[],
): boolean {
	const isBinary = (tally: ColumnTally) => tally.countOf(["0", "1"]) === tally.kinds.number;
	const lacksBounds = undeclared.some(
		({ name, kind }) =>
			name !== label && (kind === "date" || (kind === "number" && !isBinary(columns.get(name)!))),
	);
	return lacksBounds || [...declared.keys()].every((name) => name === person);
}

function isLabelFound(
	{ label: name, declared }: MeasuringPlan,
	{ columns, rows }: FileTallies,
	expected: Findings,
): boolean {
	if (name === undefined) return true;
	const label = labelOf(name, declared.get(name), expected.get(name));
	if (label === undefined || label.kind === "none" || label.kind === "survival" || declared.has(name))
		return label !== undefined;
	const tally = columns.get(name)!;
	if (label.kind === "number") return tally.numbersOutside(label.bounds) <= MAX_CLAMPED * tally.kinds.number;

	const labelled = rows - tally.missingBeside(label.classes);
	const unnamed = labelled - tally.countOf(label.classes);
	// Merging would give the highest counts the label of the most frequent one.
	if (isCount(tally)) return false;
	// One class loses nothing without its name.
	const isOneClass = unnamed > 0 && unnamed === Math.max(0, ...unnamedCounts(tally, label.classes));
	if (label.otherwise === UNNAMED_CLASS && isOneClass) return true;

	const hasManyNumbers =
		tally.kinds.number > tally.kinds.text && tally.values.keys.size > MAX_NUMERIC_CLASSES;
	const limit = hasManyNumbers || isQuantity(tally) ? MAX_UNNAMED.ofQuantity : MAX_UNNAMED.apart;
	if (unnamed > limit * labelled) return false;
	if (label.otherwise === UNNAMED_CLASS) return unnamed > 0;
	// Merging must not leave a single class, as for "no" and a rare "maybe".
	const filled = label.classes.filter((one) => tally.countOf([one]) > 0);
	return unnamed <= (filled.length > 1 ? MAX_UNNAMED.merged * labelled : 0);
}

function unnamedCounts({ values }: ColumnTally, classes: readonly string[]): number[] {
	const indexOf = categoryIndex(classes);
	return [...values.keys].flatMap(([text, count]) => (indexOf(text) < 0 ? count : []));
}

/** Whether a column's integers number the rows. */
export function numbersRows({ kinds: { number }, consecutivePairs }: ColumnTally): boolean {
	return number >= MIN_ROWS_OF_ROW_NUMBERS && consecutivePairs > ROW_NUMBER_PAIRS * number;
}

/** Returns the undeclared columns, excluding identifiers and row numbers. */
export function undeclaredColumns({ label }: MeasuringPlan, { columns }: FileTallies): OpenColumn[] {
	return [...columns].flatMap(([name, tally]): OpenColumn[] => {
		if (name === label) return [{ name, kind: isQuantity(tally) ? "number" : "category" }];
		const { number, date, text } = tally.kinds;
		if (number > Math.max(date, text)) {
			if (numbersRows(tally)) return [];
			return [{ name, kind: isCodeName(name) ? "category" : "number" }];
		}
		if (date > text) return [{ name, kind: "date" }];
		const answers = tally.countOf(PUBLIC_WORDS.filter(isYesOrNo));
		const filled = number + date + text;
		const hasValueWord = valuesAmong(tally.spellings).some(isDoubtfulWord);
		const isYesNo = answers > 0 && !hasValueWord && filled - answers <= MAX_OTHER_ANSWERS * filled;
		return [{ name, kind: isYesNo ? "yes-no" : "category" }];
	});
}

/** Whether most records hold a number, and the numbers are not a small set of integers. */
function isQuantity(tally: ColumnTally): boolean {
	if (isCount(tally)) return true;

	const whole = wholeNumbersOf(tally).map((value) => tally.countOf([value]));
	const inClasses = sumOf(whole.sort((a, b) => b - a).slice(0, MAX_NUMERIC_CLASSES));
	const { number, text } = tally.kinds;
	return number > text && (inClasses < 0.9 * number || number - sumOf(whole) > MAX_FRACTIONS * number);
}

function wholeNumbersOf({ values }: ColumnTally): string[] {
	return ["0", "1", ...values.keys.keys()].filter((value) => /^[+-]?\d+$/.test(value));
}

/** Whether whole numbers begin at 0 and end in a thin tail, as counts do and class codes hardly do. */
function isCount(tally: ColumnTally): boolean {
	const { number, text } = tally.kinds;
	const values = wholeNumbersOf(tally)
		.filter((value) => tally.countOf([value]) > 0)
		.sort((one, other) => Number(one) - Number(other));
	const isRare = (value: string) => tally.countOf([value]) < COUNT.rareShare * number;
	return (
		number > text &&
		values[0] === "0" &&
		values.length >= COUNT.values &&
		values.slice(-COUNT.tail).every(isRare)
	);
}

/** Returns the error that names the open columns. Its facts are {@link Undeclared}. */
export function tooFewRecords(
	name: string,
	plan: MeasuringPlan,
	tallies: FileTallies,
	open: readonly OpenColumn[],
): AlthingError {
	const columns = open.map((column) => column.name);
	const listed = columns.map((column) => `"${column}"`).join(", ");
	const units = plan.person === undefined ? "records" : "persons";
	const few =
		plan.size === "tiny" ? `The file has too few ${units}` : `Too few ${units} share the values of ${listed}`;
	const fewer =
		plan.size === "tiny" && open.length > MANY_OPEN
			? " With fewer features, a smaller file is sufficient."
			: "";
	const cause = isExactReading(plan)
		? `${few}. A class, a category or a range is named only if at least ${plan.minimumCount} ${units} have it.`
		: `${few} to find bounds, categories or classes privately at this epsilon.${fewer}`;
	const template = templateOf(name, plan, tallies);
	const facts: Undeclared = { columns, open, label: plan.label, cause, name, template };
	return new AlthingError(
		"train.too_few_records",
		`${cause} From public knowledge, give \`bounds\` or \`categories\` for ${listed}, or list them under \`ignore\`.`,
		facts,
	);
}

/**
 * Builds a schema template from the header, declarations and suggested kinds. It contains no value, bound or
 * count from the records. It lists the label among the features, where it may be missing.
 */
function templateOf(name: string, plan: MeasuringPlan, tallies: FileTallies): string {
	const kinds = new Map(undeclaredColumns(plan, tallies).map((column) => [column.name, column.kind]));
	const embedded = [...plan.declared].flatMap(([column, entry]) =>
		isEmbedded(entry) ? { name: column, ...entry } : [],
	);
	const columns = [...new Set(plan.header)].flatMap((column): ColumnChoice | [] => {
		const declared = plan.declared.get(column);
		if (declared && isEmbedded(declared)) return [];
		const { kind = kinds.get(column) ?? "ignored", ...given } = declared ?? {};
		const missing = kind === "yes-no" ? "no" : MIDDLE;
		return {
			name: column,
			kind: kind === "ignored" ? "names" : kind,
			hasGaps: true,
			missing,
			isLenient: true,
			unit: tallies.durations.includes(column) ? DEFAULT_TIME_UNIT : undefined,
			...given,
		};
	});
	const label = { kind: "none" } as const;
	const note =
		"# Check each kind, and the list under `ignore`: they are suggested by what most cells of a column hold.\n";
	return `${note}${proposalText({ name, label, person: plan.person, columns, embedded, omitsLongIgnore: true })}`;
}
