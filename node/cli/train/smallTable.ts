/**
 * Handles a file that is too small for private schema estimation: prompts on a terminal, and otherwise writes
 * a schema template. Exact counts only decide whether to stop before any charge and which column kinds to
 * suggest.
 */

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { DEFAULT_TIME_UNIT } from "../../../src/data/features/durations.ts";
import { isEmbedded } from "../../../src/data/features/embeddedColumns.ts";
import { MIDDLE } from "../../../src/data/features/middles.ts";
import { isCodeName, isIdentifierName } from "../../../src/data/identifierNames.ts";
import { isDoubtfulWord, valuesAmong } from "../../data/describing/distinctValues.ts";
import { type ColumnChoice, FILL, labelChoice, proposalText } from "../../data/describing/proposal.ts";
import { isYesOrNo, PUBLIC_WORDS } from "../../data/describing/publicWords.ts";
import type { ColumnTally } from "../../data/measuring/columnTally.ts";
import type { FileTallies } from "../../data/measuring/fileTallies.ts";
import { type Findings, MAX_NUMERIC_CLASSES, ROW_NUMBER_PAIRS } from "../../data/measuring/findings.ts";
import { labelOf, schemaOf, UNNAMED_CLASS } from "../../data/measuring/measuredSchema.ts";
import type { Declaration, MeasuringPlan } from "../../data/measuring/measuringPlan.ts";
import { printable, quoted } from "../common/text.ts";
import { parseBounds, parseCategories } from "../data/declarations.ts";

/** A column that needs a declaration, with the most common kind among its cells. */
export interface OpenColumn {
	readonly name: string;
	readonly kind: "number" | "date" | "category" | "yes-no";
}

/**
 * The share of the records whose class may be too rare to be named: if they get a class of their own, if they do not,
 * and if the label may be a quantity.
 */
const MAX_UNNAMED = { apart: 0.2, merged: 0.05, ofQuantity: 0.01 };
/** A count has at least this many values, of which the largest few are rare. */
const COUNT = { values: 6, tail: 3, rareShare: 0.01 };
/** A label with a larger share of numbers that are not integers is suggested as a quantity. */
const MAX_FRACTIONS = 0.01;
/** A column with a larger share of other values is suggested as a category, because yes-no would lose them. */
const MAX_OTHER_ANSWERS = 0.01;
const MIN_ROWS_OF_ROW_NUMBERS = 20;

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
	if (!plan.isSmall && isLabelOpen) return undeclared.filter(({ name }) => name === plan.label);
	const lacksBounds = undeclared.some(
		({ name, kind }) =>
			name !== plan.label &&
			(kind === "date" || (kind === "number" && !isBinary(tallies.columns.get(name)!))),
	);
	const hasDeclarations = [...plan.declared.keys()].some((name) => name !== plan.person);
	const isOpen =
		isLabelOpen ||
		schemaOf("draft", plan, expected) === undefined ||
		(plan.isSmall && (lacksBounds || !hasDeclarations));
	if (isOpen) return undeclared;
	return undeclared.filter(
		({ name }) => named.has(name) && (expected.get(name)?.kind ?? "ignored") === "ignored",
	);
}

function isLabelFound(
	{ label: name, declared }: MeasuringPlan,
	{ columns, rows }: FileTallies,
	expected: Findings,
): boolean {
	if (name === undefined) return true;
	const label = labelOf(name, declared.get(name), expected.get(name));
	if (label?.kind !== "class" || declared.has(name)) return label !== undefined;
	const tally = columns.get(name)!;
	const labelled = rows - tally.missingBeside(label.classes);
	const unnamed = labelled - tally.countOf(label.classes);
	// Merging would give the highest counts the label of the most frequent one.
	if (isCount(tally)) return false;
	const hasManyNumbers =
		tally.kinds.number > tally.kinds.text && tally.values.keys.size > MAX_NUMERIC_CLASSES;
	const limit = hasManyNumbers || isQuantity(tally) ? MAX_UNNAMED.ofQuantity : MAX_UNNAMED.apart;
	if (unnamed > limit * labelled) return false;
	if (label.otherwise === UNNAMED_CLASS) return unnamed > 0;
	// Merging must not leave a single class, as for "no" and a rare "maybe".
	const filled = label.classes.filter((one) => tally.countOf([one]) > 0);
	return unnamed <= (filled.length > 1 ? MAX_UNNAMED.merged * labelled : 0);
}

/** Returns the undeclared columns, excluding identifiers and row numbers. */
export function undeclaredColumns({ label }: MeasuringPlan, { columns }: FileTallies): OpenColumn[] {
	return [...columns].flatMap(([name, tally]): OpenColumn[] => {
		if (name === label) return [{ name, kind: isQuantity(tally) ? "number" : "category" }];
		const { number, date, text } = tally.kinds;
		if (isIdentifierName(name)) return [];
		if (number > Math.max(date, text)) {
			if (number >= MIN_ROWS_OF_ROW_NUMBERS && tally.consecutivePairs > ROW_NUMBER_PAIRS * number) return [];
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

function isBinary(tally: ColumnTally): boolean {
	return tally.countOf(["0", "1"]) === tally.kinds.number;
}

/** Whether most records hold a number, and the numbers are not a small set of integers. */
function isQuantity(tally: ColumnTally): boolean {
	if (isCount(tally)) return true;

	const whole = wholeNumbersOf(tally).map((value) => tally.countOf([value]));
	const total = (counts: readonly number[]) => counts.reduce((sum, count) => sum + count, 0);
	const inClasses = total(whole.sort((a, b) => b - a).slice(0, MAX_NUMERIC_CLASSES));
	const { number, text } = tally.kinds;
	return number > text && (inClasses < 0.9 * number || number - total(whole) > MAX_FRACTIONS * number);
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

const QUESTIONS = {
	number: "bounds, such as 0,110",
	date: "first and last date, such as 1920-01-01,2030-12-31",
	category: "categories, such as east,west",
	"yes-no": "categories, such as yes,no",
} as const;

/**
 * Prompts for each undeclared column until the answer is valid.
 * @throws AlthingError `train.cancelled`
 */
export async function askDeclarations(
	label: string | undefined,
	open: readonly OpenColumn[],
): Promise<Map<string, Declaration>> {
	const terminal = createInterface({ input: process.stdin, output: process.stderr });
	const lines = terminal[Symbol.asyncIterator]();
	const declared = new Map<string, Declaration>();
	process.stderr.write(
		"Too few records share the values of these columns to measure them privately. Answer from public knowledge, not\nfrom the records: the answers become part of the model. An empty answer leaves a feature out.\n",
	);
	try {
		for (const { name, kind } of open) {
			const isLabel = name === label;
			const question =
				isLabel && kind === "category" ? "all classes of the label, separated by commas" : QUESTIONS[kind];
			terminal.setPrompt(`${printable(name)}: ${question}: `);
			while (!declared.has(name)) {
				terminal.prompt();
				const { value: answer, done } = await lines.next();
				if (done === true) throw new AlthingError("train.cancelled", "The questions were not answered.");
				const parse = kind === "number" || kind === "date" ? parseBounds : parseCategories;
				try {
					declared.set(
						name,
						answer.trim() === "" && !isLabel ? { kind: "ignored" } : parse(name, answer, isLabel),
					);
				} catch (error) {
					if (!hasCode(error, "train.bad_declaration")) throw error;
					process.stderr.write(`${printable((error as Error).message)}\n`);
				}
			}
		}
	} finally {
		terminal.close();
	}
	return declared;
}

/**
 * Writes a schema file to complete, next to the output folder.
 * @returns the error that names the open columns, the file and the command to run next
 */
export async function tooFewRecords(
	name: string,
	plan: MeasuringPlan,
	tallies: FileTallies,
	{
		open,
		output,
		isLabelOptional,
	}: { readonly open: readonly OpenColumn[]; readonly output: string; readonly isLabelOptional: boolean },
): Promise<AlthingError> {
	const template = templateOf(name, plan, tallies, isLabelOptional);
	const schemaFile = await writeOnce(join(dirname(resolve(output)), name), template);
	const command = commandWith(process.argv.slice(2), schemaFile);
	const flags = open.map(({ name: column, kind }) =>
		kind === "number" || kind === "date"
			? `--bounds ${quoted(`${column}=MIN,MAX`)}`
			: `--categories ${quoted(`${column}=${kind === "yes-no" ? "yes,no" : "A,B"}`)}`,
	);
	const units = plan.person === undefined ? "records" : "persons";
	const cause = plan.isSmall
		? `The file has too few ${units}`
		: `Too few ${units} share the values of ${open.map((column) => `"${column.name}"`).join(", ")}`;
	const label = open.find((column) => column.name === plan.label && column.kind === "category");
	const asQuantity =
		label === undefined
			? []
			: [
					`If the label is a quantity, pass --bounds ${quoted(`${label.name}=MIN,MAX`)} instead of its classes.`,
				];
	return new AlthingError(
		"train.too_few_records",
		[
			`${cause} to find bounds, categories or classes privately at this epsilon. Replace each ${FILL} in ${schemaFile} from public knowledge, then run:`,
			"",
			`  ${command}`,
			"",
			"Or repeat your command with these flags filled in; --ignore COLUMN leaves a column out, and --text COLUMN reads free text:",
			"",
			`  ${flags.join(" ")}`,
			"",
			...asQuantity,
		].join("\n"),
		{ columns: open.map((column) => column.name), schemaFile, command },
	);
}

/**
 * Builds a schema template from the header, declarations and suggested kinds. It contains no value, bound or
 * count from the records.
 * @param isLabelOptional lists the label among the features, where it may be missing
 */
function templateOf(
	name: string,
	plan: MeasuringPlan,
	tallies: FileTallies,
	isLabelOptional: boolean,
): string {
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
	const label = labelChoice(
		isLabelOptional ? undefined : columns.find((column) => column.name === plan.label),
	);
	const note =
		"# Check each kind, and the list under `ignore`: they are suggested by what most cells of a column hold.\n";
	return `${note}${proposalText({ name, label, person: plan.person, columns, embedded })}`;
}

/**
 * Writes a new file and returns its path. It never overwrites a template that the user may have filled in.
 */
async function writeOnce(stem: string, text: string): Promise<string> {
	for (let number = 1; ; number++) {
		const path = `${stem}${number === 1 ? "" : `-${number}`}.schema.yaml`;
		try {
			await mkdir(dirname(path), { recursive: true });
			await writeFile(path, text, { flag: "wx" });
			return path;
		} catch (cause) {
			const { code } = cause as NodeJS.ErrnoException;
			if (code !== "EEXIST")
				throw new AlthingError(
					"train.bad_output",
					`The file has too few records to measure its schema, and ${path} cannot be written (${code}). Choose another --output, or declare the columns with --bounds and --categories.`,
					{ path },
				);
			if ((await readFile(path, "utf8").catch(() => undefined)) === text) return path;
		}
	}
}

/** Returns the POSIX shell command for `args`, with a schema file instead of the column declarations. */
export function commandWith(args: readonly string[], schemaFile: string): string {
	const isFlag = (arg: string | undefined): boolean =>
		/^--(?:bounds|categories|ignore|text|image|encoder|header-line)$/.test(arg ?? "");
	const kept = args.filter((arg, i) => !isFlag(arg.split("=")[0]) && !isFlag(args[i - 1]));
	const end = kept.includes("--") ? kept.indexOf("--") : kept.length;
	const program = process.env.npm_command === "exec" ? "npx althing" : "althing";
	return [program, ...kept.toSpliced(end, 0, "--description", schemaFile).map(quoted)].join(" ");
}
