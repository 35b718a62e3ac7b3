/** What a round's work charges with correlated noise, through retries, refusals and lost workers. */

import { describe, expect, it } from "vitest";
import { TrainingWork } from "#node/jobs/runs/training/trainingWork.ts";
import type { SettledRound } from "#node/jobs/tasks/localStates.ts";
import { LocalWork, type LocalWorkOptions } from "#node/jobs/tasks/localWork.ts";
import type { ChargedJob } from "#node/jobs/tasks/roundCharges.ts";
import type { WorkerTask } from "#node/jobs/tasks/trainingTasks.ts";
import type { ContributeTask } from "#src/jobs/sumRounds.ts";
import type { CorrelationHistory } from "#src/privacy/correlatedNoise/encoder.ts";
import { combine } from "#src/privacy/correlatedNoise/encoder.ts";
import { Receipt } from "#src/privacy/kernel/release.ts";
import { sealByProtocol } from "#src/privacy/kernel/sealing.ts";
import type { TrainingPlan } from "#src/techniques/training/plan/trainingPlan.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { digitsJob, WHO } from "#test/src/techniques/training/federation.ts";

const spec = digitsJob({
	training: { rounds: 12 },
	privacy: {
		mechanism: "distributed_gaussian",
		epsilon: 8,
		delta: 1e-6,
		correlation: "tree",
		minimumSeparation: 4,
	},
});
const plan = planJob(spec, WHO);
const job: ChargedJob = {
	jobId: "job",
	spec,
	plan,
	submitter: "someone",
	participation: WHO,
	minimumRecords: 0,
};
const BEGINNING = { lastRound: undefined };

/** The work over a worker that combines empty sums, and a ledger that notes what it is asked. */
function openSite() {
	const charged: { readonly chargeId: string; readonly round: number; readonly cost: number }[] = [];
	const refunded: string[] = [];
	const histories: (CorrelationHistory | undefined)[] = [];
	const settled: number[] = [];
	let refuses = false;
	const options = {
		self: { peer: "self" },
		datasets: {
			get: () => ({
				path: "",
				splitKey: new Uint8Array(32),
				description: spec.data.description,
				trainingRows: 10,
				heldOutRows: 0,
			}),
			streamed: () => undefined,
			attachedJobs: { forget: async () => {} },
			requireUnchanged: async () => {},
			parts: async () => ({}),
			streams: { forget: async () => {} },
		},
		pool: {
			tell: () => {},
			run: async (task: WorkerTask) => {
				if (task.kind !== "site" || task.name !== "contribute") throw new Error(task.kind);
				const { history, round } = task.task as ContributeTask;
				histories.push(history);
				const { correlation } = plan.planned as TrainingPlan;
				const combined = combine(correlation!, history, round, new Float64Array(2));
				return {
					kind: "site",
					result: { output: sealByProtocol({ vector: new Uint32Array(2) }, 0), ...combined },
				};
			},
		},
		budgets: {
			spentBy: async () => undefined,
			charge: async (charges: { chargeId: string; round: number; partition: string; event: unknown }[]) => {
				if (refuses) throw new Error("budget.exceeded");
				for (const { chargeId, round, partition, event } of charges) {
					if (partition !== "train") continue;
					charged.push({ chargeId, round, cost: (event as { count: number }).count });
				}
				return new Receipt([]);
			},
			check: async (charges: unknown[]) => {
				if (refuses && charges.length > 0) throw new Error("budget.exceeded");
			},
			refund: async (chargeId: string) => void refunded.push(chargeId),
			ledger: {
				history: () => [],
				jobs: { listCharges: () => [] },
				chargesOf: (_: string, round: number) =>
					charged
						.filter((charge) => charge.round === round)
						.map(({ chargeId }) => ({ chargeId, state: "held", liveAttempts: [0] })),
			},
		},
		siteStates: { settle: async (_: string, content: { round: number }) => void settled.push(content.round) },
	};
	const site = new LocalWork({ resultsDirectory: "", ...options } as unknown as LocalWorkOptions);
	return {
		site,
		work: new TrainingWork(site),
		charged,
		refunded,
		histories,
		settled,
		refuse: (value: boolean) => {
			refuses = value;
		},
	};
}

type OpenSite = ReturnType<typeof openSite>;

async function round({ work }: OpenSite, number: number, attempts = [0]): Promise<void> {
	const made = await work.execute(job, BEGINNING, {
		kind: "contribute",
		round: number,
		generation: 0,
		state: new Uint8Array(),
	});
	for (const attempt of attempts) {
		const output = made.kind === "contribution" && attempt === 0 ? made.output : undefined;
		await work.execute(job, BEGINNING, { kind: "charge", round: number, generation: 0, attempt, output });
	}
}

const costs = ({ charged }: OpenSite) => charged.map(({ cost }) => cost);

describe("a buffered contribution", () => {
	it("is not ready to be offered while the budget would refuse it, and costs nothing before it is taken", async () => {
		const run = openSite();
		const prepare = () =>
			run.work.execute(job, BEGINNING, { kind: "prepare", version: 0, state: new Uint8Array() });
		run.refuse(true);
		await expect(prepare()).rejects.toThrow("budget.exceeded");
		run.refuse(false);
		await expect(prepare()).resolves.toEqual({ kind: "prepared" });
		expect(run.charged).toEqual([]);
	});
});

describe("rounds with correlated noise", () => {
	it("charge each cycle once, in the round that first shows it, alike for every attempt at that round", async () => {
		const run = openSite();
		await round(run, 0, [0, 1]);
		for (const number of [1, 2, 3, 4, 5]) await round(run, number);
		expect(costs(run)).toEqual([1, 1, 0, 0, 0, 1, 0]);
		expect(run.charged[0]!.chargeId).toBe(run.charged[1]!.chargeId);
		expect(run.histories.map((history) => history?.round)).toEqual([undefined, 0, 1, 2, 3, 4]);
	});

	it("charge it in a later round where the budget refused it before", async () => {
		const run = openSite();
		run.refuse(true);
		await expect(round(run, 0)).rejects.toThrow("budget.exceeded");
		run.refuse(false);
		await round(run, 1);
		await round(run, 2);
		expect(costs(run)).toEqual([1, 0]);
	});

	it("send the same vector under the same charge if a round starts again", async () => {
		const run = openSite();
		await round(run, 0);
		await round(run, 1);
		await round(run, 1);
		await round(run, 2);
		expect(costs(run)).toEqual([1, 0, 0, 0]);
		expect(run.charged[2]!.chargeId).toBe(run.charged[1]!.chargeId);
		expect(run.histories).toHaveLength(3);
	});

	// Spec: REC-2
	it("compute an uncharged round again, at no further cost", async () => {
		const run = openSite();
		await round(run, 0);
		await round(run, 1, []);
		await round(run, 1);
		await round(run, 2);
		expect(costs(run)).toEqual([1, 0, 0]);
		expect(run.histories.map((history) => history?.round)).toEqual([undefined, 0, 0, 1]);
	});

	// Spec: REC-2
	it("never repeat the final evaluation of another model", async () => {
		const run = openSite();
		await round(run, 12);
		await round(run, 12, []);
		expect(run.histories).toHaveLength(2);
	});

	// Spec: CHG-8
	it("take no charge back that later rounds rely on", async () => {
		const run = openSite();
		await round(run, 0);
		await settle(run.work, { round: 0, outcome: "released", attempt: 1, survivors: [] });
		expect(run.refunded).toEqual([]);
	});

	it("begin anew once the job is forgotten", async () => {
		const run = openSite();
		await round(run, 0);
		run.work.forget("job");
		run.site.forget("job");
		await round(run, 1);
		expect(costs(run)).toEqual([1, 1]);
	});
});

function settle(work: TrainingWork, content: SettledRound) {
	return work.settle("job", { content, opened: content.attempt, isVerified: true }, { keepsCharges: false });
}

it("settles what the site keeps at every certified round, asked to contribute to the next or not", async () => {
	const { work, settled } = openSite();
	for (const number of [0, 1, 2])
		await settle(work, {
			round: number,
			attempt: 0,
			outcome: number === 1 ? "void" : "released",
			survivors: [],
		});
	expect(settled).toEqual([0, 1, 2]);
});
