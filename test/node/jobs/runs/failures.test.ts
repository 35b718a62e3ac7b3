import { describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { endsJobHere, jobErrorOf } from "#node/jobs/runs/failures.ts";
import { Withdrawals } from "#node/jobs/runtime/withdrawals.ts";
import { describeError, restoreError } from "#node/workers/messages.ts";
import { applyGradient, initialOptimizerState } from "#src/learning/optimizer.ts";

const fromWorker = (error: unknown) => restoreError(describeError(error));

function applyFailed(cause: unknown): AlthingError {
	return new AlthingError("training.apply_failed", "a verified sum could not be applied", {}, { cause });
}

describe("a job's error", () => {
	it("names a model that would not be finite", () => {
		const settings = { learningRate: 1, momentum: 0 };
		let thrown: unknown;
		try {
			const gradient = Float64Array.of(1e300);
			applyGradient(settings, initialOptimizerState(settings, 1), new Float32Array(1), gradient);
		} catch (error) {
			thrown = fromWorker(error);
		}
		expect(jobErrorOf(applyFailed(thrown))).toMatchObject({ code: "learning.not_finite" });
	});

	it("hides the text of a bug", () => {
		const bug = new RangeError("The number 141.5 cannot be converted to a BigInt");
		for (const thrown of [bug, bug.message, fromWorker(bug), applyFailed(fromWorker(bug))])
			expect(jobErrorOf(thrown)).toMatchObject({
				code: "job.internal_error",
				message: expect.not.stringContaining("141"),
			});
	});

	it("names a full disk", () => {
		expect(jobErrorOf(fromWorker(new Error("ENOSPC: no space left"))).message).toContain("ENOSPC");
	});

	it.each([
		["job.internal_error", true, true],
		["workers.memory", true, true],
		["training.diverged", true, true],
		["trainer.keeps_failing", true, true],
		["study.bad_state", false, true],
		["workers.timeout", false, true],
		["workers.crashed", false, false],
		["workers.queue_full", false, false],
		["budget.exceeded", false, false],
		["data.changed", false, false],
	])("%s ends the job at once: %s, or %s if the node is needed", (code, ends, endsIfNeeded) => {
		expect([endsJobHere(code, false), endsJobHere(code, true)]).toEqual([ends, endsIfNeeded]);
	});
});

describe("a withdrawal", () => {
	const PHASES = { phaseTimeoutMs: 1000 };
	const error = new AlthingError("learning.not_finite", "lower the learning rate");

	function withdrawnFor(cause: AlthingError): Withdrawals {
		const withdrawals = new Withdrawals();
		withdrawals.note("job", { error: cause, round: 4 }, 0);
		return withdrawals;
	}

	it("ends the job after the time of a round", () => {
		const withdrawals = withdrawnFor(error);
		withdrawals.note("job", { error, round: 4 }, 5000);
		expect(withdrawals.failure("job", PHASES, 6000)).toBeUndefined();
		expect(withdrawals.failure("job", PHASES, 6001)).toBe(error);
		expect(withdrawals.failure("job", { ...PHASES, contributionTimeoutMs: 60_000 }, 65_000)).toBeUndefined();
	});

	it("ends the job after three failed attempts", () => {
		const withdrawals = withdrawnFor(error);
		const failures = [1, 2, 3].map(() => {
			withdrawals.noteFailedAttempt("job");
			return withdrawals.failure("job", PHASES, 0);
		});
		expect(failures).toEqual([undefined, undefined, error]);
	});

	it("is over with its own round, not an earlier one", () => {
		const withdrawals = withdrawnFor(error);
		withdrawals.forgetThroughRound("job", 3);
		expect(withdrawals.failure("job", PHASES, 60_000)).toBe(error);
		withdrawals.forgetThroughRound("job", 4);
		expect(withdrawals.failure("job", PHASES, 60_000)).toBeUndefined();
	});

	it("waits for a budget without a limit", () => {
		const withdrawals = withdrawnFor(new AlthingError("budget.exceeded", "the budget is spent"));
		expect(withdrawals.failure("job", PHASES, 1e9)).toBeUndefined();
	});
});
