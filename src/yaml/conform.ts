/**
 * Reads each value of a document as the type that the schema expects there. YAML infers types from spelling,
 * so the code `01` would become 1 and `"20"` would not be a valid number of rounds. Only unambiguous
 * spellings are converted.
 */
import { type Document, isAlias, isMap, isNode, isScalar, isSeq, type Scalar, type YAMLMap } from "yaml";
import { isMergeKey, YamlSyntaxError } from "./parse.ts";
import {
	accepts,
	type Form,
	formsOf,
	keysOf,
	keywordsOf,
	listedValuesOf,
	type Schema,
	schemasUnder,
} from "./schemaForms.ts";

/** Commas are not allowed, because `1,500` is ambiguous. */
const NUMBER = /^[+-]?(?:\d+(?:_\d{3})*(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const TRUTH_VALUES = new Map([
	...["true", "yes", "on"].map((word) => [word, true] as const),
	...["false", "no", "off"].map((word) => [word, false] as const),
]);
const CURLY_QUOTED = /^(?:[“„]([^“”„]*)[”“]|‘([^‘’]*)’)$/;
const CURLY_OPENED = /^[“„][^“”]*$/;

/**
 * Changes the keys and scalars of a document in place.
 * @throws YamlSyntaxError for typographic quotes that are not closed
 */
export function conform(document: Document, schema: Schema): void {
	new SchemaWalk().visit(document.contents, [schema]);
}

class SchemaWalk {
	readonly #anchors = new Map<string, unknown>();

	visit(node: unknown, schemas: readonly Schema[]): void {
		if (isNode(node) && node.anchor !== undefined) this.#anchors.set(node.anchor, node);
		const tagOf = (key: string, allowed: readonly string[]) =>
			keywordFor(this.#textsUnder(node, key)[0] ?? "", allowed);
		const forms = schemas.flatMap((schema) => formsOf(schema, tagOf));
		if (isScalar(node)) node.value = scalarValue(node, forms);
		if (isMap(node)) this.#mapping(node, forms);
		if (isSeq(node))
			for (const [index, item] of node.items.entries()) this.visit(item, schemasUnder(forms, index));
	}

	#mapping(mapping: YAMLMap, forms: readonly Form[]): void {
		const keys = keysOf(forms);
		const written = new Set(mapping.items.map(({ key }) => textOf(key)));
		for (const { key, value } of mapping.items) {
			if (isMergeKey(key)) this.#merged(value, forms);
			const name = textOf(key);
			if (name === undefined || !isScalar(key)) continue;
			const meant = keywordFor(name, keys) ?? name;
			// If a key appears in two spellings, one stays unknown, so that neither value is silently lost.
			if (!written.has(meant)) key.value = meant;
			written.add(meant);
			this.visit(value, schemasUnder(forms, key.value as string));
		}
	}

	/** Reads the entries of a merge key as part of the mapping that contains it. */
	#merged(node: unknown, forms: readonly Form[]): void {
		if (isNode(node) && node.anchor !== undefined) this.#anchors.set(node.anchor, node);
		if (isMap(node)) this.#mapping(node, forms);
		if (isSeq(node)) for (const item of node.items) this.#merged(item, forms);
	}

	/** Returns the texts under a key: first the mapping's own, then those of the mappings that it merges. */
	#textsUnder(node: unknown, name: string): string[] {
		const mapping = this.#resolved(node);
		if (!isMap(mapping)) return [];
		const own = mapping.items.filter(({ key }) => keywordFor(textOf(key) ?? "", [name]) !== undefined);
		const merged = mapping.items
			.filter(({ key }) => isMergeKey(key))
			.flatMap(({ value }) => (isSeq(value) ? value.items : [value]));
		return [
			...own.flatMap(({ value }) => textOf(this.#resolved(value)) ?? []),
			...merged.flatMap((one) => this.#textsUnder(one, name)),
		];
	}

	#resolved(node: unknown): unknown {
		return isAlias(node) ? this.#anchors.get(node.source) : node;
	}
}

function textOf(node: unknown): string | undefined {
	return isScalar(node) && typeof node.value === "string" ? node.value : undefined;
}

function scalarValue(scalar: Scalar, forms: readonly Form[]): unknown {
	const { value, source = "" } = scalar;
	if (forms.length === 0) return value;
	const takesText = forms.some(({ type }) => type === "string");
	if (typeof value === "string") {
		const text = scalar.type === "PLAIN" ? withoutCurlyQuotes(value, scalar) : value;
		return takesText ? text : (meaningOf(text, forms) ?? value);
	}
	if (!takesText) return value;
	if (value === null)
		return source === "" || forms.some(({ type }) => type === "null") ? null : nullAsText(scalar, forms);
	if (value === false && forms.flatMap(listedValuesOf).includes(false)) return false;
	// Categories are numbers or strings. Read as numbers, 01 and 250.10 would name different categories.
	const isKept = accepts(forms, typeof value as "number" | "boolean") && String(value) === source;
	return isKept ? value : source;
}

/** `null` and `NULL` can be categories. Under other keys they still mean that there is no value. */
function nullAsText({ source }: Scalar, forms: readonly Form[]): string | null {
	return accepts(forms, "number") ? source! : null;
}

function meaningOf(text: string, forms: readonly Form[]): unknown {
	const keyword = keywordFor(text, keywordsOf(forms));
	if (keyword !== undefined) return keyword;
	const plain = text.normalize("NFKC").trim().replace("\u2212", "-");
	if (accepts(forms, "number") && NUMBER.test(plain)) return Number(plain.replaceAll("_", ""));
	return accepts(forms, "boolean") ? TRUTH_VALUES.get(plain.toLowerCase()) : undefined;
}

function withoutCurlyQuotes(text: string, { range }: Scalar): string {
	if (CURLY_OPENED.test(text))
		throw new YamlSyntaxError(
			'Typographic quotes do not enclose commas or comments. Use straight quotes (").',
			range?.[0] ?? 0,
		);
	const [, double, single] = CURLY_QUOTED.exec(text) ?? [];
	return double ?? single ?? text;
}

/**
 * Returns the single keyword that a text matches, ignoring case, character width, word separators and a final
 * period.
 */
function keywordFor(text: string, keywords: readonly string[]): string | undefined {
	if (keywords.includes(text)) return text;
	const letters = lettersOf(text);
	const matches = keywords.filter((keyword) => lettersOf(keyword) === letters);
	return matches.length === 1 ? matches[0] : undefined;
}

function lettersOf(text: string): string {
	return text
		.normalize("NFKC")
		.toLowerCase()
		.replace(/[\s_\-\u200b“”„‘’]|\.$/g, "");
}
