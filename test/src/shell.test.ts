import { execFileSync } from "node:child_process";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { formatOption, quoteForShell, quotePath, UNPRINTABLE } from "../../src/shell.ts";
import { AWKWARD_NAMES, splitInShell } from "./shellWords.ts";

it("quotes any text as one word", async () => {
	const unit = fc.constantFrom(..."'\"\\$`!%-=~#*;() \n\t\r\u001b\u0085\u202ea1é😀");
	const texts = ["", ...AWKWARD_NAMES, ...(await fc.sample(fc.string({ unit }), { seed: 1, numRuns: 300 }))];
	expect(splitInShell(texts.map(quoteForShell).join(" "))).toEqual(texts);
});

it("writes nothing that a terminal would act on", () => {
	for (const name of AWKWARD_NAMES) expect(quoteForShell(name).search(UNPRINTABLE)).toBe(-1);
});

it("leaves plain words as they are", () => {
	expect(formatOption("--bounds", "age=0,110")).toBe("--bounds age=0,110");
	expect(quotePath("/data/a-1.csv")).toBe("/data/a-1.csv");
});

it("keeps a path with a leading dash from being an option", () => {
	expect(execFileSync("sh", ["-c", `dirname ${quotePath("--help/a b")}`], { encoding: "utf8" })).toBe(
		"./--help\n",
	);
});
