import { expect, it } from "vitest";
import { lossWarnings } from "../../../../node/cli/train/losses.ts";
import { ColumnTally } from "../../../../node/data/measuring/columnTally.ts";

function warningsFor(values: number, kind: "number" | "class", labelKind?: "class") {
	const classes = Array.from({ length: values }, (_, value) => String(value));
	const tally = new ColumnTally({ format: {}, publicRows: values, asValues: true });
	for (const value of classes) tally.add(value);
	const estimate = {
		plan: { label: "y", labelKind, declared: new Map(), columns: [] },
		tallies: { rows: values, missingLabels: 0, columns: new Map([["y", tally]]) },
		schema: { label: { kind, column: "y", classes, bounds: [0, 64] }, features: { columns: [] } },
	};
	return lossWarnings(estimate as never, {});
}

it("says how a label of a few integers was read", () => {
	expect(warningsFor(3, "class")).toEqual([expect.stringMatching(/3 different .* as classes.* --bounds/)]);
	expect(warningsFor(20, "number")).toEqual([expect.stringMatching(/as a quantity.* --categories/)]);
});

it("says nothing of two integers, of many, or if the model decides", () => {
	expect(
		[warningsFor(2, "class"), warningsFor(21, "number"), warningsFor(3, "class", "class")].flat(),
	).toEqual([]);
});
