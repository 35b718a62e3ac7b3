/** YAML syntax, within limits that keep the cost of any text proportional to its length. */
import {
	Composer,
	type CST,
	type Document,
	isAlias,
	isCollection,
	isMap,
	isNode,
	isPair,
	isScalar,
	Lexer,
	type Node,
	Parser,
} from "yaml";

/** The maximum nesting depth of mappings and lists, with aliases resolved. */
export const MAX_DEPTH = 64;
/** Aliases are limited because the library searches all earlier anchors and aliases for each one. */
export const MAX_ALIASES = 2000;
/** The maximum number of keys and values in a document, with aliases resolved. */
const MAX_VALUES = 1_000_000;

const TOO_DEEP = `Mappings and lists are nested more than ${MAX_DEPTH} levels deep, which is the limit.`;

/** A text that is not valid YAML or exceeds a limit. */
export class YamlSyntaxError extends Error {
	/** UTF-16 code units from the start of the text. */
	readonly offset: number;

	constructor(message: string, offset: number) {
		super(message);
		this.offset = offset;
	}
}

/**
 * Parses one YAML 1.2 document, with merge keys (`<<`). Mapping keys stay as they were typed: `01` is not `1`.
 * @throws YamlSyntaxError
 */
export function parseYaml(text: string): Document {
	// The library's own check for duplicate keys is quadratic.
	const composer = new Composer({ merge: true, uniqueKeys: false, logLevel: "error" });
	const [document, ...others] = composer.compose(tokensOf(text), true, text.length);
	const [error] = document!.errors;
	if (error !== undefined) throw new YamlSyntaxError(error.message, error.pos[0]);
	const second = others.find(({ contents }) => !isScalar(contents) || contents.value !== null);
	if (second !== undefined)
		throw new YamlSyntaxError("A second YAML document starts here. Use one file for each.", second.range[0]);
	new TreeCheck().extentOf(document!.contents);
	return document!;
}

/** Whether a mapping's key is `<<`, which the library represents by a symbol. */
export function isMergeKey(key: unknown): boolean {
	return isScalar(key) && typeof key.value === "symbol";
}

/** Stops at the depth limit, before the library's recursion can exhaust the stack. */
function* tokensOf(text: string): Generator<CST.Token> {
	const parser = new Parser();
	for (const lexeme of new Lexer().lex(text)) {
		yield* parser.next(lexeme);
		// The stack also holds the document and the current scalar.
		if (parser.stack.length > MAX_DEPTH + 2) throw new YamlSyntaxError(TOO_DEEP, parser.offset);
	}
	yield* parser.end();
}

interface Extent {
	readonly depth: number;
	readonly values: number;
}

/** One walk in document order that checks keys, and measures what aliases expand to without expanding them. */
class TreeCheck {
	/** Undefined while the anchored node itself is being measured. */
	readonly #anchors = new Map<string, Extent | undefined>();
	/** The texts of anchored scalars, for aliases that are used as keys. */
	readonly #texts = new Map<string, unknown>();
	#aliases = 0;

	extentOf(node: unknown): Extent {
		if (!isNode(node)) return { depth: 0, values: 0 };
		if (isAlias(node)) return this.#aliased(node, node.source);
		if (node.anchor !== undefined) this.#anchors.set(node.anchor, undefined);
		const extent = isCollection(node) ? this.#contents(node, node.items) : { depth: 0, values: 1 };
		if (node.anchor === undefined) return extent;
		this.#anchors.set(node.anchor, extent);
		this.#texts.set(node.anchor, isScalar(node) ? node.source : node);
		return extent;
	}

	#contents(node: Node, items: readonly unknown[]): Extent {
		let depth = 1;
		let values = 1;
		for (const child of items.flatMap((item) => (isPair(item) ? [item.key, item.value] : [item]))) {
			const extent = this.extentOf(child);
			depth = Math.max(depth, extent.depth + 1);
			values += extent.values;
		}
		if (isMap(node))
			requireTextKeys(
				node.items.map(({ key }) => key),
				this.#texts,
			);
		if (depth > MAX_DEPTH) throw errorAt(node, TOO_DEEP);
		if (values > MAX_VALUES)
			throw errorAt(node, `With its aliases resolved, this has more than the limit of ${MAX_VALUES} values.`);
		return { depth, values };
	}

	#aliased(node: Node, name: string): Extent {
		if (++this.#aliases > MAX_ALIASES)
			throw errorAt(node, `The file has more than the limit of ${MAX_ALIASES} aliases.`);
		const extent = this.#anchors.get(name);
		if (extent !== undefined) return extent;
		throw errorAt(
			node,
			this.#anchors.has(name)
				? "This alias refers to a value that contains it."
				: "This alias has no anchor before it. Put a string that starts with * in quotes.",
		);
	}
}

/** Turns each key into the text that was typed, and refuses one that repeats. */
function requireTextKeys(keys: readonly unknown[], anchored: ReadonlyMap<string, unknown>): void {
	const seen = new Set<unknown>();
	for (const key of keys) {
		if (isCollection(key)) throw errorAt(key, "A key must be a string, not a list or a mapping.");
		if (!(isScalar(key) || isAlias(key)) || isMergeKey(key)) continue;
		if (isScalar(key)) key.value = key.source ?? key.value;
		const text = isAlias(key) ? anchored.get(key.source) : key.value;
		if (seen.has(text)) throw errorAt(key, "Map keys must be unique");
		seen.add(text);
	}
}

function errorAt(node: Node, message: string): YamlSyntaxError {
	return new YamlSyntaxError(message, node.range?.[0] ?? 0);
}
