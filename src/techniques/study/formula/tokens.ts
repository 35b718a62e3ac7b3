/** Splits a formula into R's tokens. */

import { codePointName, HIDDEN, matchAt } from "#src/data/expressions/tokens.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import { invalid, type Place } from "./syntax.ts";

/** Code points. It also bounds the height of the syntax tree. */
export const MAX_CHARACTERS = 4000;

export interface Token extends Place {
	/** A `word` is an unquoted name, and a `name` one in backticks. */
	readonly kind: "number" | "word" | "name" | "text" | "symbol" | "end";
	/** Without quotes, and in NFC. */
	readonly value: string;
}

const PATTERNS = [
	["blank", /[ \t\r\n]+/y],
	["number", /(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?/iy],
	["word", /[\p{L}._][\p{L}\p{M}\p{N}._]*/uy],
	["name", /`(?:[^`\\]|\\[`\\])+`/y],
	["text", /"(?:[^"\\]|\\["'\\])*"|'(?:[^'\\]|\\["'\\])*'/y],
	["unsupported", /::|\*\*|&&|<-/y],
	["symbol", /%in%|\|\||[<>=!]=|[-+*/:^~(),<>=!&|[\]{}]/y],
] as const;

const QUOTE_ADVICE =
	"Close the quotes. Inside them, a backslash can only precede a quote or a backslash. Put a column name that has spaces or quotes in backticks.";
const ADVICE = new Map([
	["::", "Write the function without its package."],
	["**", "Write ^."],
	["&&", "Write &."],
	["<-", "Put a space between < and -."],
	["$", "Write the column's name alone."],
	["%", "The only operator with % is %in%."],
	['"', QUOTE_ADVICE],
	["'", QUOTE_ADVICE],
	["`", QUOTE_ADVICE],
]);

/**
 * Returns the tokens of a text. The last one has the kind `end`.
 * @throws AlthingError `job.invalid`
 */
export function tokensOf(text: string, key: Place["key"]): Token[] {
	if (text.length > 2 * MAX_CHARACTERS || [...text].length > MAX_CHARACTERS)
		throw refuseJob(`The ${key} has more than ${MAX_CHARACTERS} characters. Shorten it.`);
	const tokens: Token[] = [];
	let position = 1;
	for (let offset = 0; offset < text.length;) {
		const place = { key, position };
		const [kind, written] = lexemeAt(text, offset);
		if (kind !== "blank") checkVisible(written, place);
		if (kind === "unsupported") {
			const advice = ADVICE.get(written) ?? "Put an unusual column name in `backticks`.";
			throw invalid(place, `${written} is not expected. ${advice}`);
		}
		const value = kind === "name" || kind === "text" ? written.slice(1, -1).replace(/\\(.)/g, "$1") : written;
		if (kind !== "blank") tokens.push({ ...place, kind, value: value.normalize("NFC") });
		offset += written.length;
		position += [...written].length;
	}
	return [...tokens, { key, position, kind: "end", value: "" }];
}

function lexemeAt(text: string, offset: number): [(typeof PATTERNS)[number][0], string] {
	for (const [kind, pattern] of PATTERNS) {
		const written = matchAt(pattern, text, offset);
		if (written !== undefined) return [kind, written];
	}
	return ["unsupported", String.fromCodePoint(text.codePointAt(offset)!)];
}

/** An approver must read the formula that runs. */
function checkVisible(written: string, place: Place): void {
	const hidden = HIDDEN.exec(written);
	if (hidden !== null)
		throw invalid(place, `The control character ${codePointName(hidden[0])} is not allowed. Remove it.`);
}
