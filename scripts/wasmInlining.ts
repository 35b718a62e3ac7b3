/**
 * Puts functions of a WebAssembly text in the place of their calls, in functions that say `(@inlines)`. V8 inlines small
 * ones only, and passes all results of the others but two through memory.
 *
 * What is inlined is written in folded form, names its parameters and locals, has no `return`, and sets each local before
 * it reads it: all its copies in one function share them.
 */
type Form = string | Form[];

const MARK = "@inlines";
const TOKENS = /;;[^\n]*|"(?:[^"\\]|\\.)*"|[()]|[^\s()]+/g;

/** The same module. @throws Error for a call of a function that is unknown, or returns early */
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

/** With the name of their function before those of its locals. */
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
