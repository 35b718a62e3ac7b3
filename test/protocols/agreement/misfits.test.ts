/** What a member tells the submitter about its file. */
import { expect, test } from "vitest";
import { AgreementSimulation } from "./agreementSimulation.ts";

const answers = ["accept", "accept", "accept", "accept", "silent"] as const;

function reportMisfit() {
	const job = new AgreementSimulation({ waitFor: "all", answers });
	job.run(1000);
	job.simulation.perform(job.peer(4), job.agreement(4).reportMisfit("label"));
	job.run(30_000);
	return job;
}

// Spec: AGR-11
test("a misfit reaches only the submitter, also after its restart, and ends with the acceptance", () => {
	const job = reportMisfit();
	job.simulation.crash(job.peer(0));
	job.restart(0);
	job.run(60_000);
	expect([...job.agreement(0).misfits]).toEqual([[job.peer(4), "label"]]);
	expect(job.agreement(1).misfits.size).toBe(0);

	job.respond(4);
	job.run(120_000);
	expect([job.agreement(0).misfits.size, job.participants(0)]).toEqual([0, [0, 1, 2, 3, 4]]);
});

test("a misfit can be withdrawn, and outlasts a refusal", () => {
	const [withdrawn, refused] = [reportMisfit(), reportMisfit()];
	withdrawn.simulation.perform(withdrawn.peer(4), withdrawn.agreement(4).reportMisfit(undefined));
	refused.respond(4, false);
	for (const job of [withdrawn, refused]) job.run(60_000);
	expect([withdrawn.agreement(0).misfits.size, refused.agreement(0).misfits.size]).toEqual([0, 1]);
});
