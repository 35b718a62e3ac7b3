/** Writes text into the commands that people are told to paste into a POSIX shell. */

/** zsh expands a leading `=`. */
const PLAIN = /^(?!=)[\w@%+=:,./-]+$/;

/** Control characters, line separators and bidirectional overrides, which must not reach a terminal. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the ones to catch
export const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;

/** What `printf` or an interactive shell would interpret inside `"$(printf '...')"`. */
const SPECIAL_TO_PRINTF = /^-|[\\%'!]/g;

/**
 * Returns one shell word that stands for exactly this text. Unprintable characters are written through `printf`, because
 * not every `sh` knows `$'...'`. Only line breaks at the very end stay as they are, since `$(...)` would drop them.
 */
export function quoteForShell(text: string): string {
	if (PLAIN.test(text)) return text;

	let end = text.length;
	while (text[end - 1] === "\n") end--;
	const [body, breaks] = [text.slice(0, end), text.slice(end)];
	if (body.search(UNPRINTABLE) === -1) return `'${text.replaceAll("'", "'\\''")}'`;

	const format = body.replace(SPECIAL_TO_PRINTF, escapeInOctal).replace(UNPRINTABLE, escapeInOctal);
	return `"$(printf '${format}')"${breaks && `'${breaks}'`}`;
}

/** Returns a path as one shell word that no program takes for an option. */
export function quotePath(path: string): string {
	return quoteForShell(path.startsWith("-") ? `./${path}` : path);
}

/** Returns a long option with its value. A value that looks like an option is attached with `=`. */
export function formatOption(flag: string, value: string): string {
	return `${flag}${value.startsWith("-") ? "=" : " "}${quoteForShell(value)}`;
}

function escapeInOctal(character: string): string {
	const bytes = new TextEncoder().encode(character);
	return Array.from(bytes, (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
}
