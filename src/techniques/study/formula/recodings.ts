/** Compiles the calls that rename, merge and reorder levels: those of R and its package forcats, and patsy's `C()`. */
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { chooseResults, describeChoice, MISSING, readBranches } from "./branches.ts";
import { MAX_LEVELS } from "./columns.ts";
import { describeCode, type Factor, findLevel, relabel, withReference } from "./factors.ts";
import { readText, readTexts } from "./literals.ts";
import { type Described, requireCondition } from "./numbers.ts";
import {
	argumentsOf,
	invalid,
	isCall,
	isMissing,
	located,
	matchArguments,
	type Syntax,
	type SyntaxOf,
	textOf,
} from "./syntax.ts";

/** Compiles the operands of a call. */
export interface Operands {
	readonly setting: StudySetting;
	factor(node: Syntax): Factor;
	number(node: Syntax): Described;
}

type Call = SyntaxOf<"call">;

/** Returns the indices of the levels that an argument lists. @throws AlthingError `job.invalid` */
export function readLevels(node: Syntax, factor: Factor, setting: StudySetting): number[] {
	const texts = readTexts(node, setting);
	const indices = located(node, () => texts.map((level) => findLevel(factor, level)));
	if (indices.length > 0 && new Set(indices).size === indices.length) return indices;
	throw invalid(node, "List at least one level, and each only once.");
}

/** Compiles `factor(x, levels, labels)`, `as.factor(x)` and `C(x, Treatment(reference), levels)`. */
export function compileFactorCall(call: Call, { factor: compile, setting }: Operands): Factor {
	const isPatsy = call.name === "C";
	const usage = isPatsy
		? 'Write C(x), C(x, Treatment("level")) or C(x, levels = ["b", "a"]).'
		: 'Write factor(x), or factor(x, levels = c("b", "a"), labels = c("B", "A")).';
	const parameters = { C: ["x", "contrast", "levels"], factor: ["x", "levels", "labels"] }[call.name] ?? [
		"x",
	];
	const matched = matchArguments(call, parameters, 1, usage);
	const [levels, labels, contrast] = ["levels", "labels", "contrast"].map(
		(name) => matched[parameters.indexOf(name)],
	);

	let factor = compile(matched[0]!);
	if (levels !== undefined || labels !== undefined) {
		const kept = levels ? readLevels(levels, factor, setting) : [...factor.levels.keys()];
		const names = labels ? readTexts(labels, setting) : kept.map((level) => factor.levels[level]!);
		if (names.length !== kept.length)
			throw invalid(labels!, `Write ${kept.length} labels, one for each level.`);
		const renamed = factor.levels.map((_, level) => names[kept.indexOf(level)]);
		factor = relabel(factor, renamed, [...new Set(names)]);
	}
	if (contrast === undefined) return factor;

	if (!isCall(contrast, "Treatment"))
		throw invalid(contrast, `Only treatment contrasts are supported. ${usage}`);
	const reference = readText(argumentsOf(contrast, ["reference"], usage)[0]!, setting);
	return located(contrast, () => withReference(factor, reference));
}

/** Compiles `fct_collapse()`, `fct_recode()`, `fct_other()` and `fct_relevel()`. */
export function compileForcats(call: Call, operands: Operands): Factor {
	if (call.name === "fct_other") return lumpOthers(call, operands);
	const [first, ...rest] = call.args;
	const isReordering = call.name === "fct_relevel";
	const usage = `Write ${call.name}(x, ${isReordering ? '"b", "a"' : 'new = c("a", "b")'}).`;
	const isWrong = rest.some(({ name }) => (name === undefined) !== isReordering);
	if (first === undefined || first.name !== undefined || rest.length === 0 || isWrong)
		throw invalid(call, usage);

	const { setting } = operands;
	const factor = operands.factor(first.value);
	const others = call.name === "fct_collapse" ? rest.find(({ name }) => name === "other_level") : undefined;
	const lists = rest.filter((one) => one !== others);
	const listed = readLevels({ ...call, name: "c", args: lists }, factor, setting);
	if (isReordering) {
		const moved = listed.map((level) => factor.levels[level]!);
		return relabel(factor, factor.levels, [...new Set([...moved, ...factor.levels])]);
	}

	const other = others && readText(others.value, setting);
	const labels = factor.levels.map((level) => other ?? level);
	// In forcats, the name NULL removes levels.
	for (const { name, value } of lists)
		for (const level of readLevels(value, factor, setting)) labels[level] = name!;
	return relabelWithLast(
		factor,
		labels.map((label, level) => (label === "NULL" && listed.includes(level) ? undefined : label)),
		other,
	);
}

function lumpOthers(call: Call, { factor: compile, setting }: Operands): Factor {
	const usage = 'Write either fct_other(x, keep = c("a", "b")) or fct_other(x, drop = c("a", "b")).';
	const [operand, keep, drop, name] = matchArguments(call, ["f", "keep", "drop", "other_level"], 1, usage);
	if ((keep === undefined) === (drop === undefined)) throw invalid(call, usage);

	const factor = compile(operand!);
	const listed = readLevels((keep ?? drop)!, factor, setting);
	const other = name ? readText(name, setting) : "Other";
	const labels = factor.levels.map((level, at) =>
		listed.includes(at) === (keep !== undefined) ? level : other,
	);
	return relabelWithLast(factor, labels, other);
}

function relabelWithLast(
	factor: Factor,
	labels: readonly (string | undefined)[],
	last: string | undefined,
): Factor {
	const levels = [...new Set(labels)].filter((label) => label !== undefined);
	return relabel(
		factor,
		labels,
		levels.sort((one, other) => Number(one === last) - Number(other === last)),
	);
}

/** Compiles `ifelse()` or `case_when()` whose results are texts and factors. As in R, the levels are in alphabetical order. */
export function compileTextChoice(call: Call, operands: Operands): Factor {
	const branches = readBranches(call);
	const conditions = branches.conditions.map((node) => requireCondition(node, operands.number(node)));
	const parts = branches.results.map((node) => {
		if (isMissing(node)) return undefined;
		if (node.kind === "text") return fillWith(node.value);
		if (node.kind === "number")
			throw invalid(node, "The other branches return text, so put this value in quotes.");
		return operands.factor(node);
	});
	const levels = [...new Set(parts.flatMap((part) => part?.levels ?? []))].sort(compareAlphabetically);
	if (levels.length > MAX_LEVELS)
		throw invalid(
			call,
			`This has ${levels.length} levels, and the limit is ${MAX_LEVELS}. Merge some of them.`,
		);

	const results = parts.map((part) => part && relabel(part, part.levels, levels));
	const values = (table: StudyTable) =>
		chooseResults(
			conditions.map((one) => one.values(table)),
			results.map((one) => one?.values(table) ?? new Float64Array(table.rows).fill(Number.NaN)),
			branches.skipsMissing,
		);
	const code = describeChoice(
		conditions.map(({ expression }) => expression),
		results.map((one) => (one ? describeCode(one) : MISSING)),
		branches.skipsMissing,
	);
	return { name: textOf(call), levels, values, code };
}

function fillWith(level: string): Factor {
	return { name: level, levels: [level], values: ({ rows }) => new Float64Array(rows), code: 0 };
}

/** These come before the letters, in the order of Unicode's default collation, which R uses. So "<50" precedes "50-69". */
const BEFORE_LETTERS = " _-–,;:!?.'\"()[]{}@*/\\&#%`^+<=>|~≤≥$0123456789";

/** Every node must find the same order, so it uses no locale. Case only breaks ties, with lower case first. */
function compareAlphabetically(one: string, other: string): number {
	const [a, b] = [listSortKeys(one), listSortKeys(other)];
	const at = a.findIndex((key, place) => key !== b[place]);
	if (at >= 0 && at < b.length) return a[at]! - b[at]!;
	return a.length - b.length || (one > other ? -1 : 1);
}

function listSortKeys(text: string): number[] {
	return Array.from(
		text.replace(/[A-Z]/g, (letter) => letter.toLowerCase()),
		(character) => {
			const place = BEFORE_LETTERS.indexOf(character);
			return place >= 0 ? place - BEFORE_LETTERS.length : character.codePointAt(0)!;
		},
	);
}
