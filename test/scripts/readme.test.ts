/** The README quotes its sources correctly. test/daemon/tutorials/readme.test.ts runs its examples. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { median } from "../../bench/bench.ts";
import { codeBlocks } from "../../scripts/markdown.ts";

const read = (file: string) => readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");
const readme = read("README.md");

/** Returns the cells after the first in the table row that starts with this one. */
function cellsAfter(page: string, first: string): string[] {
	const row = page.split("\n").find((line) => line.startsWith(`| ${first} |`));
	if (row === undefined) throw new Error(`No row starts with ${first}.`);
	return row.slice(2, -2).split(" | ").slice(1);
}

it("shows lines of the script that it runs", () => {
	const shown = codeBlocks(readme).flatMap(({ language, text }) =>
		language === "python" ? text.split("\n") : [],
	);
	const script = read("examples/letters-pytorch/train.py").split("\n");

	expect(shown.join()).toContain("althing.train(");
	expect(shown.filter((line) => line !== "..." && !script.includes(line))).toEqual([]);
});

it("gives the median and the worst of all unseen tables", () => {
	const [, unseen = ""] = read("bench/tables/sources.py").split("UNSEEN = ");
	const method = read("docs/explanation/untuned-training.md");
	const kept = [...unseen.matchAll(/Source\("(\w+)", "(\w+)"/g)].map(([, from, name]) =>
		Number.parseFloat(cellsAfter(method, `${from}::${name}`).at(-1)!),
	);

	const [middle, worst] = [Math.floor(median(kept)), Math.min(...kept)];
	const claim = new RegExp(`all ${kept.length} .* median of ${middle} ?%.* ${worst} ?% at worst`);
	for (const page of [readme, method]) expect(page.replaceAll("*", "")).toMatch(claim);
});

it("gives the recorded ratios of a large round", () => {
	const page = read("docs/reference/benchmarks.md");
	const round = "Round of 11 million parameters among 5 at 100 Mbit/s";
	const variants = ["", ", FLARE with its own 16-bit quantization", ", FLARE's server at 1 Gbit/s"];
	const [equalLinks, quantized, fastServer] = variants.map((variant) =>
		Number(cellsAfter(page, round + variant).at(-1)).toFixed(2),
	);
	const seconds = Number.parseFloat(cellsAfter(page, round)[0]!).toFixed(1);

	expect(readme).toMatch(
		new RegExp(`\\*${equalLinks}\\*.*, ${quantized} if .*, or ${fastServer} .*\\(${seconds} s `),
	);
});

it("gives the recorded ratios of the time to a model", () => {
	const page = read("docs/reference/benchmarks.md");
	const [small, large] = ["26,217", "1,000,000"].map((rows) =>
		Number(cellsAfter(page, `One node, ${rows} rows`).at(-2)).toFixed(1),
	);

	expect(readme).toMatch(new RegExp(`\\*${small}\\*.* DP-EBM .*, and ${large} times at a million rows`));
});
