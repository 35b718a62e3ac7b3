import { expect, it } from "vitest";
import { SheetTotals } from "#src/data/sheetTotals.ts";

const TABLE = { ref: "A1:C9", displayName: "Costs" };

/** Whether a row is a total if column B holds the formula, and as many other columns hold numbers. */
function isTotal(text: string, { row = 10, numbers = 0 } = {}): boolean {
	const totals = new SheetTotals([TABLE]);
	totals.addFormula(row, 1, { text });
	for (let i = 0; i < numbers; i++) totals.addNumber(2 + i);
	return totals.endRow(row);
}

it.each([
	"SUM(B2:B9)",
	"sum( $B$2:$B$9 )",
	"SUM(B11:B20)",
	"SUM(A2:C9)",
	"SUM(B4,B9)",
	"B4+B9",
	"COUNTA(A2:A9)",
	"SUM(B2:B4)+SUM(B6:B9)",
	"SUM(B2:B9)/2",
	"SUM(B2:B9)/COUNT(B2:B9)",
	"SUBTOTAL(9,B9)",
	"SUBTOTAL(109,Costs[cost (EUR)])",
	'IFERROR(ROUND(AVERAGE(B2:B9),1),"n/a")',
	"_xlfn.STDEV.S(B2:B9)",
	"SUMIF(A2:A9,A10,B2:B9)",
])("takes %s for a total", (formula) => {
	expect(isTotal(formula)).toBe(true);
});

it.each([
	["a running total", "SUM(A$2:A10)"],
	["a running total of its own column", "SUM(B9,A10)"],
	["an addition to the row above", "B9+A10"],
	["an opening balance", "SUM(A$2:A9)"],
	["a share", "A10/SUM(A$2:A$20)"],
	["a sum across the row", "SUM(C10:F10)"],
	["a running count", "COUNTA(A$2:A10)"],
	["a serial number", "MAX(B$1:B9)+1"],
	["a copy of the row above", "B9"],
	["a sum of another sheet", "SUM(Other!B2:B9)"],
	["a sum of a sheet with a blank in its name", "SUM('Ward B2'!B2:B9)"],
	["a sum of another sheet's table", "SUM(Other[cost])"],
	["a text", '"SUM(B2:B9)"'],
])("keeps a row with %s", (_, formula) => {
	expect(isTotal(formula)).toBe(false);
});

it("keeps a record that fills a gap with a mean, or reads its own table", () => {
	expect(isTotal("AVERAGE(B2:B9)", { numbers: 1 })).toBe(false);
	expect(isTotal("SUM(Costs[cost])", { row: 5 })).toBe(false);
});

it("moves the relative references of a shared formula", () => {
	const isTotalAt = (text: string) => {
		const totals = new SheetTotals([]);
		totals.addFormula(5, 1, { text, sharedIndex: "0" });
		totals.endRow(5);
		totals.addFormula(9, 2, { text: "", sharedIndex: "0" });
		return totals.endRow(9);
	};
	expect(["SUM(B2:B4)", "SUM($B2:$B4)", "SUM(B$2:B4,A5)"].map(isTotalAt)).toEqual([true, false, false]);
});

it("keeps a record beside a table's total row", () => {
	const totals = new SheetTotals([{ ...TABLE, totalsRowCount: "1" }]);
	const withNumberIn = (column: number, row: number) => {
		totals.addNumber(column);
		return totals.endRow(row);
	};
	expect([withNumberIn(2, 8), withNumberIn(2, 9), withNumberIn(3, 9), withNumberIn(2, 10)]).toEqual([
		false,
		true,
		false,
		false,
	]);
});
