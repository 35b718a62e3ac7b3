/** Parses an expression by precedence climbing. Each limit is checked before the recursion that it bounds. */
import type { AlthingError } from "#crypto/error.ts";
import { invalid, MAX_DEPTH, MAX_LIST_ITEMS, MAX_NODES, tooLarge } from "./limits.ts";
import { BINARY_LEVELS, type Form, LEVEL, quotedName, quotedText, type Syntax } from "./syntax.ts";
import { type Token, tokensOf } from "./tokens.ts";

const CAST_TYPES = new Map<string, Syntax<"cast">["to"]>([
	["int", "integer"],
	["integer", "integer"],
	["double", "double"],
	["date", "date"],
]);

/** The level of every operator that follows an operand. Here `not` starts `not in` or `not between`. */
const INFIX_LEVELS: ReadonlyMap<string, number> = new Map([
	...BINARY_LEVELS,
	["is", LEVEL.is],
	["in", LEVEL.membership],
	["between", LEVEL.membership],
	["not", LEVEL.membership],
	["::", LEVEL.atom],
]);

/** @throws AlthingError `expression.invalid` or `expression.too_large` */
export function parse(text: string): Syntax {
	return new Parser(tokensOf(text)).whole();
}

class Parser {
	readonly #tokens: readonly Token[];
	#at = 0;
	#nodes = 0;
	#openOperands = 0;
	#openParentheses = 0;

	constructor(tokens: readonly Token[]) {
		this.#tokens = tokens;
	}

	whole(): Syntax {
		const tree = this.#operand();
		if (this.#next.kind !== "end") throw this.#expected("an operator or the end of the expression");
		return tree;
	}

	#operand(leastLevel: number = LEVEL.any): Syntax {
		if (++this.#openOperands > MAX_DEPTH) throw tooLarge(MAX_DEPTH, "levels", this.#next.position);
		const tree = this.#operations(leastLevel);
		this.#openOperands--;
		return tree;
	}

	#operations(leastLevel: number): Syntax {
		let left = this.#first();
		let unchainable: number | undefined;
		for (;;) {
			const level = INFIX_LEVELS.get(this.#nextSyntax);
			if (level === undefined || level < leastLevel) return left;
			if (level === unchainable)
				throw invalid(this.#next.position, "comparisons cannot be chained. Join them with `and`.");
			left = this.#infix(left, level);
			unchainable = level === LEVEL.comparison || left.kind === "between" ? level : undefined;
		}
	}

	#infix(left: Syntax, level: number): Syntax {
		const { value: operator, position } = this.#next;
		if (level === LEVEL.membership) return this.#membership(left);
		this.#at++;
		if (operator === "::") return this.#node({ kind: "cast", to: this.#castType() }, position, [left]);
		if (operator !== "is")
			return this.#node({ kind: "binary", operator }, position, [left, this.#operand(level + 1)]);
		const negated = this.#accept("not");
		for (const test of ["null", "true", "false"] as const)
			if (this.#accept(test)) return this.#node({ kind: "is", negated, test }, position, [left]);
		if (!this.#acceptWord("distinct")) throw this.#expected("`null`, `true`, `false` or `distinct from`");
		if (!this.#acceptWord("from")) throw this.#expected("`from`");
		return this.#node({ kind: "is", negated, test: "distinct from" }, position, [
			left,
			this.#operand(level + 1),
		]);
	}

	#membership(left: Syntax): Syntax {
		const { position } = this.#next;
		const negated = this.#accept("not");
		if (this.#accept("in")) return this.#node({ kind: "in", negated }, position, [left, ...this.#list()]);
		if (!this.#accept("between")) throw this.#expected("`in` or `between`");
		const low = this.#operand(LEVEL.sum);
		this.#expect("and");
		return this.#node({ kind: "between", negated }, position, [left, low, this.#operand(LEVEL.sum)]);
	}

	/** Parses what can start an operand. */
	#first(): Syntax {
		const { kind, value, position } = this.#next;
		if (kind === "keyword" || kind === "symbol" || kind === "end") return this.#construct();
		this.#at++;
		if (kind === "number") return this.#node({ kind, value: Number(value) }, position);
		if (kind === "text") return this.#node({ kind, value }, position);
		const word = kind === "word" ? value.toLowerCase() : undefined;
		if (word === "extract" && this.#accept("(")) return this.#extraction(position);
		if (word !== undefined && this.#nextSyntax === "(")
			return this.#node({ kind: "call", name: word }, position, this.#list());
		if (word === "date" && this.#next.kind === "text")
			return this.#node({ kind: "date", value: this.#tokens[this.#at++]!.value }, position);
		if (word === "interval" && (this.#next.kind === "number" || this.#next.kind === "text"))
			throw invalid(
				position,
				"intervals are not supported. Add days, as in d + 30, or count months with date_sub.",
			);
		return this.#node({ kind: "column", value }, position);
	}

	/** `extract(year from d)` is `date_part('year', d)`. */
	#extraction(position: number): Syntax {
		const unit = this.#next;
		if (unit.kind !== "word" && unit.kind !== "text") throw this.#expected("`day`, `month` or `year`");
		this.#at++;
		if (!this.#acceptWord("from")) throw this.#expected("`from`");
		const args = [this.#node({ kind: "text", value: unit.value }, unit.position), this.#operand()];
		this.#expect(")");
		return this.#node({ kind: "call", name: "date_part" }, position, args);
	}

	#construct(): Syntax {
		const { value: operator, position } = this.#next;
		for (const kind of ["true", "false", "null"] as const)
			if (this.#accept(kind)) return this.#node({ kind }, position);
		if (this.#accept("not"))
			return this.#node({ kind: "prefix", operator }, position, [this.#operand(LEVEL.not)]);
		if (this.#accept("-") || this.#accept("+"))
			return this.#node({ kind: "prefix", operator }, position, [this.#operand(LEVEL.sign)]);
		if (this.#accept("(")) return this.#group(position);
		if (this.#accept("case")) return this.#branches(position);
		if (this.#accept("cast")) return this.#cast(position);
		throw this.#expected("a value or a column");
	}

	/** Parentheses are counted apart from levels, so that the canonical text can add some. */
	#group(position: number): Syntax {
		if (++this.#openParentheses > MAX_DEPTH) throw tooLarge(MAX_DEPTH, "open parentheses", position);
		const tree = this.#operations(LEVEL.any);
		this.#expect(")");
		this.#openParentheses--;
		return tree;
	}

	#branches(position: number): Syntax {
		const hasSubject = this.#nextSyntax !== "when";
		const args = hasSubject ? [this.#operand()] : [];
		this.#expect("when");
		let count = 0;
		do {
			if (++count > MAX_LIST_ITEMS) throw tooLarge(MAX_LIST_ITEMS, "branches", this.#next.position);
			args.push(this.#operand());
			this.#expect("then");
			args.push(this.#operand());
		} while (this.#accept("when"));
		const hasElse = this.#accept("else");
		if (hasElse) args.push(this.#operand());
		this.#expect("end");
		return this.#node({ kind: "case", hasSubject, hasElse }, position, args);
	}

	#cast(position: number): Syntax {
		this.#expect("(");
		const value = this.#operand();
		this.#expect("as");
		const to = this.#castType();
		this.#expect(")");
		return this.#node({ kind: "cast", to }, position, [value]);
	}

	#castType(): Syntax<"cast">["to"] {
		const type = this.#next.kind === "word" ? CAST_TYPES.get(this.#next.value.toLowerCase()) : undefined;
		if (type === undefined) throw this.#expected("`integer`, `double` or `date`");
		this.#at++;
		return type;
	}

	#list(): Syntax[] {
		this.#expect("(");
		const items: Syntax[] = [];
		do {
			if (items.length === MAX_LIST_ITEMS) throw tooLarge(MAX_LIST_ITEMS, "list items", this.#next.position);
			items.push(this.#operand());
		} while (this.#accept(","));
		if (!this.#accept(")")) throw this.#expected("`,` or `)`");
		return items;
	}

	#node(form: Form, position: number, args: readonly Syntax[] = []): Syntax {
		if (++this.#nodes > MAX_NODES) throw tooLarge(MAX_NODES, "values and operators", position);
		// A chain such as a + b + c deepens the tree without any recursion in the parser.
		const depth = 1 + Math.max(0, ...args.map((arg) => arg.depth));
		if (depth > MAX_DEPTH) throw tooLarge(MAX_DEPTH, "levels", position);
		return { ...form, args, position, depth };
	}

	get #next(): Token {
		return this.#tokens[this.#at]!;
	}

	/** The next keyword or symbol. It is empty for a quoted text or name that spells one. */
	get #nextSyntax(): string {
		const { kind, value } = this.#next;
		return kind === "keyword" || kind === "symbol" ? value : "";
	}

	#accept(syntax: string): boolean {
		if (this.#nextSyntax !== syntax) return false;
		this.#at++;
		return true;
	}

	/** Accepts a word that is not reserved, so that a column can have this name. */
	#acceptWord(word: string): boolean {
		if (this.#next.kind !== "word" || this.#next.value.toLowerCase() !== word) return false;
		this.#at++;
		return true;
	}

	#expect(syntax: string): void {
		if (!this.#accept(syntax)) throw this.#expected(`\`${syntax}\``);
	}

	#expected(what: string): AlthingError {
		const { kind, value, position } = this.#next;
		if (kind === "end") return invalid(position, `the expression ends too early. Add ${what}.`);
		if (kind === "word" && /^i?like$/i.test(value))
			return invalid(position, "texts cannot be matched with patterns. List the values with `in`.");
		const found = kind === "text" ? quotedText(value) : kind === "name" ? quotedName(value) : value;
		const advice = kind === "keyword" ? ' If that is a column, put its name in "double quotes".' : "";
		return invalid(position, `write ${what} in place of \`${found}\`.${advice}`);
	}
}
