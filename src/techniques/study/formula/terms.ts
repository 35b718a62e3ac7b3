/**
 * Expands the right side of a formula into terms, in the order of R's `terms.formula` (Chambers and Hastie,
 * "Statistical Models in S", chapter 2).
 */
import { invalid, isCall, type Place, type Syntax, type SyntaxOf, textOf } from "./syntax.ts";

/** The most coefficients of a design, and the most terms at any step of an expansion. */
export const MAX_PARAMETERS = 200;
/** Pairs of terms that one formula multiplies or compares. Repeated powers and sums could otherwise be slow without adding terms. */
const MAX_PRODUCTS = 200_000;

/** Bit i is set if the term has variable i. */
type Term = bigint;

export interface Expansion {
	/** In the order of their first appearance, with those that `-` removed from the terms. */
	readonly variables: readonly Syntax[];
	/** The indices of each term's variables. Terms with fewer variables come first. */
	readonly terms: readonly (readonly number[])[];
	readonly hasIntercept: boolean;
}

/**
 * @param others the columns that `.` stands for
 * @throws AlthingError `job.invalid`
 */
export function expand(predictors: Syntax, others: readonly string[]): Expansion {
	const expander = new Expander(others);
	const masks = expander.termsOf(predictors, true);
	const variables = [...expander.variables.values()].map(({ node }) => node);
	const terms = masks.map((mask) => [...variables.keys()].filter((index) => (mask >> BigInt(index)) & 1n));
	terms.sort((one, other) => one.length - other.length);
	return { variables, terms, hasIntercept: expander.hasIntercept };
}

function unique(terms: readonly Term[], place: Place): Term[] {
	return limited([...new Set(terms)], place);
}

function limited(terms: Term[], place: Place): Term[] {
	if (terms.length <= MAX_PARAMETERS) return terms;
	throw invalid(place, `This expands to more than ${MAX_PARAMETERS} terms. Remove terms or interactions.`);
}

function union(terms: readonly Term[]): Term {
	return terms.reduce((all, term) => all | term, 0n);
}

class Expander {
	readonly variables = new Map<string, { node: Syntax; term: Term }>();
	hasIntercept = true;
	readonly #others: readonly string[];
	#products = 0;

	constructor(others: readonly string[]) {
		this.#others = others;
	}

	/** @param isAdded false to the right of a minus sign */
	termsOf(node: Syntax, isAdded: boolean): Term[] {
		if (node.kind === "group") return this.termsOf(node.operand, isAdded);
		if (node.kind === "binary") return this.#combined(node, isAdded);
		if (node.kind === "dot") return this.#everyOther(node);
		if (node.kind === "unary" && node.operator !== "!") {
			const terms = this.termsOf(node.operand, isAdded === (node.operator === "+"));
			return node.operator === "+" ? terms : [];
		}
		if (node.kind === "number" && (node.value === 0 || node.value === 1)) {
			this.hasIntercept = isAdded === (node.value === 1);
			return [];
		}
		if (node.kind === "unary") throw invalid(node, "Put a negation inside I(), as in I(!smoker).");
		if (node.kind !== "name" && node.kind !== "call")
			throw invalid(
				node,
				`${textOf(node)} is not a term. Put arithmetic inside I(), and an unusual column name in \`backticks\`.`,
			);
		if (!isAdded && isCall(node, "offset"))
			throw invalid(
				node,
				"An offset cannot be removed with a minus sign. Leave it out, or write offset(-x).",
			);
		return [this.#variable(node)];
	}

	#everyOther({ key, position }: Place): Term[] {
		const place = { key, position };
		const names = this.#others.slice(0, MAX_PARAMETERS + 1);
		return unique(
			names.map((name) => this.#variable({ ...place, kind: "name", name })),
			place,
		);
	}

	#variable(node: Syntax): Term {
		const text = textOf(node);
		return this.variables.getOrInsertComputed(text, () => ({ node, term: 1n << BigInt(this.variables.size) }))
			.term;
	}

	#combined(node: SyntaxOf<"binary">, isAdded: boolean): Term[] {
		const { operator } = node;
		if (operator === "|" || operator === "||")
			throw invalid(
				node,
				"Random effects are supported only in a glm analysis, each as a term of its own: (1 | site) or (1 | person), or the same with a cluster column. Otherwise, write a fixed effect, such as factor(g), or in a cox analysis strata(g).",
			);
		if (!["+", "-", "*", ":", "/", "%in%", "^"].includes(operator))
			throw invalid(node, "Put a comparison inside I(), as in I(age > 50).");
		const left = this.termsOf(node.left, isAdded);
		if (operator === "^") return this.#power(left, node);
		const right = this.termsOf(node.right, operator === "-" ? !isAdded : isAdded);
		if (operator === "+") return limited([...left, ...this.#without(right, left, node)], node);
		if (operator === "-") return this.#without(left, right, node);
		if (left.length === 0 || right.length === 0)
			throw invalid(node, `${operator} needs a column on each side. Put arithmetic inside I().`);
		if (operator === ":") return this.#crossed(left, right, node);
		if (operator === "*") return unique([...left, ...right, ...this.#crossed(left, right, node)], node);
		if (operator === "/") return unique([...left, ...this.#crossed([union(left)], right, node)], node);
		return this.#crossed(left, [union(right)], node);
	}

	#power(base: readonly Term[], node: SyntaxOf<"binary">): Term[] {
		// R reads age^2 as age, which is never what its author meant.
		if (base.length < 2)
			throw invalid(node, `^ crosses the terms of a sum. For a power, write I(${textOf(node)}).`);
		const { right } = node;
		if (right.kind !== "number" || !Number.isInteger(right.value) || right.value < 1)
			throw invalid(right, "The power of a sum must be a positive integer, as in (a + b + c)^2.");
		let terms = [...base];
		for (let degree = 2; degree <= right.value; degree++) {
			const before = terms;
			terms = this.#crossed(base, before, node);
			if (terms.length === before.length && terms.every((term, index) => term === before[index])) break;
		}
		return terms;
	}

	#without(terms: readonly Term[], others: readonly Term[], place: Place): Term[] {
		this.#count(terms, others, place);
		return terms.filter((term) => !others.includes(term));
	}

	#crossed(left: readonly Term[], right: readonly Term[], place: Place): Term[] {
		this.#count(left, right, place);
		return unique(
			left.flatMap((one) => right.map((other) => one | other)),
			place,
		);
	}

	#count(left: readonly Term[], right: readonly Term[], place: Place): void {
		this.#products += left.length * right.length;
		if (this.#products > MAX_PRODUCTS)
			throw invalid(
				place,
				`Expanding this requires more than ${MAX_PRODUCTS} products of terms. Remove repeated terms.`,
			);
	}
}
