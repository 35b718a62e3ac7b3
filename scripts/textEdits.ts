/** Replacements in a source text, by the places that its parser gives. */

export interface Edit {
	readonly start: number;
	readonly end: number;
	readonly text: string;
}

/** @param edits that do not overlap; of those that begin at one place, the earlier in the list comes first */
export function edited(code: string, edits: readonly Edit[]): string {
	const sorted = edits.toSorted((a, b) => a.start - b.start);
	const parts = sorted.map(({ start, text }, i) => code.slice(sorted[i - 1]?.end ?? 0, start) + text);
	return parts.join("") + code.slice(sorted.at(-1)?.end ?? 0);
}
