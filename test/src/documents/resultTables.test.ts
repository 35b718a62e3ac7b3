import { expect, it, vi } from "vitest";
import { readFonts } from "#node/workers/pdfFonts.ts";
import { fittedTables } from "#src/documents/columnWidths.ts";
import { pdfOf } from "#src/documents/pdf.ts";
import { Typesetter } from "#src/documents/typesetter.ts";

function tableOneOf(groups: readonly string[]) {
	const rows = [
		["Pocket depth at baseline (mm)", ...groups.map(() => ""), "0.299", "<0.001"],
		["Median [IQR]", ...groups.map(() => "25.00 [22.00, 30.00]"), "", ""],
	];
	return {
		kind: "results",
		title: "Table 1",
		columns: ["Characteristic", ...groups, "SMD", "p"],
		rows,
		indented: [1],
	} as const;
}

it("puts intervals under their estimates only to keep a table whole", () => {
	const cellsOf = (groups: string[]) => fittedTables(tableOneOf(groups)).map(({ rows }) => rows[1]![1]);
	expect(cellsOf(["Overall", "Jackson and Harlem", "Kentucky", "Minnesota"])).toEqual([
		"25.00\n[22.00, 30.00]",
	]);
	expect(cellsOf(["Overall", "Kentucky"])).toEqual(["25.00 [22.00, 30.00]"]);
});

it.each([0, 1])("keeps a heading on the page of its first row, after %i other rows", async (others) => {
	const labels = Array.from({ length: 60 + others }, (_, at) =>
		at < others ? "Other" : ["Heading", "Level"][(at - others) % 2]!,
	);
	const indented = labels.flatMap((label, at) => (label === "Level" ? [at] : []));
	const table = {
		kind: "results",
		title: "T",
		columns: ["Title"],
		rows: labels.map((label) => [label]),
		indented,
	} as const;
	const drawn: unknown[] = [];
	const { row } = Typesetter.prototype;
	using _ = vi.spyOn(Typesetter.prototype, "row").mockImplementation(function (
		this: Typesetter,
		cells,
		onNewPage,
	) {
		row.call(this, cells, onNewPage);
		drawn.push(cells[0]!.text);
	});
	const sections = [{ title: "A", blocks: [table] }];
	await pdfOf({ title: "T", subtitle: "S", at: "2026-01-01", identifier: "i", sections }, await readFonts());

	expect(drawn.slice(drawn.lastIndexOf("Title") - 1).slice(0, 3)).toEqual([
		expect.stringContaining("Level"),
		"Title",
		"Heading",
	]);
});

it("keeps a note on the page of its table's last row", async () => {
	const tops = new Map<string, number>();
	const { row } = Typesetter.prototype;
	using _ = vi.spyOn(Typesetter.prototype, "row").mockImplementation(function (
		this: Typesetter,
		cells,
		onNewPage,
	) {
		row.call(this, cells, onNewPage);
		tops.set(JSON.stringify(cells[0]!.text).slice(0, 5), this.yPt);
	});
	// With 40 rows, the table fits on the first page and the note does not.
	const rows = Array.from({ length: 40 }, (_, at) => [at === 39 ? "Last" : "Row"]);
	const blocks = [
		{ kind: "results", title: "T", columns: ["Title"], rows, indented: [] },
		{ kind: "paragraph", text: { text: "Note. ".repeat(300), tone: "muted" } },
	] as const;
	const sections = [{ title: "A", blocks }];
	await pdfOf({ title: "T", subtitle: "S", at: "2026-01-01", identifier: "i", sections }, await readFonts());

	expect(tops.get('"Last')).toBeLessThan(tops.get('"Row"')!);
	expect(tops.get('{"tex')).toBeGreaterThan(tops.get('"Last')!);
});
