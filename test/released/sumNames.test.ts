/**
 * The name of each sum is hashed into a study's state, so members that name a sum differently cannot finish a study
 * together. The pinned studies do not take every sum, so this test reads the names in the source.
 *
 * @module-tag core
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { findLostNames, findNames } from "./frozen/names.ts";
import { listSources, parseSource } from "./frozen/syntax.ts";
import { writeTree } from "./frozen/writeTree.ts";

const STUDY = "src/techniques/study/";

function readNames(root: string, files: readonly string[]): Record<string, string[]> {
	return findNames(
		Object.fromEntries(files.map((file) => [file.slice(STUDY.length), parseSource(root, file)])),
	);
}

it("every sum of release 0.4.0 keeps its name", () => {
	const root = join(import.meta.dirname, "../..");
	const pinned = JSON.parse(readFileSync(join(import.meta.dirname, "d6ae07fd/sumNames.json"), "utf8"));
	const found = readNames(root, listSources(root, "techniques/study/**/*.ts"));
	const advice =
		"Released versions hash these names of sums, so restore them. If a name has only moved to another file, move its entry in test/released/d6ae07fd/sumNames.json";
	expect(findLostNames(pinned, found), advice).toEqual([]);
});

// biome-ignore-start lint/suspicious/noTemplateCurlyInString: the strings are source code
const CODE = [
	'const one = { name: "counts", span: "counts" };',
	'const other = { name: "counts" };',
	'const name = pass === 1 ? "null deviance" : `null deviance ${pass}`;',
	'function take(length: number, name: string) {} take(1, "joined values");',
	'class Meter { *measure(name: string) {} } meter.measure("sizes");',
].join("\n");

it.each([
	["no change", "", "", []],
	["a renamed variable", "${pass}", "${round}", []],
	["one of two equal names", 'name: "counts", span', 'name: "tallies", span', ["a.ts: counts"]],
	["a changed template", "deviance ${pass}", "deviance, ${pass}", ["a.ts: null deviance {}"]],
	["a changed argument", "joined values", "merged values", ["a.ts: joined values"]],
	["a removed call", 'meter.measure("sizes");', "", ["a.ts: sizes"]],
])("reports the names that are lost after %s", (_, before, after, lost) => {
	const read = (code: string) => readNames(writeTree({ [`${STUDY}a.ts`]: code }), [`${STUDY}a.ts`]);
	expect(findLostNames(read(CODE), read(CODE.replace(before, after)))).toEqual(lost);
});
// biome-ignore-end lint/suspicious/noTemplateCurlyInString: the strings are source code
