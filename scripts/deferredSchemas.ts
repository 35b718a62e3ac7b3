/**
 * Builds each of our zod schemas when it is first used. A node has thousands, and a job needs a part of them; building
 * all is half the work of loading, and takes 8 MB.
 *
 *     const id = string();                    const id = () => __built[0] ??= string();
 *     const method = { params: array(id) };   const method = { get params() { return __built[1] ??= array((id())) } };
 *
 * Only the time changes at which a constant is computed. That is safe because our modules do nothing but define their
 * exports, which the bundler relies on as well (bundle.ts).
 */
import { type ESTree, parseSync } from "rolldown/utils";
import { type Edit, edited } from "./textEdits.ts";

/** Of one module, in a scope that it shares with the others. */
export interface ModuleText {
	readonly path: string;
	readonly code: string;
}

/** To be put before the modules. */
export const DEFERRED_PRELUDE = "const __built = [];";

type Node = ESTree.Node;

/**
 * @param modules in the order in which they run
 * @param exported names that stay what they are
 * @returns the code of each module
 */
export function deferSchemas(modules: readonly ModuleText[], exported: ReadonlySet<string>): string[] {
	const parsed = (isMeant: RegExp) =>
		new Map(
			modules.flatMap((one) => (isMeant.test(one.path) ? [[one, parseSync("a.mjs", one.code).program]] : [])),
		);
	const ours = parsed(/\.ts$/);
	const builders = [...parsed(/node_modules.zod.v4.classic.(schemas|iso)\.js$/).values()].flatMap(
		({ body }) =>
			body.flatMap((statement) => (statement.type === "FunctionDeclaration" ? statement.id!.name : [])),
	);
	// A name that is declared once is hidden nowhere, so it means the same wherever it stands.
	const declared = new Map<string, number>();
	for (const program of ours.values()) countDeclared(program, declared);
	const deferral = new Deferral(new Set(builders));
	const edits = new Map([...ours.keys()].map((module) => [module, [] as Edit[]]));
	for (const [module, { body }] of ours)
		for (const statement of body) {
			if (statement.type !== "VariableDeclaration" || statement.kind !== "const") continue;
			for (const { id, init } of statement.declarations) {
				const name = id.type === "Identifier" ? id.name : "";
				const mayWait = declared.get(name) === 1 && !exported.has(name);
				edits.get(module)!.push(...deferral.ofConstant(init!, mayWait ? name : undefined));
			}
		}
	for (const [module, program] of ours) deferral.addUses(program, edits.get(module)!);
	return modules.map((module) => edited(module.code, edits.get(module) ?? []));
}

class Deferral {
	readonly #builders: ReadonlySet<string>;
	/** Constants that have become functions. */
	readonly #deferred = new Set<string>();
	readonly #getters = new Set<Node>();
	#places = 0;

	constructor(builders: ReadonlySet<string>) {
		this.#builders = builders;
	}

	/** @param name of the constant, if it may be deferred as a whole */
	ofConstant(value: Node, name: string | undefined): Edit[] {
		if (runsNow(value).some(({ type }) => type === "AwaitExpression")) return [];
		const edits: Edit[] = [];
		if (!this.#stillBuilds(value, edits) || name === undefined) return edits;
		this.#deferred.add(name);
		return [{ start: value.start, end: value.start, text: `()=>${this.#place()}` }, ...edits];
	}

	/** Adds calls in place of the deferred constants. */
	addUses(node: Node, edits: Edit[]): void {
		const { start, end } = node;
		if (node.type === "Identifier" && this.#deferred.has(node.name))
			edits.push({ start, end, text: `(${node.name}())` });
		if (node.type === "Property" && node.shorthand && this.#isSchema(node.value) && !this.#getters.has(node))
			edits.push({ start, end: start, text: `${(node.key as ESTree.IdentifierName).name}:` });
		for (const child of usedIn(node)) this.addUses(child, edits);
	}

	/** Turns properties that hold a schema into getters. @returns whether the expression builds one all the same */
	#stillBuilds(node: Node, edits: Edit[]): boolean {
		if (this.#isSchema(node)) return true;
		if (
			node.type === "Property" &&
			!node.computed &&
			node.key.type === "Identifier" &&
			this.#isSchema(node.value)
		) {
			const text = `get ${node.key.name}(){return ${this.#place()}`;
			edits.push(
				{ start: node.start, end: node.value.start, text },
				{ start: node.end, end: node.end, text: "}" },
			);
			this.#getters.add(node);
			return false;
		}
		return !isCalledLater(node) && usedIn(node).filter((child) => this.#stillBuilds(child, edits)).length > 0;
	}

	/** A deferred constant, a call of zod, or a chain that begins with one of them. */
	#isSchema(node: Node): boolean {
		if (node.type === "Identifier") return this.#deferred.has(node.name);
		if (node.type === "MemberExpression") return this.#isSchema(node.object);
		if (node.type !== "CallExpression") return false;
		return (
			(node.callee.type === "Identifier" && this.#builders.has(node.callee.name)) ||
			this.#isSchema(node.callee)
		);
	}

	#place(): string {
		return `__built[${this.#places++}]??=`;
	}
}

function isCalledLater({ type }: Node): boolean {
	return type.includes("Function") || type.includes("Class");
}

function runsNow(node: Node): Node[] {
	return isCalledLater(node) ? [] : [node, ...usedIn(node).flatMap(runsNow)];
}

/** Fields whose identifier is no use of a variable, unless it is computed. */
const NAMING = new Set(["key", "property", "label", "id"]);
const DECLARING = new Set(["id", "params", "param"]);

function forEachChild(node: Node, visit: (child: Node, field: string) => void): void {
	for (const field in node) {
		const value = (node as unknown as Record<string, Node | (Node | null)[] | null>)[field];
		if (Array.isArray(value)) {
			for (const child of value) if (child !== null) visit(child, field);
		} else if (value?.type !== undefined) visit(value, field);
	}
}

/** Children but for names of properties, of labels and of what is being declared. */
function usedIn(node: Node): Node[] {
	const isComputed = "computed" in node && node.computed;
	const used: Node[] = [];
	forEachChild(node, (child, field) => {
		if (isComputed || child.type !== "Identifier" || !NAMING.has(field)) used.push(child);
	});
	return used;
}

/** Counts how often each name is declared, in any scope. @param isPattern the node is, or lies in, what is declared */
function countDeclared(node: Node, counts: Map<string, number>, isPattern = false): void {
	if (isPattern && node.type === "Identifier") counts.set(node.name, (counts.get(node.name) ?? 0) + 1);
	forEachChild(node, (child, field) =>
		countDeclared(child, counts, DECLARING.has(field) || (isPattern && field !== "key" && field !== "right")),
	);
}
