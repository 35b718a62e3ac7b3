/** No member can make an honest coordinator's iteration fail by choosing when to speak. */
import { describe, expect, test } from "vitest";
import { cohortGraph } from "#protocols/aggregation/cohort/cohortGraph.ts";
import { CohortSimulation } from "./cohortSimulation.ts";
import { blamed, complaintsAbout, corrupt, resign } from "./corruption.ts";

const PHASE_MS = 5000;
const CHEATER = 3;

/** Replaces the cheater's acknowledgement by one that complains about every dealer and arrives at about `atMs`. */
function complainAt(cohort: CohortSimulation, atMs: (sharesSentMs: number) => number): void {
	const { simulation } = cohort;
	const from = cohort.peer(CHEATER);
	corrupt(cohort, CHEATER, "ack", () => null);
	simulation.intercept(({ to, message }, nowMs) => {
		if (message.kind !== "shares" && message.kind !== "shareList") return undefined;
		if (to !== from || nowMs > 1000) return undefined;
		const { sid, iteration } = message;
		const complaints = complaintsAbout(cohort, CHEATER, sid);
		const ack = { kind: "ack", sid, complaints, iteration } as const;
		simulation.at(atMs(nowMs), () => simulation.inject({ from, to: cohort.peer(0), message: ack }));
		return undefined;
	});
}

describe("complaints", () => {
	test.each([
		["just before the deadline are answered", PHASE_MS - 41, [0, 1, 2, 3, 4]],
		["after the deadline are not taken", PHASE_MS, [0, 1, 2, 4]],
	])("%s, and every honest dealer stays", (_, afterMs, survivors) => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3 });
		complainAt(cohort, (sentMs) => sentMs + afterMs);
		// The answers take longer than the time that was left.
		cohort.simulation.intercept((envelope, nowMs) => {
			if (envelope.message.kind !== "openShares") return undefined;
			cohort.simulation.at(nowMs + 500, () => cohort.simulation.inject(envelope));
			return [];
		});
		cohort.runUntilEnded(survivors);
		expect(cohort.check(survivors)).toMatchObject({
			iteration: 0,
			survivors: survivors.map((index) => cohort.peer(index)),
		});
	});

	// Spec: AGG-4
	test("of a member that holds no share of the dealer count for nothing", () => {
		const ring = { graph: "ring", holders: 6, threshold: 3, mates: 4, windowSurvivors: 1 } as const;
		const cohort = new CohortSimulation({ members: 14, corruption: 2, minimumSurvivors: 8, cohort: ring });
		const graph = cohortGraph(cohort.peers, ring, new Uint8Array(32).fill(1));
		expect(graph.holdersOf(cohort.peer(CHEATER))).toHaveLength(6);
		complainAt(cohort, (sentMs) => sentMs + 100);
		cohort.runUntilEnded();
		expect(cohort.check()).toMatchObject({ iteration: 0, survivors: cohort.peers });
	});

	test("cost no message and no time where there are none", () => {
		const cohort = new CohortSimulation();
		const sentMs = new Map<string, number>();
		cohort.simulation.intercept(({ message }, nowMs) => void sentMs.set(message.kind, nowMs));
		cohort.runUntilEnded();
		expect(sentMs.has("openRequest")).toBe(false);
		// The share set leaves when the last acknowledgement arrives, one latency of at most 40 ms later.
		expect(sentMs.get("shareSet")! - sentMs.get("ack")!).toBeLessThanOrEqual(40);
	});
});

test("a false projection that is taken back during the comparison is still its author's fault", () => {
	const cohort = new CohortSimulation();
	const { simulation } = cohort;
	simulation.intercept((envelope, nowMs) => {
		const { from, message } = envelope;
		if (from !== cohort.peer(CHEATER) || message.kind !== "judged" || message.projection === undefined)
			return undefined;
		const packed = message.projection.packed.map((byte) => byte ^ 1);
		const projection = resign(cohort.keys[CHEATER], { ...message.projection, packed });
		// Both arrive after everybody else's, and the second before the worker has compared the first.
		simulation.at(nowMs + 200, () => {
			for (const one of [{ ...message, projection }, message]) cohort.deliver(from, 0, one);
		});
		return [];
	});
	cohort.runUntilEnded();
	expect(cohort.check().iteration).toBe(0);
	expect(blamed(cohort, 0)).toEqual(["3 aggregation.wrong_projection"]);
});

test("a member that is always among the first inputs and then states nothing costs one iteration", () => {
	const cohort = new CohortSimulation({
		input: (index, length) => new Uint32Array(length).fill(index),
		minimumSurvivors: 3,
		configure: (config) => ({
			...config,
			enoughInputs: 3,
			screening: {
				coordinates: config.length,
				privateInputs: true,
				normBound: 1000,
				reputation: { attackers: 1, scores: new Float64Array(5) },
			},
		}),
	});
	cohort.simulation.intercept((envelope, nowMs) => {
		if (envelope.message.kind !== "input" || envelope.from === cohort.peer(CHEATER)) return undefined;
		cohort.simulation.at(nowMs + 100, () => cohort.simulation.inject(envelope));
		return [];
	});
	corrupt(cohort, CHEATER, "statement", () => null);
	cohort.runUntilEnded([0, 1, 2, 4]);
	expect(cohort.check([0, 1, 2, 4]).iteration).toBe(1);
});
