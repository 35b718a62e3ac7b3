import { expect, it } from "vitest";
import { sha256 } from "#crypto/primitives/hash.ts";
import { JobNetwork } from "#node/models/networks/jobNetwork.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import { parametersHash } from "#src/learning/model.ts";
import { afterAdditiveRound } from "#src/techniques/training/additive/additiveRound.ts";
import { networkOf } from "#src/techniques/training/additive/network.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import {
	decodeGlobalState,
	encodeGlobalState,
	initialState,
	withNetwork,
} from "#src/techniques/training/release/globalState.ts";
import { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";
import { batchOf, drawsOf, fitted, jobOf, numbers, TWO_CLASSES } from "../additive/fitting.ts";

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3, largestSize: 100 };

function startJob() {
	const training = { rounds: 50, keep: { every: 7 } };
	const job = jobOf(numbers(2, [-5, 5]), TWO_CLASSES, { training });
	const plan = planTraining(job.spec, WHO);
	return { ...job, plan, first: initialState(job.spec, plan, "job", new Uint8Array(32)) };
}

const job = startJob();
const { spec, plan } = job;
const { normal } = drawsOf(1);
const rows = Array.from({ length: 100 }, () => [normal(), normal()]).map(([a, b]) => [
	a!,
	b!,
	Number(a! > b!),
]);
const { states, additive, parameters } = fitted(job, batchOf(job, rows), { sigma: 1 });

it("stores no network, and opens as the network of its additive model", async () => {
	const stored = encodeGlobalState({ ...job.first, additive });
	const decoded = decodeGlobalState(stored, plan.parameterCount);
	expect(decoded.parameters).toHaveLength(0);
	expect(decoded.optimizer.velocity).toHaveLength(0);
	expect(withNetwork(plan, decoded).parameters).toEqual(parameters);

	const model = new JobNetwork({ jobId: "job", spec, state: async () => stored.slice() }, {} as never);
	expect(await model.parameters()).toEqual(parameters);
	expect(await model.identity()).toEqual({
		hash: parametersHash(plan.model, parameters),
		parameterCount: parameters.length,
	});
});

it.each([
	[30, false],
	[36, true],
	[35, true],
	[49, true],
	[50, true],
	[48, false],
])("hashes the network after %d rounds only if it is recorded: %s", async (rounds, isRecorded) => {
	const before = encodeGlobalState({ ...job.first, additive: states[rounds - 1]! });
	const task = { round: rounds - 1, state: before, sum: new Uint32Array(plan.length).fill(9), survivors: 3 };
	const { result } = await trainingWorkerTasks(new JobCache(0)).apply({ spec, plan } as never, task);

	const after = decodeGlobalState(result.state, plan.parameterCount);
	const model = parametersHash(plan.model, networkOf(plan.model, job.terms, after.additive!));
	expect(after.parameters).toHaveLength(0);
	expect(result.hashes).toEqual(isRecorded ? { state: sha256(result.state), model } : undefined);
});

it("opens a stored state that holds its network as that network", async () => {
	const network = parameters.map((value) => value + 1);
	const stored = encodeGlobalState({ ...job.first, additive, parameters: network });
	const model = new JobNetwork({ jobId: "job", spec, state: async () => stored.slice() }, {} as never);
	expect(await model.parameters()).toEqual(network);
});

it("refuses a state that has neither the parameters nor an additive model", () => {
	const { additive: _, ...plain } = job.first;
	const short = { ...job.first, parameters: new Float32Array(1) };
	const stored = [plain, { ...plain, clippingNorm: 1 }, short].map(encodeGlobalState);
	for (const bytes of [...stored, new Uint8Array(3)])
		expect(() => decodeGlobalState(bytes, plan.parameterCount)).toThrow(/damaged/);
});

it("reports divergence, of the state and of its network", () => {
	const total = { values: new Float64Array(plan.length).fill(Number.NaN), sigma: 1, survivors: 3 };
	expect(() => afterAdditiveRound(job, states[30]!, 30, total)).toThrow(/diverged/);

	const huge = { ...additive, average: additive.average.map(() => 1e100) };
	expect(() => withNetwork(plan, { ...job.first, additive: huge })).toThrow(/diverged/);
});
