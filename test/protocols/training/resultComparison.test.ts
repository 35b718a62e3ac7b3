/** Participants whose builds compute different results from one sum find out, and nothing else raises that alarm. */
import { describe, expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { type ResultSplit, resultHash, type TrainingMessage } from "#protocols/training/index.ts";
import { COMPARED_ROUNDS, GATHER_MS } from "#protocols/training/resultComparison.ts";
import { inMemory, JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const ALL = [0, 1, 2, 3];

interface Builds extends JobSimulationOptions {
	/** The participants that compute another result, in these rounds. */
	readonly altered?: readonly number[];
	readonly alteredRounds?: readonly number[];
	readonly fixedSet?: boolean;
}

function simulate({ altered = [], alteredRounds = [1], fixedSet, ...settings }: Builds) {
	const job: JobSimulation = new JobSimulation({
		...{ members: 4, corruption: 1, minimumSurvivors: 3, rounds: 3 },
		configure: (options) => ({
			...options,
			fixedSet,
		}),
		execute(index, task) {
			if (task.kind !== "apply" || !altered.includes(index) || !alteredRounds.includes(task.round))
				return undefined;
			return { kind: "applied", state: inMemory(task.state).map((byte) => byte + 1), metrics: {} };
		},
		...settings,
	});
	return job;
}

function listSplits(job: JobSimulation, index: number): ResultSplit[] {
	return job.outputs(index, "split").map(({ split }) => split);
}

/** Returns the participants that have the same result, in the last report of one of them. */
function groupMembers(job: JobSimulation, index: number): number[][] {
	const hashes = listSplits(job, index).at(-1)?.hashes ?? new Map();
	const named = ALL.filter((member) => hashes.has(job.peer(member)));
	return [...Map.groupBy(named, (member) => hashes.get(job.peer(member))).values()];
}

/** The sessions of the next round do not match either, whether or not results are compared. */
function listOtherFaults(job: JobSimulation, index: number): string[] {
	return job.faultCodes(index).filter((code) => code !== "aggregation.session_mismatch");
}

function send(job: JobSimulation, from: number, to: number, message: TrainingMessage): void {
	job.simulation.perform(job.peer(from), { send: [{ to: job.peer(to), message }] });
}

const HALVES = [
	[0, 1],
	[2, 3],
];
const THREE_AND_ONE = [[0, 1, 2], [3]];

describe.each([
	["full", false],
	["fast", true],
])("with %s rounds", (_, fast) => {
	// Spec: RND-12
	test.each([
		["a middle round", 1],
		["the last round", 2],
	])("two against two in %s stall, and each participant reports it once", (_, round) => {
		const job = simulate({ fast, altered: [2, 3], alteredRounds: [round] });
		job.run(30_000);

		expect(job.results()).toHaveLength(round);
		for (const index of ALL) {
			expect(listSplits(job, index)).toMatchObject([{ round, certifiedHash: undefined }]);
			expect(listSplits(job, index)[0]!.hashes).toEqual(listSplits(job, 0)[0]!.hashes);
			expect(groupMembers(job, index)).toEqual(HALVES);
			expect(listOtherFaults(job, index)).toEqual([]);
		}
	});

	test.each([
		["a middle round", 1],
		["the last round", 2],
	])("three against one in %s finish, and all report the certified result", (_, round) => {
		for (const seed of [1, 2, 3]) {
			const job = simulate({ fast, seed, altered: [3], alteredRounds: [round] });
			job.run(60_000, () => false);

			const certifiedHash = toHex(resultHash(job.check()[round]!));
			for (const index of ALL) {
				expect(groupMembers(job, index)).toEqual(THREE_AND_ONE);
				expect(listSplits(job, index).at(-1)).toMatchObject({ round, certifiedHash });
			}
		}
	});

	test("a job without a split sends no result", () => {
		const job = simulate({ fast });
		job.run(20_000, () => false);

		job.check();
		expect([...job.sent.keys()].filter((key) => key.endsWith("/result"))).toEqual([]);
	});
});

test("one participant stalls a job with a fixed set, and all report it", () => {
	const job = simulate({ fixedSet: true, altered: [3] });
	job.run(30_000);

	expect(job.results()).toHaveLength(1);
	for (const index of ALL) expect(groupMembers(job, index)).toEqual(THREE_AND_ONE);
});

test("a participant that computes its result after it has fetched the certified one is reported", () => {
	const job = simulate({
		altered: [3],
		alteredRounds: [2],
		taskMs: (index, task) => (index === 3 && task.kind === "apply" && task.round === 2 ? 8000 : undefined),
	});
	job.run(8000);
	expect(job.job(3).done).toBe(true);
	expect(listSplits(job, 3)).toEqual([]);

	job.run(30_000, () => false);
	for (const index of ALL) expect(groupMembers(job, index)).toEqual(THREE_AND_ONE);
});

test("restarted participants find the split again", () => {
	const job = simulate({ altered: [2, 3] });
	job.run(15_000);
	const [first] = listSplits(job, 0);

	for (const restarted of [[0], ALL]) {
		const counts = ALL.map((index) => listSplits(job, index).length);
		for (const index of restarted) job.crash(index);
		for (const index of restarted) job.restart(index);
		job.run(job.simulation.nowMs + 15_000);
		for (const index of ALL)
			expect(listSplits(job, index).slice(counts[index])).toEqual(restarted.includes(index) ? [first] : []);
	}
});

test("a participant that is away is left out of the report, and added when it returns", () => {
	const job = simulate({ altered: [2, 3] });
	job.run(30_000, () => job.job(1).roundInFlight === 2);
	job.crash(1);
	job.run(job.simulation.nowMs + 15_000);
	expect(groupMembers(job, 0)).toEqual([[0], [2, 3]]);

	job.restart(1);
	job.run(job.simulation.nowMs + 15_000);
	expect(groupMembers(job, 0)).toEqual(HALVES);
});

describe("there is no report", () => {
	const UNMASKING = /^(collect|opening|shareRe|reveal)/;

	// Spec: RND-12
	test("if some void a round that another unmasks", () => {
		const job = simulate({ minimumSurvivors: 4 });
		const collector = job.peer(job.coordinator);
		const positions = new Set<string>();
		job.simulation.intercept(({ from, to, message }) => {
			if (message.kind === "status" && message.round === 1) positions.add(toHex(message.from));
			const kind = job.kind(message);
			const isCollecting = to === collector || (from === collector && kind === "collect");
			return job.simulation.nowMs < 20_000 && UNMASKING.test(kind) && !isCollecting ? [] : undefined;
		});
		job.run(90_000, () => false);

		job.check();
		expect(positions.size).toBeGreaterThan(1);
		expect(ALL.flatMap((index) => listSplits(job, index))).toEqual([]);
	});

	test.each([1, 2, 3])("if attempts have different survivors (seed %i)", (seed) => {
		const job = simulate({ seed, lossProbability: 0.05 });
		job.onSend("propose", (leader) => {
			job.crash(leader);
			job.simulation.at(job.simulation.nowMs + 20_000, () => job.restart(leader));
		});
		job.run(120_000, () => false);

		job.check();
		expect(ALL.some((index) => job.outputs(index, "retry").length > 0)).toBe(true);
		expect(ALL.flatMap((index) => listSplits(job, index))).toEqual([]);
	});

	test("if a member only names another hash, or a result of another sum", () => {
		const job = simulate({});
		job.run();
		const other = new Uint8Array(32).fill(9);
		send(job, 3, 0, { kind: "status", round: 3, from: other, asks: false });
		send(job, 3, 1, { kind: "result", round: 2, hash: other, basis: other, asks: false });
		job.simulation.intercept(({ from }) => (from === job.peer(3) ? [] : undefined));
		job.run(job.simulation.nowMs + 3 * GATHER_MS, () => false);

		expect(ALL.flatMap((index) => listSplits(job, index))).toEqual([]);
	});
});

// Spec: RND-12
test("a coordinator that lies about a result names only itself", () => {
	const job = simulate({});
	job.run();
	const liar = job.coordinator;
	const victim = (liar + 1) % 4;
	const other = new Uint8Array(32).fill(9);
	job.simulation.intercept((envelope) => {
		const { from, message } = envelope;
		if (from !== job.peer(liar) || message.kind !== "result") return undefined;
		return [{ ...envelope, message: { ...message, hash: other } }];
	});
	send(job, liar, victim, { kind: "result", round: 2, hash: other, basis: other, asks: false });
	job.run(job.simulation.nowMs + 3 * GATHER_MS, () => false);

	expect(groupMembers(job, victim)).toHaveLength(2);
	expect(groupMembers(job, victim)).toContainEqual([liar]);
	job.check();
});

test("only the last rounds are compared", { tags: "slow" }, () => {
	const job = simulate({ fast: true, rounds: COMPARED_ROUNDS + 1 });
	job.run();
	const other = new Uint8Array(32).fill(9);
	const answered = new Set<number>();
	job.simulation.intercept(({ from, message }) => {
		if (from === job.peer(0) && message.kind === "result") answered.add(message.round);
		return undefined;
	});

	for (const round of [0, 1, COMPARED_ROUNDS + 2])
		send(job, 3, 0, { kind: "result", round, hash: other, basis: other, asks: true });
	job.run(job.simulation.nowMs + GATHER_MS, () => false);

	expect([...answered]).toEqual([1]);
});

test.each([false, true])(
	"a fixed set ends with the majority's last result, whoever dissents (fast: %s)",
	(fast) => {
		for (const dissenter of ALL) {
			const job = simulate({ fast, fixedSet: true, altered: [dissenter], alteredRounds: [2] });
			job.run(60_000);
			expect(job.check()).toHaveLength(3);
		}
	},
);
