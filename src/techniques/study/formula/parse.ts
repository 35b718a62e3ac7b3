/** Parses a formula with the precedence of R's operators. */
import { type Argument, invalid, type Place, type Syntax } from "./syntax.ts";
import { type Token, tokensOf } from "./tokens.ts";

/** Parentheses, calls and operands within one another. */
export const MAX_DEPTH = 50;

/** From the loosest to the tightest. */
const BINARY = [
	["|", "||"],
	["&"],
	["==", "!=", "<", "<=", ">", ">="],
	["+", "-"],
	["*", "/"],
	["%in%"],
	[":"],
	["^"],
];
const levelOf = (operator: string) => BINARY.findIndex((level) => level.includes(operator));

/** @throws AlthingError `job.invalid` */
export function parseFormula(text: string): { response: Syntax; predictors: Syntax } {
	const parser = new Parser(tokensOf(text, "formula"));
	const usage = "Write the response, ~ and the terms, as in died ~ age + sex.";
	if (parser.take("~")) throw invalid({ key: "formula", position: 1 }, `The response is missing. ${usage}`);
	const response = parser.expression();
	parser.expect("~", usage);
	return { response, predictors: parser.terms() };
}

/** @throws AlthingError `job.invalid` */
export function parseExpression(text: string, key: Place["key"]): Syntax {
	return new Parser(tokensOf(text, key)).rest();
}

function unexpected(token: Token, advice: string): Error {
	if (token.kind === "end") return invalid(token, `The text ends too early. ${advice}`);
	const isEquals = token.kind === "symbol" && token.value === "=";
	return invalid(token, `${token.value} is not expected. ${isEquals ? "Compare with ==." : advice}`);
}

class Parser {
	readonly #tokens: readonly Token[];
	#next = 0;
	#depth = 0;
	/** Only there can `||` mark uncorrelated random effects. It is not an operator of calculations. */
	#isAmongTerms = false;

	constructor(tokens: readonly Token[]) {
		this.#tokens = tokens;
	}

	take(symbol: string): boolean {
		const isNext = this.#symbolAt(0) === symbol;
		if (isNext) this.#next++;
		return isNext;
	}

	expect(symbol: string, advice: string): void {
		if (!this.take(symbol)) throw unexpected(this.#token, advice);
	}

	/** Parses the right side of a formula. */
	terms(): Syntax {
		this.#isAmongTerms = true;
		return this.rest();
	}

	/** Parses an expression that ends the text. */
	rest(): Syntax {
		const node = this.expression();
		if (this.#token.kind === "end") return node;
		throw unexpected(this.#token, "Join terms with +, and put a name with spaces in `backticks`.");
	}

	/** Parses operators of the given level of {@link BINARY} and tighter ones. */
	expression(loosest = 0): Syntax {
		if (this.#depth++ > MAX_DEPTH)
			throw invalid(this.#token, `The nesting is deeper than ${MAX_DEPTH} levels. Simplify it.`);
		let left = this.#operand();
		while (levelOf(this.#symbolAt(0)) >= loosest) {
			if (this.#symbolAt(0) === "||" && !this.#isAmongTerms)
				throw unexpected(this.#token, "In a calculation, write |.");
			const { key, position, value: operator } = this.#tokens[this.#next++]!;
			const right = this.expression(levelOf(operator) + (operator === "^" ? 0 : 1));
			left = { key, position, kind: "binary", operator, left, right };
		}
		this.#depth--;
		return left;
	}

	get #token(): Token {
		return this.#tokens[this.#next]!;
	}

	#symbolAt(ahead: number): string {
		const token = this.#tokens[this.#next + ahead];
		return token?.kind === "symbol" ? token.value : "";
	}

	#operand(): Syntax {
		const token = this.#tokens[this.#next++]!;
		const { kind, value, ...place } = token;
		if (kind === "text") return { ...place, kind, value };
		if (kind === "name") return { ...place, kind, name: value };
		if (kind === "word") return this.#word(value, place);
		if (kind === "number") {
			if (Number(value) < 1e308) return { ...place, kind, value: Number(value) };
			throw invalid(place, "The number is too large. Write one below 1e308.");
		}
		if (value === "-" || value === "+" || value === "!") {
			const operand = this.expression(levelOf(value === "!" ? "==" : "^"));
			return { ...place, kind: "unary", operator: value, operand };
		}
		if (value !== "(") throw unexpected(token, "Write a column, a number or a function here.");
		const operand = this.expression();
		this.expect(")", "Close the parenthesis.");
		return { ...place, kind: "group", operand };
	}

	#word(name: string, place: Place): Syntax {
		if (name === ".") return { ...place, kind: "dot" };
		if (name === "TRUE" || name === "FALSE") return { ...place, kind: "logical", value: name === "TRUE" };
		if (!this.take("(")) return { ...place, kind: "name", name };
		const args: Argument[] = [];
		const wasAmongTerms = this.#isAmongTerms;
		this.#isAmongTerms = false;
		while (!this.take(")")) {
			if (args.length > 0) this.expect(",", `Close the parenthesis of ${name}().`);
			args.push(this.#argument());
		}
		this.#isAmongTerms = wasAmongTerms;
		return { ...place, kind: "call", name, args };
	}

	#argument(): Argument {
		const { kind, value: name } = this.#token;
		if (kind !== "word" || this.#symbolAt(1) !== "=") return { value: this.expression() };
		this.#next += 2;
		return { name, value: this.expression() };
	}
}
