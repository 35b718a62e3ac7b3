/** The remedies for a member's file, in each state of its jobs. */
import { expect, it } from "vitest";
import {
	describeFileRemedy,
	explainClosedJob,
	explainCompletedMeasurement,
} from "#node/training/member/closedJob.ts";

const [FIRST, SECOND] = ["a".repeat(12), "b".repeat(12)];
const completed = { id: FIRST, state: "completed", decision: "accepted" } as const;

it("offers only the abort while an approved job is open, and mentions epsilon only with noise", () => {
	const jobs = [completed, { id: SECOND, state: "proposed", decision: "accepted" }] as const;
	expect(describeFileRemedy(jobs, FIRST, true)).toContain(`althing job abort ${SECOND}`);
	expect(describeFileRemedy(jobs, FIRST, true)).not.toMatch(/job file|epsilon/);
	expect(describeFileRemedy(jobs, FIRST, false)).toContain("epsilon");
});

it("names the job that waits for a decision, or else the one that has ended", () => {
	const pending = { id: SECOND, state: "proposed", decision: "pending" } as const;
	expect(describeFileRemedy([completed, pending], FIRST, true)).toContain(
		`not approved it yet, run \`althing job file ${SECOND} FILE`,
	);
	expect(describeFileRemedy([completed], FIRST, true)).toContain(
		`for later jobs, run \`althing job file ${FIRST} FILE`,
	);
});

it("sends the member of an aborted job to the next proposal", () => {
	expect(explainClosedJob({ ...completed, state: "aborted" })).toMatch(/ended as aborted.*next proposal/);
});

it("also gives the remedy for after the approval, which may follow in the same command", () => {
	const pending = { id: FIRST, state: "proposed", decision: "pending" } as const;
	expect(describeFileRemedy([pending], FIRST, false)).toMatch(
		new RegExp(`^Once you have approved.*althing job abort ${FIRST}.*--answer values:COLUMN=`),
	);
});

it("leads from a completed measurement to its training", () => {
	const measurement = { ...completed, name: "ins", dataset: "ins", technique: "query" };
	const explain = (changes: object) => {
		const training = { ...measurement, id: SECOND, technique: "federated_learning", ...changes };
		return explainCompletedMeasurement(measurement as never, [measurement, training] as never);
	};
	for (const state of ["proposed", "running", "failed"])
		expect(explain({ state })).toContain(`althing job abort ${SECOND}`);
	expect(explain({ state: "completed" })).toBeUndefined();
	expect(explain({ state: "running", dataset: "other" })).toContain("has not reached this node");
});
