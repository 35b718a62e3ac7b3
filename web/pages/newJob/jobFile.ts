/**
 * Converts form fields to a job file, and maps the node's validation errors back to fields. Only the node
 * validates values.
 */

export interface FormField {
	/** The field's dotted key in the job file. */
	readonly key: string;
	readonly label: string;
	readonly hint?: string;
	readonly type?: "text" | "number" | "numbers";
	/** Labels by value. */
	readonly options?: ReadonlyMap<string, string>;
	readonly text: string;
}

type Tree = Map<string, Tree | string>;

/**
 * Builds the job file, omitting empty fields.
 * @param fixed the values that the form does not ask for, by dotted key
 */
export function jobFile(
	fields: readonly FormField[],
	fixed: Readonly<Record<string, string | readonly string[]>>,
): string {
	const root: Tree = new Map();
	const put = (key: string, written: string) => {
		const path = key.split(".");
		const last = path.pop()!;
		let tree = root;
		for (const name of path) {
			if (!tree.has(name)) tree.set(name, new Map());
			tree = tree.get(name) as Tree;
		}
		tree.set(last, written);
	};
	for (const { key, type, text } of fields) {
		if (text.trim() === "") continue;
		if (type === "numbers")
			put(
				key,
				`[${text
					.split(/[\s,]+/)
					.filter(Boolean)
					.map(numeral)
					.join(", ")}]`,
			);
		else put(key, type === "number" ? numeral(text.trim()) : scalar(text));
	}
	for (const [key, value] of Object.entries(fixed))
		put(key, typeof value === "string" ? scalar(value) : `[${value.map(scalar).join(", ")}]`);
	return yaml(root, "");
}

function yaml(tree: Tree, indent: string): string {
	return Array.from(
		tree,
		([key, value]) =>
			`${indent}${key}:${typeof value === "string" ? ` ${value}\n` : `\n${yaml(value, `${indent}  `)}`}`,
	).join("");
}

/** Quotes the text unless every YAML version would parse it as the same string. */
function scalar(text: string): string {
	return /^(?!(true|false|null|yes|no|on|off|y|n)$)[a-z][\w-]*$/i.test(text) ? text : JSON.stringify(text);
}

function numeral(text: string): string {
	return Number.isFinite(Number(text)) ? String(Number(text)) : JSON.stringify(text);
}

/** Returns the field whose key equals or contains a problem's key, or the first field under that key. */
export function fieldAt(fields: readonly FormField[], key: string | undefined): FormField | undefined {
	if (key === undefined) return undefined;
	return fields.find((field) => `${key}.`.startsWith(`${field.key}.`) || field.key.startsWith(`${key}.`));
}
