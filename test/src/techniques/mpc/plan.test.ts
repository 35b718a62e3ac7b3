import { describe, expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { committeeSize, drawCommittee } from "#src/techniques/mpc/committee.ts";
import { scheduleOf } from "#src/techniques/mpc/execution/schedule.ts";
import { largestTurnOf } from "#src/techniques/mpc/execution/traffic.ts";
import { placesOf, planMpc } from "#src/techniques/mpc/plan.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";

const peers = Array.from({ length: 20 }, () => signingKeyFromSeed(generateIdentitySeed()).peer);
const seed = new Uint8Array(32).fill(7);

function job(changes: object = {}, data: object = {}): ResolvedMpcJob {
	return checkAnyJob({
		name: "stays",
		technique: "secure_mpc",
		protocol: "secret_sharing",
		data: {
			set: "stays",
			description: {
				name: "stays",
				label: { kind: "none" },
				features: { scale: "none", columns: { days: { kind: "number", bounds: [0, 100] } } },
			},
			...data,
		},
		program: { name: "sum", column: "days", bounds: [0, 100] },
		privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 },
		...changes,
	}) as ResolvedMpcJob;
}
const histogram = {
	privacy: { mechanism: "none" },
	program: { name: "histogram", by: [{ column: "days", edges: [0, 10, 100] }], minimumRecords: 5 },
};
const among = (participants: number, corruption = 0) => ({
	participants,
	corruption,
	minimumSurvivors: participants,
});

describe("a plan for computing on shares", () => {
	it("withstands just less than half, and of two nobody who cheats", () => {
		expect(planMpc(job(), among(5, 1))).toMatchObject({ parties: 5, contributors: 5, threshold: 2 });
		expect(planMpc(job(), among(2))).toMatchObject({ parties: 2, contributors: 2, threshold: 1 });
		expect(() => planMpc(job(), among(2, 1))).toThrow(/tolerates 0. Let a third organization take part/);
		expect(() => planMpc(job(), among(1))).toThrow(/at least two organizations/);
		expect(() => planMpc(job(), among(4, 2))).toThrow(
			/up to 2 corrupt members, but secret sharing among 4 parties tolerates 1/,
		);
	});

	it("charges what the promise costs, all noise together", () => {
		expect(planMpc(job(), among(3)).stage.event).toBeDefined();
		expect(planMpc(job({ privacy: { mechanism: "none" } }), among(3)).stage.event).toBeUndefined();
	});

	it("lets the noise of one of two cover what the other one knows", () => {
		const [two, three] = [2, 3].map((count) => planMpc(job(), among(count)).stage.noise[0]?.sigmaLocal);
		expect((two as number) / (three as number)).toBeCloseTo(Math.SQRT2, 2);
	});

	it("finds nothing that private programs open without noise", () => {
		const by = [{ column: "days", edges: [0, 10, 100] }];
		const column = { column: "days", bounds: [0, 100] };
		for (const program of [
			{ name: "mean", ...column },
			{ name: "variance", ...column },
			{ name: "histogram", by, minimumRecords: 5 },
			{ name: "group_by", by, ...column },
		])
			expect(planMpc(job({ program }), among(3)).stage.event).toBeDefined();
	});

	it("lets all compute sums, and a committee what takes comparisons", () => {
		expect(planMpc(job(), among(100, 10)).parties).toBe(100);
		expect(planMpc(job(histogram), among(16)).parties).toBe(16);
		const plan = planMpc(job(histogram), among(30, 6));
		expect(plan).toMatchObject({ parties: 13, contributors: 30, threshold: 6 });
		const large = planMpc(job(histogram), among(100, 20));
		expect(large).toMatchObject({ parties: 41, contributors: 100, threshold: 20 });
		expect(() => planMpc(job(histogram, { from: peers.slice(0, 3) }), among(20))).toThrow(
			/Leave out data.from/,
		);
	});

	it("needs no large message for many input bits, unless their masks are dealt", () => {
		const largestTurn = (parties: number) => {
			const circuit = new CircuitBuilder("p127", parties);
			for (let party = 0; party < parties; party++) circuit.inputBits(party, "bits", 2 ** 24);
			return largestTurnOf(circuit.build());
		};
		expect(largestTurn(3)).toBe(2 ** 18);
		expect(largestTurn(17)).toBeGreaterThan((17 / 9) * 2 ** 24);
	});

	it("schedules as many instructions as a long training has", { tags: ["slow", "core"] }, () => {
		const circuit = new CircuitBuilder("p127", 3);
		// A test's thread has a stack of 4 MiB, which holds half a million arguments.
		for (let i = 0; i < 600_000; i++) circuit.random(1);
		expect(scheduleOf(circuit.build()).layers).toHaveLength(1);
	});

	it("puts those with records first, and refuses names that take no part", () => {
		const from = peers.slice(3, 5);
		const places = placesOf(job({}, { from }), peers.slice(0, 5), { parties: 5 }, seed);
		expect(places).toEqual([...from, ...peers.slice(0, 3)]);
		expect(() =>
			placesOf(job({ results: { to: [peers[9]] } }), peers.slice(0, 5), { parties: 5 }, seed),
		).toThrow(/is not a participant/);
	});
});

describe("a committee", () => {
	it("has an honest majority even if every corrupt participant is drawn", () => {
		expect([0, 3, 4, 20, 49].map((corruption) => committeeSize(100, corruption))).toEqual([7, 7, 9, 41, 99]);
		expect(committeeSize(17, 8)).toBe(17);
		expect(() => committeeSize(18, 9)).toThrow(/needs an honest majority/);
	});

	it("is drawn by the seed alone", () => {
		const drawn = drawCommittee(peers, 7, seed);
		expect(drawCommittee(peers, 7, seed)).toEqual(drawn);
		expect([...drawn].sort()).toEqual([...peers].sort());
		expect(drawCommittee(peers, 7, new Uint8Array(32)).slice(0, 7)).not.toEqual(drawn.slice(0, 7));
	});
});
