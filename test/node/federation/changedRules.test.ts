import { expect, it } from "vitest";
import { changedRules } from "#node/federation/changedRules.ts";
import { rulesSchema } from "#protocols/federation/index.ts";

it("tells what of the rules becomes another", () => {
	const before = rulesSchema.parse({ thresholdKey: { threshold: 3, refreshDays: 7 } });
	const after = { ...before, minimumCohort: 4, thresholdKey: { threshold: 2, generation: 2 } };
	expect(changedRules(before, after)).toEqual([
		"minimumCohort: 4 instead of 3",
		"thresholdKey.generation: 2",
		"thresholdKey.refreshDays: the default instead of 7",
		"thresholdKey.threshold: 2 instead of 3",
	]);
	expect(changedRules(before, { ...before })).toEqual([]);
});
