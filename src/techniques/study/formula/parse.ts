/** Parses a formula with the precedence of R's operators. */
import { BRANCH_FUNCTIONS, CONSTANTS, CUT_FUNCTIONS, NUMPY_FUNCTIONS } from "./spellings.ts";
import { type Argument, invalid, type Place, type Syntax, textOf } from "./syntax.ts";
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
const RECODING: readonly string[] = [...CUT_FUNCTIONS, ...BRANCH_FUNCTIONS];
/** A method of pandas, with the column before it unless that is in backticks. */
const METHOD = /^(.*)\.(replace|isin)$/;
const REPLACE_USAGE = 'Write x.replace({"old": "new"}).';

const levelOf = (operator: string) => BINARY.findIndex((level) => level.includes(operator));

/** @throws AlthingError `job.invalid` */
export function parseFormula(text: string): { response: Syntax; predictors: Syntax } {
	const tokens = tokensOf(text, "formula");
	const parser = new Parser(tokens);
	const usage = "Write the response, then ~, then the terms, as in died ~ age + sex.";
	if (parser.take("~")) throw invalid({ key: "formula", position: 1 }, `The response is missing. ${usage}`);
	const response = parser.expression();
	const hasTilde = tokens.some(({ kind, value }) => kind === "symbol" && value === "~");
	parser.expect("~", usage, hasTilde ? undefined : usage);
	return { response, predictors: parser.terms() };
}

/** @throws AlthingError `job.invalid` */
export function parseExpression(text: string, key: Place["key"]): Syntax {
	return new Parser(tokensOf(text, key)).rest();
}

function unexpected(token: Token, advice: string, equalsAdvice = "Compare with ==."): Error {
	if (token.kind === "end") return invalid(token, `The text ends too early. ${advice}`);
	const isEquals = token.kind === "symbol" && token.value === "=";
	return invalid(token, `${token.value} is not expected. ${isEquals ? equalsAdvice : advice}`);
}

class Parser {
	readonly #tokens: readonly Token[];
	#next = 0;
	#depth = 0;
	/** Only there can `||` mark uncorrelated random effects. It is not an operator of calculations. */
	#isAmongTerms = false;
	#hasConstants = false;

	constructor(tokens: readonly Token[]) {
		this.#tokens = tokens;
	}

	take(symbol: string): boolean {
		const isNext = this.#symbolAt(0) === symbol;
		if (isNext) this.#next++;
		return isNext;
	}

	expect(symbol: string, advice: string, equalsAdvice?: string): void {
		if (!this.take(symbol)) throw unexpected(this.#token, advice, equalsAdvice);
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
				throw unexpected(this.#token, "In a calculation, write | instead of ||.");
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
		if (kind === "name") return this.#quoted({ ...place, kind, name: value });
		if (kind === "word") return this.#word(value, place);
		if (kind === "number") {
			if (Number(value) < 1e308) return { ...place, kind, value: Number(value) };
			throw invalid(place, "The number is too large. Write one below 1e308.");
		}
		if (value === "-" || value === "+" || value === "!") {
			const operand = this.expression(levelOf(value === "!" ? "==" : "^"));
			return { ...place, kind: "unary", operator: value, operand };
		}
		if (value === "[") return { ...place, kind: "call", name: "c", args: this.#arguments("c", "]") };
		if (value !== "(") throw unexpected(token, "Write a column, a number or a function here.");
		const operand = this.expression();
		this.expect(")", "Close the parenthesis.");
		return { ...place, kind: "group", operand };
	}

	#word(name: string, place: Place): Syntax {
		if (name === ".") return { ...place, kind: "dot" };
		if (name === "TRUE" || name === "FALSE") return { ...place, kind: "logical", value: name === "TRUE" };
		if (!this.take("(")) {
			const value = this.#hasConstants ? CONSTANTS.get(name) : undefined;
			if (value === undefined) return { ...place, kind: "name", name };
			return typeof value === "number"
				? { ...place, kind: "number", value }
				: { ...place, kind: "logical", value };
		}

		const [, column, method] = METHOD.exec(name) ?? [];
		if (column) return this.#method({ ...place, kind: "name", name: column }, method!);
		return {
			...place,
			kind: "call",
			name: NUMPY_FUNCTIONS.get(name) ?? name,
			args: this.#arguments(name, ")"),
		};
	}

	#quoted(column: Syntax): Syntax {
		const [, before, method] = (this.#token.kind === "word" && METHOD.exec(this.#token.value)) || [];
		if (before !== "" || this.#symbolAt(1) !== "(") return column;
		this.#next += 2;
		return this.#method(column, method!);
	}

	/** Reads the arguments of a method of pandas, and returns the same in R's terms. */
	#method(column: Syntax, method: string): Syntax {
		const place = { key: column.key, position: column.position };
		if (method === "isin") {
			const right = this.expression();
			this.expect(")", "Close the parenthesis of isin().");
			const value: Syntax = { ...place, kind: "binary", operator: "%in%", left: column, right };
			return { ...place, kind: "call", name: "I", args: [{ value }] };
		}

		const args: Argument[] = [{ value: column }];
		this.expect("{", REPLACE_USAGE);
		do {
			const value = this.expression(levelOf("^"));
			this.expect(":", REPLACE_USAGE);
			const label = this.expression(levelOf("^"));
			if (label.kind !== "text" && label.kind !== "number") throw invalid(label, REPLACE_USAGE);
			args.push({ name: label.kind === "text" ? label.value : textOf(label), value });
		} while (this.take(","));
		this.expect("}", REPLACE_USAGE);
		this.expect(")", REPLACE_USAGE);
		return { ...place, kind: "call", name: "fct_collapse", args };
	}

	#arguments(name: string, closing: string): Argument[] {
		const args: Argument[] = [];
		const [wasAmongTerms, hadConstants] = [this.#isAmongTerms, this.#hasConstants];
		this.#isAmongTerms = false;
		this.#hasConstants ||= RECODING.includes(name);
		while (!this.take(closing)) {
			if (args.length > 0)
				this.expect(",", closing === ")" ? `Close the parenthesis of ${name}().` : "Close the bracket.");
			args.push(name === "case_when" ? this.#branch() : this.#argument());
		}
		[this.#isAmongTerms, this.#hasConstants] = [wasAmongTerms, hadConstants];
		return args;
	}

	#branch(): Argument {
		const argument = this.#argument();
		const { key, position } = this.#token;
		if (!this.take("~")) return argument;
		const value = { key, position, operator: "~", left: argument.value, right: this.expression() };
		return { ...argument, value: { ...value, kind: "binary" } };
	}

	#argument(): Argument {
		const { kind, value: name } = this.#token;
		const isName = kind === "word" || kind === "name" || kind === "text";
		if (!isName || this.#symbolAt(1) !== "=") return { value: this.expression() };
		this.#next += 2;
		return { name, value: this.expression() };
	}
}
