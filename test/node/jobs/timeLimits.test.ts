import { expect, it } from "vitest";
import { timeLimitsOf } from "#node/jobs/admission/timeLimits.ts";

it("gives local training a day, unless the operator limits all tasks", () => {
	expect(timeLimitsOf({})).toEqual({ taskTimeoutMs: 300_000, trainingTimeoutMs: 86_400_000 });
	expect(timeLimitsOf({ taskSeconds: 300 })).toEqual({ taskTimeoutMs: 300_000, trainingTimeoutMs: 300_000 });
});
