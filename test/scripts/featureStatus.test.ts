/** The manual states each feature's status as src/jobs/featureStatus.ts does. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { experimentalTable, stableTable, withStatusCells } from "../../scripts/reference/featureStatus.ts";

const read = (file: string) => readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");

it("the lists are up to date (npm run docs)", () => {
	for (const list of [experimentalTable(), stableTable()])
		expect(read("docs/reference/experimental.md")).toContain(`-->\n\n${list}\n\n<!--`);
});

it.each(["docs/reference/experimental.md", "SECURITY.md"])(
	"every status in %s is generated and up to date (npm run docs)",
	(file) => {
		const page = read(file);
		const tables = page.split("\n\n").filter((block) => /^\|.* status \|/i.test(block));
		const rows = tables.flatMap((table) => table.split("\n").slice(2));

		expect(rows.length).toBeGreaterThanOrEqual(10);
		expect(rows.filter((row) => !row.includes("<!-- status: "))).toEqual([]);
		expect(page).toBe(withStatusCells(page));
	},
);

it("each row of the overview has one status", () => {
	const mixedCells = (page: string) => withStatusCells(page).match(/\| Stable[^|]*experimental/gi) ?? [];

	expect(mixedCells(read("docs/reference/experimental.md"))).toEqual([]);
	expect(mixedCells("| a | Stable <!-- status: consensus fastRounds --> |")).toHaveLength(1);
});

it.each([
	["consensus", "Stable"],
	["gossip mpc", "Experimental"],
	["consensus fastRounds psiCounts", "Stable; experimental: fast rounds, PSI counts"],
])("rewrites a stale cell of %s", (features, text) => {
	const row = (status: string) => `| a | ${status} <!-- status: ${features} --> | b |`;
	expect(withStatusCells(row("stale"))).toBe(row(text));
});

it("refuses a cell with an unknown feature", () => {
	expect(() => withStatusCells("| a | <!-- status: novel --> |")).toThrow("no feature novel");
});
