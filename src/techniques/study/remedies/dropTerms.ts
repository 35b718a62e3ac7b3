/** Rewrites a formula without some terms. */
import { hasCode } from "#crypto/error.ts";
import { parseFormula } from "../formula/parse.ts";
import { isCall, type Syntax, textOf } from "../formula/syntax.ts";
import { expand } from "../formula/terms.ts";

/** The variables of a term, as R prints them. */
type Term = readonly string[];

/** Returns the operands of a formula's outermost sum. */
export function listSummands(node: Syntax): Syntax[] {
	return node.kind === "binary" && node.operator === "+"
		? [node.left, node.right].flatMap(listSummands)
		: [node];
}

/** Returns no terms for a random one. */
function expandSummand(node: Syntax, columns: readonly string[]): { terms: Term[]; hasIntercept: boolean } {
	try {
		const { variables, terms, hasIntercept } = expand(node, columns);
		return { terms: terms.map((term) => term.map((index) => textOf(variables[index]!))), hasIntercept };
	} catch (error) {
		if (hasCode(error, "job.invalid")) return { terms: [], hasIntercept: true };
		throw error;
	}
}

/**
 * Removes the term of a coefficient, a factor or an interaction, and every term that contains it.
 * @param label the term's name, such as `stage` or `age:arm`
 * @param columns those that `.` stands for
 * @returns undefined if the formula has no such term
 */
export function dropTerm(formula: string, label: string, columns: readonly string[]): string | undefined {
	const { response, predictors } = parseFormula(formula);
	const summands = listSummands(predictors).map((node) => ({ node, ...expandSummand(node, columns) }));
	const [dropped] = expandSummand(parseFormula(`y ~ ${label}`).predictors, []).terms;
	const contains = (term: Term) => dropped?.every((variable) => term.includes(variable)) === true;
	if (!summands.some(({ terms }) => terms.some(contains))) return undefined;

	const kept = summands.flatMap(({ node, terms, hasIntercept }) => {
		if (!terms.some(contains)) return textOf(node);
		return [
			...(hasIntercept ? [] : ["0"]),
			...terms.filter((term) => !contains(term)).map((term) => term.join(":")),
		];
	});
	return `${textOf(response)} ~ ${kept.join(" + ") || "1"}`;
}

/** Replaces each operand of the outermost sum. One that becomes undefined is left out. */
function mapSummands(formula: string, replace: (node: Syntax) => Syntax | undefined): string {
	const { response, predictors } = parseFormula(formula);
	const kept = listSummands(predictors).flatMap((node) => replace(node) ?? []);
	return `${textOf(response)} ~ ${kept.map(textOf).join(" + ") || "1"}`;
}

export function dropRandomTerms(formula: string): string {
	const isRandom = (node: Syntax) =>
		node.kind === "group" && node.operand.kind === "binary" && node.operand.operator.startsWith("|");
	return mapSummands(formula, (node) => (isRandom(node) ? undefined : node));
}

/** Removes the terms that call one of these functions. */
export function dropCalls(formula: string, ...names: string[]): string {
	return mapSummands(formula, (node) => (isCall(node, ...names) ? undefined : node));
}

/** Replaces a spline or a polynomial with its variable, wherever it is. */
export function straightenSpline(formula: string, spline: string): string {
	const straighten = (node: Syntax): Syntax => {
		if (node.kind === "binary")
			return { ...node, left: straighten(node.left), right: straighten(node.right) };
		if (node.kind === "group") return { ...node, operand: straighten(node.operand) };
		if (!isCall(node, "ns", "poly") || textOf(node) !== spline) return node;

		const { value } = node.args.find(({ name }) => name === "x") ?? node.args.find(({ name }) => !name)!;
		return value.kind === "name" || value.kind === "call" ? value : { ...node, name: "I", args: [{ value }] };
	};
	return mapSummands(formula, straighten);
}
