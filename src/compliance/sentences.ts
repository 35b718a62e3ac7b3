/** Builds the English sentences of findings and summaries. */

export function counted(count: number, noun: string): string {
	return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/**
 * Joins items as `a, b and c`.
 * @param most the maximum number of items to list; the rest are only counted
 */
export function series(items: readonly string[], most = Infinity): string {
	const listed = items.length > most ? [...items.slice(0, most), `${items.length - most} more`] : items;
	return listed.length < 2 ? listed.join("") : `${listed.slice(0, -1).join(", ")} and ${listed.at(-1)}`;
}

/** Marks a user-chosen name, so that it cannot read as part of the sentence. */
export function quoted(name: string): string {
	return `“${name}”`;
}

/** @param clause must not start with a user-chosen name, whose case would change */
export function sentence(clause: string): string {
	return `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`;
}

export function minuteText(time: string): string {
	return `${time.slice(0, 16).replace("T", " ")} UTC`;
}
