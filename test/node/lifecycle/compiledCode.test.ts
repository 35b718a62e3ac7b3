/** A module that the build has turned into a script does the same, whatever the cache holds. */
import { execFileSync } from "node:child_process";
import { copyFileSync, globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { BUILT } from "../../../scripts/builtPackage.ts";
import { splitModule } from "../../../scripts/cachedScripts.ts";

const CHUNK = `import path, { basename as base, sep } from "node:path";
const first = await Promise.resolve("import.meta é 1");
async function work() {
	const { EOL } = await import("node:os");
	return [first, base(import.meta.url), path.extname("a.b"), EOL, typeof this];
}
export { work as w, work as again, sep as s };
`;
const MAIN = `import { w, again, s } from "./chunk.js";
import { keepCompiledCode } from "./compiledCode.js";
console.log(JSON.stringify([await w(), w === again, s]));
keepCompiledCode();
`;

let folder: string;
const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
const cached = (stage: string) => globSync(`${folder}/cache/*/chunk.cjs.*.${stage}`)[0]!;
const run = (env: NodeJS.ProcessEnv = { NODE_COMPILE_CACHE: join(folder, "cache") }) =>
	execFileSync(process.execPath, [join(folder, "main.js")], { env, encoding: "utf8" });

function build(code: string): void {
	const { module, script } = splitModule(code, "chunk.cjs");
	write("chunk.js", module);
	write("chunk.cjs", script);
}

beforeEach(() => {
	folder = mkdtempSync(join(tmpdir(), "althing-compiled-"));
	copyFileSync(join(BUILT, "dist/compiledCode.js"), join(folder, "compiledCode.js"));
	write("package.json", '{"type":"module"}');
	write("main.js", MAIN);
	build(CHUNK);
});
afterEach(() => rmSync(folder, { recursive: true }));

test("without a cache, with an empty and with a filled one, the script answers as the module", () => {
	const answers = [run({}), run(), run()];
	write("chunk.js", CHUNK);
	expect(new Set(answers)).toEqual(new Set([run({})]));
});

test("functions that have run are kept, once", () => {
	run();
	const { size, ino } = statSync(cached("worked"));
	expect(size).toBeGreaterThan(statSync(cached("loaded")).size);
	run();
	expect(statSync(cached("worked")).ino).toBe(ino);
});

test("nothing is kept under flags that the next start will not have", () => {
	write(
		"main.js",
		`process.getBuiltinModule("v8").setFlagsFromString("--heap-growing-percent=150");\n${MAIN}`,
	);
	run();
	expect(cached("loaded")).toBeDefined();
	expect(cached("worked")).toBeUndefined();
});

test("bytecode of another source of the same length is not run", () => {
	run();
	build(CHUNK.replace("é 1", "é 2"));
	expect(run()).toContain("é 2");
});

test("damaged bytecode is not run", () => {
	const answer = run();
	const bytes = readFileSync(cached("worked"));
	bytes.write("a.c", bytes.indexOf("a.b"));
	writeFileSync(cached("worked"), bytes);
	writeFileSync(cached("loaded"), "");
	expect(run()).toBe(answer);
});

test.each(["let count = 0;", "var other, count;"])(
	"an export that may change stops the build: %s",
	(line) => {
		expect(() => splitModule(`${line}\nexport { count };`, "chunk.cjs")).toThrow(
			"exports the variable count",
		);
	},
);

test("what loads under other flags, as a late thread does, leaves the usual cache alone", () => {
	const flag = 'process.getBuiltinModule("node:v8").setFlagsFromString("--heap-growing-percent=150");';
	run();
	const usual = cached("worked");
	const { ino } = statSync(usual);
	write("late.js", MAIN);
	write("main.js", `${flag} await import("./late.js");`);
	run();
	expect(statSync(usual).ino).toBe(ino);
});
