/** A training never costs a node more than its plan, however often the node restarts or its peers repeat a round. */
import { describe, expect, it, onTestFinished } from "vitest";
import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { describeOmittedRounds } from "#node/jobs/tasks/hardLimit.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { CorrelationHistory } from "#src/privacy/correlatedNoise/encoder.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { training } from "#src/techniques/training/technique.ts";
import { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";
import { type JobKeys, planJob, tableOf } from "#test/src/jobs/kernel/site.ts";

const ROUNDS = 4;
const EVALUATION = ROUNDS;
const OF_TWO = { assumedCorrupt: 1, minimumSurvivors: 2 } as const;

/** A node with a real worker task and a ledger that a restart rebuilds from its journal. */
async function openNode(members: 2 | 3 | 4, privacy = {}, keys: JobKeys = {}) {
	const schedule = { rounds: ROUNDS, finalEvaluationShare: 1, ...keys.training };
	const base = planJob({ ...keys, privacy, training: schedule });
	const isPair = members === 2;
	const spec = { ...base.spec, aggregation: { ...base.spec.aggregation, ...(isPair && OF_TWO) } };
	const participation = {
		...base.participation,
		participants: members,
		minimumSurvivors: Math.min(members, 3),
	};
	const planned = planTraining(spec, participation);
	const job = { ...base, spec, participation, plan: training.jobPlan(spec, participation, planned) };
	const state = encodeGlobalState(initialState(spec, planned, "job", new Uint8Array(32)));

	const records: Uint8Array[] = [];
	const journal = { append: async (_: string, body: Uint8Array) => records.push(body) };
	let history: CorrelationHistory | undefined;
	function start() {
		history = undefined;
		const budgets = new Budgets({ journal, records: [...records], defaults: { epsilon: 20, delta: 1e-5 } });
		return { budgets, charges: new RoundCharges({ self: { peer: "us" }, budgets, siteStates: {} as never }) };
	}
	let running = start();
	await running.budgets.openAccount("table", { dealing: "first" });

	const cache = new JobCache(2 ** 24);
	onTestFinished(() => cache.forget("job"));
	const rowsEach = "rowsPerPerson" in privacy ? 2 : 1;
	const local = {
		...{ jobId: "job", spec, plan: planned, planHash: "", description: spec.data.description },
		...{ submitted: true, splitKey: new Uint8Array(32), threads: 1 },
		records: { kind: "parts", train: tableOf(200, rowsEach), heldOut: tableOf(50, rowsEach) },
	};
	async function compute(
		round: number,
		omitsRecords = running.charges.mustOmitRecords(job, { round, state, ...(history && { history }) }),
		fastSet?: FastSet,
	) {
		const task = { round, state, omitsRecords, fastSet, ...(history && { history }) };
		const { result } = await trainingWorkerTasks(cache).contribute(local, task);
		history = result.history;
		running.charges.hold(job, round, result);
		return async () => {
			await running.charges.release(job, round, 0, result.output);
			return omitsRecords ? "noise" : "records";
		};
	}
	return {
		compute,
		plan: job.plan,
		/** Sends a new vector for each round. A `restart` stands between two of them. */
		async send(...steps: (number | "restart")[]) {
			const sent: string[] = [];
			for (const step of steps)
				if (step === "restart") running = start();
				else sent.push(await (await compute(step))());
			return sent;
		},
		replaceRecords: () => running.budgets.openAccount("table", { dealing: "second" }),
		countCharges: (round: number) => running.budgets.ledger.chargesOf("job", round).length,
		spent: () => running.budgets.spentBy("table", "job", traitsOf(spec).promise),
		notice: () => describeOmittedRounds(job, running.budgets.ledger),
	};
}

async function expectWholeEpsilon(node: Awaited<ReturnType<typeof openNode>>): Promise<void> {
	const spent = await node.spent();
	expect(spent).toBeLessThanOrEqual(1.001);
	expect(spent).toBeGreaterThan(0.98);
}

describe("a masked sum", () => {
	// Spec: CHG-6, CHG-13
	it("costs nothing more after restarts, and keeps all records", async () => {
		const node = await openNode(3);
		const sent = await node.send(0, "restart", 0, 1, 2, 3, "restart", 3, EVALUATION, "restart", EVALUATION);

		expect(sent).toEqual(Array(8).fill("records"));
		await expectWholeEpsilon(node);
		expect(node.notice()).toBeUndefined();
	});

	// Spec: CHG-6
	it.each([
		["a fast session becomes a full one", { members: 4, tolerated: 1 }, undefined],
		["a full session becomes a fast one", undefined, { members: 4, tolerated: 1 }],
	])("costs nothing more if %s after a restart", async (_, before, after) => {
		// At this rate, the two sessions' samplers have different distances.
		const node = await openNode(4, { samplingRate: 0.35 });
		await (await node.compute(0, false, before))();
		await node.send("restart");
		await (await node.compute(0, false, after))();

		expect(await node.send(1, 2, 3, EVALUATION)).toEqual(Array(4).fill("records"));
		await expectWholeEpsilon(node);
	});

	// Spec: CHG-6, CHG-13
	it("does not use the held charge of another train/test split", async () => {
		const node = await openNode(3);
		await node.send(0, 1, "restart");
		const once = node.countCharges(1);
		await node.replaceRecords();

		expect(await node.send(1, "restart", 1)).toEqual(["records", "records"]);
		expect(node.countCharges(1)).toBe(2 * once);
		expect(await node.send(2, 3)).toEqual(["records", "noise"]);
	});

	// Spec: CHG-13
	it("has only noise in its last rounds if peers make the node compute rounds again", async () => {
		const node = await openNode(3);
		const sent = await node.send(0, 0, 0, 1, "restart", 2, 3, EVALUATION);

		expect(sent).toEqual(["records", "records", "records", "records", "noise", "noise", "records"]);
		await expectWholeEpsilon(node);
		expect(node.notice()).toContain("for 2 of the 4 rounds.");
	});

	// Spec: CHG-13
	it("is refused at the charge if it has records past the limit, also for two vectors at once", async () => {
		const node = await openNode(3);
		await node.send(0, 1, 2);
		const both = [await node.compute(3), await node.compute(3)];
		const outcomes = await Promise.allSettled(both.map((release) => release()));

		expect(outcomes).toMatchObject([{ value: "records" }, { reason: { code: "budget.repeated_round" } }]);
		await expectWholeEpsilon(node);
	});
});

describe("a sum of two, whose every vector counts", () => {
	// Spec: CHG-13
	it.each([
		["records", {}],
		["persons at both members", { unit: "person", rowsPerPerson: 2, sitesPerPerson: 2 }],
	])("stays within its epsilon for %s", async (_, privacy) => {
		const node = await openNode(2, privacy);
		const sent = await node.send(0, "restart", 0, 1, 2, "restart", 3, EVALUATION, "restart", EVALUATION);

		expect(sent).toEqual(["records", "records", "records", "records", "noise", "records", "noise"]);
		expect(await node.spent()).toBeLessThanOrEqual(1.001);
		expect(node.notice()).toContain("for 1 of the 4 rounds and the final evaluation.");
	});

	it("refuses a technique that ignores the request to omit its records", async () => {
		const node = await openNode(2);
		await node.send(0, 1, 2, 3, "restart");
		await expect((await node.compute(3, false))()).rejects.toMatchObject({ code: "budget.repeated_round" });
	});
});

const CORRELATED = { samplingRate: undefined, minimumSeparation: 2 };
const LOCAL_STEPS = { algorithm: "fedavg" };
const OTHER_TRAININGS: [name: string, privacy: object, keys?: JobKeys][] = [
	["each organization's own noise", { mechanism: "site_gaussian" }],
	["tree noise", { ...CORRELATED, correlation: "tree" }],
	["banded noise", { ...CORRELATED, correlation: "banded" }],
	["rising noise", { noiseSchedule: "linear", noiseRatio: 2 }],
	["falling noise", { noiseSchedule: "linear", noiseRatio: 0.5 }],
	[
		"adaptive noise",
		{ noiseSchedule: "adaptive", noiseRatio: 0.5 },
		{ training: { finalEvaluationShare: 0.5, evaluateEveryRounds: 1 } },
	],
	[
		"privacy for the organization",
		{ unit: "client", samplingRate: undefined },
		{ training: { ...LOCAL_STEPS, expectedBatch: undefined } },
	],
	["reported losses", {}, { selection: { strategy: "utility", size: 3 } }],
	[
		"plaintext updates",
		{ mechanism: "site_gaussian" },
		{ robustness: { mode: "plaintext", rule: "coordinate_median", attackers: 1 } },
	],
];

describe.each(OTHER_TRAININGS)("a training with %s", (_, privacy, keys) => {
	// Spec: CHG-13
	it("uses its records in every round if nothing is repeated", async () => {
		const node = await openNode(4, privacy, keys);
		expect(await node.send(0, 1, 2, 3, EVALUATION)).toEqual(Array(5).fill("records"));
		expect(node.notice()).toBeUndefined();
	});

	// Spec: CHG-13
	it("stays within its epsilon if the node restarts in every round", async () => {
		const node = await openNode(4, privacy, keys);
		const sent = await node.send(
			...[0, 1, 2, 3, EVALUATION].flatMap((round) => [round, "restart" as const, round]),
		);
		expect(await node.spent()).toBeLessThanOrEqual(1.001);
		expect(node.notice() !== undefined).toBe(sent.includes("noise"));
	});
});

// Spec: CHG-13
it("gives up the last cycle of correlated noise after a restart has paid for another twice", async () => {
	const node = await openNode(3, { ...CORRELATED, correlation: "tree" });
	const sent = await node.send(0, "restart", 1, 2, 3, EVALUATION);

	expect(sent).toEqual(["records", "records", "noise", "noise", "records"]);
	await expectWholeEpsilon(node);
	expect(node.notice()).toContain("for 2 of the 4 rounds.");
});

it("draws the whole noise and nothing of the sum when records are omitted", () => {
	const mechanism = { name: "sum", reads: ["train" as const], sigma: 100, sensitivity: 1 };
	const noise = new Noise(undefined, { omitsRecords: true });
	const added = new Float64Array(4000).fill(1e6);
	const onGrid = added.slice();
	const ring = new Uint32Array(added.length);
	const grid = { scale: 1, coordinateBound: 2 ** 24 };
	noise.encode(added, { ...grid, modulusBits: 32 }, mechanism, ring);
	noise.add(added, mechanism);
	noise.addOnGrid(onGrid, grid, mechanism);

	for (const values of [added, onGrid, new Int32Array(ring.buffer)]) {
		const deviation = Math.hypot(...values) / Math.sqrt(values.length);
		expect(deviation).toBeGreaterThan(90);
		expect(deviation).toBeLessThan(110);
	}
	expect(noise.draws).toMatchObject([{ mechanism: { reads: [], sigma: 100 }, runs: 3 }]);
});
