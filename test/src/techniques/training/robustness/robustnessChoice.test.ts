import { describe, expect, it } from "vitest";
import {
	robustnessContradiction,
	robustnessSchema,
} from "#src/techniques/training/robustness/robustnessChoice.ts";

const clear = (more: object) => {
	const choice = robustnessSchema.parse({ mode: "clear", rule: "coordinate_median", attackers: 1, ...more });
	return (mechanism: "none" | "site_gaussian" | "distributed_gaussian") =>
		robustnessContradiction(choice, { mechanism });
};

describe("robustness of a job", () => {
	it("in the clear is refused where noise in shares would be all that protects a vector", () => {
		expect(clear({})("distributed_gaussian")).toMatch(/Use privacy.mechanism site_gaussian/);
	});

	it("is refused with keys of another rule", () => {
		expect(clear({ bucketSize: 2 })("none")).toMatch(/requires robustness.mixing bucketing/);
		expect(clear({ radius: 1 })("none")).toMatch(/requires robustness.rule centered_clipping/);
		const rootRecords = [{ features: [1], label: "a" }];
		expect(clear({ rootRecords })("none")).toMatch(/requires robustness.rule trust_score/);
		expect(clear({ rule: "trust_score" })("none")).toMatch(/needs rootRecords/);
		expect(clear({ rule: "trust_score", rootRecords, mixing: "bucketing" })("none")).toMatch(
			/must score the original updates/,
		);
	});

	it("has no mode of another name, and no keys of another mode", () => {
		expect(robustnessSchema.safeParse({ mode: "robust" }).success).toBe(false);
		expect(robustnessSchema.safeParse({ mode: "norm_bound", rule: "krum" }).success).toBe(false);
	});
});
