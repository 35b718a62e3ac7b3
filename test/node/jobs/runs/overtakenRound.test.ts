/** Peers can end a round while this node still trains for it. With correlated noise, that must not begin a new history. */
import { expect, test } from "vitest";
import { Budgets } from "../../../../node/budget/budgets.ts";
import { requireCharter } from "../../../../node/jobs/admission/charterFloor.ts";
import { withSumProtection } from "../../../../node/jobs/admission/sumProtection.ts";
import { TrainingWork } from "../../../../node/jobs/runs/training/trainingWork.ts";
import { RoundCharges } from "../../../../node/jobs/tasks/roundCharges.ts";
import { traitsOf } from "../../../../src/catalog/techniques.ts";
import { createTrainer } from "../../../../src/learning/trainer.ts";
import { seal } from "../../../../src/privacy/kernel/sealing.ts";
import { LocalTrainer } from "../../../../src/techniques/training/local/contribution.ts";
import { planTraining } from "../../../../src/techniques/training/plan/plan.ts";
import { initialState } from "../../../../src/techniques/training/release/globalState.ts";
import { JobSimulation } from "../../../protocols/training/jobSimulation.ts";
import { planJob } from "../../../src/catalog/jobPlan.ts";
import { digitsJob, digitsSites } from "../../../src/techniques/training/federation.ts";
import { charter } from "../judging.ts";

async function spentBy(isOvertaken: (round: number) => boolean) {
	const own = charter();
	const privacy = {
		mechanism: "distributed_gaussian",
		epsilon: 4,
		delta: 1e-6,
		correlation: "banded",
		minimumSeparation: 8,
	};
	const spec = withSumProtection(
		digitsJob({ privacy, training: { rounds: 16, expectedBatch: 180 } }),
		own,
	) as never as ReturnType<typeof digitsJob>;
	const participation = requireCharter(spec, own);
	const plan = planTraining(spec, participation);
	const budgets = new Budgets({
		journal: { append: async () => 0 },
		records: [],
		defaults: { epsilon: 100, delta: 1e-5 },
	});
	await budgets.openAccount(spec.data.set);
	const charges = new RoundCharges({
		self: { peer: "us" },
		budgets,
		siteStates: { settle: async () => {} } as never,
	});
	const trainer = await createTrainer({ model: plan.model });
	const local = new LocalTrainer({
		spec,
		plan,
		data: digitsSites(5)[0]!,
		trainer,
		participationKey: new Uint8Array(32),
	});
	const state = initialState(spec, plan, "job", new Uint8Array(32));
	let worker: Promise<unknown> = Promise.resolve();
	const atSite = async (
		_job: unknown,
		_name: string,
		{ round, history }: { round: number; history: never },
	) => {
		// One worker, which takes its tasks in order.
		const turn = worker.then(() => local.contribute(round, state, { history }));
		worker = turn;
		const { vector, draws, own: _, ...rest } = await turn;
		return { ...rest, output: seal({ vector }, draws) };
	};
	const work = new TrainingWork({
		charges,
		self: "us",
		tasks: () => atSite,
		streamed: async () => {},
	} as never);
	const job = {
		jobId: "job",
		spec,
		submitter: "us",
		participation,
		plan: planJob(spec, participation),
	} as never;
	const compute = async (round: number) =>
		(
			(await work.execute(
				job,
				{} as never,
				{ kind: "contribute", round, state: new Uint8Array() } as never,
			)) as unknown as { output: never }
		).output;

	const send = (round: number, output: never) => charges.release(job, round, 0, output);
	for (let round = 0; round < 16; round++) {
		const computed = compute(round);
		// The protocol drops the vector of a round that has ended.
		if (!isOvertaken(round)) await send(round, await computed);
	}
	await trainer.dispose();
	return await budgets.spentBy(spec.data.set, "job", traitsOf(spec).promise!);
}

test.each([
	["no round", () => false],
	["one round", (round: number) => round === 3],
	["every other round", (round: number) => round % 2 === 0],
])("correlated noise stays within epsilon 4 if the others finish %s first", async (_, isOvertaken) => {
	expect(await spentBy(isOvertaken)).toBeLessThanOrEqual(4.001);
});

test("the protocol starts to train for a round while the training for the last one still runs", () => {
	const started = new Map<number, number>();
	const job: JobSimulation = new JobSimulation({
		minimumSurvivors: 4,
		taskMs(index, task) {
			if (index !== 2 || task.kind !== "contribute") return undefined;
			started.set(task.round, job.simulation.nowMs);
			return task.round === 1 ? 10_000 : undefined;
		},
	});
	job.run();
	expect(started.get(2)! - started.get(1)!).toBeLessThan(10_000);
});
