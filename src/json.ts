/** Parses JSON from a file or another process. The parser's own error would quote the text, so `refuse` makes one. */
export function parseJson(text: string, refuse: (cause: unknown) => Error): unknown {
	try {
		return JSON.parse(text);
	} catch (cause) {
		throw refuse(cause);
	}
}

/** A replacer for `JSON.stringify`, with which the order of an object's keys does not change the text. */
export function sortKeys(_key: string, value: unknown): unknown {
	if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
	return Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)));
}
