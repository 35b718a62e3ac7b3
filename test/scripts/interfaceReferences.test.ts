/** The Python, JavaScript and RPC references. `npm run check:python` compares the Python pages with their sources. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { markers } from "../../scripts/reference/format.ts";
import { JAVASCRIPT_PAGES, readEntries } from "../../scripts/reference/javascript/pages.ts";
import { RPC_PAGES } from "../../scripts/reference/rpc/pages.ts";
import { sdkNames } from "../../scripts/releases/sdkNames.ts";

const ROOT = join(import.meta.dirname, "../..");
const read = (file: string) => readFileSync(join(ROOT, file), "utf8");

/** Returns the reference of a project with one file. */
function render(source: string): string {
	const root = mkdtempSync(join(tmpdir(), "althing-reference-"));
	onTestFinished(() => rmSync(root, { recursive: true }));
	mkdirSync(join(root, "node"));
	writeFileSync(join(root, "node/index.ts"), source);
	writeFileSync(
		join(root, "tsconfig.build.json"),
		JSON.stringify({ compilerOptions: { strict: true, lib: ["ES5"] } }),
	);
	return readEntries(root, new Map())
		.map(({ text }) => text)
		.join("\n");
}

it.each([
	["JavaScript", "{javascript,rpc}", /^##+ `(\w+)`$/gm],
	["Python", "python", /^```python\n(?:class )?([\w.]+)/gm],
])("has an entry for every exported %s name", (language, folders, entry) => {
	const pages = globSync(`docs/reference/${folders}/*.md`, { cwd: ROOT }).map(read);
	const listed = [...pages.join("\n").matchAll(entry)].map(([, name]) => `${language} ${name}`);
	const exported = sdkNames().filter((name) => name.startsWith(language));

	expect(exported.length).toBeGreaterThan(20);
	expect(exported.filter((name) => !listed.includes(name))).toEqual([]);
});

it("has JavaScript and RPC pages that are up to date (npm run docs)", { tags: "extended" }, () => {
	for (const [file, parts] of Object.entries({ ...JAVASCRIPT_PAGES, ...RPC_PAGES }))
		for (const [name, generate] of Object.entries(parts)) {
			const [begin, end] = markers(name);
			expect(read(file).split(begin)[1]?.split(end)[0]?.trim(), file).toBe(generate());
		}
});

it("spells out inferred and nested fields, and links exported types", () => {
	const text = render(`
		/** A state. */
		export type State = "on" | "off";
		declare const hidden: {
			/** In seconds. */
			wait?: number;
			actor: string | undefined;
			steps: ({ state: State } | { state: State; last: boolean })[];
		};
		/** A plan. */
		export type Plan = typeof hidden;`);

	expect(text.match(/^ *- .*/gm)).toEqual([
		"- **wait?**: `number`. In seconds.",
		"- **actor**: `string` | `undefined`",
		"- **steps**: array of object",
		"  - **state**: [`State`](client.md#state)",
		"  - **last?**: `boolean`",
	]);
	expect(text).not.toContain("hidden");
});

it("refuses an export without a docstring", () => {
	expect(() => render("export const bare = 1;")).toThrow("bare is public");
});
