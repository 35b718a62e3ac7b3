import { expect, it } from "vitest";
import { contributionMsOf } from "#src/jobs/keys/commonKeys.ts";
import { checkJobSpec } from "#src/techniques/training/job/jobSpec.ts";

const jobOf = (aggregation: object, more: object = {}) =>
	checkJobSpec({
		name: "wards",
		technique: "federated_learning",
		data: { set: "digits-8x8" },
		model: { kind: "softmax_regression" },
		training: { rounds: 4 },
		privacy: { mechanism: "none" },
		aggregation,
		...more,
	});

it("gives training up to a day, and never less than other phases", () => {
	expect(contributionMsOf(jobOf({}).aggregation)).toBe(5000);
	expect(contributionMsOf(jobOf({ contributionTimeoutMs: 86_400_000 }).aggregation)).toBe(86_400_000);
	expect(contributionMsOf(jobOf({ phaseTimeoutMs: 9000, contributionTimeoutMs: 600 }).aggregation)).toBe(
		9000,
	);
	expect(() => jobOf({ contributionTimeoutMs: 86_400_001 })).toThrow(
		expect.objectContaining({ code: "job.invalid" }),
	);
});

it.each([
	[{}, { training: { rounds: 4, schedule: "buffered", bufferSize: 3 } }, /schedule synchronous/],
	[{}, { robustness: { mode: "secret_sharing", rule: "multi_krum", attackers: 1 } }, /rounds under MPC/],
])("is refused where no round waits for all to train: %o %o", (aggregation, more, why) => {
	expect(() => jobOf({ ...aggregation, contributionTimeoutMs: 60_000 }, more)).toThrowError(why);
});
