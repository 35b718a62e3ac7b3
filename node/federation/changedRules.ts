/** Diffs two sets of charter rules, so that members approve the change rather than a whole document. */

/** @returns one line for each rule, by its path, e.g. `thresholdKey.threshold: 4 instead of 3` */
export function changedRules(before: object, after: object): string[] {
	const [old, fresh] = [valuesIn(before), valuesIn(after)];
	return [...new Set([...old.keys(), ...fresh.keys()])].sort().flatMap((path) => {
		const [was, becomes] = [old.get(path), fresh.get(path)];
		if (was === becomes) return [];
		return `${path}: ${becomes ?? "the default"}${was === undefined ? "" : ` instead of ${was}`}`;
	});
}

function valuesIn(value: object, path = ""): Map<string, string> {
	const found = new Map<string, string>();
	for (const [key, inner] of Object.entries(value)) {
		const isGroup = typeof inner === "object" && inner !== null && !Array.isArray(inner);
		if (isGroup) for (const [below, text] of valuesIn(inner, `${path}${key}.`)) found.set(below, text);
		else if (inner !== undefined) found.set(`${path}${key}`, JSON.stringify(inner));
	}
	return found;
}
