import { describe, expect, test } from "vitest";
import { type ByteParts, joined } from "#crypto/encoding/byteParts.ts";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import { packRing, unpackRing } from "#crypto/masking/ringPacking.ts";
import { agree, generateAgreementKey } from "#crypto/primitives/keyAgreement.ts";
import { preliminarySessionId } from "#protocols/aggregation/configuration/sessionParameters.ts";
import { runAggregationTask, sumRecordSchema } from "#protocols/aggregation/index.ts";
import {
	type ChannelKeys,
	channelKeys,
	edgeTag,
	pairSeeds,
	sessionId,
} from "#protocols/aggregation/wire/sessionId.ts";
import { CohortSimulation, keysForTests, type MemberConfig } from "./cohortSimulation.ts";

/** Masks `value` in every coordinate towards one mate. */
function masked(value: number, key: Uint8Array, first: boolean): Uint32Array {
	const result = runAggregationTask({
		kind: "mask",
		values: new Uint32Array(1000).fill(value),
		add: first ? [key] : [],
		subtract: first ? [] : [key],
		length: 1000,
		modulusBits: 16,
	});
	if (result.kind !== "mask") throw new Error("not masked");
	return unpackRing(result.packed, 16, 1000);
}

describe("what a session's names bind", () => {
	const [a, b] = keysForTests(2).map(({ peer }) => peer) as [string, string];
	const [ka, kb] = [generateAgreementKey(), generateAgreementKey()];
	const sids = [7, 8].map((model) => {
		const { configs, peers } = new CohortSimulation();
		const config = { ...(configs[0] as MemberConfig), iteration: 0, coordinator: peers[0] as string };
		const modelHash = new Uint8Array(32).fill(model);
		return sessionId(preliminarySessionId({ ...config, modelHash }), new Uint8Array(32));
	}) as [Uint8Array, Uint8Array];
	const pairSeed = (sid: Uint8Array, secret: Uint8Array, own: string, maskKey: Uint8Array, peer: string) =>
		pairSeeds(sid, secret, own, [{ peer, maskKey }]).get(peer) as Uint8Array;

	// Spec: KEY-2, AGG-6
	test("both ends of an edge derive one seed, and masks made for one model cancel", () => {
		const sid = sids[0];
		const seed = pairSeed(sid, ka.secret, a, kb.publicKey, b);
		expect(pairSeed(sid, kb.secret, b, ka.publicKey, a)).toEqual(seed);
		expect(edgeTag(sid, seed)).toHaveLength(16);
		const [ya, yb] = [masked(5, seed, true), masked(6, seed, false)];
		expect(ya.every((value, i) => (value + (yb[i] as number)) % 65536 === 11)).toBe(true);
	});

	// Spec: KEY-1
	test("members given two models derive different masks: nothing decodes", () => {
		const [sidA, sidB] = sids;
		const ya = masked(5, pairSeed(sidA, ka.secret, a, kb.publicKey, b), true);
		const yb = masked(6, pairSeed(sidB, kb.secret, b, ka.publicKey, a), false);
		const hits = ya.filter((value, i) => (value + (yb[i] as number)) % 65536 === 11).length;
		// By chance each of the 1000 coordinates decodes with probability 2^-16.
		expect(hits).toBeLessThan(10);
	});

	// Spec: KEY-3
	test("the share channel differs by direction and session", () => {
		const shared = agree(ka.secret, kb.publicKey);
		const keys = [sids[0], sids[1]].flatMap((sid) => {
			const { sealing, opening } = channelKeys(sid, [shared], a, [b])[0] as ChannelKeys;
			return [sealing.join(), opening.join()];
		});
		expect(new Set(keys).size).toBe(4);
		const other = channelKeys(sids[0], [agree(kb.secret, ka.publicKey)], b, [a])[0] as ChannelKeys;
		expect([other.opening.join(), other.sealing.join()]).toEqual(keys.slice(0, 2));
	});
});

describe("a member outside the survivor set", () => {
	// Spec: AGG-10
	test("keeps its self seed closed even when its late input arrives", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3 });
		const late = cohort.peer(4);
		cohort.simulation.intercept(({ from, message }) =>
			from === late && message.kind === "input" ? [] : undefined,
		);
		cohort.runUntilEnded();
		expect(cohort.released(4)?.survivors).not.toContain(late);
		expect(cohort.released(4)?.sum).toEqual(cohort.expectedSum(cohort.peers.slice(0, 4)));
		expect(cohort.openedSeeds).not.toContain(late);
		expect(cohort.openedSeeds).toContain(cohort.peer(3));
	});
});

describe("what a member writes down", () => {
	// Spec: DUR-4
	test("is durable before the message that follows from it leaves, secrets before votes", () => {
		const cohort = new CohortSimulation();
		const { simulation } = cohort;
		const recordsOf = (peer: string) =>
			simulation.durable(peer).map((bytes) => sumRecordSchema.parse(decodeCanonical(bytes, 2 ** 24)));
		const kinds = new Set<string>();
		simulation.intercept(({ from, message }) => {
			if (message.kind !== "decision" && message.kind !== "reveal") return undefined;
			const records = recordsOf(from);
			const kept = records.flatMap((record) => record.kept);
			const isDecided = kept.some(
				(one) => "certificate" in one && one.certificate.statement.kind === "final",
			);
			if (message.kind === "reveal") expect(isDecided).toBe(true);
			else
				for (const { by, statement } of message.message.statements) {
					if (by !== from) continue;
					kinds.add(statement.kind);
					expect(kept).toContainEqual({ statement });
					expect(records.some(({ held }) => held === 0)).toBe(true);
				}
			return undefined;
		});
		cohort.runUntilEnded();
		expect([...kinds].sort()).toEqual(["final", "vote"]);
		cohort.check();
	});

	// Spec: DUR-6
	test("and cannot be read after a restart does not stop it: the others open the sum without it", () => {
		const cohort = new CohortSimulation();
		const { simulation } = cohort;
		const victim = cohort.peer(3);
		simulation.onOutput((peer, { kind }) => {
			if (peer !== victim || kind !== "decided" || cohort.output(3, "failed") !== undefined) return;
			simulation.at(simulation.nowMs, () => {
				cohort.crash(3);
				cohort.held.set(`${victim} 0`, cohort.held.get(`${victim} 0`)!.subarray(1));
				cohort.restart(3);
			});
		});
		cohort.runUntilEnded([0, 1, 2, 4]);
		expect(cohort.check([0, 1, 2, 4]).survivors).toEqual(cohort.peers);
		expect(cohort.output(3, "failed")?.error.code).toBe("aggregation.bad_held_session");
	});

	// Spec: AGG-6
	test("has no input and no mask in the clear", () => {
		const input = (index: number, length: number) => new Uint32Array(length).fill(0x010203 * (index + 1));
		const cohort = new CohortSimulation({ input });
		cohort.runUntilEnded();
		for (const [index, peer] of cohort.peers.entries()) {
			const held = joined(cohort.sums.get(peer)?.written.held.get(0) as ByteParts);
			const clear = Buffer.from(packRing(cohort.inputs[index] as Uint32Array, 24).subarray(0, 12));
			expect(held.length).toBeGreaterThan(1000);
			expect(Buffer.from(held).includes(clear)).toBe(false);
		}
	});
});

test.each([
	["one member", { members: 1, minimumSurvivors: 1, corruption: 0 }, /2 to 1024 members/],
	["sums of two among three with a cheater", { members: 3, minimumSurvivors: 2, corruption: 1 }, /must be 3/],
	["a threshold of one", { minimumSurvivors: 1, corruption: 0 }, /minimumSurvivors must be 2/],
	["an electorate without a quorum", { corruption: 5 }, /cannot tolerate 5/],
])("a configuration with %s is refused", (_, options, message) => {
	expect(() => new CohortSimulation(options)).toThrow(message);
});
