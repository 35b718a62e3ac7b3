/** The source folders named `released` do not change, and take no words from files that may. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { digestFrozenFolders, explainDifferences, findBorrowedWords } from "./frozen/folders.ts";

const ROOT = join(import.meta.dirname, "../..");

function writeTree(files: Record<string, string>): string {
	const root = mkdtempSync(join(tmpdir(), "althing-frozen-"));
	onTestFinished(() => rmSync(root, { recursive: true }));
	for (const [path, text] of Object.entries(files)) {
		mkdirSync(dirname(join(root, path)), { recursive: true });
		writeFileSync(join(root, path), text);
	}
	return root;
}

describe("the digest of a frozen folder", () => {
	const FILE = "src/fit/released/words.ts";
	const TEXT = 'export const WORDS = "toward zero";\n';
	const compare = (files: Record<string, string>) =>
		explainDifferences(
			digestFrozenFolders(writeTree({ [FILE]: TEXT })),
			digestFrozenFolders(writeTree(files)),
		);

	it("is the pinned one, for every such folder", () => {
		const pinned = JSON.parse(readFileSync(join(import.meta.dirname, "frozen/digests.json"), "utf8"));
		expect(explainDifferences(pinned, digestFrozenFolders(ROOT))).toEqual([]);
	});

	it("ignores line endings and the files beside the folder", () => {
		expect(compare({ [FILE]: TEXT.replace("\n", "\r\n"), "src/fit/current.ts": "" })).toEqual([]);
	});

	it.each([
		["a changed word", { [FILE]: TEXT.replace("toward", "towards") }, "src/fit/released has changed"],
		["an added file", { [FILE]: TEXT, "src/fit/released/more/a.ts": "" }, "src/fit/released has changed"],
		["a renamed file", { "src/fit/released/text.ts": TEXT }, "src/fit/released has changed"],
		["a removed folder", {}, "src/fit/released is gone"],
		["a new folder", { [FILE]: TEXT, "node/released/a.ts": "" }, "node/released has no digest"],
	])("reveals %s", (_, files, advice) => {
		expect(compare(files)).toEqual([expect.stringContaining(advice)]);
	});
});

describe("the words of a frozen folder", () => {
	it("come from no editable file", () => {
		const advice = "Frozen code uses this editable text. Give the released folder its own copy";
		expect(findBorrowedWords(ROOT), advice).toEqual([]);
	});

	it("are traced through re-exports and helpers, but not to errors or unused declarations", () => {
		const root = writeTree({
			"src/released/words.ts": `import { list } from "../index.ts"; export const say = () => "It has " + list([]);`,
			"src/index.ts": `export { joinNames as list, unused } from "./text.ts";`,
			"src/text.ts": `
				const AND = " and ";
				export const unused = "not used";
				export function joinNames(names: string[]) {
					if (names.length > 9) throw new Error("too many names");
					return names.join(AND);
				}`,
		});
		expect(findBorrowedWords(root)).toEqual(['src/text.ts, AND: " and "']);
	});
});
