/** Start certificates of format 1, which only stored jobs have. */
import { expect, test } from "vitest";
import { startHash } from "#protocols/agreement/index.ts";
import type { CertifiedStart } from "#protocols/agreement/messages.ts";
import { isCertifiedStart } from "#protocols/agreement/validity.ts";
import { castBallot } from "../decision/castBallots.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

// Spec: VER-4
test("a quorum's ballots do not certify a start that a peer sends", () => {
	const job = new AgreementSimulation();
	job.run();
	const start = { ...job.agreed.start, participants: job.agreed.start.participants.slice(1) };
	const slot = { scope: job.proposal.federationId, subject: "job", instance: start.jobId, attempt: 2 };
	const value = startHash(start);
	const votes = [0, 1, 2, 4]
		.map((index) => castBallot(job.keys[index]!, slot, value))
		.map(({ voter, signature }) => ({ voter, signature }));
	const rules = {
		proposal: job.proposal,
		electorate: { members: job.peers, corruption: 1 },
		minimumCohort: 3,
	};
	const started = { generation: 0, start, certificate: { slot, value, votes } } as CertifiedStart;

	expect(isCertifiedStart(rules, started)).toBe(false);
});
