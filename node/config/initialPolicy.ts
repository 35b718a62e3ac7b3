/**
 * The `policy` section that `althing init` writes. Provisioning scripts may append their
 * own, which YAML would refuse as a repeated key.
 */
import { INITIAL_TECHNIQUES } from "./techniques.ts";

const HEAD = `policy:
  # The techniques that this organization participates in. An upgrade never adds to this list.
`;

/** The section's text. */
export const INITIAL_POLICY = `${HEAD}  techniques: [${INITIAL_TECHNIQUES.join(", ")}]\n`;

/**
 * Separates the initial section from a node.yaml in which another `policy` section follows it.
 * @param text with `\n` as its line ending
 * @returns two texts with the file's line numbers: the initial section alone, and the file without it.
 *   Undefined if no second section follows, or if keys were added to the first.
 */
export function splitAtInitialPolicy(text: string): { initial: string; rest: string } | undefined {
	const start = text.indexOf(`\n${HEAD}  techniques: [`) + 1;
	if (start === 0) return undefined;
	const end = text.indexOf("\n", start + HEAD.length) + 1;
	// Split here, because a regular expression's `^` also matches after characters that end no line in YAML.
	const later = text.slice(end).split("\n");
	const hasMoreKeys = /^\s/.test(later.find((line) => /^\s*[^\s#]/.test(line)) ?? "");
	if (end === 0 || hasMoreKeys || !later.some((line) => line.startsWith("policy:"))) return undefined;
	const [before, section] = [text.slice(0, start), text.slice(start, end)];
	return { initial: blanked(before) + section, rest: before + blanked(section) + text.slice(end) };
}

function blanked(lines: string): string {
	return lines.replace(/[^\n]/g, "");
}
