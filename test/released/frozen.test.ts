/** The source folders named `released` do not change, and take no words from files that may. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { digestFrozenFolders, explainDifferences, findBorrowedWords } from "./frozen/folders.ts";
import { writeTree } from "./frozen/writeTree.ts";

const ROOT = join(import.meta.dirname, "../..");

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

	const COMPARED = "Members compare these bytes. Derive the text for display, or put it in a released folder";

	it("are the only words in a query's certified answer", () => {
		expect(findBorrowedWords(ROOT, ["src/techniques/queries/queryRound.ts#answerState"]), COMPARED).toEqual(
			[],
		);
	});

	it("are the only words that an exporter writes into a signed model file", () => {
		const exporters = [
			"src/learning/formats/onnx/onnx.ts#exportOnnx",
			"src/learning/formats/layersModel.ts",
			"src/learning/formats/recordsJson.ts",
			"src/learning/formats/safetensors.ts#exportSafetensors",
			"src/techniques/trees/formats/onnx.ts",
			"src/techniques/trees/formats/xgboost.ts",
		];
		const ofExporters = findBorrowedWords(ROOT, exporters).filter((line) => /^\S+\/formats\//.test(line));
		expect(ofExporters, COMPARED).toEqual([]);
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
