import { describe, expect, it } from "vitest";
import { DEFERRED_PRELUDE, deferSchemas } from "../../scripts/deferredSchemas.ts";

/** Stands for zod, and notes what is built. */
const ZOD = {
	path: "node_modules/zod/v4/classic/schemas.js",
	code: `const built = [];
		function string(name) { built.push(name); return { name, optional: () => ({ name: name + "?" }), Class: Map }; }
		function object(shape) { return { shape, hasGetters: Object.values(Object.getOwnPropertyDescriptors(shape)).some((one) => one.get) }; }`,
};

/** What an expression gives after modules have run, and which strings were built before and after it. */
async function run(sources: string[], expression: string, exported: string[] = [], isDeferred = true) {
	const last = `const atLoad = [...built]; var result = { atLoad, value: ${expression}, built };`;
	const modules = [ZOD, ...[...sources, last].map((code, i) => ({ path: `src/${i}.ts`, code }))];
	const texts = isDeferred ? deferSchemas(modules, new Set(exported)) : modules.map(({ code }) => code);
	return new Function(
		`"use strict"; return (async () => {${DEFERRED_PRELUDE}${texts.join("\n")}; return result;})()`,
	)();
}

describe("a schema", () => {
	it("is built when it is first used, once, and others are not", async () => {
		const sources = [
			`const a = string("a"), b = string("b");`,
			"const maybe = a.optional(); const both = object({ a, b });",
		];
		expect(await run(sources, "[maybe.name, a === a, maybe === maybe]")).toEqual({
			atLoad: [],
			value: ["a?", true, true],
			built: ["a"],
		});
	});

	it("waits in a table until its own property is read", async () => {
		const table = `const define = (one) => one; const c = string("c");
			const methods = [define({ name: "m", params: string("p"), result: string("r"), c })];`;
		const expression = "[methods[0].name, methods[0].params === methods[0].params, methods[0].c === c]";
		expect(await run([table], expression)).toEqual({
			atLoad: [],
			value: ["m", true, true],
			built: ["p", "c"],
		});
	});

	it("gets the shape that was written, without getters", async () => {
		const { value } = await run(
			[`const a = string("a"); const o = object({ a, b: string("b") });`],
			"o.hasGetters",
		);
		expect(value).toBe(false);
	});

	it.each([
		["is exported", `const a = string("a");`, ["a"]],
		[
			"has a name that a parameter has too",
			`const a = string("a"); function f({ x: [a] }) { return a; }`,
			[],
		],
		["has a name that a local variable has too", `const a = string("a"); { const a = 1; }`, []],
		["awaits something", `const a = string(await "a");`, []],
		["is taken apart", `const { name } = string("a"), a = { name };`, []],
	])("is built at once where it %s", async (_, source, exported) => {
		expect(await run([source], "a.name", exported)).toEqual({ atLoad: ["a"], value: "a", built: ["a"] });
	});
});

it.each([
	"({ a }).a.name",
	"({ a: 1 }).a",
	"({ [a.name]: 2 })",
	"({ x: 3, a: 4 })[a.name]",
	"new a.Class([[1, 2]]).size",
	"((x = a) => x.name)()",
	"new (class { a = a.name; b() { return a; } })().a",
	"(() => { a: for (;;) break a; return typeof a; })()",
	"[names, named(), { ...table }.a.name, later().name]",
])("%s means what it did", async (expression) => {
	const sources = [
		`const later = () => a; const a = string("a"); const names = [a].map((one) => one.name);`,
		"const table = { a }; const named = ((one) => () => one.name)(a);",
	];
	const { value } = await run(sources, expression, [], false);
	expect((await run(sources, expression)).value).toEqual(value);
});

it("leaves libraries as they are", () => {
	const library = { path: "node_modules/other/index.js", code: `const a = string("a");` };
	expect(deferSchemas([ZOD, library], new Set())).toEqual([ZOD.code, library.code]);
});
