import { expect, it } from "vitest";
import { withMiddles } from "#src/data/features/middles.ts";

const age = { kind: "number", bounds: [0, 121], missing: "middle" };
const born = { kind: "date", bounds: ["2000-01-01", "2000-01-04"], missing: "middle" };

it("replaces `missing: middle` by the midpoint, in a mapping or a list of columns", () => {
	expect(withMiddles({ columns: { age, born } })).toEqual({
		columns: { age: { ...age, missing: 60.5 }, born: { ...born, missing: "2000-01-02" } },
	});
	expect(withMiddles([age])).toEqual([{ ...age, missing: 60.5 }]);
});

it("leaves anything else to validation", () => {
	const others = [
		{ ...age, missing: "mean" },
		{ ...born, bounds: ["2000-01-01", "soon"] },
		{ kind: "yes-no", missing: "middle" },
		new Uint8Array(2),
	];
	expect(withMiddles(others)).toEqual(others);
	expect(() => withMiddles(JSON.parse(`${"[".repeat(1e5)}${"]".repeat(1e5)}`))).not.toThrow();
});
