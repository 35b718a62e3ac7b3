/** One site of a job with correlated noise at epsilon 4, whose rounds a test computes and sends in any order. */
import { Budgets } from "#node/budget/budgets.ts";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import { withSumProtection } from "#node/jobs/admission/sumProtection.ts";
import { TrainingWork } from "#node/jobs/runs/training/trainingWork.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { seal } from "#src/privacy/kernel/sealing.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { digitsJob, digitsSites } from "#test/src/techniques/training/federation.ts";
import type { charter } from "../judging.ts";

export const ROUNDS = 16;

export async function correlatedSite(own: ReturnType<typeof charter>) {
	const privacy = {
		mechanism: "distributed_gaussian",
		epsilon: 4,
		delta: 1e-6,
		correlation: "banded",
		minimumSeparation: 8,
	};
	const spec = withSumProtection(
		digitsJob({ privacy, training: { rounds: ROUNDS, expectedBatch: 180 } }),
		own,
	) as never as ReturnType<typeof digitsJob>;
	const participation = requireCharter(spec, own);
	const plan = planTraining(spec, participation);
	const budgets = new Budgets({
		journal: { append: async () => 0 },
		records: [],
		defaults: { epsilon: 24, delta: 1e-5 },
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
		getEditionInUse: () => "first",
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

	return {
		compute,
		send: (round: number, output: never) => work.release(job, round, 0, output),
		/** Returns the epsilon that the job has spent. */
		async finish() {
			await trainer.dispose();
			return await budgets.spentBy(spec.data.set, "job", traitsOf(spec).promise!);
		},
	};
}
