import { describe, expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { type CohortMessage, CohortSimulation } from "./cohortSimulation.ts";
import { corrupt } from "./corruption.ts";

/** Kills the coordinator when it first sends a message of this kind, to nobody or to one other member. */
function killCoordinatorAt(cohort: CohortSimulation, kind: CohortMessage["kind"], reaching: number): void {
	const { simulation } = cohort;
	let sent = 0;
	simulation.intercept(({ from, message }) => {
		if (from !== cohort.peer(0) || message.kind !== kind) return undefined;
		if (sent === 0) simulation.at(simulation.nowMs, () => simulation.isRunning(from) && cohort.crash(0));
		return sent++ < reaching ? undefined : [];
	});
}

const OTHERS = [1, 2, 3, 4];

describe("the coordinator dies", () => {
	const kinds = [
		"open",
		"roster",
		"shares",
		"shareSet",
		"receipt",
		"propose",
		"decision",
		"opening",
	] as const satisfies CohortMessage["kind"][];
	for (const kind of kinds) {
		for (const reaching of [0, 1, 4]) {
			// Spec: CON-7
			test(`at ${kind}, having reached ${reaching}: the others open one sum`, { tags: "slow" }, () => {
				const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
				killCoordinatorAt(cohort, kind, reaching);
				cohort.runUntilEnded(OTHERS);
				const { iteration, survivors } = cohort.check(OTHERS);
				expect(iteration).toBeLessThan(2);
				expect(survivors).toEqual(iteration === 0 ? cohort.peers : cohort.peers.slice(1));
				expect(cohort.simulation.nowMs).toBeLessThan(11_000);
			});
		}
	}
});

describe("members that go after they acknowledged their part", () => {
	test.each(["input", "judged", "reveal"] as const)("with %s do not block the opening", (last) => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		cohort.simulation.intercept(({ from, message }) => {
			if (from === cohort.peer(4) && message.kind === last)
				cohort.simulation.at(cohort.simulation.nowMs, () => cohort.crash(4));
			return undefined;
		});
		cohort.runUntilEnded([0, 1, 2, 3]);
		// Its input had arrived: it is in the sum.
		expect(cohort.check([0, 1, 2, 3]).survivors).toEqual(cohort.peers);
	});
});

test("a survivor that vanishes blocks nothing, though somebody dropped out and the roster was small", () => {
	const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
	const { simulation } = cohort;
	cohort.crash(4);
	simulation.intercept(({ from, message }) => {
		// Two of the other three in the roster hold shares of its mask key in the end, and three are needed.
		if (from === cohort.peer(3) && message.kind === "input") return [];
		if (message.kind === "propose" && !simulation.isRunning(cohort.peer(4))) cohort.restart(4);
		return undefined;
	});
	simulation.onOutput((peer, { kind }) => {
		if (kind === "decided" && peer === cohort.peer(0)) simulation.at(simulation.nowMs, () => cohort.crash(2));
	});
	cohort.runUntilEnded([0, 1, 3, 4]);
	expect(cohort.check([0, 1, 3, 4]).survivors).toEqual(cohort.peers.slice(0, 3));
	expect(cohort.openedSeeds).not.toContain(cohort.peer(3));
});

// Spec: AGG-8
test("a sum that too many have lost their secrets of is not decided on: the next in line begins anew", () => {
	const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
	let restarted = false;
	cohort.simulation.intercept(({ message }) => {
		if (message.kind !== "propose" || restarted) return undefined;
		restarted = true;
		cohort.simulation.at(cohort.simulation.nowMs, () => {
			for (const index of [1, 2, 3]) cohort.crash(index);
			for (const index of [1, 2, 3]) cohort.restart(index);
		});
		return undefined;
	});
	cohort.runUntilEnded();
	expect(cohort.output(0, "skipped")?.reason).toBe(
		"too few members still hold the secrets needed to unmask the sum",
	);
	expect(cohort.check()).toMatchObject({ iteration: 1, survivors: cohort.peers });
});

test("a member that names values without end keeps nobody from the one that is proposed", () => {
	const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
	const from = cohort.configs[0]?.modelHash as Uint8Array;
	for (let i = 0; i < 40; i++) {
		const values = Array.from({ length: 8 }, (_, k) => ({
			from,
			sum: { iteration: i, proposalHash: new Uint8Array(32).fill(k) },
		}));
		const message = { iteration: 0, asks: false, statements: [], certificates: [] };
		for (const to of cohort.peers.slice(0, 4))
			cohort.simulation.inject({ from: cohort.peer(4), to, message: { kind: "decision", message, values } });
	}
	cohort.runUntilEnded();
	expect(cohort.check().iteration).toBe(0);
});

describe("a partition of 3 against 2", () => {
	test("with the coordinator in the minority: nobody decides until it heals, then all agree", () => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		let cut = false;
		cohort.simulation.intercept(({ message }) => {
			if (message.kind === "propose" && !cut) {
				cut = true;
				cohort.simulation.partition([
					[cohort.peer(0), cohort.peer(1)],
					[cohort.peer(2), cohort.peer(3), cohort.peer(4)],
				]);
			}
			return undefined;
		});
		cohort.simulation.run({ untilMs: 60_000 });
		// q = 4 of 5: neither side may decide alone.
		for (const i of cohort.peers.keys()) expect(cohort.output(i, "decided")).toBeUndefined();
		expect(cohort.openedSeeds).toEqual([]);
		cohort.simulation.heal();
		cohort.runUntilEnded(undefined, 400_000);
		expect(cohort.check().survivors).toEqual(cohort.peers);
	});
});

describe("a restarted node", () => {
	// Spec: DUR-5
	test("that had shared is not in this sum, and gets it all the same", () => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		let restarted = false;
		cohort.simulation.intercept(({ from, message }) => {
			if (from === cohort.peer(3) && message.kind === "bundle" && !restarted) {
				restarted = true;
				cohort.simulation.at(cohort.simulation.nowMs, () => {
					cohort.crash(3);
					cohort.restart(3);
				});
			}
			return undefined;
		});
		cohort.runUntilEnded();
		expect(cohort.check().survivors).toEqual([0, 1, 2, 4].map((i) => cohort.peer(i)));
	});

	// Spec: CON-1, DUR-2
	test("never contradicts the vote it cast before", () => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		const votes = new Map<number, Set<string>>();
		let crashed = false;
		cohort.simulation.intercept(({ from, message }) => {
			if (from !== cohort.peer(2) || message.kind !== "decision") return undefined;
			for (const { by, statement } of message.message.statements) {
				if (by !== from || statement.kind !== "vote") continue;
				const cast = votes.get(statement.iteration) ?? new Set();
				votes.set(statement.iteration, cast.add(toHex(statement.value)));
				if (crashed) continue;
				crashed = true;
				cohort.simulation.at(cohort.simulation.nowMs, () => {
					cohort.crash(0);
					cohort.crash(2);
					cohort.restart(2);
				});
				// Its first vote reaches nobody.
				return [];
			}
			return undefined;
		});
		cohort.runUntilEnded(OTHERS, 400_000);
		expect(votes.get(0)?.size).toBe(1);
		for (const cast of votes.values()) expect(cast.size).toBe(1);
		for (const i of OTHERS) expect(cohort.simulation.faults(cohort.peer(i))).toEqual([]);
		cohort.check(OTHERS);
	});

	// Spec: DUR-5
	test("that led leaves its iteration to the next in line, and opens no second session in it", () => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		let crashed = false;
		const rosters = new Set<string>();
		cohort.simulation.intercept(({ from, message }) => {
			if (from === cohort.peer(0) && message.kind === "roster") rosters.add(toHex(message.header.rosterRoot));
			if (from === cohort.peer(0) && message.kind === "shareSet" && !crashed) {
				crashed = true;
				cohort.simulation.at(cohort.simulation.nowMs, () => {
					cohort.crash(0);
					cohort.restart(0);
				});
			}
			return undefined;
		});
		cohort.runUntilEnded();
		expect(rosters.size).toBe(1);
		expect(cohort.check().iteration).toBe(1);
	});

	// Spec: DUR-4, DUR-5
	test("that led signs no second roster, though nobody has seen the first yet: the two would convict it", () => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		const { simulation } = cohort;
		const first = cohort.sums.get(cohort.peer(0));
		simulation.intercept((envelope, nowMs) => {
			if (envelope.message.kind !== "roster" || cohort.sums.get(envelope.from) !== first) return undefined;
			simulation.at(nowMs + 200, () => simulation.inject(envelope));
			simulation.at(nowMs, () => {
				if (cohort.sums.get(envelope.from) !== first) return;
				cohort.crash(0);
				cohort.restart(0);
			});
			return [];
		});
		cohort.runUntilEnded();
		expect(cohort.check().iteration).toBe(1);
		for (const peer of cohort.peers) expect(simulation.faults(peer)).toEqual([]);
	});
});

test("a member that was away learns of a later iteration's decision, and is given its sum", () => {
	const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
	cohort.crash(0);
	const { simulation } = cohort;
	simulation.onOutput((_, { kind }) => {
		if (kind === "decided" && !simulation.isRunning(cohort.peer(0))) cohort.restart(0);
	});
	cohort.runUntilEnded();
	expect(cohort.check().iteration).toBe(1);
	expect(cohort.check().survivors).toEqual(cohort.peers.slice(1));
});

// Spec: DUR-4
test.each(["decision", "reveal", "opening"] as const)(
	"a proposal that was voted for is opened although everybody restarts at the first %s",
	(kind) => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		let proposed: string | undefined;
		let votes = 0;
		cohort.simulation.intercept(({ message }) => {
			if (message.kind === "propose") proposed = toHex(message.proposed.origin.proposalHash);
			const isDue =
				message.kind === "decision" ? message.message.certificates.length > 0 : message.kind === kind;
			if (isDue && votes++ === 0)
				cohort.simulation.at(cohort.simulation.nowMs, () => {
					for (const i of cohort.peers.keys()) cohort.crash(i);
					for (const i of cohort.peers.keys()) cohort.restart(i);
				});
			return undefined;
		});
		cohort.runUntilEnded();
		expect(cohort.check().survivors).toEqual(cohort.peers);
		expect(toHex(cohort.output(1, "decided")?.value.sum?.proposalHash as Uint8Array)).toBe(proposed);
	},
);

// Spec: AGG-12
test("members to whom the coordinator does not open wait a few phases, not one for each of the others", () => {
	const members = 12;
	const cohort = new CohortSimulation({ members, corruption: 1, length: 4 });
	for (const kind of ["opening", "collect"] as const)
		corrupt(cohort, 0, kind, (_, { to }) => (to === cohort.peer(members - 1) ? null : {}));
	cohort.runUntilEnded();
	expect(cohort.check().iteration).toBe(0);
	expect(cohort.simulation.nowMs).toBeLessThan(5 * 5000);
});
