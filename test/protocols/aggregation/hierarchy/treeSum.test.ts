/** A whole tree in the simulator: three cohorts of eight, with latency, dropout and liars. */
import { describe, expect, test } from "vitest";
import { attest } from "#protocols/aggregation/hierarchy/attestations.ts";
import { rootSlot } from "#protocols/aggregation/hierarchy/statements.ts";
import type { PeerId } from "#protocols/contract.ts";
import { forgeRoot } from "./forgedRoot.ts";
import { HierarchySimulation, nameForTests, ROUND } from "./hierarchySimulation.ts";

/** All listed members released one sum, which is that of these survivors; nobody contradicted itself. */
function expectSum(hierarchy: HierarchySimulation, peers: readonly PeerId[], survivors = peers): void {
	const [first] = peers.map((peer) => hierarchy.released(peer));
	expect(first?.survivors).toEqual([...survivors].sort());
	expect(first?.sum).toEqual(hierarchy.expected(survivors));
	for (const peer of peers) expect(nameForTests(hierarchy.released(peer))).toBe(nameForTests(first));
	expect(hierarchy.contradictions()).toEqual([]);
}

/** Members of all cohorts but one. */
function outside(hierarchy: HierarchySimulation, out: number): PeerId[] {
	return hierarchy.cohorts.flatMap(({ index }) => (index === out ? [] : [...hierarchy.members(index)]));
}

describe("a tree of three cohorts", () => {
	test("gives everybody the sum of all", { tags: "slow" }, () => {
		const hierarchy = new HierarchySimulation();
		hierarchy.run(hierarchy.peers);
		expectSum(hierarchy, hierarchy.peers);
		for (const peer of hierarchy.peers) expect(hierarchy.simulation.faults(peer)).toEqual([]);
	});

	test("does so when every seventh message above the cohorts' sums is lost", () => {
		const hierarchy = new HierarchySimulation();
		let count = 0;
		hierarchy.simulation.intercept(({ message }) =>
			message.kind !== "cohort" && ++count % 7 === 0 ? [] : undefined,
		);
		hierarchy.run(hierarchy.peers, 600_000);
		expectSum(hierarchy, hierarchy.peers);
	});

	test("does so when a cohort's members all take themselves for its speaker", () => {
		const hierarchy = new HierarchySimulation();
		const members = hierarchy.members(2);
		hierarchy.onSent("cohortSum", hierarchy.speaker(2), () => {
			for (const member of members)
				for (const other of members) if (other !== member) hierarchy.losesSightOf(member, other);
			hierarchy.simulation.at(hierarchy.simulation.nowMs + 2000, () => hierarchy.tellLinks());
		});
		let paths = 0;
		hierarchy.rewrite((message) => {
			if (message.kind === "path") paths++;
			return undefined;
		});
		hierarchy.run(hierarchy.peers);
		expectSum(hierarchy, hierarchy.peers);
		// Each shows its mates the way once, and they do not go on telling each other.
		expect(paths).toBeLessThan(200);
	});

	test("sums those that remain when some drop out of each", () => {
		const { cohorts } = new HierarchySimulation();
		const lost = new Set(cohorts.map(({ electorate }) => electorate.members[3]));
		const hierarchy = new HierarchySimulation({ lost: (peer) => lost.has(peer) });
		const alive = hierarchy.peers.filter((peer) => !lost.has(peer));
		hierarchy.run(alive);
		expectSum(hierarchy, alive);
	});

	test("leaves a cohort out that cannot complete", () => {
		const dead = new Set(new HierarchySimulation().members(2).slice(1, 4));
		const hierarchy = new HierarchySimulation({ lost: (peer) => dead.has(peer) });
		const others = outside(hierarchy, 2);
		hierarchy.run(others);
		expectSum(hierarchy, others);
		for (const peer of hierarchy.members(2)) expect(hierarchy.released(peer)).toBeUndefined();
	});

	test("leaves a cohort out that dies when its sum is in the root already", () => {
		const hierarchy = new HierarchySimulation();
		hierarchy.onSent("cohortSum", hierarchy.speaker(2), () => {
			for (const peer of hierarchy.members(2)) hierarchy.crash(peer);
		});
		const others = outside(hierarchy, 2);
		hierarchy.run(others);
		expectSum(hierarchy, others);
	});
});

describe("when the combiner", () => {
	test.each([
		["is dead before it has a sum", "cohortSum"],
		["dies having shown its root to one cohort", "path"],
		["dies having shown the checked root to one cohort", "attested"],
	] as const)("%s, the next in line ends the round", { tags: "slow" }, (_, kind) => {
		const hierarchy = new HierarchySimulation();
		const { combiner } = hierarchy;
		const crash = () => hierarchy.simulation.at(hierarchy.simulation.nowMs, () => hierarchy.crash(combiner));
		// Of what it sends to the other cohorts only the first leaves; then it is gone.
		let left = 1;
		hierarchy.rewrite((message, { from, to }) => {
			if (kind === "cohortSum" && to === combiner && message.kind === kind) {
				crash();
				return null;
			}
			if (from !== combiner || message.kind !== kind || hierarchy.members(0).includes(to)) return undefined;
			if (left-- > 0) return undefined;
			crash();
			return null;
		});
		const others = outside(hierarchy, 0);
		hierarchy.run(others, 400_000);
		const survivors = hierarchy.released(others[0] as PeerId)?.survivors ?? [];
		expect(survivors.length).toBeGreaterThanOrEqual(16);
		expectSum(hierarchy, others, survivors);
	});
});

describe("a member that restarts", () => {
	test.each([["cohortVote"], ["rootVote"]] as const)(
		"after its %s contradicts nothing, and gets the root",
		{ tags: "slow" },
		(kind) => {
			const hierarchy = new HierarchySimulation();
			const member = hierarchy.members(2)[3] as PeerId;
			hierarchy.onSent(kind, member, () => {
				hierarchy.crash(member);
				hierarchy.simulation.at(hierarchy.simulation.nowMs + 2000, () => hierarchy.restart(member));
			});
			hierarchy.run(hierarchy.peers);
			expectSum(hierarchy, hierarchy.peers);
		},
	);

	test.each([
		["speaks for its cohort", 2],
		["combines", 0],
	] as const)("and %s keeps nobody from the root", { tags: "slow" }, (_, index) => {
		const hierarchy = new HierarchySimulation();
		const peer = hierarchy.speaker(index);
		hierarchy.onSent("rootVote", hierarchy.members(2)[3] as PeerId, () => {
			hierarchy.crash(peer);
			hierarchy.simulation.at(hierarchy.simulation.nowMs + 2000, () => hierarchy.restart(peer));
		});
		// What it missed itself it has from the others' result of the round.
		const others = hierarchy.peers.filter((one) => one !== peer);
		hierarchy.run(others);
		expectSum(hierarchy, others, hierarchy.peers);
	});
});

describe("a corrupt member of a cohort", () => {
	test("cannot have it left out by reporting it absent, or by voting for roots that do not exist", () => {
		const hierarchy = new HierarchySimulation();
		const cheater = hierarchy.keys.find(({ peer }) => peer === hierarchy.members(2)[3])!;
		hierarchy.send(cheater.peer, hierarchy.combiner, { kind: "absent", cohort: 2 });
		for (let junk = 0; junk < 20; junk++) {
			const value = new Uint8Array(32).fill(junk);
			const signed = attest(cheater, rootSlot(ROUND, 2, value), value);
			hierarchy.send(cheater.peer, hierarchy.speaker(2), { kind: "rootVote", signed });
		}
		// The cohort is the last to have its sum.
		hierarchy.rewrite((message, { from }) =>
			message.kind === "cohortSum" && from === hierarchy.speaker(2) && hierarchy.simulation.nowMs < 3000
				? null
				: undefined,
		);
		hierarchy.run(hierarchy.peers);
		expectSum(hierarchy, hierarchy.peers);
	});
});

describe("a malicious combiner", () => {
	test("that shows each cohort its own sum beside an invented rest gets no root attested", () => {
		const hierarchy = new HierarchySimulation();
		forgeRoot(hierarchy, hierarchy.combiner);
		hierarchy.run(hierarchy.peers, 400_000);
		expectSum(hierarchy, hierarchy.peers);
		expect(hierarchy.simulation.faults(hierarchy.speaker(1))[0]).toMatchObject({
			peer: hierarchy.combiner,
			code: "hierarchy.wrong_addition",
		});
	});

	test("that adds something else is blamed by those who hold the parts, and the next one combines", () => {
		const hierarchy = new HierarchySimulation();
		const { combiner } = hierarchy;
		hierarchy.rewrite((message, { from, blob }) =>
			from === combiner && message.kind === "path"
				? { message, blob: blob?.map((byte, i) => (i === 3 ? byte ^ 1 : byte)) }
				: undefined,
		);
		hierarchy.run(hierarchy.peers, 400_000);
		expectSum(hierarchy, hierarchy.peers);
		for (const index of [1, 2]) {
			const faults = hierarchy.simulation.faults(hierarchy.speaker(index));
			expect(faults).toContainEqual(
				expect.objectContaining({ peer: combiner, code: "hierarchy.wrong_addition" }),
			);
		}
	});

	test.each([
		["names other survivors of a cohort", /names other survivors/],
		["leaves half of the cohorts out", /leaves out half/],
		["counts a member too many", /not the sums below|survivor set is invalid/],
	])("that %s is refused", { tags: "slow" }, (what, text) => {
		const hierarchy = new HierarchySimulation({ members: 32 });
		const { combiner } = hierarchy;
		const victim = hierarchy.speaker(2);
		hierarchy.rewrite((message, { from, to }) => {
			if (from !== combiner || to !== victim || message.kind !== "path") return undefined;
			const flipped = (cohort: number) =>
				message.included.map((one) =>
					one.cohort === cohort ? { ...one, survivors: one.survivors.map((byte) => byte ^ 1) } : one,
				);
			const included = what.startsWith("leaves")
				? message.included.filter(({ cohort }) => cohort === 1 || cohort === 2)
				: flipped(what.startsWith("names") ? 2 : 1);
			return { message: { ...message, included } };
		});
		const blamed = () => hierarchy.simulation.faults(victim);
		hierarchy.simulation.run({ untilMs: 60_000, until: () => blamed().length > 0 });
		expect(blamed()[0]).toMatchObject({ peer: combiner, code: "hierarchy.wrong_addition" });
		expect(blamed()[0]?.message).toMatch(text);
	});

	test("that never hears of half of the cohorts has no root decided; the next one does", {
		tags: "slow",
	}, () => {
		const hierarchy = new HierarchySimulation({ members: 32 });
		const { combiner } = hierarchy;
		const hidden = [...hierarchy.members(2), ...hierarchy.members(3)];
		hierarchy.rewrite((message, { from, to }) =>
			message.kind === "cohortSum" && to === combiner && hidden.includes(from) ? null : undefined,
		);
		hierarchy.run(hierarchy.peers, 400_000);
		expectSum(hierarchy, hierarchy.peers);
	});

	test("gets no sum past it that its cohort did not certify", () => {
		const hierarchy = new HierarchySimulation();
		const liar = hierarchy.speaker(2);
		hierarchy.rewrite((message, { from, blob }) =>
			from === liar && message.kind === "cohortSum"
				? { message, blob: blob?.map((byte) => byte ^ 1) }
				: undefined,
		);
		const others = outside(hierarchy, 2);
		hierarchy.run(others, 400_000);
		expectSum(hierarchy, others);
		expect(hierarchy.simulation.faults(hierarchy.combiner)[0]).toMatchObject({
			peer: liar,
			code: "hierarchy.bad_sum",
		});
	});
});
