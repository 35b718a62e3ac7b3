import { expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { leafHash } from "#crypto/primitives/merkle.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { committedShares, SEALED_SHARE_BYTES, sharingTree } from "#crypto/sharing/verifiableSharing.ts";
import { EncryptedShares } from "#protocols/aggregation/cohort/encryptedShares.ts";
import type { Context } from "#protocols/aggregation/runtime/context.ts";
import { Outbox } from "#protocols/aggregation/runtime/outbox.ts";
import { type Phase, Phases } from "#protocols/aggregation/runtime/phases.ts";
import { Turns } from "#protocols/aggregation/runtime/turns.ts";
import { CohortSimulation } from "./cohortSimulation.ts";

const members = Array.from({ length: 200 }, (_, i) => `peer-${i}`);

const MIB = 2 ** 20;

/** Returns the members that one call asks, with requests of this size. */
function askedBy(
	turns: Turns,
	call: "askNext" | "askAgain",
	missing: readonly string[],
	bytes = MIB,
): string[] {
	const asked: string[] = [];
	turns[call](missing, (peer) => {
		asked.push(peer);
		return bytes;
	});
	return asked;
}

test.each([
	["large", MIB, 64],
	["smaller", MIB / 4, 128],
	["small", 1000, 200],
	["omitted", 0, 64],
])("%s requests (%i bytes) are awaited %i at a time, and everybody's turn comes", (_, bytes, atOnce) => {
	const turns = new Turns(true);
	const missing = new Set(members);
	const asked: string[] = [];
	for (let step = 0; missing.size > 0; step++) {
		asked.push(...askedBy(turns, "askNext", [...missing], bytes));
		expect(asked.filter((peer) => missing.has(peer)).length).toBe(Math.min(atOnce, missing.size));
		missing.delete(asked[step] as string);
	}
	expect(asked).toEqual(members);
});

test("those who are silent are asked again, and hold up nobody", () => {
	const turns = new Turns(true);
	expect(askedBy(turns, "askNext", members)).toEqual(members.slice(0, 64));
	expect(askedBy(turns, "askNext", members)).toEqual([]);
	expect(turns.isOpen(members)).toBe(true);
	expect(askedBy(turns, "askAgain", members)).toEqual(members.slice(0, 128));
	expect(askedBy(turns, "askAgain", members)).toEqual(members.slice(0, 192));
	expect(askedBy(turns, "askAgain", members)).toEqual(members);
	expect(turns.isOpen(members)).toBe(false);
});

test("while replies arrive, a retransmission repeats only the 64 oldest requests", () => {
	const turns = new Turns(true);
	expect(askedBy(turns, "askNext", members, 1000)).toEqual(members);
	expect(askedBy(turns, "askAgain", members.slice(1), 1000)).toEqual(members.slice(1, 65));
	expect(askedBy(turns, "askAgain", members.slice(2), 1000)).toEqual(members.slice(65, 129));
	expect(askedBy(turns, "askAgain", members.slice(2), 1000)).toHaveLength(198);
});

test("where requests may not queue, 64 members are asked at a time, and all silent ones again", () => {
	const turns = new Turns(false);
	expect(askedBy(turns, "askNext", members, 1000)).toEqual(members.slice(0, 64));
	expect(askedBy(turns, "askAgain", members.slice(1), 1000)).toEqual(members.slice(1, 128));
	expect(askedBy(turns, "askAgain", members.slice(2), 1000)).toEqual(members.slice(2, 192));
});

test("sealed shares come back whole, with the proof of the tree that their dealer signed", () => {
	const dealt = { leaves: randomBytes(7 * 32), sealed: randomBytes(7 * SEALED_SHARE_BYTES) };
	const kept = new EncryptedShares(dealt);
	const { root } = sharingTree(dealt.leaves, dealt.sealed);
	expect(kept.root).toEqual(root);
	for (let position = 0; position < 7; position++) {
		const share = kept.shareAt(position);
		const start = position * SEALED_SHARE_BYTES;
		expect(toHex(share.sealed)).toBe(toHex(dealt.sealed.subarray(start, start + SEALED_SHARE_BYTES)));
		const leaf = leafHash(dealt.leaves.subarray(position * 32, (position + 1) * 32));
		expect(committedShares([{ root, holders: 7, index: position + 1, ...share }])[0]?.leafHash).toEqual(leaf);
	}
	expect(kept.shareAt(-1)).toEqual({ sealed: new Uint8Array(), path: new Uint8Array() });
});

test("a cohort of more than 64 gets its small requests at once, and sums exactly though the first do not answer", {
	tags: "slow",
}, () => {
	const cohort = new CohortSimulation({
		members: 72,
		length: 4,
		minimumSurvivors: 50,
		corruption: 10,
		cohort: { graph: "ring", holders: 6, threshold: 3, mates: 4, windowSurvivors: 1 },
	});
	const silent = [1, 2, 3, 4, 5, 6];
	const awaited = new Set<string>();
	const answered = new Set<string>();
	let most = 0;
	cohort.simulation.intercept(({ from, to, message }) => {
		if (message.kind === "shareList" && !answered.has(to)) most = Math.max(most, awaited.add(to).size);
		if (message.kind !== "ack") return undefined;
		if (silent.includes(cohort.peers.indexOf(from))) return [];
		answered.add(from);
		awaited.delete(from);
		return undefined;
	});
	const alive = [...cohort.peers.keys()].filter((index) => !silent.includes(index));
	cohort.runUntilEnded(alive);
	const survivors = alive.map((index) => cohort.peer(index));
	for (const index of [0, 7, 71]) {
		expect(cohort.released(index)?.survivors).toEqual(survivors);
		expect(cohort.released(index)?.sum).toEqual(cohort.expectedSum(survivors));
	}
	expect(most).toBe(71);
});

test.each([
	["a complete graph", { graph: "complete" }, 0],
	["a ring", { graph: "ring", holders: 6, threshold: 3, mates: 4, windowSurvivors: 1 }, 3355],
] as const)(
	"on %s of 70, a phase in turns is prolonged only for the requests that may queue",
	(_, cohort, ms) => {
		const peers = members.slice(0, 70);
		const config = { phaseTimeoutMs: 5000, cohort };
		const isSparse = cohort.graph === "ring";
		const context = { config, isSparse, awaited: (some: string[]) => some } as unknown as Context;
		const out = new Outbox();
		const phase: Phase = {
			step: "shares",
			inTurns: true,
			missing: () => peers,
			ask: (peer) => out.send(peer, { kind: "open", sidPre: new Uint8Array(32) }),
			next: () => undefined,
		};
		new Phases(context, "test", () => {}).enter(phase, out);
		expect(out.effects().setTimer).toContainEqual({ id: "test/deadline", afterMs: 5000 + ms });
		expect(out.sends).toHaveLength(isSparse ? 70 : 64);
	},
);
