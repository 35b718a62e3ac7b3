/** A job that no member can join later waits for the members that are still deciding. */
import { expect, test } from "vitest";
import { signAbort } from "#protocols/agreement/messages.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

const SETTINGS = { members: 4, joinable: false, waitFor: "connected" } as const;

// Spec: AGR-5
test.each([
	[true, [0, 1, 2, 3]],
	[false, [0, 1, 2]],
])("the start waits for a connected member's answer (accepts: %s)", (accepts, participants) => {
	const job = new AgreementSimulation({ ...SETTINGS, answers: ["accept", "accept", "accept", "silent"] });
	job.run(60_000);
	expect(job.started(0)).toBeUndefined();
	expect(job.agreement(0).awaited).toEqual([job.peer(3)]);
	job.respond(3, accepts);
	job.run(120_000);
	expect(job.participants(0)).toEqual(participants);
});

// Spec: AGR-5
test("it does not wait for a member that is offline", () => {
	const job = new AgreementSimulation({ ...SETTINGS, absent: () => [3] });
	job.run();
	expect(job.participants(0)).toEqual([0, 1, 2]);
});

test.each([
	["while it decides", "silent"],
	["after it approved", "accept"],
] as const)("it waits for a member that restarts %s", (_, answer) => {
	const job = new AgreementSimulation({ ...SETTINGS, answers: ["accept", "silent", "silent", answer] });
	job.run(5_000);
	job.simulation.crash(job.peer(3));
	for (const index of job.running) job.agreement(index).connectivity(job.peer(3), false);
	job.respond(1);
	job.respond(2);
	job.run(60_000);
	expect(job.started(0)).toBeUndefined();
	expect(job.agreement(0).awaited).toEqual([job.peer(3)]);
	job.restart(3);
	job.respond(3);
	job.run(180_000);
	expect(job.participants(0)).toEqual([0, 1, 2, 3]);
});

// Spec: AGR-9
test("a needed participant's abort reaches all members, even one that missed the start", () => {
	const job = new AgreementSimulation({ ...SETTINGS, needsAll: true, absent: () => [3] });
	expect(job.agreement(1).abort("before the start")).toEqual({});
	job.run();
	job.simulation.perform(job.peer(1), job.agreement(1).abort("too few records"));
	job.restart(3);
	job.run(180_000, () => false);
	for (const index of job.peers.keys()) {
		expect(job.agreement(index).aborted?.by).toBe(job.peer(1));
		expect(job.simulation.faults(job.peer(index))).toEqual([]);
	}
});

// Spec: AGR-9
test.each([
	["a member that does not participate", true, 3],
	["a participant that is not needed", false, 1],
])("%s cannot abort", (_, needsAll, index) => {
	const job = new AgreementSimulation({ ...SETTINGS, needsAll, absent: () => [3] });
	job.run();
	const abort = signAbort(job.proposal, job.keys[index]!, { jobId: job.agreement(0).jobId, reason: "no" });
	job.agreement(0).receive(job.peer(1), { kind: "abort", abort }, 0);
	expect(job.agreement(0).aborted).toBeUndefined();
});
