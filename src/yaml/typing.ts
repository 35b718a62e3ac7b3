/**
 * Repairs the damage that editors, chat apps and word processors do to YAML. Every repair preserves line
 * numbers.
 */

const FENCED = /^(\s*)(?:```|~~~)[\w-]*[ \t]*(\n[\s\S]*\n)[ \t]*(?:```|~~~)\s*$/;
const ZERO_WIDTH = "\\u200b\\u2060\\ufeff";
const OTHER_SPACES = "\\u00a0\\u2000-\\u200a\\u202f\\u3000";
/** Quoted texts and comments come first, so that the last alternative never matches inside them. */
const SPACE_IN_SYNTAX = new RegExp(
	`(?<![^\\s:,[{])(?:"(?:[^"\\\\]|\\\\.)*(?:"|\\\\?$)|'[^']*(?:'|$)|#.*)|([ \\t${OTHER_SPACES}${ZERO_WIDTH}]+)`,
	"gu",
);
const IS_ZERO_WIDTH = new RegExp(`[${ZERO_WIDTH}]`, "gu");
const IS_OTHER_SPACE = new RegExp(`[${OTHER_SPACES}]`, "gu");
/** `rounds:20`, but neither `https://host` nor a list item `- host:4001`. */
const KEY_WITHOUT_SPACE = /^([ \t]*[A-Za-z][\w-]*):(?=[^\s/:\\])/;
const USUAL_TAB_WIDTHS = [2, 4, 8];

/**
 * Normalizes all line endings to `\n`. YAML has the same rule, but the library does not recognize a lone
 * `\r`.
 */
export function withNewlines(text: string): string {
	return text.replace(/\r\n?/g, "\n");
}

/**
 * Returns candidate repairs of a rejected file: without a Markdown fence, with plain spaces around the
 * syntax, and with a space after each key. The width of an indentation tab is unknown, so there is one
 * candidate per likely width.
 */
export function repairedTexts(text: string): string[] {
	const lines = text
		.replace(FENCED, "$1$2")
		.split("\n")
		.map((line) => withPlainSpaces(line).replace(KEY_WITHOUT_SPACE, "$1: "));
	const indentations = lines.map((line) => /^[ \t]*/.exec(line)![0]);
	const widths = indentations.some((one) => one.includes("\t")) ? tabWidths(indentations) : [1];
	const expanded = (width: number) =>
		lines.map((line) => line.replace(/^[ \t]+/, (start) => start.replaceAll("\t", " ".repeat(width))));
	return widths.map((width) => expanded(width).join("\n")).filter((repaired) => repaired !== text);
}

function tabWidths(indentations: readonly string[]): number[] {
	const used = indentations.filter((one) => /^ {1,8}$/.test(one)).map(({ length }) => length);
	return [...new Set([...USUAL_TAB_WIDTHS, ...used])];
}

/** Normalizes spaces around the syntax. Spaces between two words belong to a value and are preserved. */
function withPlainSpaces(line: string): string {
	return line.replace(SPACE_IN_SYNTAX, (match: string, spaces: string | undefined, at: number) => {
		if (spaces === undefined) return match;
		const isSyntax =
			/^[-:,[{]?$/.test(line.charAt(at - 1)) || /^[:,\]}#]?$/.test(line.charAt(at + match.length));
		return isSyntax ? spaces.replace(IS_ZERO_WIDTH, "").replace(IS_OTHER_SPACE, " ") : match;
	});
}
