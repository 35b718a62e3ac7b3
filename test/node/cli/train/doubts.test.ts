/** What `althing train` asks about before it publishes anything of a file. */

import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { askingOnTerminal, isInteractive } from "#node/cli/common/prompt.ts";
import { answerTo } from "#node/cli/train/fileSteps.ts";
import { isClearHeader } from "#node/data/describing/clearHeader.ts";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { confirmHeader } from "#node/training/read/fileFormat.ts";
import { planFile } from "#node/training/read/filePlan.ts";
import { refusal, scratch } from "../../data/files/tables.ts";

vi.mock("#node/cli/common/prompt.ts");

const { saved } = scratch();
const linesOf = (first: string, count: number, line: (row: number) => string) =>
	saved([first, ...Array.from({ length: count }, (_, row) => line(row)), ""].join("\n"));
const surname = (row: number) => `N${String.fromCharCode(97 + (row % 26), 97 + Math.floor(row / 26))}`;
const words = (row: number) =>
	`${surname(row)},${["asthma", "diabetes", "gout"][row % 3]},${row % 2 ? "male" : "female"}`;
const coded = (row: number) => `Bo ${surname(row)},${250 + (row % 9)},${row % 2 ? "dead" : "alive"}`;

describe("a header", () => {
	/** @param answer the operator's, if there is a terminal */
	function confirmed(path: string, label: string, { line, answer }: { line?: number; answer?: string } = {}) {
		vi.mocked(isInteractive).mockReturnValue(answer !== undefined);
		vi.mocked(askingOnTerminal).mockResolvedValue(answer);
		return withUndescribedFile({ path, given: { columns: [label], line } }, {}, async (file) => {
			await confirmHeader({ path, show: (step) => answerTo(step, {} as never, {} as never) }, file);
			return file.header.join();
		});
	}

	it.each([
		["Smith,diabetes,female", "diabetes", words],
		["Smith,diabetes,female", "Smith", words],
		["Ann Smith,V08,dead", "dead", coded],
		["Bo Naa,high,dead", "dead", coded],
		["Ann Smith,V08,dead,E11", "dead", (row: number) => `${coded(row)},${400 + (row % 7)}`],
	])("is not taken from the record %s", async (first, label, line) => {
		const names = await confirmed(linesOf(first, 200, line), label).catch((error) => error.code);
		expect(names).toMatch(/^(?:data.no_header|V1,V2,V3(?:,V4)?)$/);
	});

	it.each([
		["surname,diagnosis,sex", "diagnosis", words],
		["Patient,Condition,Gender", "Condition", words],
		["name,icd,dead", "dead", coded],
		["country,2019,growth", "growth", (row: number) => `${surname(row)},${2000 + row},${row / 7}`],
		["x,y", "y", (row: number) => (row === 3 ? "-1e-05,-2" : `${row / 7},${row / 3}`)],
		["area,age,cost", "cost", (row: number) => (row === 199 ? "Total,,1234.5" : `n,${row % 50},${row}`)],
		["age,kg,ill", "ill", (row: number) => (row === 99 ? "age,kg,ill" : `${row % 50},${row},${row % 2}`)],
		["age,finding,y", "y", (row: number) => (row ? `${row}.5,flu,${row % 2 ? "yes" : "no"}` : "20,RARE,no")],
		["0,1,2", "2", (row: number) => `${row / 3},${row / 7},${row % 3}`],
	])("needs no confirmation as %s", async (first, label, line) => {
		expect(await confirmed(linesOf(first, 200, line), label)).toBe(first);
	});

	it("that could be a record needs a flag or an answer", async () => {
		const path = linesOf("who,dead", 200, (row) => `${20 + (row % 60)},${row % 2 ? "dead" : "alive"}`);
		const asked = refusal("data.no_header", /could be a record.*--header-line 1/);

		await expect(confirmed(path, "dead")).rejects.toMatchObject(asked);
		await expect(confirmed(path, "dead", { answer: "" })).rejects.toMatchObject(asked);
		expect(await confirmed(path, "dead", { answer: "y" })).toBe("who,dead");
		expect(await confirmed(path, "dead", { line: 1 })).toBe("who,dead");
	});

	it("is clear for at most one record of a table", async () => {
		const cell = fc.constantFrom("a", "b", "Ann Lee", "V08", "17", "2.5", "", "name", "rare one");
		const table = fc.array(fc.tuple(cell, cell, cell), { minLength: 2, maxLength: 12 });
		const isClearAt = (rows: string[][], first: number) =>
			isClearHeader(
				[0, 1, 2].map((at) => [rows[first]!, ...rows.toSpliced(first, 1)].map((row) => row[at]!)),
			);
		await fc.assert(
			fc.property(table, (rows) => rows.filter((_, first) => isClearAt(rows, first)).length <= 1),
			{ seed: 1, numRuns: 200 },
		);
	});
});

describe("a column of numbers", () => {
	function planned(cells: readonly string[], flags: object = {}) {
		const path = linesOf("finding,ill", 1200, (row) => `${cells[row % cells.length]},${row % 7 ? 0 : 1}`);
		const options = { label: "ill", epsilon: 30, delta: 1e-6, ...flags };
		return withUndescribedFile({ path }, {}, (file) => planFile(options as never, "visits", file));
	}

	it.each([
		["250.1", "250.10", "401.9"],
		["01", "1", "2"],
		["39733011000001106", "39733011000001105", "22298006"],
	])("must be declared if it would merge %s and %s", async (...codes) => {
		await expect(planned(codes)).rejects.toMatchObject(refusal("train.bad_declaration", /--categories/));

		const { plan } = await planned(codes, { categories: [`finding=${codes}`] });
		expect(plan.declared.get("finding")).toEqual({ kind: "category", values: codes });
	});

	it.each([
		["4", "4.0", "5"],
		["39733011000001106", "22298006", "38341003"],
		["0.5", "0.50", ...Array.from({ length: 30 }, (_, i) => `${i}.25`)],
	])("is measured with %s and %s", async (...cells) => {
		expect((await planned(cells)).plan.columns.map(({ name }) => name)).toContain("finding");
	});
});
