/** Certificates of format 1: what charters, starts and results of commit 03bc768 rest on. */
import { expect, test } from "vitest";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { isVotedFor, type QuorumCertificate, type Slot } from "#protocols/decision/index.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { certificateBy } from "./castBallots.ts";

const question: Slot = { scope: "fed", subject: "result", instance: "job/3" };
const slot = { ...question, attempt: 2 };
const A = new Uint8Array(32).fill(1);
const B = new Uint8Array(32).fill(2);
const keys = keysForTests(5);
const electorate = { members: keys.map(({ peer }) => peer), corruption: 1 };
const [stranger] = keysForTests(1, 77) as [SigningKey];

// Spec: VER-4
test("a quorum of votes certifies a value, in whichever attempt", () => {
	expect(isVotedFor(electorate, certificateBy(keys.slice(1), slot, A), question, A)).toBe(true);
	expect(isVotedFor(electorate, certificateBy(keys, { ...slot, attempt: 0 }, A), question, A)).toBe(true);
});

// Spec: VER-4
test("anything less, else or forged does not", () => {
	const sound = certificateBy(keys.slice(1), slot, A);
	const [first, ...rest] = sound.votes as [QuorumCertificate["votes"][number], ...QuorumCertificate["votes"]];
	const others = [
		{ ...sound, votes: rest },
		{ ...sound, votes: [...rest, rest[0]!] },
		{ ...sound, votes: [...rest, { ...first, signature: rest[0]!.signature }] },
		{ ...sound, slot: { ...slot, attempt: 1 } },
		{ ...sound, slot: { ...slot, instance: "job/4" } },
		{ ...sound, value: B },
		certificateBy([stranger, ...keys.slice(2)], slot, A),
	];
	for (const other of others) expect(isVotedFor(electorate, other, question, A)).toBe(false);
	expect(isVotedFor(electorate, sound, question, B)).toBe(false);
	for (const other of [{ instance: "job/4" }, { subject: "charter" }, { scope: "other" }])
		expect(isVotedFor(electorate, sound, { ...question, ...other }, A)).toBe(false);
});
