/**
 * Inlines the calls in WebAssembly text functions that are marked `(@inlines)`. V8 inlines only small functions, and
 * returns all but two of the others' results through memory.
 *
 * An inlined function must be in folded form, name its parameters and locals, have no `return`, and set each local
 * before reading it, because all its copies in one caller share their locals.
 */
type Form = string | Form[];

const MARK = "@inlines";
const TOKENS = /;;[^\n]*|"(?:[^"\\]|\\.)*"|[()]|[^\s()]+/g;

/**
 * Returns an equivalent module with the calls inlined.
 * @throws Error if a called function is unknown or returns early
 */
export function inlined(text: string): string {
	if (!text.includes(`(${MARK})`)) return text;
	const module = parsed(text);
	const functions = new Map(listsOf(module, "func").map((form) => [form[1], form]));
	return printed(
		module.map((form) =>
			is(form, "func") && listsOf(form, MARK).length > 0 ? flat(form as Form[], functions) : form,
		),
	);
}

function flat(caller: Form[], functions: ReadonlyMap<Form | undefined, Form[]>): Form[] {
	const locals = new Map<string, Form>();
	const expanded = (form: Form): Form => {
		if (typeof form === "string") return form;
		if (!is(form, "call")) return form.map(expanded);
		const [, name, ...operands] = form;
		const callee = functions.get(name);
		if (callee === undefined || printed(callee).includes("(return"))
			throw new Error(`${name} cannot be inlined into ${caller[1]}`);
		const parameters = listsOf(callee, "param");
		for (const [, local, type] of [...parameters, ...listsOf(callee, "local")])
			locals.set(`${name}.${local}`, type as Form);
		const body = callee.slice(2).filter((part) => !isDeclaration(part));
		return [
			"block",
			...listsOf(callee, "result"),
			...operands.map(expanded),
			...parameters.map(([, local]) => ["local.set", `${name}.${local}`]).reverse(),
			...body.map((part) => expanded(renamed(part, name as string))),
		];
	};
	const parts = caller.slice(2).filter((part) => !is(part, MARK));
	const body = parts.filter((part) => !isDeclaration(part)).map(expanded);
	const declared = [...locals].map(([name, type]) => ["local", name, type]);
	return [...caller.slice(0, 2), ...parts.filter(isDeclaration), ...declared, ...body];
}

/** Prefixes the names of locals with the name of their function. */
function renamed(form: Form, owner: string): Form {
	if (typeof form === "string") return form;
	const [head, local, ...rest] = form.map((part) => renamed(part, owner));
	if (local === undefined) return form;
	return [head as Form, `${head}`.startsWith("local.") ? `${owner}.${local}` : local, ...rest];
}

function isDeclaration(form: Form): boolean {
	return ["param", "result", "local", MARK].some((head) => is(form, head));
}

function is(form: Form, head: string): boolean {
	return typeof form !== "string" && form[0] === head;
}

function listsOf(parent: Form, head: string): Form[][] {
	return [...parent].filter((form) => is(form, head)) as Form[][];
}

function parsed(text: string): Form[] {
	const open: Form[][] = [[]];
	for (const [token] of text.matchAll(TOKENS)) {
		if (token === "(") open.push([]);
		else if (!token.startsWith(";;")) {
			const form = token === ")" ? (open.pop() as Form) : token;
			open.at(-1)?.push(form);
		}
	}
	return open[0]?.[0] as Form[];
}

function printed(form: Form): string {
	return typeof form === "string" ? form : `(${form.map(printed).join(" ")})`;
}
