/** Turns what a bundle loads at its start into a script, whose bytecode node/lifecycle/compiledCode.ts can keep. */

import type { Plugin } from "rolldown";
import { minifySync, parseSync } from "rolldown/utils";
import { DEFERRED_PRELUDE, deferSchemas, type ModuleText } from "./deferredSchemas.ts";
import { edited } from "./textEdits.ts";

/** Chunks of this name are turned. */
export const START_CHUNK = "start";

export const cachedScripts: Plugin = {
	name: "cached-scripts",
	generateBundle(_, files) {
		for (const chunk of Object.values(files)) {
			// An entry of the same name is another module.
			if (chunk.type !== "chunk" || chunk.name !== START_CHUNK || chunk.isDynamicEntry) continue;
			const fileName = chunk.fileName.replace(/\.js$/, ".cjs");
			const { module, script } = splitModule(chunk.code, fileName);
			chunk.code = module;
			this.emitFile({ type: "asset", fileName, source: script });
		}
	},
};

/**
 * Splits a chunk into a script with its code, and a module that hands it the imports and exports its results.
 * @param code with its exports in one list, as the bundler writes them; its imports must not change later
 * @param scriptName file of the script, beside the module
 * @throws Error where an export may change: its importers would keep the first value
 */
export function splitModule(code: string, scriptName: string): { module: string; script: string } {
	const { staticImports, staticExports, dynamicImports, importMetas } = parseSync("chunk.mjs", code).module;
	const imported = staticImports.flatMap(({ entries }) => entries.map(({ localName }) => localName.value));
	const exported = new Set(
		staticExports.flatMap(({ entries }) => entries.flatMap(({ localName }) => localName.name ?? [])),
	);
	for (const [, variable, unset] of code.matchAll(/^let ([\w$]+)|^var ([\w$, ]+);/gm))
		for (const name of (variable ?? unset!).split(", "))
			if (exported.has(name))
				throw new Error(`${scriptName} exports the variable ${name}: export a function that reads it.`);
	// An import that is exported again is listed as both.
	const statements = [
		...new Map([...staticImports, ...staticExports].map((one) => [one.start, one])).values(),
	];
	const edits = [
		...statements.map(({ start, end }) => ({ start, end, text: "" })),
		...dynamicImports.map(({ start }) => ({ start, end: start + "import".length, text: "__import" })),
		...importMetas.map(({ start, end }) => ({ start, end, text: "__importMeta" })),
	];
	const modules = compacted(edited(code, edits));
	const headed = deferSchemas(modules, exported).map((text, i) => `// ${modules[i]?.path}\n${text}`);
	const body = [DEFERRED_PRELUDE, ...headed].join("\n");
	const results = `{ ${[...exported].join(", ")} }`;
	return {
		script: `"use strict"; (async function (__importMeta, __import, { ${imported.join(", ")} }) {\n${body}\nreturn ${results};\n})\n`,
		module: [
			'import { runScript as __runScript } from "./compiledCode.js";',
			...statements.map(({ start, end }) => code.slice(start, end)),
			`const ${results} = await __runScript(import.meta.dirname + "/${scriptName}", import.meta, (name, options) => import(name, options), { ${imported.join(", ")} });\n`,
		].join("\n"),
	};
}

/**
 * V8 keeps a script's text for as long as it runs, and the place of each line. This drops blanks and shortens the
 * names of local variables. Each module stays below its path and functions keep their names, so stack traces still say
 * where they are.
 * @throws Error where a module's text is no whole statements
 */
function compacted(code: string): ModuleText[] {
	return code.split(/^(?=\/\/ \S+\.\w+$)/m).map((text) => {
		const path = /^\/\/ (\S+)\n/.exec(text)?.[1] ?? "";
		const { code, errors } = minifySync("module.mjs", text, {
			module: true,
			compress: false,
			mangle: { toplevel: false, keepNames: true },
			codegen: { asciiOnly: true, legalComments: "inline" },
		});
		if (errors.length > 0) throw new Error(`${path} cannot be compacted: ${errors[0]?.message}`);
		return { path, code };
	});
}
