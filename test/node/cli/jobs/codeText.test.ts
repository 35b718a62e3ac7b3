import { expect, it } from "vitest";
import { createOutput } from "#node/cli/common/output.ts";
import { codeText } from "#node/cli/jobs/codeText.ts";
import { bundleOf } from "#node/trainers/bundle.ts";
import { reviewedFiles } from "#node/trainers/bundleReview.ts";

const out = createOutput(false, { stdout: { write() {} }, stderr: { write() {} } });
const bundleWith = (text: string) => bundleOf([{ path: "train.py", text }]);

/** Returns the rows that a terminal of 40 columns gets. */
async function rowsFor(text: string, previous?: string, isWhole = false): Promise<string[]> {
	const files = await reviewedFiles(bundleWith(text), previous ? bundleWith(previous) : undefined);
	const shown = codeText({ trainer: "ward", code: "ab", files }, out, isWhole, 40);
	return shown.split("=== train.py\n")[1]!.split("\n");
}

it.each([
	["spaces", " "],
	["tabs", "\t"],
	["wide letters", "漢"],
	["emoji", "😀"],
])("marks each row of a comment that is padded with %s", async (_, padding) => {
	for (const isWhole of [false, true]) {
		const rows = await rowsFor(`# Clip.${padding.repeat(600)}+g = clip(g)\nsend(g)\n`, undefined, isWhole);

		expect(rows.at(0)).toMatch(/^ {5}1 .\| # Clip/);
		expect(rows.at(-1)).toMatch(/^ {5}2 .\| send/);
		for (const row of rows.slice(1, -1)) expect(row).toMatch(/^ {3}\.{3} {2}\| /);
		for (const row of rows) expect(row.replace(/漢|😀/gu, "xx")).toMatch(/^[ -~]{1,40}$/);
		expect(rows.map((row) => row.slice(10)).join("")).toContain("+g = clip(g)");
	}
});

it("breaks a line only when it exceeds the terminal", async () => {
	expect(await rowsFor("a".repeat(30))).toHaveLength(1);
	expect((await rowsFor("a".repeat(31)))[1]).toBe("   ...  | a");
});

it("numbers a difference by the new version's lines", async () => {
	expect(await rowsFor("a\nb\nc\nd\ne\n\tnew\n", "a\nb\nc\nd\ne\nold\n")).toEqual([
		"       @| @@ -3,4 +3,4 @@",
		"     3  | c",
		"     4  | d",
		"     5  | e",
		"       -| old",
		"     6 +|         new",
	]);
});
