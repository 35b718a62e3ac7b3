/**
 * Checks of jobs that reveal exact results or individual contributions. No law requires differential privacy, so a
 * person's approval satisfies the controls about minimization. It is no evidence that results are anonymous.
 */

import type { Entry } from "../../audit/entry.ts";
import { exactStated } from "../../audit/statedDisclosure.ts";
import { actorText } from "../actorText.ts";
import type { ExactJob } from "../assessment.ts";
import type { Activity } from "../evidence/activity.ts";
import { hidesInputsIn } from "../evidence/safeguards.ts";
import { minuteText, sentence } from "../sentences.ts";
import { type Case, type Check, judged, unknown } from "./check.ts";
import { DECISION_LOST, eachJob, NO_JOB, standingText } from "./jobs.ts";

const NO_JOINT_JOB = "No job with others ran in scope.";
const UNSTATED_MATCH = "matched records by their keys, and the log does not say what that revealed";
const UNHIDDEN = "sends this organization's contribution to others without hiding it";

/** Returns what a job reveals exactly, as a predicate, or undefined if all its results have noise. */
function exactness({ facts }: Entry<"job.proposed">): string | undefined {
	if (facts.privacy === undefined) return "reveals exact results, without differential privacy";
	if (exactStated(facts.disclosure).length === 0) return undefined;
	return "reveals some exact results besides those with differential privacy";
}

/** Earlier releases logged no disclosure statement, and matching records can reveal them exactly despite an epsilon. */
function isUnstatedMatch({ facts }: Entry<"job.proposed">): boolean {
	return facts.privacy !== undefined && facts.disclosure === undefined && facts.comparesKeys === true;
}

/** Submitting a job is not an approval, and neither is a decision that came late or for another specification. */
function approvalOf({ accepted, isAcceptedBeforehand }: Activity): Entry<"job.accepted"> | undefined {
	const isApproved = accepted?.facts.by === "person" || accepted?.facts.standingApproval !== undefined;
	return isAcceptedBeforehand && isApproved ? accepted : undefined;
}

/** Returns who submitted a job at this node. The entry of another member's job has that member as its actor. */
function submitterOf({ proposed }: Activity): string | undefined {
	return proposed?.actor === proposed?.facts.submitter.peer ? undefined : proposed?.actor;
}

function withDecision(predicate: string, job: Activity): string {
	const approval = approvalOf(job);
	const standing = approval?.facts.standingApproval;
	if (standing !== undefined) return `${predicate}. It was accepted under ${standingText(standing)}`;
	if (approval !== undefined) {
		const approver = approval.actor === undefined ? "a person" : actorText(approval.actor);
		return `${predicate}. It was approved by ${approver} on ${minuteText(approval.time)}`;
	}
	const submitter = submitterOf(job);
	if (submitter !== undefined && job.isAcceptedBeforehand)
		return `${predicate}. It was submitted by ${actorText(submitter)}, and no second person approved it`;
	return job.isAcceptedBeforehand
		? `${predicate}. The node accepted it automatically, and no person approved it`
		: `${predicate}. No person approved it beforehand`;
}

function decisionText(predicate: string, job: Activity): string {
	return sentence(`${job.name} ${withDecision(predicate, job)}`);
}

/** @param exposure what the job reveals, or undefined if nothing needs approval */
function needsApproval(job: Activity, exposure: string | undefined): Case {
	const { name, proposed, accepted } = job;
	if (exposure === undefined) return judged(name, false, proposed);
	if (approvalOf(job) === undefined) return judged(name, withDecision(exposure, job), proposed, accepted);
	return { ...judged(name, false, proposed, accepted), remark: decisionText(exposure, job) };
}

export function exactJobsOf(activities: readonly Activity[]): ExactJob[] {
	return activities.flatMap((job) => {
		if (job.missed?.facts.exact && job.accepted === undefined) {
			const text = sentence(`${job.name} may have revealed exact results. It ${DECISION_LOST}`);
			return { job: job.id, approvedBy: null, text };
		}

		const exact = job.proposed && exactness(job.proposed);
		if (exact === undefined) return [];
		const approval = approvalOf(job);
		const approvedBy =
			approval === undefined ? null : (approval.facts.standingApproval?.grantedBy ?? approval.actor ?? "");
		return { job: job.id, approvedBy, text: decisionText(exact, job) };
	});
}

export const exposureChecks = {
	"jobs.exact_approved": {
		evidence: "log.approval",
		text: "Each job guarantees differential privacy for all its results, or a person approved it before it read records. The node does not judge whether exact results were necessary.",
		none: NO_JOB,
		holds: (jobs) => `The log shows no unapproved exact result of ${jobs}.`,
		cases: eachJob((job, proposed) =>
			isUnstatedMatch(proposed) && approvalOf(job) === undefined
				? unknown(job.name, UNSTATED_MATCH, proposed)
				: needsApproval(job, exactness(proposed)),
		),
	},
	"jobs.unhidden_approved": {
		evidence: "log.approval",
		text: "Each job with others hides this organization's contribution from them by cryptography, or a person approved it before it read records.",
		none: NO_JOINT_JOB,
		holds: (jobs) => `This organization's contribution to ${jobs} was hidden or had a person's approval.`,
		cases: eachJob((job, { facts }) =>
			facts.federationId === undefined ? [] : needsApproval(job, hidesInputsIn(facts) ? undefined : UNHIDDEN),
		),
	},
	"jobs.private": {
		evidence: "cfg.job.manifest",
		text: "The specification of each job guarantees differential privacy. An exact job that a person approved does not fail this check, but leaves it without evidence.",
		none: NO_JOB,
		holds: (jobs) => `The log shows a guarantee of differential privacy and no exact result for ${jobs}.`,
		cases: eachJob((job, proposed) => {
			const { name, accepted } = job;
			if (isUnstatedMatch(proposed)) return unknown(name, UNSTATED_MATCH, proposed);
			const exact = exactness(proposed);
			if (exact === undefined) return judged(name, false, proposed);
			const decided = withDecision(exact, job);
			if (approvalOf(job) !== undefined)
				return unknown(
					name,
					`${decided}, but the node has no evidence that these results are anonymous`,
					proposed,
					accepted,
				);
			return judged(name, decided, proposed);
		}),
	},
	"jobs.hidden_updates": {
		evidence: "cfg.job.manifest",
		text: "The specification of each job with others names secure aggregation with no contribution in the clear, secure computation, homomorphic encryption or private set intersection.",
		none: NO_JOINT_JOB,
		holds: (jobs) => `This organization's contribution to ${jobs} was hidden from the other participants.`,
		cases: eachJob(({ name }, proposed) => {
			if (proposed.facts.federationId === undefined) return [];
			return judged(name, !hidesInputsIn(proposed.facts) && UNHIDDEN, proposed);
		}),
	},
} satisfies Record<string, Check>;
