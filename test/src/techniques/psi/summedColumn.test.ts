import { expect, it } from "vitest";
import { unfitFor } from "#src/catalog/ownSchema.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { keys } from "#test/node/jobs/judging.ts";

function refusalOf(features: object): string | undefined {
	const { peer } = keys[0]!;
	const job = checkAnyJob({
		name: "sum",
		technique: "psi",
		data: { set: "visits", maximumRecords: 100 },
		results: { kind: "sum", value: { of: peer, column: "x", largest: 5 } },
		privacy: { mechanism: "none" },
	});
	const description = registeredSchemaShape.parse({
		name: "visits",
		key: "visit",
		features: { scale: "unit", ...features },
	});
	return unfitFor(job, { description, trainingRows: 80, heldOutRows: 20, peer, submitted: true })?.code;
}

it.each([
	[{ kind: "number", bounds: [0, 5] }, undefined],
	[{ kind: "yes-no" }, undefined],
	[{ kind: "category", values: ["0", "1", "2"] }, undefined],
	[{ kind: "category", values: ["1", "2", "3"] }, "psi.no_column"],
	[{ kind: "category", values: ["icu", "surgery"] }, "psi.no_column"],
	[{ kind: "date", bounds: ["2000-01-01", "2030-01-01"] }, undefined],
])("sums a registered column only if its codes are its values: %j", (x, code) => {
	expect(refusalOf({ columns: { x } })).toBe(code);
});

it("leaves the names of a positional schema to the file", () => {
	expect(refusalOf({ count: 2, bounds: [0, 5] })).toBeUndefined();
});
