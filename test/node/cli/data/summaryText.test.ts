import { expect, it } from "vitest";
import { formatsText } from "#node/cli/data/formatsText.ts";
import { summaryText } from "#node/cli/data/summaryText.ts";

it("tells unlisted categories from numbers out of bounds", () => {
	const counts = { missing: 0, unreadable: 0, flattened: false };
	const columns = [
		{ ...counts, name: "age", kind: "number" as const, outside: 1, where: { outside: "line 4" } },
		{ ...counts, name: "ward", kind: "category" as const, outside: 2, where: { outside: "lines 2, 3" } },
	];
	expect(summaryText({ rows: 9, columns, unseenClasses: [] }).split("\n").slice(1)).toEqual([
		"COLUMN  KIND      MISSING  INVALID  OUT OF BOUNDS  NOT LISTED",
		"age     number          0        0              1           -",
		"ward    category        0        0              -           2",
		"",
		"age: out of bounds in line 4",
		"ward: not listed in lines 2, 3",
	]);
});

it("does not claim that a column with codes lists all its categories", () => {
	const columns = [
		{ name: "ward", kind: "category" as const, missing: 0, unreadable: 0, outside: 0, flattened: false },
	];
	const features = { columns: [{ name: "ward", kind: "category", values: ["east"], codes: true }] };
	const text = summaryText({ rows: 9, columns, unseenClasses: [] }, { features } as never);
	expect(text).toMatch(/ward +category +0 +0 +- +-\n\n.*not counted under NOT LISTED: ward\.$/);
});

it("says what the formats are, and how to set them", () => {
	expect(formatsText([{ column: "age", decimal: "comma" }])).toMatch(
		/^How the node reads the file .*--decimal.*\nCOLUMN +DECIMAL MARK .*\nage +comma/,
	);
});
