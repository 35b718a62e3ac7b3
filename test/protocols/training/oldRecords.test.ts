/** A round's result as commit 03bc768 journaled it, with a one-phase certificate. */
import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { quorumOfAll } from "#protocols/decision/index.ts";
import { isCertifiedResult } from "#protocols/training/certified.ts";
import { type RoundResult, resultHash } from "#protocols/training/result.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { certificateBy } from "../decision/castBallots.ts";

const keys = keysForTests(5);
const electorate = { members: keys.map(({ peer }) => peer), corruption: 1 };
const job = { federationId: "fed", jobId: "job", electorate, isQuorum: quorumOfAll(electorate) };
const hash = new Uint8Array(32).fill(1);
const content: RoundResult = {
	jobId: "job",
	round: 3,
	outcome: "released",
	attempt: 0,
	survivors: electorate.members,
	stateHash: hash,
	beacon: hash,
	metrics: {},
	previous: hash,
};

function verifiesWhenStored(stored: RoundResult, voters: number, instance = "job/3"): boolean {
	const slot = { scope: "fed", subject: "result", instance, attempt: 0 };
	const certificate = certificateBy(keys.slice(0, voters), slot, resultHash(content));
	const record = decodeWriteAhead(encodeCanonical({ kind: "result", certificate, content: stored } as never));
	if (record.kind !== "result") throw new Error("not a result");
	return isCertifiedResult(job, { content: record.content, proof: { votes: record.certificate } });
}

// Spec: VER-4
test("a stored result with a quorum's votes verifies", () => {
	expect(verifiesWhenStored(content, 4)).toBe(true);
});

test("too few votes, or votes for another result or round, do not verify", () => {
	expect(verifiesWhenStored(content, 3)).toBe(false);
	expect(verifiesWhenStored({ ...content, stateHash: new Uint8Array(32) }, 4)).toBe(false);
	expect(verifiesWhenStored(content, 4, "job/2")).toBe(false);
});
