import { expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import { requireOwnRecipient } from "#node/jobs/admission/recipient.ts";
import { countNeededToStart } from "#node/jobs/admission/selection.ts";
import { requireSumProtection, withSumProtection } from "#node/jobs/admission/sumProtection.ts";
import { requireEnoughUpgraded } from "#node/jobs/admission/upgrades.ts";
import { plainDisclosure } from "#src/catalog/plainDisclosure.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { charterOf } from "../oneNode.ts";

const keys = Array.from({ length: 10 }, () => signingKeyFromSeed(generateIdentitySeed()));
const [centre, hospital] = keys.map(({ peer }) => peer) as [string, string];
const job = { ...digitsJob(), recipient: centre };

// Spec: AGR-13
it("counts the recipient among the members that may be corrupt, and toward nothing else", () => {
	// Nine members alone would assume one corrupt member.
	const charter = charterOf(keys);
	expect(requireCharter(job, charter)).toMatchObject({ participants: 9, corruption: 2 });
	expect(countNeededToStart(job, charter)).toBe(6);

	const strict = (minimumCohort: number) => () => requireCharter(job, charterOf(keys, { minimumCohort }));
	expect(strict(9)).not.toThrow();
	expect(strict(10)).toThrow(expect.objectContaining({ code: "job.too_few_parties" }));
});

it("gives a submitter no smaller sums for claiming to have no records", () => {
	// Two of three would be enough under this fraction, but not two of four.
	const charter = charterOf(keys.slice(0, 4), { minimumSurvivorFraction: 0.6 });
	expect(requireCharter(withSumProtection(job, charter), charter)).toMatchObject({
		corruption: 1,
		minimumSurvivors: 3,
	});

	const weak = { ...job, aggregation: { ...job.aggregation, minimumSurvivors: 2 } };
	expect(() => requireSumProtection(weak, charter)).toThrow(
		expect.objectContaining({ code: "job.weak_sums" }),
	);
});

it("lets a submitter name only itself", () => {
	expect(() => requireOwnRecipient(job, centre)).not.toThrow();
	for (const recipient of [hospital, "none"])
		expect(() => requireOwnRecipient({ recipient }, centre)).toThrow("must be its submitter");
});

it("names a member on another version that the job cannot do without", () => {
	const old = { upgrade: { who: "peer", to: "althing 9.0.0" } };
	const network = { versions: { of: (peer: string) => (peer === hospital ? old : {}) } } as never;

	expect(() => requireEnoughUpgraded(job, charterOf(keys.slice(0, 4)), network)).toThrow(
		expect.objectContaining({ code: "job.upgrade_needed", facts: { peers: [hospital] } }),
	);
	expect(requireEnoughUpgraded(job, charterOf(keys), network)).toEqual([
		expect.stringContaining("must upgrade"),
	]);
});

it("tells an approver that the requester learns what the participants do", () => {
	expect(plainDisclosure(job, 1).noised).toMatch(/^Participants and the requester can see/);
});
