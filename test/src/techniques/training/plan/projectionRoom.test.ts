import { describe, expect, test } from "vitest";
import { MIN_PROJECTED_COORDINATES } from "#crypto/aggregation/leakageBound.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { requireProjectionRoom } from "#src/techniques/training/plan/projectionRoom.ts";

/** A softmax regression of so many features and two classes: 2 (features + 1) parameters. */
function job(features: number, overrides: object = {}) {
	const label = { kind: "class", column: "y", classes: ["a", "b"] };
	const description = { name: "tiny", label, features: { count: features, bounds: [0, 1], scale: "unit" } };
	return resolveJobSpec(
		checkJobSpec({
			name: "tiny",
			technique: "federated_learning",
			data: { set: "tiny", description },
			model: { kind: "softmax_regression" },
			training: { rounds: 5, algorithm: "fedavg" },
			privacy: { mechanism: "none" },
			...overrides,
		}),
	);
}

const screened = (mode: string, more: object = {}) => ({ robustness: { mode, ...more } });

test("what three attempts tell is an eighth of the shortest update of which anything is told", () => {
	expect(MIN_PROJECTED_COORDINATES).toBe(8 * 3 * 17);
});

test("a job that names no robustness has the bound, however small its model", () => {
	for (const overrides of [{}, { compression: { bits: 8 } }]) {
		const resolved = job(1, overrides);
		expect(resolved.robustness).toEqual({ mode: "norm_bound", clientMomentum: 0 });
		// It resolves to the same specification again at every organization that receives it.
		expect(resolveJobSpec(checkJobSpec(resolved))).toEqual(resolved);
		expect(() => requireProjectionRoom(resolved)).not.toThrow();
	}
});

describe("a job whose robustness is made of numbers of every update", () => {
	test.each([["reputation", { attackers: 1 }, 203]])(
		"%s is refused with fewer values than it takes, with the way out",
		(mode, more, least) => {
			expect(() => requireProjectionRoom(job(least, screened(mode, more)))).not.toThrow();
			expect(() => requireProjectionRoom(job(least - 1, screened(mode, more)))).toThrow(
				expect.objectContaining({
					code: "job.invalid",
					message: expect.stringContaining("Use robustness.mode norm_bound"),
				}),
			);
		},
	);

	test("is allowed one where each site's own noise protects its update", () => {
		const privacy = { mechanism: "site_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 0.2 };
		const local = job(3, { privacy, ...screened("reputation", { attackers: 1 }) });
		expect(() => requireProjectionRoom(local)).not.toThrow();
	});
});
