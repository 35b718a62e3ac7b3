/** Writes a job file as YAML. */

type Mapping = Record<string, unknown>;

/** @param values JSON values by dotted key, in the file's order. A number in a key is a place in a list. */
export function jobFile(values: ReadonlyMap<string, unknown>): string {
	const root: Mapping = {};
	for (const [key, value] of values) {
		const path = key.split(".");
		let parent = root;
		for (const [at, name] of path.slice(0, -1).entries()) {
			parent[name] ??= /^\d+$/.test(path[at + 1]!) ? [] : {};
			parent = parent[name] as Mapping;
		}
		parent[path.at(-1)!] = value;
	}
	return block(root, "");
}

function block(mapping: Mapping, indent: string): string {
	const lines = Object.entries(mapping).map(([key, value]) => {
		const start = `${indent}${flow(key)}:`;
		if (isMapping(value) && Object.keys(value).length > 0) return `${start}\n${block(value, `${indent}  `)}`;
		if (Array.isArray(value) && value.some(isMapping))
			return `${start}\n${value.map((item) => `${indent}  - ${flow(item)}\n`).join("")}`;
		return `${start} ${flow(value)}\n`;
	});
	return lines.join("");
}

/** Quotes a text unless every YAML version would parse it as the same string. */
function flow(value: unknown): string {
	if (Array.isArray(value)) return `[${value.map(flow).join(", ")}]`;
	if (isMapping(value)) {
		const entries = Object.entries(value).map(([key, one]) => `${flow(key)}: ${flow(one)}`);
		return `{ ${entries.join(", ")} }`;
	}
	const isPlain =
		typeof value === "string" && /^(?!(true|false|null|yes|no|on|off|y|n)$)[a-z][\w-]*$/i.test(value);
	return isPlain ? value : JSON.stringify(value);
}

function isMapping(value: unknown): value is Mapping {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}
