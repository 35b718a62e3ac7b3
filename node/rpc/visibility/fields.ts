/** Reads the notation of allowList.ts, and applies it to a value. */

export type Rule = "plain" | "free_form" | "public_value" | "withheld" | Fields;
export type Fields = ReadonlyMap<string, Rule>;

const MARKS: Readonly<Record<string, Rule>> = { "*": "free_form", "~": "public_value", "-": "withheld" };

export function parseFields(text: string): Fields {
	const open = [new Map<string, Rule>()];
	for (const [token, mark = "", name = "", brace] of text.matchAll(/([*~-])?(\w+)(\{)?|\}/g)) {
		if (token === "}") {
			open.pop();
			continue;
		}
		const inner = brace === undefined ? undefined : new Map<string, Rule>();
		open.at(-1)?.set(name, MARKS[mark] ?? inner ?? "plain");
		if (inner !== undefined) open.push(inner);
	}
	if (open.length !== 1) throw new Error(`The braces do not match in: ${text}`);
	return open[0]!;
}

/**
 * Returns a copy of `value` with only the allowed fields.
 * @param source the value before validation, which still has its `publicValues`
 */
export function selectFields(fields: Fields, value: unknown, source = value): unknown {
	if (Array.isArray(value)) return value.map((item, index) => selectFields(fields, item, at(source, index)));
	if (typeof value !== "object" || value === null) return value;

	const selected: Record<string, unknown> = {};
	for (const [name, field] of Object.entries(value)) {
		const rule = fields.get(name);
		if (rule === "free_form" || (rule === "plain" && isPlain(field))) selected[name] = field;
		else if (rule === "public_value") selected[name] = at(at(source, "publicValues"), name);
		else if (typeof rule === "object") selected[name] = selectFields(rule, field, at(source, name));
	}
	return selected;
}

function isPlain(value: unknown): boolean {
	return Array.isArray(value) ? value.every(isPlain) : typeof value !== "object" || value === null;
}

function at(value: unknown, key: string | number): unknown {
	return (value as Record<string | number, unknown> | undefined)?.[key];
}
