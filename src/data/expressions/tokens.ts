/** Splits an expression into tokens. */
import { normalText } from "../features/text.ts";
import { checkLength, invalid } from "./limits.ts";

export interface Token {
	/** A `word` is an unquoted name, and a `name` a quoted one. */
	readonly kind: "number" | "text" | "word" | "name" | "keyword" | "symbol" | "end";
	/** Without quotes and in NFC. Keywords are in lower case. */
	readonly value: string;
	/** Counts code points from 1. */
	readonly position: number;
}

const KEYWORDS = /^(?:and|as|between|case|cast|else|end|false|in|is|not|null|or|then|true|when)$/i;

/**
 * Characters that could make an approver read something other than what runs. The zero-width joiner and
 * non-joiner are allowed, because Persian and Indic words need them.
 */
export const HIDDEN = /(?!\u200c|\u200d)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u;

const BLANKS = /[ \t\r\n]+/y;
const WORD = /[\p{L}_][\p{L}\p{M}\p{N}_]*/uy;
const NUMBER = /(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?/iy;
const QUOTED = /'(?:[^']|'')*'(?!')|"(?:[^"]|"")*"(?!")/y;
const UNSUPPORTED = /--|\/\*|\/\/|\*\*|\^|&&?|\|\|?|!(?!=)|['"]/y;
const SYMBOL = /<=|>=|<>|!=|==|::|[-+*/%=<>(),]/y;

const SYNONYMS = new Map([
	["!=", "<>"],
	["==", "="],
]);

const ADVICE = new Map([
	["--", "-- starts a comment in SQL. Remove the comment, or put a space between the signs."],
	["/*", "comments are not allowed. Remove the comment."],
	["//", "// is not an operator. Write floor(a / b)."],
	["**", "** is not an operator. Write power(a, b)."],
	["^", "^ is not an operator. Write power(a, b)."],
	["&", "& is not an operator. Write `and`."],
	["|", "| is not an operator. Write `or`."],
	["&&", "&& is not an operator. Write `and`."],
	["||", "|| is not an operator. Write `or`; texts cannot be joined."],
	["!", "! is not an operator. Write `not`."],
	["'", "the text has no closing quote. Add one, and write a quote inside a text twice."],
	['"', "the name has no closing quote. Add one, and write a quote inside a name twice."],
]);

/** Whether a name can be written without quotes. */
export function isPlainName(name: string): boolean {
	return matchAt(WORD, name, 0) === name && !KEYWORDS.test(name);
}

/**
 * Returns the tokens of a text. The last one has the kind `end`.
 * @throws AlthingError `expression.invalid` or `expression.too_large`
 */
export function tokensOf(text: string): Token[] {
	checkLength(text, "characters");
	const tokens: Token[] = [];
	let position = 1;
	for (let offset = 0; offset < text.length;) {
		const [written, token] = tokenAt(text, offset, position);
		if (token !== undefined) tokens.push({ ...token, position });
		offset += written.length;
		position += [...written].length;
	}
	return [...tokens, { kind: "end", value: "", position }];
}

export function matchAt(pattern: RegExp, text: string, offset: number): string | undefined {
	pattern.lastIndex = offset;
	return pattern.exec(text)?.[0];
}

function tokenAt(text: string, offset: number, position: number): [string, Omit<Token, "position">?] {
	const blanks = matchAt(BLANKS, text, offset);
	if (blanks !== undefined) return [blanks];
	const word = matchAt(WORD, text, offset);
	if (word !== undefined && KEYWORDS.test(word))
		return [word, { kind: "keyword", value: word.toLowerCase() }];
	if (word !== undefined) return [word, { kind: "word", value: normalText(word) }];
	const number = matchAt(NUMBER, text, offset);
	if (number !== undefined) {
		checkNumber(number, matchAt(WORD, text, offset + number.length) !== undefined, position);
		return [number, { kind: "number", value: number }];
	}
	const quoted = matchAt(QUOTED, text, offset);
	if (quoted !== undefined)
		return [quoted, { kind: quoted[0] === "'" ? "text" : "name", value: unquoted(quoted, position) }];
	const unsupported = matchAt(UNSUPPORTED, text, offset);
	if (unsupported !== undefined) throw invalid(position, ADVICE.get(unsupported)!);
	const symbol = matchAt(SYMBOL, text, offset);
	if (symbol !== undefined) return [symbol, { kind: "symbol", value: SYNONYMS.get(symbol) ?? symbol }];
	const character = String.fromCodePoint(text.codePointAt(offset)!);
	checkVisible(character, position);
	throw invalid(
		position,
		`${character} (${codePointName(character)}) is not expected. Put texts in 'single quotes', and unusual column names in "double quotes".`,
	);
}

function checkNumber(written: string, touchesWord: boolean, position: number): void {
	if (touchesWord)
		throw invalid(
			position,
			'a number is directly followed by a name. Add a space, or put the name in "double quotes".',
		);
	const value = Number(written);
	if (value === Number.POSITIVE_INFINITY || (value === 0 && /^[0.]*[1-9]/.test(written)))
		throw invalid(position, "the number is out of range. Write 0, or a number from 1e-323 to 1e308.");
}

function unquoted(written: string, position: number): string {
	checkVisible(written, position);
	const quote = written[0]!;
	const value = normalText(written.slice(1, -1).replaceAll(quote + quote, quote));
	if (value === "") throw invalid(position, "the quotes are empty. To find empty cells, write `is null`.");
	return value;
}

function checkVisible(written: string, position: number): void {
	const hidden = HIDDEN.exec(written);
	if (hidden === null) return;
	throw invalid(
		position + [...written.slice(0, hidden.index)].length,
		`the control character ${codePointName(hidden[0])} is not allowed. Remove it.`,
	);
}

export function codePointName(character: string): string {
	return `U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}`;
}
