import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { attest } from "#protocols/aggregation/hierarchy/attestations.ts";
import {
	certifiedBy,
	cohortSlot,
	isMajority,
	rootSlot,
	survivorsOf,
} from "#protocols/aggregation/hierarchy/statements.ts";
import { OWN_COMPUTATIONS } from "#protocols/aggregation/index.ts";
import type { AssignedCohort } from "#protocols/aggregation/sum/treeProtocol.ts";
import { certificateOf as certificateBy } from "#protocols/decision/index.ts";
import { keysForTests } from "../cohortSimulation.ts";

const NAME = { federationId: "ab".repeat(32), jobId: "job", round: 3 };
const keys = keysForTests(8, 2);
const peers = keys.map(({ peer }) => peer);
const cohorts = [peers.slice(0, 4), peers.slice(4)].map((members, index) => ({
	index,
	electorate: { members, corruption: 1 },
	minimumSurvivors: 3,
	parameters: { graph: "complete" },
	graphSeed: new Uint8Array(32).fill(index),
	coordinator: members[0],
})) as unknown as readonly AssignedCohort[];

function certificateOf(cohort: number, slot: ReturnType<typeof cohortSlot>, value: Uint8Array, voters = 3) {
	const { members } = (cohorts[cohort] as AssignedCohort).electorate;
	const said = keys
		.filter(({ peer }) => members.includes(peer))
		.slice(0, voters)
		.map((key) => attest(key, slot, value));
	const signatures = new Map(said.map(({ by, signature }) => [by, signature]));
	return { cohort, certificate: certificateBy(members, said[0]!.statement, signatures) };
}

describe("what the members of a hierarchy sign for", () => {
	const value = new Uint8Array(32).fill(7);
	const slot = (cohort: number) => cohortSlot(NAME, cohort);

	test("two sets of cohorts that may each decide share one", async () => {
		await fc.assert(
			fc.property(
				fc.integer({ min: 1, max: 64 }),
				fc.iterator(fc.boolean(), { minLength: Infinity }),
				fc.iterator(fc.boolean(), { minLength: Infinity }),
				(count, first, second) => {
					const [a, b] = [first, second].map((bits) => [...bits.take(count)]) as [boolean[], boolean[]];
					const size = (set: boolean[]) => set.filter(Boolean).length;
					if (!isMajority(size(a), count) || !isMajority(size(b), count)) return;
					expect(a.some((is, i) => is && b[i])).toBe(true);
				},
			),
			{ numRuns: 500, seed: 9 },
		);
		expect(isMajority(2, 4)).toBe(false);
	});

	test("is certified by a quorum of the cohort itself, in its own slot, for this value", () => {
		const by = (...certificates: ReturnType<typeof certificateOf>[]) => [
			...certifiedBy(cohorts, certificates, slot, value, OWN_COMPUTATIONS),
		];
		expect(by(certificateOf(0, slot(0), value), certificateOf(1, slot(1), value))).toEqual([0, 1]);
		expect(by(certificateOf(0, slot(0), value, 2))).toEqual([]);
		expect(by(certificateOf(0, slot(1), value))).toEqual([]);
		expect(by(certificateOf(0, rootSlot(NAME, 0, value), value))).toEqual([]);
		expect(by(certificateOf(0, slot(0), new Uint8Array(32)))).toEqual([]);
		expect(by({ ...certificateOf(0, slot(0), value), cohort: 1 })).toEqual([]);
		expect(by({ ...certificateOf(0, slot(0), value), cohort: 9 })).toEqual([]);
	});

	test("names survivors of its cohort, and no fewer than it may have", () => {
		const named = (bits: number, cohort = 0) =>
			survivorsOf(cohorts, { cohort, survivors: Uint8Array.of(bits) });
		expect(named(0b1011)).toEqual([peers[0], peers[1], peers[3]]);
		expect(named(0b0011)).toBeUndefined();
		expect(named(0b11111)).toBeUndefined();
		expect(named(0b1011, 2)).toBeUndefined();
	});
});
