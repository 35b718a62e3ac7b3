/** A node keeps the model of every round that it has paid for, however far ahead its neighbours are. */
import { expect, test } from "vitest";
import { type GossipSettings, GossipSimulation, LENGTH } from "./gossipSimulation.ts";

function untrained(settings: GossipSettings): GossipSimulation {
	const initial = () => new Float32Array(LENGTH);
	return new GossipSimulation({ members: 5, degree: 4, rounds: 1, step: 1, initial, ...settings });
}

/** Node 0 ends trained, and has averaged its own model in exactly the rounds that it paid for. */
function expectPaidRoundsKept(gossip: GossipSimulation, paid: readonly number[]): void {
	expect(gossip.allDone([0])).toBe(true);
	expect(gossip.charged.get(gossip.peer(0)) ?? []).toEqual(paid);
	const kept = gossip.outputs(0, "round").filter(({ released }) => released);
	expect(kept.map(({ round }) => round)).toEqual(paid);
	expect(gossip.model(0).some((value) => value !== 0)).toBe(true);
}

function delayLink(gossip: GossipSimulation, from: number, delayMs: number): void {
	const { simulation } = gossip;
	simulation.intercept((envelope, nowMs) => {
		if (envelope.from !== gossip.peer(from) || envelope.to !== gossip.peer(0)) return undefined;
		simulation.at(nowMs + delayMs, () => simulation.inject(envelope));
		return [];
	});
}

test("the last exchange waits for a slow link after most neighbours have finished", () => {
	const gossip = untrained({});
	delayLink(gossip, 1, 200);
	gossip.run();
	expectPaidRoundsKept(gossip, [0]);
	expect(gossip.outputs(0, "round")[0]?.mixed).toHaveLength(4);
	expect(gossip.outputs(0, "skipped")).toEqual([]);
});

test.each([
	["trains in the last round", "train", 1, [0], 0],
	["is being charged", "charge", 4, [0], 1],
	["abandons unpaid training", "train", 3, [2], 1],
] as const)(
	"a node that %s while its neighbours finish ends with a trained model",
	(_, slow, rounds, paid, skips) => {
		const gossip = untrained({
			rounds,
			taskMs: (index, { kind }) => (index === 0 && kind === slow ? 60_000 : undefined),
		});
		gossip.run();
		expectPaidRoundsKept(gossip, paid);
		expect(gossip.outputs(0, "skipped")).toHaveLength(skips);
	},
);

test("a node that restarts after its release, when the others have finished, keeps that model", () => {
	const gossip = untrained({ rounds: 4 });
	gossip.run(600_000, () => gossip.outputs(0, "released").length > 0);
	gossip.crash(0);
	gossip.run(600_000, () => gossip.allDone([1, 2, 3, 4]));
	gossip.restart(0);
	gossip.run();
	expectPaidRoundsKept(gossip, [0]);
});

test("an only neighbour that claims to have finished does not take the paid round away", () => {
	const gossip = untrained({
		rounds: 4,
		tamper: (options, index) =>
			index === 0 ? { ...options, neighbours: options.neighbours.slice(0, 1) } : options,
	});
	const [liar] = gossip.neighbours(0);
	gossip.simulation.intercept(({ to }) => (to === gossip.peer(0) ? [] : undefined));
	gossip.run(600_000, () => gossip.outputs(0, "released").length > 0);
	gossip.simulation.inject({ from: liar!, to: gossip.peer(0), message: { kind: "position", round: 4 } });
	gossip.run();
	expectPaidRoundsKept(gossip, [0]);
});

test("a model that arrives during the averaging is not reported as averaged", () => {
	const gossip = untrained({
		taskMs: (index, { kind }) => (index === 0 && kind === "mix" ? 2000 : undefined),
	});
	const { simulation } = gossip;
	// Held back until after the exchange's timeout of 5 s.
	simulation.intercept((envelope, nowMs) => {
		if (envelope.from !== gossip.peer(1) || envelope.to !== gossip.peer(0)) return undefined;
		if (envelope.message.kind === "model") simulation.at(nowMs + 6000, () => simulation.inject(envelope));
		return [];
	});
	gossip.run();
	expect(gossip.outputs(0, "round")[0]?.mixed.toSorted()).toEqual(gossip.peers.slice(2).toSorted());
});
