import { expect, it } from "vitest";
import { withCaveats } from "#src/techniques/mpc/caveats.ts";
import { programJob } from "./programJobs.ts";

function stated(name: string, keys: object, result: object = {}): object {
	const spec = programJob(name, "secret_sharing", {}, keys);
	return withCaveats(result, spec, spec.data.description);
}

it("repeats the bounds, and warns only of those that are narrower than the schema's", () => {
	expect(stated("mean", {})).toEqual({ clampedTo: [0, 10] });
	expect(stated("mean", { bounds: [0, 5] })).toMatchObject({
		clampedTo: [0, 5],
		warnings: [{ code: "query.clamped" }],
	});
});

it("names each column of a regression, and keeps the program's warnings", () => {
	const own = { code: "fit.collinear", message: "" };
	const features = [{ column: "b", bounds: [1, 10] }];
	expect(stated("linear_regression", { features }, { warnings: [own] })).toEqual({
		clampedTo: { a: [0, 10], b: [1, 10] },
		warnings: [
			own,
			{ code: "query.clamped", message: expect.stringContaining("Values of b outside 1 to 10") },
		],
	});
});

it("adds nothing to a program without bounds", () => {
	expect(stated("histogram", {})).toEqual({});
});
