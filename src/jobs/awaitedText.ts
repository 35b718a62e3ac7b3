const MAX_NAMES = 5;

/** Lists the first few of the organizations that a job waits for, and counts the rest. */
export function awaitedText(names: readonly string[]): string {
	const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : "";
	return names.slice(0, MAX_NAMES).join(", ") + more;
}
