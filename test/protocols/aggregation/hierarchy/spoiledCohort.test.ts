import { beforeEach, expect, test, vi } from "vitest";
import { attest } from "#protocols/aggregation/hierarchy/attestations.ts";
import { dealingHash } from "#protocols/aggregation/hierarchy/cohortAssignment.ts";
import { convictionSlot, convictionValue } from "#protocols/aggregation/hierarchy/statements.ts";
import { decodeMessage } from "#protocols/aggregation/index.ts";
import type { PeerId } from "#protocols/contract.ts";
import { certificateOf } from "#protocols/decision/index.ts";
import { HierarchySimulation, ROUND } from "./hierarchySimulation.ts";

const dealing = vi.hoisted(() => ({ count: 0 }));
beforeEach(() => {
	dealing.count = 0;
});

/** The first dealer shares another self seed than it commits to. It is the first coordinator to send a roster. */
vi.mock("#crypto/sharing/verifiableSharing.ts", async (original) => {
	const real = await original<typeof import("#crypto/sharing/verifiableSharing.ts")>();
	return {
		...real,
		dealShares: (request: Parameters<typeof real.dealShares>[0]) => {
			const secret = request.secret.slice();
			if (dealing.count++ === 0) secret[0]! ^= 1;
			return real.dealShares({ ...request, secret });
		},
	};
});

const twoCohorts = () => new HierarchySimulation({ members: 10, cohortSize: 5, corruption: 1 });

/** Two cohorts, and a cheater that keeps back its seed and the opening. */
function spoiledRound() {
	const hierarchy = twoCohorts();
	let cheater: PeerId | undefined;
	const openings: Parameters<typeof hierarchy.simulation.inject>[0][] = [];
	let withholds = true;
	hierarchy.simulation.intercept((envelope) => {
		const { from, message } = envelope;
		if (message.kind !== "cohort" || message.message.kind !== "session") return undefined;
		const { kind } = decodeMessage(message.message.body);
		if (kind === "roster") cheater ??= from;
		if (from !== cheater || !withholds || (kind !== "opening" && kind !== "reveal")) return undefined;
		if (kind === "opening") openings.push(envelope);
		return [];
	});
	const openToOne = () => {
		withholds = false;
		hierarchy.simulation.inject(openings[0]!);
	};
	return { hierarchy, cheater: () => cheater, openToOne };
}

/** Each member's outcomes of the round: an offender, or "released". */
function outcomes({ peers, simulation }: HierarchySimulation): string[][] {
	return peers.map((peer) =>
		simulation.outputs(peer).flatMap((output) => {
			if (output.kind === "spoiled") return [output.offender];
			return output.kind === "released" ? [output.kind] : [];
		}),
	);
}

test("all members decide on the conviction, and an opening after that changes nothing", {
	tags: "slow",
}, () => {
	const { hierarchy, cheater, openToOne } = spoiledRound();
	const { peers } = hierarchy;
	hierarchy.run(peers, 40_000);
	expect(outcomes(hierarchy)).toEqual(peers.map(() => [cheater()]));
	openToOne();
	hierarchy.run(peers, 80_000);
	expect(outcomes(hierarchy)).toEqual(peers.map(() => [cheater()]));
	expect(hierarchy.contradictions()).toEqual([]);
});

test("lost votes and certificates of a conviction are sent again", () => {
	const { hierarchy, cheater } = spoiledRound();
	const sent = new Set<string>();
	hierarchy.rewrite(({ kind }, { from, to }) => {
		const key = `${kind} ${from} ${to}`;
		if (!kind.startsWith("convict") || sent.has(key)) return undefined;
		sent.add(key);
		return null;
	});
	hierarchy.run(hierarchy.peers, 40_000);
	expect(outcomes(hierarchy)).toEqual(hierarchy.peers.map(() => [cheater()]));
});

test("the round has its root if the dealer opens the sum before its conviction is certified", () => {
	const { hierarchy, openToOne } = spoiledRound();
	const { peers, simulation } = hierarchy;
	hierarchy.rewrite(({ kind }) => (kind === "convictionVote" ? null : undefined));
	hierarchy.run(peers, 40_000);
	expect(peers.filter((peer) => simulation.faults(peer).some(({ proof }) => proof))).toHaveLength(4);
	expect(outcomes(hierarchy).flat()).toEqual([]);
	openToOne();
	hierarchy.run(peers);
	for (const peer of peers) expect(hierarchy.released(peer)?.sum).toEqual(hierarchy.expected(peers));
	expect(hierarchy.contradictions()).toEqual([]);
});

test.each([
	["a quorum of its cohort", { cohort: 0, signers: 4, round: ROUND.round }, true],
	["one member fewer", { cohort: 0, signers: 3, round: ROUND.round }, false],
	["all of another cohort", { cohort: 1, signers: 5, round: ROUND.round }, false],
	["its cohort in another round", { cohort: 0, signers: 5, round: ROUND.round - 1 }, false],
])(
	"only a quorum of its cohort convicts a member: attested by %s",
	{ tags: "slow" },
	(_, { cohort, signers, round }, convicts) => {
		// No dealer cheats.
		dealing.count = 1;
		const hierarchy = twoCohorts();
		const { peers, keys, cohorts, simulation } = hierarchy;
		const offender = cohorts[0]!.electorate.members[4]!;
		const { members } = cohorts[cohort]!.electorate;
		const slot = convictionSlot({ ...ROUND, round }, offender);
		const value = convictionValue(dealingHash(cohorts), offender);
		const votes = members.slice(0, signers).map((peer) => attest(keys[peers.indexOf(peer)]!, slot, value));
		const signatures = new Map(votes.map(({ by, signature }) => [by, signature]));
		const certificate = certificateOf(members, votes[0]!.statement, signatures);
		simulation.at(1, () => {
			for (const to of peers.filter((peer) => peer !== offender)) {
				for (const signed of votes)
					hierarchy.send(offender, to, { kind: "convictionVote", offender, signed });
				hierarchy.send(offender, to, { kind: "convicted", offender, certificate });
			}
		});
		hierarchy.run(peers, 20_000);
		expect(outcomes(hierarchy)).toEqual(peers.map(() => [convicts ? offender : "released"]));
	},
);
