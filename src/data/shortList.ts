/** Lists the first items for a message, and says how many more there are. */
export function shortList(items: readonly (string | number)[], maxListed = 10): string {
	const more = items.length > maxListed ? ` and ${items.length - maxListed} more` : "";
	return items.slice(0, maxListed).join(", ") + more;
}
