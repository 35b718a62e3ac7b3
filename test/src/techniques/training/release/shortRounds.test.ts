import { expect, it } from "vitest";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { unseal } from "#src/privacy/kernel/sealing.ts";
import { additiveStatistic } from "#src/techniques/training/additive/additiveRound.ts";
import { PHASES } from "#src/techniques/training/job/additiveChoice.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { decodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { training } from "#src/techniques/training/technique.ts";
import { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";
import { tableOf } from "#test/src/jobs/kernel/site.ts";
import { jobOf, numbers, TWO_CLASSES } from "../additive/fitting.ts";

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3, largestSize: 200 };
const ROUNDS = 50;

function planJob(keys: object) {
	const model = { kind: "additive", cells: 512 };
	const job = jobOf(numbers(2, [-1, 1]), TWO_CLASSES, { model, training: { rounds: ROUNDS }, ...keys });
	const planned = planTraining(job.spec, WHO);
	return { job, planned, plan: training.jobPlan(job.spec, WHO, planned) as SumPlan };
}

it("gives the state and the metrics of a full vector, with noise on every value", async () => {
	const { job, planned, plan } = planJob({});
	const { spec } = job;
	const local = {
		...{ jobId: "job", spec, plan: planned, planHash: "", description: spec.data.description },
		...{ submitted: true, splitKey: new Uint8Array(32), threads: 1 },
		records: { kind: "parts", train: tableOf(200), heldOut: tableOf(50) },
	};
	const cache = new JobCache(2 ** 24);
	const tasks = trainingWorkerTasks(cache);
	const tail = planned.length - planned.layout.update;
	const phases = new Set<string>();

	let [state, sent] = [plan.initialState("job", new Uint8Array(32)), 0];
	for (let round = 0; round < ROUNDS; round++) {
		const { additive } = decodeGlobalState(state, planned.parameterCount);
		const length = plan.lengthIn!(round);
		const { result } = await tasks.contribute(local, { round, state, length });
		const { value, draws } = unseal(result.output);
		expect(value.vector).toHaveLength(length);
		expect(length - tail).toBeGreaterThanOrEqual(additiveStatistic(job, additive!, round).length);
		expect(draws[0]).toMatchObject({ mechanism: { name: "update" }, samples: length - tail });

		// The values that were left out hold noise in a full vector.
		const full = new Uint32Array(planned.length).fill(12_345);
		full.set(value.vector.subarray(0, -tail));
		full.set(value.vector.subarray(-tail), planned.layout.update);
		const apply = async (sum: Uint32Array) =>
			(await tasks.apply(local, { round, state, sum, survivors: 1 })).result;
		const [ofShort, ofFull] = [await apply(value.vector), await apply(full)];
		expect(Buffer.compare(ofShort.state, ofFull.state)).toBe(0);
		expect(ofShort.metrics).toEqual(ofFull.metrics);

		phases.add(additive!.phase);
		[state, sent] = [ofShort.state, sent + length];
	}
	await cache.forget("job");

	expect([...phases]).toEqual(PHASES.filter((phase) => !["label", "buckets", "codes"].includes(phase)));
	expect(sent).toBeLessThan((ROUNDS * plan.length) / 3);
});
