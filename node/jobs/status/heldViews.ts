/** Says which analyses of a study wait for a person, and shows the results of the others in their places. */

import { distinctName } from "#src/audit/memberNames.ts";
import { presentJob } from "#src/catalog/techniques.ts";
import { capitalized } from "#src/jobs/results/presentation.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import {
	analysesText,
	isHeldWhole,
	otherAnalyses,
	partialAnswer,
	runnableWithout,
} from "#src/techniques/study/held/studyPart.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { JsonObject } from "../../api/common.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { JobDetail, JobState } from "../../api/jobs/jobs.ts";
import { declinedByMembers, mayHavePart } from "../admission/partRules.ts";
import type { NotedPart, StudyNote, StudyNotes } from "../admission/studyNotes.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { JobStates } from "../state/jobStates.ts";

/** Returns undefined if no analysis was held, and once the whole study has its result. */
export function heldView(
	job: JobRuntime,
	{ notes, states }: { readonly notes: StudyNotes; readonly states: JobStates },
): JobDetail["held"] {
	const state = states.of(job.jobId);
	if (isHeldWhole(job.spec) && state === "proposed" && job.agreement.holds.size > 0)
		return { analyses: [0], message: fateText([0], state) };
	if (state === "completed" || !mayHavePart(job)) return undefined;

	const note = notes.of(job.jobId);
	const part = shownPart(note, state, states);
	const held = [...job.agreement.holds.values()].flatMap((hold) => hold.analyses);
	const running = part?.analyses ?? runnableWithout(job.spec, held);
	const analyses = otherAnalyses(job.spec, running);
	if (analyses.length === 0 || (part === undefined && state !== "proposed")) return undefined;

	const allowed = runnableWithout(job.spec, declinedByMembers(job, note));
	const declined = analyses.filter((index) => !allowed.includes(index));
	const undeclined = analyses.filter((index) => allowed.includes(index));
	const fate =
		declined.length === 0
			? fateText(analyses, state)
			: `${capitalized(analysesText(declined))} will not run, because a member approved the study in part.${undeclinedText(undeclined, state, note, states)}`;
	if (part === undefined) {
		const others = running.length === 0 ? "" : " The rest can run once the members have answered.";
		return { analyses, message: fate + others };
	}
	const partState = states.of(part.job);
	// After a quick approval, the study overtakes its part.
	if (job.isInvolved && isEnd(partState) && partState !== "completed") return undefined;
	const message = `${fate} ${partText(part.job.slice(0, 12), partState)}`;
	return { analyses, part: part.job, partState, message };
}

/** The first part's results stay until the last has its own. Clients wait for the part that an ended study names. */
function shownPart({ part, lastPart }: StudyNote, state: JobState, states: JobStates): NotedPart | undefined {
	if (lastPart === undefined) return part;
	const lastState = states.of(lastPart.job);
	return lastState === "completed" || (isEnd(state) && !isEnd(lastState)) ? lastPart : part;
}

function fateText(analyses: readonly number[], state: JobState): string {
	const [subject, isOne] = [capitalized(analysesText(analyses)), analyses.length === 1];
	if (isEnd(state)) return `${subject} produced no result, because the study ended in state "${state}".`;
	if (state === "proposed") return `${subject} ${isOne ? "waits" : "wait"} for a privacy officer.`;
	return `${subject} ${isOne ? "is" : "are"} approved and under way.`;
}

/** Says what becomes of held analyses that nobody has declined, once others are. */
function undeclinedText(
	analyses: readonly number[],
	state: JobState,
	{ lastPart }: StudyNote,
	states: JobStates,
): string {
	if (analyses.length === 0) return "";

	const subject = capitalized(analysesText(analyses));
	if (lastPart === undefined || !analyses.every((index) => lastPart.analyses.includes(index)))
		return isEnd(state)
			? ` ${fateText(analyses, state)}`
			: ` ${subject} can run once every member has decided.`;

	const [id, lastState] = [lastPart.job.slice(0, 12), states.of(lastPart.job)];
	return isEnd(lastState)
		? ` ${subject} produced no result, because job ${id} ended in state "${lastState}".`
		: ` ${subject} will come from job ${id}.`;
}

function partText(id: string, state: JobState): string {
	if (state === "completed") return `The results of the other analyses are ready in job ${id}.`;
	return isEnd(state)
		? `Job ${id}, which contains the rest of the study, ended in state "${state}".`
		: `The rest of the study runs as job ${id}.`;
}

/** Adds the results of a completed part to the details of its study. */
export function withPartResults(detail: JobDetail, spec: ResolvedStudyJob, part: JobDetail): JobDetail {
	const { held, state, participants } = detail;
	if (held === undefined || part.answer === undefined || detail.answer !== undefined) return detail;

	const ofPart = part.answer as unknown as StudyAnswer;
	// A study that a member approves in part ends as rejected, although its other analyses have their results.
	const fate =
		state === "rejected"
			? `${capitalized(analysesText(held.analyses))} produced no result, because a member did not approve the whole study.`
			: fateText(held.analyses, state);
	const answer = partialAnswer(spec, otherAnalyses(spec, held.analyses), ofPart, fate, detail.id);
	const { result } = presentJob(spec, {
		answer,
		contributors: answer.organizations,
		corruption: part.assumedCorrupt,
		nameOf: (peer) => distinctName(participants, peer),
	});
	const summary = [held.message, ...(part.presentation?.result?.summary ?? [])];
	return {
		...detail,
		partialAnswer: answer as unknown as JsonObject,
		presentation: { ...detail.presentation, result: { ...result, summary } },
	};
}
