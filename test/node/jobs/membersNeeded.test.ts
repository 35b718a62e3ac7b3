import { expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { judgeDraft } from "#node/jobs/status/jobCheck.ts";
import { beyondQuorumNotes } from "#node/jobs/status/membersNeeded.ts";
import { schemaFitOf } from "#node/jobs/status/schemaFit.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";
import { charterOf } from "./oneNode.ts";

function jobAmong(members: number, minimumCohort: number) {
	const keys = Array.from({ length: members }, () => signingKeyFromSeed(generateIdentitySeed()));
	const spec = { ...digitsJob(), waitFor: "quorum" as const };
	return { spec, charter: charterOf(keys, { minimumCohort }), submitter: keys[0]!.peer };
}

function checkWithoutData(members: number) {
	const draft = { ...jobAmong(members, 3), who: { participants: members }, plan: {}, notices: [] };
	const judge = async () => ({ decision: "refuse", code: "policy.no_data", reason: "no dataset" });
	return judgeDraft(draft as never, { judge: { judge }, costs: { costOf: () => undefined } } as never);
}

it("says why a quorum is not enough, and nothing if it is", () => {
	expect(beyondQuorumNotes(jobAmong(3, 3))).toEqual([
		"The job needs all 3 members, which is more than the quorum of 2, because the charter's minimumCohort is 3.",
	]);
	expect(beyondQuorumNotes(jobAmong(7, 6))[0]).toContain("6 of the 7 members");
	expect(beyondQuorumNotes(jobAmong(4, 3))).toEqual([]);
});

it("finds beforehand that the others are too few without this organization", async () => {
	expect(await checkWithoutData(3)).toMatchObject({
		cannotRun: { code: "policy.no_data" },
		notes: [expect.stringContaining("all 3 members")],
	});
	expect(await checkWithoutData(4)).not.toHaveProperty("cannotRun");
});

it("does not word unpublished schemas as a failure", () => {
	const job = jobAmong(3, 3);
	const own = { description: job.spec.data.description as never, columns: [] };
	const { enough, summary } = schemaFitOf(job, { own, offersOf: () => new Map() as never });
	expect([enough, summary]).toEqual(["unknown", expect.stringContaining("no mismatch is known")]);
});
