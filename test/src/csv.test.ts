import * as fc from "fast-check";
import { expect, it } from "vitest";
import { csvLine } from "../../src/csv.ts";

it("quotes texts as RFC 4180 does and writes numbers as they are", () => {
	expect(csvLine(["a,b", 'say "x"', "two\nlines", -1.5, undefined, "plain"])).toBe(
		'"a,b","say ""x""","two\nlines",-1.5,,plain',
	);
});

it("neutralizes formulas, wherever a spreadsheet splits the line", async () => {
	expect(csvLine(["=1+1", " @x", "Clinic;=1+1;x", "a\t-1"])).toBe(`'=1+1,' @x,"Clinic;'=1+1;x","a\t'-1"`);
	const text = fc.string({ unit: fc.constantFrom(..."=+-@;\t\r\n a"), maxLength: 8 });
	await fc.assert(
		fc.property(fc.array(text, { maxLength: 3 }), (texts) => {
			for (const cell of csvLine(texts).split(/[,;\t\r\n]/)) expect(cell).not.toMatch(/^"?\s*[=+\-@]/);
		}),
	);
});
