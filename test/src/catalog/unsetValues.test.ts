import { expect, it } from "vitest";
import { noteUnsetValues } from "#src/catalog/unsetValues.ts";

it("reads a job file that names no technique and lacks most sections", () => {
	expect(noteUnsetValues("data: { set: visits }")).toEqual([]);
	expect(noteUnsetValues("aggregation: { phaseTimeoutMs: 5000 }")).toEqual([
		expect.stringContaining("the same as leaving the key out"),
	]);
});
