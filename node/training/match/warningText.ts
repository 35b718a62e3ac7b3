/** Writes the values and shares in the warnings about a member's file. */
import { shortList } from "#src/data/shortList.ts";

const MAX_QUOTED = 5;

export function quoted(texts: readonly string[], limit = MAX_QUOTED): string {
	return shortList(
		texts.map((text) => JSON.stringify(text.length > 60 ? `${text.slice(0, 60)}…` : text)),
		limit,
	);
}

export function percent(share: number): string {
	return share < 0.01 ? "under 1%" : `${Math.round(100 * share)}%`;
}
