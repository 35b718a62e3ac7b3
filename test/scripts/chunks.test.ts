import { describe, expect, it } from "vitest";
import { planChunks, type SourceModule } from "../../scripts/package/chunks.ts";
import { followReexports } from "../../scripts/package/reexports.ts";

const source = (imports: string[], sizeBytes = 100, hasEffects = false): SourceModule => ({
	imports,
	sizeBytes,
	hasEffects,
});

function reach<Item>(start: Iterable<Item>, next: (item: Item) => readonly Item[]): Set<Item> {
	const found = new Set(start);
	for (const item of found) for (const other of next(item)) found.add(other);
	return found;
}

describe("the bundle's files", () => {
	it.each([
		["a small module joins the shared file", source([]), true],
		["a large module keeps its own file", source([], 1e6), false],
		["a module with effects keeps its own file", source([], 100, true), false],
	])("%s", (_, extra, isMerged) => {
		const modules = new Map([
			["a", source(["shared", "extra"], 1e6)],
			["b", source(["shared", "extra"], 1e6)],
			["c", source(["shared"], 1e6)],
			["shared", source([])],
			["extra", extra],
		]);
		const file = planChunks(modules, ["a", "b", "c"]).find((ids) => ids.includes("shared"))!;
		expect(file.includes("extra")).toBe(isMerged);
	});

	it.each([1, 2, 3, 4, 5])("form no cycle, and give no root another's effects (seed %i)", (seed) => {
		let state = seed;
		const draw = (below: number) => {
			state = (state * 48_271) % 2_147_483_647;
			return state % below;
		};
		const modules = new Map<string, SourceModule>();
		for (let id = 0; id < 200; id++) {
			const imports = Array.from({ length: id && draw(4) }, () => `${draw(id)}`);
			modules.set(`${id}`, source(imports, draw(8000), draw(15) === 0));
		}
		const roots = [...modules.keys()].slice(130);
		const files = planChunks(modules, roots);
		const importsOf = (id: string) => modules.get(id)!.imports;
		const fileOf = (id: string) => files.find((ids) => ids.includes(id))!;
		const filesOf = (ids: string[]) =>
			ids.flatMap(importsOf).flatMap((id) => (ids.includes(id) ? [] : [fileOf(id)]));
		const effectsOf = (ids: Iterable<string>) => [...ids].filter((id) => modules.get(id)!.hasEffects).sort();

		expect(files.flat().sort()).toEqual([...modules.keys()].sort());
		expect(files.filter((file) => reach(filesOf(file), filesOf).has(file))).toEqual([]);
		for (const root of roots)
			expect(effectsOf([...reach([fileOf(root)], filesOf)].flat())).toEqual(
				effectsOf(reach([root], importsOf)),
			);
	});

	it.each([
		['import { b as c, type T } from "./p/index.ts";', ["/p/one.ts"]],
		['import {\n\tb,\n\town,\n} from "./p/index.ts";', ["/p/one.ts", "/p/index.ts"]],
		['import * as all from "./p/index.ts";', ["/p/index.ts"]],
	])("follow an index file for %j", (code, needed) => {
		const index = 'export { a as b } from "./one.ts";\nexport { d } from "./two.ts";\nexport const own = 1;';
		expect(followReexports("/m.ts", "/p/index.ts", (id) => (id === "/m.ts" ? code : index))).toEqual(needed);
	});
});
