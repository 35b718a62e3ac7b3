/** Jobs that were proposed or started before the decision protocol: their records and certificates of format 1. */
import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { type JobStart, startHash } from "#protocols/agreement/index.ts";
import type { CertifiedStart } from "#protocols/agreement/messages.ts";
import { isCertifiedStart } from "#protocols/agreement/validity.ts";
import { encodeWriteAhead } from "#protocols/agreement/writeAhead.ts";
import { castBallot } from "../decision/castBallots.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

/** A start that a new federation would not come to by itself: the first of the members is missing. */
function oldStart(job: AgreementSimulation): JobStart {
	job.run();
	const { start } = job.agreed;
	return { ...start, participants: start.participants.slice(1) };
}

/** Ballots as they were signed in commit 03bc768, in the slot of an attempt. */
function ballotsFor(job: AgreementSimulation, start: JobStart, voters: readonly number[], attempt = 0) {
	const { jobId } = start;
	const slot = { scope: job.proposal.federationId, subject: "job", instance: jobId, attempt };
	return voters.map((index) => castBallot(job.keys[index] as SigningKey, slot, startHash(start)));
}

/** The same job at members that restart with these records of format 1. */
function restarted(
	records: (job: AgreementSimulation, index: number) => readonly object[],
): AgreementSimulation {
	const job = new AgreementSimulation();
	const proposal = { kind: "proposal" as const, proposal: job.proposal };
	for (const index of job.peers.keys()) {
		job.simulation.crash(job.peer(index));
		const writeAheads = [
			encodeWriteAhead(proposal),
			...records(job, index).map((one) => encodeCanonical(one as never)),
		];
		job.simulation.perform(job.peer(index), { persist: writeAheads });
		job.restart(index);
	}
	return job;
}

// Spec: VER-4
test("a start certified by old ballots holds for all, and stays the job's first", () => {
	const earlier = new AgreementSimulation();
	const start = oldStart(earlier);
	const ballots = ballotsFor(earlier, start, [0, 1, 2, 4], 2);
	const [{ slot }] = ballots as [(typeof ballots)[number]];
	const votes = ballots.map(({ voter, signature }) => ({ voter, signature }));
	const certificate = { slot, value: startHash(start), votes };
	const record = { kind: "start", start, certificate };
	const rules = {
		proposal: earlier.proposal,
		electorate: { members: earlier.peers, corruption: 1 },
		minimumCohort: 3,
	};
	const started = { generation: 0, start, certificate } as CertifiedStart;
	expect(isCertifiedStart(rules, started)).toBe(true);
	expect(isCertifiedStart(rules, { ...started, generation: 1 })).toBe(false);
	expect(isCertifiedStart(rules, { ...started, start: earlier.agreed.start })).toBe(false);

	// One member alone had heard of it.
	const job = restarted((_, index) => (index === 2 ? [record] : []));
	job.run(60_000);
	for (const index of job.running) {
		expect(job.outputs(index, "started")[0]).toMatchObject({ generation: 0, start });
		expect(job.agreement(index).startedByOldRelease).toBe(true);
	}
	expect(earlier.agreement(0).startedByOldRelease).toBe(false);
	// The member that was missing joins by the new protocol.
	job.run(job.simulation.nowMs + 60_000, 1);
	expect(job.agreed.start.participants).toHaveLength(5);
});

// Spec: VER-4
test("a start that a quorum had voted for comes about, also when its certificate was never seen", () => {
	const earlier = new AgreementSimulation();
	const start = oldStart(earlier);
	const ballots = ballotsFor(earlier, start, [0, 1, 2, 3]);
	const job = restarted((_, index) => (index < 4 ? [{ kind: "ballot", ballot: ballots[index], start }] : []));
	job.run(60_000);
	for (const index of job.running)
		expect(job.outputs(index, "started")[0]).toMatchObject({ generation: 0, start });
});

test("old votes that were split or abstained do not keep a job from starting", () => {
	const earlier = new AgreementSimulation();
	const start = oldStart(earlier);
	const other = { ...start, participants: earlier.agreed.start.participants.slice(0, 4) };
	const job = restarted((_, index) => {
		if (index === 4) return [];
		const chosen = index < 2 ? start : other;
		return [{ kind: "ballot", ballot: ballotsFor(earlier, chosen, [index])[0], start: chosen }];
	});
	job.run(200_000);
	expect(job.agreed.start.participants.length).toBeGreaterThanOrEqual(4);
});
