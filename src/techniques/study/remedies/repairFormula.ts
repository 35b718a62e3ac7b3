/** Proposes formulas that are close to a refused one. It knows no schema, so the caller must check each. */
import { hasCode } from "#crypto/error.ts";
import { parseFormula } from "../formula/parse.ts";
import { isCall, quotedName, type Syntax, type SyntaxOf, textOf } from "../formula/syntax.ts";
import { listSummands } from "./dropTerms.ts";

const COMPARISONS = ["==", "!=", "<", "<=", ">", ">="];

/** What R or Python accepts, and how a formula writes it. Each pattern is tried where the parser stopped. */
const SYMBOLS: readonly (readonly [RegExp, string])[] = [
	[/\*\*/g, "^"],
	[/&&/g, "&"],
	[/\|\|/g, "|"],
	[/<-/g, "< -"],
	[/=/g, "=="],
	[/[\p{L}\p{N}._]+(?:::|\$)/gu, ""],
];

interface Parts {
	readonly response: Syntax;
	readonly terms: readonly Syntax[];
}

export interface Proposal {
	readonly formula: string;
	/** Whether it only leaves out a term. */
	readonly isRemoval: boolean;
}

/** Returns undefined for a text that is not a formula. */
export function splitFormula(formula: string): Parts | undefined {
	try {
		const { response, predictors } = parseFormula(formula);
		return { response, terms: listTerms(predictors) };
	} catch (error) {
		if (hasCode(error, "job.invalid")) return undefined;
		throw error;
	}
}

/** Reads `a + b - 1` as `a + b + 0`, so that one term can change without the others. */
function listTerms(predictors: Syntax): Syntax[] {
	return listSummands(predictors).flatMap((node) =>
		node.kind === "binary" && node.operator === "-" && textOf(node.right) === "1"
			? [...listTerms(node.left), { ...node.right, kind: "number", value: 0 } as const]
			: node,
	);
}

export function joinFormula(response: Syntax, terms: readonly string[]): string {
	return `${textOf(response)} ~ ${terms.join(" + ") || "1"}`;
}

/** Returns the responses and terms that only one of two formulas has, or undefined unless both can be read. */
export function compareFormulas(
	before: string,
	after: string,
): { removed: string[]; added: string[] } | undefined {
	const [old, fresh] = [before, after].map((formula) => {
		const parts = splitFormula(formula);
		return parts && [parts.response, ...parts.terms].map(textOf).filter((text) => text !== "1");
	});
	if (old === undefined || fresh === undefined) return undefined;
	return {
		removed: old.filter((one) => !fresh.includes(one)),
		added: fresh.filter((one) => !old.includes(one)),
	};
}

/**
 * Rewrites what is at a position in the way that formulas write it, if it is a known idiom of R or Python.
 * @param position as in the refusal, in code points from 1
 */
export function translateIdiom(formula: string, position: number): string | undefined {
	const parts = splitFormula(formula);
	if (parts === undefined) return replaceSymbol(formula, position);

	const texts = parts.terms.map((term) => {
		if (!hasPosition(term, position)) return textOf(term);
		const calculation = wrapCalculation(term);
		return calculation ?? textOf(replaceCall(term, position));
	});
	const isChanged = texts.some((text, at) => text !== textOf(parts.terms[at]!));
	return isChanged ? joinFormula(parts.response, texts) : undefined;
}

function replaceSymbol(formula: string, position: number): string | undefined {
	const offset = [...formula].slice(0, position - 1).join("").length;
	if (offset === formula.length)
		return formula.split("(").length > formula.split(")").length ? `${formula})` : undefined;

	for (const [pattern, replacement] of SYMBOLS)
		for (const { index, 0: text } of formula.matchAll(pattern))
			if (index <= offset && offset < index + text.length)
				return formula.slice(0, index) + replacement + formula.slice(index + text.length);
	return undefined;
}

/** Puts arithmetic or a comparison inside `I()`. In `a + b > 1 + c`, the parser has taken `a` and `c` for a part of it. */
function wrapCalculation(node: Syntax): string | undefined {
	const texts = (side: Syntax) => listSummands(side).map(textOf);
	if (node.kind === "unary" && node.operator === "!") {
		const [first, ...rest] = texts(node.operand);
		return [`I(!${first})`, ...rest].join(" + ");
	}
	if (node.kind === "group") return wrapCalculation(node.operand);
	if (node.kind !== "binary") return undefined;

	if (COMPARISONS.includes(node.operator)) {
		if (node.left.kind === "binary" && COMPARISONS.includes(node.left.operator)) return undefined;
		const [before, [first, ...after]] = [texts(node.left), texts(node.right)];
		return [...before.slice(0, -1), `I(${before.at(-1)} ${node.operator} ${first})`, ...after].join(" + ");
	}
	const isArithmetic = ["^", "*", "/"].includes(node.operator) && node.right.kind === "number";
	return isArithmetic && node.left.kind === "name" ? `I(${textOf(node)})` : undefined;
}

function replaceCall(node: Syntax, position: number): Syntax {
	if (node.kind === "binary")
		return { ...node, left: replaceCall(node.left, position), right: replaceCall(node.right, position) };
	if (node.kind === "group") return { ...node, operand: replaceCall(node.operand, position) };

	const text = node.kind === "call" && node.position === position ? translateCall(node) : undefined;
	return text === undefined ? node : parseFormula(`y ~ ${text}`).predictors;
}

function translateCall(call: SyntaxOf<"call">): string | undefined {
	const [first, second] = call.args.map(({ value }) => value);
	if (first === undefined) return undefined;
	const x = textOf(first);

	if (isCall(call, "bs", "s", "rcs", "pspline")) return `ns(${x}, df = 3)`;
	if (isCall(call, "ordered", "as.ordered")) return `factor(${x})`;
	if (isCall(call, "Q") && first.kind === "text" && first.value !== "") return quotedName(first.value);
	if (isCall(call, "interaction") && second)
		return `(${call.args.map(({ value }) => textOf(value)).join(" * ")})`;
	return isCall(call, "poly") && call.args.length === 2
		? `${textOf(call).slice(0, -1)}, raw = TRUE)`
		: undefined;
}

/**
 * Lists the formulas in which one term is simpler or absent.
 * @param position if it is given, only the term at that position changes
 */
export function listSimplerFormulas(formula: string, position: number | undefined): Proposal[] {
	const { response, terms = [] } = splitFormula(formula) ?? {};
	const texts = terms.map(textOf);
	// The last terms come first, because a formula usually starts with the one that it is about.
	return [...terms.entries()].reverse().flatMap(([at, term]) => {
		if (position !== undefined && !hasPosition(term, position)) return [];
		const replace = (...others: string[]) => joinFormula(response!, texts.toSpliced(at, 1, ...others));
		return [
			...listSubstitutes(term).map((text) => ({ formula: replace(text), isRemoval: false })),
			{ formula: replace(), isRemoval: true },
		];
	});
}

function listSubstitutes(term: Syntax): string[] {
	if (textOf(term) === "site") return ["site()"];
	if (term.kind === "call") {
		const first = term.args[0]?.value;
		if (first === undefined || isCall(term, "offset")) return [];
		if (isCall(term, "frailty")) return listAdjustments(first);
		// Outside a call, the operators of a calculation would nest, cross or remove terms.
		const isCalculation = first.kind !== "name" && first.kind !== "call" && !isCall(term, "I");
		return [isCalculation ? `I(${textOf(first)})` : textOf(first)];
	}
	if (term.kind === "binary")
		return term.operator === "*" ? [`${textOf(term.left)} + ${textOf(term.right)}`] : [];
	if (term.kind !== "group" || term.operand.kind !== "binary" || !term.operand.operator.startsWith("|"))
		return [];

	const { right } = term.operand;
	const groups = right.kind === "binary" ? [right.left, right.right] : [right];
	return [...groups.map((group) => `(1 | ${textOf(group)})`), ...groups.flatMap(listAdjustments)];
}

/** The ways to allow for groups without a random effect. */
function listAdjustments(group: Syntax): string[] {
	const names = textOf(group) === "site" ? ["site", "site()"] : [textOf(group)];
	return [...names.map((name) => `strata(${name})`), ...names.map((name) => `cluster(${name})`), ...names];
}

function hasPosition(node: Syntax, position: number): boolean {
	if (node.position === position) return true;
	if (node.kind === "binary") return hasPosition(node.left, position) || hasPosition(node.right, position);
	if (node.kind === "call") return node.args.some(({ value }) => hasPosition(value, position));
	return "operand" in node && hasPosition(node.operand, position);
}
