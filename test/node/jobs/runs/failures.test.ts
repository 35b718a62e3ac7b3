import { describe, expect, it } from "vitest";
import { AlthingError } from "../../../../crypto/error.ts";
import { DivergedJobs, endsJobHere, ownFailureIn } from "../../../../node/jobs/runs/failures.ts";
import { describeError, restoreError } from "../../../../node/workers/messages.ts";
import { applyGradient, initialOptimizerState } from "../../../../src/learning/optimizer.ts";
import { digitsJob } from "../../../src/techniques/training/federation.ts";

const spec = digitsJob();

function applyFailed(cause: unknown): AlthingError {
	return new AlthingError("training.apply_failed", "a verified sum could not be applied", {}, { cause });
}

describe("an error of training", () => {
	it("ends the job alone where the model would not be finite, as it comes from a worker", () => {
		const settings = { learningRate: 1, momentum: 0 };
		let thrown: unknown;
		try {
			const gradient = Float64Array.of(1e300);
			applyGradient(settings, initialOptimizerState(settings, 1), new Float32Array(1), gradient);
		} catch (error) {
			thrown = restoreError(describeError(error));
		}
		expect(ownFailureIn(applyFailed(thrown), spec)).toMatchObject({ code: "learning.not_finite" });
	});

	it("ends the job alone where its computation exceeded its time or memory", () => {
		for (const code of ["workers.timeout", "workers.memory"]) {
			const thrown = new AlthingError(code, "too much");
			expect(ownFailureIn(applyFailed(thrown), spec)).toBe(thrown);
			expect(ownFailureIn(thrown, spec)).toBeUndefined();
		}
	});

	it("ends the job alone where the disk lost the round's model before it was recorded", () => {
		const lost = new AlthingError("model.missing_state", "gone");
		expect(ownFailureIn(lost, spec)).toBe(lost);
	});

	it("is tried again where a contribution was late, and not where it took too much memory", () => {
		for (const code of ["workers.memory", "training.diverged", "trainer.keeps_failing"])
			expect(endsJobHere(code)).toBe(true);
		for (const code of ["workers.timeout", "workers.crashed", "budget.exceeded", "data.changed"])
			expect(endsJobHere(code)).toBe(false);
	});

	it("is not taken for the job's own where a worker is lost, or a promise cannot be written", () => {
		expect(ownFailureIn(applyFailed(new AlthingError("workers.crashed", "gone")), spec)).toBeUndefined();
		expect(ownFailureIn(applyFailed(new Error("unknown")), spec)).toBeUndefined();
		expect(ownFailureIn(new AlthingError("learning.not_finite", "elsewhere"), spec)).toBeUndefined();
		expect(ownFailureIn(new Error("disk full"), spec)).toBeUndefined();
	});
});

describe("a site whose training diverges", () => {
	const PHASES = { phaseTimeoutMs: 1000 };

	it("ends its job when the others have no round without it", () => {
		const sites = new DivergedJobs();
		sites.withdrawn("job", "learning.not_finite", "lower the learning rate", 0);
		sites.withdrawn("job", "learning.not_finite", "again", 5000);
		expect(sites.hopeless("job", PHASES, 6000)).toBeUndefined();
		expect(sites.hopeless("job", PHASES, 6001)).toMatchObject({ message: "lower the learning rate" });
		const slow = { ...PHASES, contributionTimeoutMs: 60_000 };
		expect(sites.hopeless("job", slow, 65_000)).toBeUndefined();
	});

	it("is out of one round when they have it", () => {
		const sites = new DivergedJobs();
		sites.withdrawn("job", "learning.not_finite", "lower the learning rate", 0);
		sites.progressed("job");
		expect(sites.hopeless("job", PHASES, 60_000)).toBeUndefined();
	});

	it("is no site that waits for budget", () => {
		const sites = new DivergedJobs();
		sites.withdrawn("job", "budget.exceeded", "the budget is spent", 0);
		expect(sites.hopeless("job", PHASES, 60_000)).toBeUndefined();
	});
});
