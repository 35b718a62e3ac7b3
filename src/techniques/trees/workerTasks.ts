/** The worker tasks of a tree job. */

import type { JobCache } from "../../jobs/jobCache.ts";
import { passedFor, recordsOf } from "../../jobs/kernel/records.ts";
import type { LocalJob } from "../../jobs/localJob.ts";
import type { SumTasks } from "../../jobs/sumRounds.ts";
import { seal } from "../../privacy/kernel/sealing.ts";
import { tableOf } from "./job/table.ts";
import type { ResolvedTreeJob } from "./job/treeJob.ts";
import { TreeParticipant } from "./rounds/treeParticipant.ts";
import type { TreePlan } from "./rounds/treePlan.ts";
import { applySum, Contributor } from "./rounds/treeRound.ts";
import { decodeTreeState } from "./state/treeState.ts";

type Job = LocalJob<ResolvedTreeJob, TreePlan>;

async function open(job: Job) {
	const { spec, plan } = job;
	const records = recordsOf(job);
	const table = tableOf(spec);
	const site = records?.kind === "parts" ? new TreeParticipant(table, records) : undefined;
	return { site, contributor: new Contributor(table, plan), bytes: site?.bytes ?? 0, close: async () => {} };
}

export function treeWorkerTasks(sites: JobCache): SumTasks {
	return {
		contribute: (job: Job, { round, state, streamed, omitsRecords }) =>
			sites.use(
				job,
				() => open(job),
				async ({ site, contributor }) => {
					const sums = passedFor(job, streamed, "sums")?.sums ?? site!.sums(round, decodeTreeState(state));
					const { draws, ...output } = contributor.contribute(round, sums, undefined, omitsRecords);
					return { result: { output: seal(output, draws) }, transfer: [output.vector.buffer as ArrayBuffer] };
				},
			),
		apply: async ({ spec, plan }: Job, task) => ({
			result: applySum(tableOf(spec), plan, decodeTreeState(task.state), task),
		}),
	};
}
