/** Runs a study's worker tasks for all participants in one process, without masks. */

import { wordCount } from "#crypto/masking/wideRing.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { StudyRound } from "#src/techniques/study/passes/question.ts";
import type { StudyPlan } from "#src/techniques/study/rounds/studyPlan.ts";
import { studyWorkerTasks } from "#src/techniques/study/workerTasks.ts";
import { vectorOf } from "../../privacy/kernel/unpaid.ts";
import { addInRing, describeAnswer } from "./harness.ts";

/** Makes the passes of a participant that streams its records. */
export type Streamed = (round: StudyRound) => Promise<Float64Array>;

/** Returns each participant's job and tasks. */
export function participantsOf(
	spec: ResolvedStudyJob,
	{ planned }: SumPlan,
	parts: readonly (CodedRecords | Streamed)[],
) {
	return (planned as StudyPlan).organizations.map((peer, index) => {
		const part = parts[index];
		const passes = typeof part === "function" ? part : undefined;
		const records = passes ? undefined : { kind: "whole", dataset: part };
		const job = { jobId: "job", planHash: "plan", peer, spec, plan: planned, records } as unknown as LocalJob;
		return { job, peer, passes, tasks: studyWorkerTasks(new JobCache(2 ** 30)) };
	});
}

/** @param falsify may change a round's sum */
export async function runStudy(
	spec: ResolvedStudyJob,
	plan: SumPlan,
	parts: readonly (CodedRecords | Streamed)[],
	falsify?: (sum: Uint32Array, round: number) => void,
): Promise<StudyAnswer> {
	const nodes = participantsOf(spec, plan, parts);
	let state = plan.initialState("job", new Uint8Array(32));
	for (let round = 0; round < plan.rounds; round++) {
		const sum = new Uint32Array(wordCount(plan.length, plan.modulusBits));
		for (const { job, peer, passes, tasks } of nodes) {
			const sums = await passes?.({ spec, plan: plan.planned as StudyPlan, peer, state });
			const task = { round, state, ...(sums && { streamed: { kind: "sums", sums } as const }) };
			addInRing(sum, vectorOf((await tasks.contribute(job, task)).result), plan.modulusBits);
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
		if (result.finished) return describeAnswer(plan.answer!(state) as StudyAnswer);
	}
	throw new Error("the study did not finish within its rounds");
}
