/** Which jobs can have a rule on shares, and what a site shares in them. */
import { describe, expect, it } from "vitest";
import { sha256 } from "#crypto/primitives/hash.ts";
import { training } from "#src/catalog/allTechniques.ts";
import { float32ToBytes } from "#src/learning/littleEndian.ts";
import {
	participantOrderFor,
	planSharedRounds,
	type SharedTrainingPlan,
	withoutParticipants,
} from "#src/techniques/training/plan/sharedRounds.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { sharedInputs, sharedResult } from "#src/techniques/training/release/sharedUpdate.ts";
import type { SHARED_RULES } from "#src/techniques/training/robustness/shares/allRules.ts";
import { digitsJob } from "../federation.ts";

const HASH = new Uint8Array(32);
const who = (participants: number, corruption = 1) => ({
	participants,
	corruption,
	minimumSurvivors: participants,
});
const choice = (rule: keyof typeof SHARED_RULES, attackers = 1) =>
	({ mode: "secret_sharing", rule, attackers, clientMomentum: 0 }) as const;
const jobWith = (rule: keyof typeof SHARED_RULES, more: Parameters<typeof digitsJob>[0] = {}) =>
	digitsJob({
		privacy: { mechanism: "none" },
		training: { expectedBatch: undefined },
		...more,
		robustness: choice(rule),
	});

describe("a job whose rule is computed on shares", () => {
	it("is refused where its rounds would take too many bytes, participants or attackers, with what to take instead", () => {
		expect(() => planSharedRounds(choice("trimmed_mean"), 10_000, 4, who(5))).toThrow(/rule multi_krum/);
		expect(() => planSharedRounds(choice("coordinate_median"), 100, 4, who(40))).toThrow(/rule multi_krum/);
		expect(() => planSharedRounds(choice("multi_krum"), 100, 4, who(110))).toThrow(/norm_bound/);
		expect(() => planSharedRounds(choice("multi_krum", 6), 100, 4, who(60))).toThrow(/5 attackers/);
		expect(() => planSharedRounds(choice("coordinate_median"), 100, 4, who(5, 3))).toThrow(
			/3 may be corrupt/,
		);
		expect(() => planSharedRounds(choice("multi_krum"), 100, 4, who(4))).toThrow(/at least 5 updates/);
	});

	it("fits the largest multi-Krum among five into the default memory limit", () => {
		const length = 240_000;
		const { vectorBytes } = planSharedRounds(choice("multi_krum"), length, 4, who(5));
		expect(vectorBytes).toBeLessThan(3000 * 2 ** 20);
		// Everybody holds the directions of the length check, and the two matrices of bits that they are made of.
		expect(vectorBytes).toBeGreaterThan(3 * 48 * 16 * length);
	});

	it("is refused with noise in shares", () => {
		const distributed = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 0.5 };
		const training = { expectedBatch: 700 };
		expect(() => jobWith("coordinate_median", { privacy: distributed, training })).toThrow(/site_gaussian/);
	});

	it("has a committee of many participants compute, drawn anew in each round", { tags: "slow" }, () => {
		const rounds = planSharedRounds(choice("multi_krum", 3), 500, 4, who(100, 3));
		expect(rounds).toMatchObject({ shape: { sites: 100, parties: 7 }, threshold: 3 });
		// Of whom a fifth may be corrupt, as charters assume.
		const usual = planSharedRounds(choice("multi_krum", 3), 650, 4, who(100, 20));
		expect(usual).toMatchObject({ shape: { parties: 41 }, threshold: 20 });
		expect(usual.bytesSent).toBeLessThan(90_000_000);
		const peers = Array.from({ length: 100 }, (_, i) => `peer ${i}`);
		const [first, second] = [1, 2].map((round) =>
			participantOrderFor(rounds, peers, sha256(Uint8Array.of(round))),
		);
		expect([...first!].sort()).toEqual([...peers].sort());
		expect(first).not.toEqual(second);
		const few = planSharedRounds(choice("multi_krum"), 500, 4, who(5));
		expect(participantOrderFor(few, peers.slice(0, 5), sha256(Uint8Array.of(1)))).toEqual(peers.slice(0, 5));
	});

	it("goes on without who cheated, as one attacker less, and without who left if the rule allows", () => {
		const plan = (rule: keyof typeof SHARED_RULES, participants: number) =>
			({
				onShares: planSharedRounds(choice(rule), 20, 4, who(participants)),
				planned: {},
				hash: HASH,
			}) as never;
		const without = (rule: keyof typeof SHARED_RULES, participants: number, gone: object) =>
			withoutParticipants(plan(rule, participants), { cheated: 0, left: 0, ...gone }).onShares;
		expect(without("multi_krum", 5, { cheated: 1 })).toMatchObject({
			shape: { sites: 4, parties: 4, attackers: 0 },
			threshold: 1,
		});
		expect(() => without("multi_krum", 5, { left: 1 })).toThrow(/at least 5 updates/);
		expect(without("coordinate_median", 5, { left: 1 }).shape).toMatchObject({ sites: 4, attackers: 1 });
		// Of two each would know the other's update.
		expect(() => without("coordinate_median", 3, { cheated: 1 })).toThrow(/hides updates from/);
	});

	it("gives the aggregate in the update's unit, and the figures' sums", () => {
		const spec = jobWith("trimmed_mean");
		const plan = training.plan(spec, who(5)) as SharedTrainingPlan;
		const state = initialState(spec, plan, "job", new Uint8Array(32));
		const rounds = plan.onShares;
		const update = new Float32Array(plan.publicValues!).fill(0.1);
		const vector = new Uint32Array(plan.length).fill(7);
		const inputs = sharedInputs(spec, rounds, state, { vector, publicPart: float32ToBytes(update) }, []);
		expect(inputs.figures).toEqual(Float64Array.from(vector));
		// Five sites with the same update: three of them are summed.
		const opened = {
			figures: Array.from(vector, () => 2n ** 32n + 35n),
			sum: Array.from(update, (_, place) => 3n * BigInt(inputs.values![place]!)),
		};
		const { sum, aggregate } = sharedResult(spec, rounds, state, [opened]);
		expect(sum).toEqual(new Uint32Array(plan.length).fill(35));
		for (const mean of aggregate) expect(mean).toBeCloseTo(0.1, 2);
		// The next round's numbers are spread around this one's.
		const next = sharedResult(spec, rounds, { ...state, lastAggregate: aggregate }, [opened]);
		expect(next.aggregate[0]).toBeCloseTo((aggregate[0]! * 8 * aggregate[0]!) / (10 / Math.sqrt(650)), 2);
	});
});
