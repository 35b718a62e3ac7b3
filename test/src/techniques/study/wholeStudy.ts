/** Runs a study's worker tasks for all participants in one process, without masks. */
import type { CodedRecords } from "../../../../src/data/dataset.ts";
import { JobCache } from "../../../../src/jobs/jobCache.ts";
import type { LocalJob } from "../../../../src/jobs/localJob.ts";
import type { SumPlan } from "../../../../src/jobs/sumRounds.ts";
import type { StudyAnswer } from "../../../../src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "../../../../src/techniques/study/job/studyJob.ts";
import type { StudyPlan } from "../../../../src/techniques/study/rounds/studyPlan.ts";
import { studyWorkerTasks } from "../../../../src/techniques/study/workerTasks.ts";

/** Returns each participant's job and tasks. */
export function participantsOf(spec: ResolvedStudyJob, { planned }: SumPlan, parts: readonly CodedRecords[]) {
	return (planned as StudyPlan).organizations.map((peer, index) => {
		const records = { kind: "whole", dataset: parts[index] };
		const job = { jobId: "job", planHash: "plan", peer, spec, plan: planned, records } as unknown as LocalJob;
		return { job, tasks: studyWorkerTasks(new JobCache(2 ** 30)) };
	});
}

/** @param falsify may change a round's sum */
export async function runStudy(
	spec: ResolvedStudyJob,
	plan: SumPlan,
	parts: readonly CodedRecords[],
	falsify?: (sum: Uint32Array, round: number) => void,
): Promise<StudyAnswer> {
	const nodes = participantsOf(spec, plan, parts);
	let state = plan.initialState("job", new Uint8Array(32));
	for (let round = 0; round < plan.rounds; round++) {
		const sum = new Uint32Array(plan.length);
		for (const { job, tasks } of nodes) {
			const { vector } = (await tasks.contribute(job, { round, state })).result;
			for (let i = 0; i < sum.length; i++) sum[i]! += vector[i]!;
		}
		falsify?.(sum, round);
		const { result } = await nodes[0]!.tasks.apply(nodes[0]!.job, {
			round,
			state,
			sum,
			survivors: nodes.length,
		});
		state = result.state;
		if (state.length > plan.messageBytes) throw new Error("a state is larger than planned");
		if (result.finished) return plan.answer!(state) as StudyAnswer;
	}
	throw new Error("the study did not finish within its rounds");
}
