/**
 * Finds the candidate a user most likely meant by `text`: within a third of its length in
 * edits (at least two), case ignored; undefined when none is that close.
 */
export function nearest(text: string, candidates: readonly string[]): string | undefined {
	let best: string | undefined;
	let bestDistance = Math.max(2, Math.floor(text.length / 3)) + 1;
	for (const candidate of candidates) {
		if (Math.abs(text.length - candidate.length) >= bestDistance) continue;
		const distance = editDistance(text.toLowerCase(), candidate.toLowerCase());
		// A candidate that shares no character with the text is no typo of it: `w` does not suggest `F`.
		const isRelated = distance < Math.max(text.length, candidate.length);
		if (isRelated && distance < bestDistance) [best, bestDistance] = [candidate, distance];
	}
	return best;
}

export interface Misspelling {
	readonly written: string;
	/** Absent if no known name is close. */
	readonly meant?: string;
}

/** Edit distance is quadratic, and a peer can choose the text. */
const MAX_COMPARED_CHARACTERS = 64;

/** Returns the facts of an error about an unknown name, from which a program can correct it. */
export function describeMisspelling(written: string, known: readonly string[]): { misspelling: Misspelling } {
	const meant = written.length > MAX_COMPARED_CHARACTERS ? undefined : nearest(written, known);
	return { misspelling: { written, ...(meant !== undefined && { meant }) } };
}

/** Levenshtein distance, row by row. */
function editDistance(a: string, b: string): number {
	let row = Array.from({ length: b.length + 1 }, (_, i) => i);
	for (let i = 1; i <= a.length; i += 1) {
		const next = [i];
		for (let j = 1; j <= b.length; j += 1) {
			const substitution = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
			next.push(Math.min(substitution, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
		}
		row = next;
	}
	return row[b.length] ?? 0;
}
