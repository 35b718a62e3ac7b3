/** Reads the written arguments of the functions that recode: lists of numbers or of levels, and flags. */
import type { StudySetting } from "../contract/table.ts";
import { numericOf } from "./numbers.ts";
import { argumentsOf, invalid, isCall, type Syntax, textOf } from "./syntax.ts";

const MAX_SEQUENCE = 1000;

/** Reads a number, or a list of them from `c()`, `seq()` and `:`. @throws AlthingError `job.invalid` */
export function readNumbers(node: Syntax, setting: StudySetting): number[] {
	if (isCall(node, "c")) return node.args.flatMap(({ value }) => readNumbers(value, setting));
	const isRange = node.kind === "binary" && node.operator === ":";
	if (!isRange && !isCall(node, "seq")) return [readNumber(node, setting)];

	const ends = node.kind === "binary" ? [node.left, node.right] : [];
	const parts =
		node.kind === "call" ? argumentsOf(node, ["from", "to", "by"], "Write seq(from, to, by).") : ends;
	const [from = 0, to = 0, by = to < from ? -1 : 1] = parts.map((part) => readNumber(part, setting));
	// Without the margin, rounding could lose the last value.
	const length = Math.floor((to - from) / by + 1e-10) + 1;
	if (!(length >= 1 && length <= MAX_SEQUENCE))
		throw invalid(node, `A sequence must have 1 to ${MAX_SEQUENCE} values. Check its ends and its step.`);
	return Array.from({ length }, (_, at) => (by > 0 ? Math.min : Math.max)(from + at * by, to));
}

function readNumber(node: Syntax, setting: StudySetting): number {
	if (node.kind === "number" && !Number.isNaN(node.value)) return node.value;
	if (node.kind === "unary" && node.operator !== "!")
		return node.operator === "-" ? 0 - readNumber(node.operand, setting) : readNumber(node.operand, setting);
	const [low, high] = numericOf(node, setting).bounds;
	if (low === high) return low;
	throw invalid(node, `${textOf(node)} depends on the records. Write a number.`);
}

/** Reads a level or a list of levels, as texts. @throws AlthingError `job.invalid` */
export function readTexts(node: Syntax, setting: StudySetting): string[] {
	if (isCall(node, "c")) return node.args.flatMap(({ value }) => readTexts(value, setting));
	if (node.kind === "text") return [node.value];
	if (node.kind === "name")
		throw invalid(node, `Put the level in quotes, as in ${JSON.stringify(node.name)}.`);
	return node.kind === "logical" ? [textOf(node)] : readNumbers(node, setting).map(String);
}

/** @throws AlthingError `job.invalid` */
export function readText(node: Syntax, setting: StudySetting): string {
	const [text, ...others] = readTexts(node, setting);
	if (text !== undefined && others.length === 0) return text;
	throw invalid(node, "Write one level here.");
}

/** @throws AlthingError `job.invalid` */
export function readFlag(node: Syntax | undefined, otherwise: boolean): boolean {
	if (node === undefined) return otherwise;
	if (node.kind === "logical") return node.value;
	if (node.kind === "name" && (node.name === "T" || node.name === "F")) return node.name === "T";
	throw invalid(node, "Write TRUE or FALSE.");
}
