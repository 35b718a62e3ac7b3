/** Federations of two to four, with one participant that cheats. */

import { describe, expect, test } from "vitest";
import { sha256 } from "#crypto/primitives/hash.ts";
import { type RoundResult, resultHash } from "#protocols/training/index.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const ROUNDS = 6;
const CHOSEN = new Uint8Array(80).fill(7);

function federation(members: number, more: JobSimulationOptions = {}) {
	return new JobSimulation({ members, corruption: 1, minimumSurvivors: members, fast: true, ...more });
}

/** After each sum, the cheater names a result far ahead, and then one from before that sum. */
function rewound(members: number, corruption: number) {
	const charged: number[] = [];
	let sums = 0;
	let isSilent = false;
	const job: JobSimulation = federation(members, {
		corruption,
		rounds: ROUNDS,
		latencyMs: [20, 20],
		execute(index, task) {
			if (index === victim && task.kind === "charge") charged.push(task.round);
			if (index === cheater && task.kind === "apply" && ++sums < 40) rewind(task.round);
			return undefined;
		},
	});
	const [cheater, victim] = [1, 2].map((step) => (job.coordinator + step) % members) as [number, number];
	const { simulation } = job;
	simulation.intercept(({ from }) => (isSilent && from === job.peer(cheater) ? [] : undefined));

	function claim(round: number) {
		const zeros = new Uint8Array(32);
		const content: RoundResult = {
			...{ jobId: "job", round, outcome: "released", attempt: 99, survivors: [...job.peers] },
			...{ stateHash: sha256(CHOSEN), beacon: zeros, metrics: { sums }, previous: zeros },
		};
		const status = { kind: "status", from: resultHash(content), asks: false } as const;
		for (const [index, to] of job.peers.entries()) {
			// The cheater's own machine follows too.
			const from = job.peer(index === cheater ? victim : cheater);
			simulation.inject({ from, to, message: { ...status, round: 1e6 } });
			simulation.inject({ from, to, message: { kind: "state", content }, blob: CHOSEN });
			simulation.inject({ from, to, message: { ...status, round: 0 } });
		}
	}
	function rewind(round: number) {
		isSilent = true;
		simulation.at(simulation.nowMs + 5, () => {
			claim(round + 2);
			claim(Math.max(0, round - 1));
		});
		simulation.at(simulation.nowMs + 24, () => (isSilent = false));
	}

	const heads = [0];
	job.run(120_000, () => {
		if (heads.at(-1) !== job.job(victim).roundInFlight) heads.push(job.job(victim).roundInFlight);
		return job.job(victim).done;
	});
	return { job, victim, heads, sums, charged };
}

const ascending = (numbers: readonly number[]) => numbers.toSorted((a, b) => a - b);

describe.each([3, 4])("a cheater among %i that names false results", (members) => {
	// Spec: AGG-9
	test("opens each sum once, and gets no model of its choice", () => {
		const { job, victim, sums } = rewound(members, 1);
		expect(sums).toBe(ROUNDS);
		expect(job.job(victim).done).toBe(true);
		job.check({ done: false });
	});

	// Spec: CHG-7, REC-2
	test("moves no head back and earns no refund, even if it is believed", () => {
		const { job, victim, heads, sums, charged } = rewound(members, 0);
		expect(heads).toEqual(ascending(heads));
		expect(charged).toEqual(ascending(charged));
		expect(sums).toBeLessThanOrEqual(ROUNDS);

		const believed = job.outputs(victim, "round").filter(({ content }) => content.attempt === 99);
		expect(believed.length).toBeGreaterThan(0);
		expect(believed.filter(({ opened, isVerified }) => isVerified && opened === 99)).toEqual([]);
	});
});

test("a believed cheater cannot move a head to a round that no message can name", () => {
	const job = federation(3, { corruption: 0, minimumSurvivors: 2 });
	const zeros = new Uint8Array(32);
	const content: RoundResult = {
		...{ jobId: "job", round: 1e6, outcome: "released", attempt: 0, survivors: [...job.peers] },
		...{ stateHash: sha256(CHOSEN), beacon: zeros, metrics: {}, previous: zeros },
	};
	const link = { from: job.peer(0), to: job.peer(1) };
	job.simulation.inject({
		...link,
		message: { kind: "status", round: 1e6, from: resultHash(content), asks: false },
	});
	job.simulation.inject({ ...link, message: { kind: "state", content }, blob: CHOSEN });
	job.run();
	job.check();
});

describe.each([2, 3, 4])("%i honest members", (members) => {
	// Spec: ADV-4
	test("finish a job, and have verified every decision", () => {
		const job = federation(members);
		job.run();
		job.check();
		expect(job.outputs(0, "round").map(({ isVerified }) => isVerified)).toEqual([true, true, true]);
	});

	test.each(["keys", "input", "vote", "final", "reveal", "opening"])("survive a restart after %s", (kind) => {
		for (const nth of [1, 2]) {
			const job = federation(members, { fast: false });
			const restart = (index: number) => {
				job.crash(index);
				// Longer than a decided sum may stay masked.
				job.simulation.at(job.simulation.nowMs + 15_000, () => job.restart(index));
			};
			job.onSend(kind, restart, { nth });
			job.run(400_000, () => job.running.length === members && job.peers.every((_, i) => job.job(i).done));
			job.check();
		}
	});

	// Spec: RND-6, REC-2
	test("agree again after one alone has unmasked a sum that the others gave up", () => {
		const job = federation(members, { fast: false });
		const collector = job.coordinator;
		const isUnmasking = /^(collect|opening|shareRe|reveal)/;
		job.simulation.intercept(({ from, to, message }) => {
			const kind = job.kind(message);
			const isCut = job.simulation.nowMs < 30_000 && isUnmasking.test(kind);
			const isCollecting = to === job.peer(collector) || (from === job.peer(collector) && kind === "collect");
			return isCut && !isCollecting ? [] : undefined;
		});
		job.run(400_000);
		job.check();
		const gaveUp = job.peers.filter((peer) =>
			job.simulation.durable(peer).some((record) => decodeWriteAhead(record).kind === "closed"),
		);
		// Each of a pair holds the other's seed, and needs no help.
		expect(gaveUp).toHaveLength(members === 2 ? 0 : members - 1);
	});

	test.each([1, 2, 3])("finish although messages are lost, with seed %i", (seed) => {
		const job = federation(members, { seed, lossProbability: 0.05 });
		job.run(900_000);
		job.check();
	});
});
