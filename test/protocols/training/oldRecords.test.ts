/** A round's result as commit 03bc768 journaled it, with a one-phase certificate. */
import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { isCertifiedResult } from "#protocols/training/certified.ts";
import { type RoundResult, resultHash } from "#protocols/training/result.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { certificateBy } from "../decision/castBallots.ts";

const keys = keysForTests(5);
const electorate = { members: keys.map(({ peer }) => peer), corruption: 1 };
const job = { federationId: "fed", jobId: "job", electorate };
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

// Spec: VER-4
test("is read from the journal, but not accepted from a peer", () => {
	const slot = { scope: "fed", subject: "result", instance: "job/3", attempt: 0 };
	const certificate = certificateBy(keys, slot, resultHash(content));
	const record = { kind: "result", certificate, content };

	expect(decodeWriteAhead(encodeCanonical(record as never))).toEqual(record);
	expect(isCertifiedResult(job, { content, proof: { votes: certificate } })).toBe(false);
});
