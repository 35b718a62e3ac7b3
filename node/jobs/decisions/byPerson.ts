/** Records a person's approval or rejection of a job. */

import { AlthingError } from "#crypto/error.ts";
import { keysQueriedOf } from "#src/catalog/keysQueried.ts";
import { analysesText, partOf } from "#src/techniques/study/held/studyPart.ts";
import { actorOf, type Caller } from "../../api/call.ts";
import { RESTART_COMMANDS } from "../../api/restartText.ts";
import { holdOf } from "../admission/holdStates.ts";
import type { Acceptance } from "../admission/judgement.ts";
import { declinedAnalyses } from "../admission/partRules.ts";
import type { TravelingCode } from "../admission/travelingCode.ts";
import { isTried } from "../admission/triedJobs.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { PolicyDecisions } from "./byPolicy.ts";
import type { DecisionOptions, DecisionParts } from "./contract.ts";
import type { JobJudge } from "./judge.ts";
import type { JobResponses } from "./responses.ts";

interface Parts extends DecisionParts {
	readonly judge: JobJudge;
	readonly responses: JobResponses;
	readonly byPolicy: PolicyDecisions;
}

export class PersonDecisions {
	readonly #options: DecisionOptions;
	readonly #parts: Parts;

	constructor(options: DecisionOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/**
	 * Records a person's approval, if the policy allows the job.
	 * @throws AlthingError `job.decided`, `job.ended`, `job.refused_by_policy`, `job.no_starting_model`, `job.needs_file`, or as
	 *   {@link TravelingCode.requireReady}
	 */
	async approve(job: JobRuntime, caller?: Caller): Promise<void> {
		// Whoever approves the inbox's studies in turn must not fail on one that the previous approval released.
		if (holdOf(job).isReleased) return;
		this.#requireApprovable(job);
		const verdict = await this.#parts.judge.judge(job);
		requireAllowed(job, verdict);
		if (job.proposal.submitter !== job.self) this.#options.followUps?.requireFile(job);
		await this.#parts.code.requireReady(job);
		await this.#parts.starting.fetch(job);
		await this.#parts.responses.pin(job, verdict);
		await this.#options.followUps?.noteDecision(job);

		if (holdOf(job).isReleased) return;
		// The job may have been rejected, aborted or declined meanwhile, and other studies released because of that.
		if (isTried(job) || !job.agreement.ownResponse?.accept) this.#requireApprovable(job);
		const keys = keysQueriedOf(job.spec, this.#options.self.peer);
		requireAllowed(job, this.#parts.judge.recount(job, verdict));
		const remedy = " The other members have not been told. To let them go on, reject the job.";
		requireAllowed(job, this.#parts.judge.countExactly(job, verdict), remedy);
		this.#parts.byPolicy.noteDecision(job);
		// Nothing is awaited between the recount and the response, because another approval could intervene.
		await Promise.all([
			keys > 0 && this.#parts.work.keyQuota.approve(job, keys),
			this.#parts.responses.accept(job, verdict, "approved by a person", { by: "person", caller }),
		]);
	}

	/**
	 * Records a person's approval of a study's other analyses, which then run as its part.
	 * @param without indices from 0
	 * @throws AlthingError `job.invalid`, `job.decided`, `job.ended`, `job.refused_by_policy`
	 */
	async approveWithout(job: JobRuntime, without: readonly number[], caller?: Caller): Promise<void> {
		const { notes } = this.#parts;
		this.#requireApprovable(job);
		const analyses = declinedAnalyses(job, without);
		const verdict = await this.#parts.judge.judge(job);
		requireAllowed(job, verdict);
		await this.#parts.responses.pin(job, verdict);

		this.#requireApprovable(job);
		const { part } = notes.of(job.jobId);
		const given = analyses.filter((index) => part?.analyses.includes(index));
		if (given.length > 0)
			throw new AlthingError(
				"job.decided",
				`Job ${part?.job} already includes ${analysesText(given)}. Abort that job if it is still running.`,
				{ job: job.jobId },
			);

		this.#parts.byPolicy.noteDecision(job);
		await notes.add(job.jobId, { declined: { analyses, actor: actorOf(caller), role: caller?.role } });
		job.hold({ analyses, isFinal: true });
	}

	/**
	 * Records a person's refusal.
	 * @throws AlthingError `job.decided`, `job.ended`
	 */
	async reject(job: JobRuntime, reason = "rejected by a person", caller?: Caller): Promise<void> {
		requireUndecided(job);
		this.#parts.byPolicy.noteDecision(job);
		await Promise.all([
			this.#options.followUps?.noteDecision(job),
			this.#parts.responses.refuse(job, reason, { by: "person", caller }),
		]);
	}

	#requireApprovable(job: JobRuntime): void {
		requireUndecided(job);
		const facts = { job: job.jobId };
		const claim = partOf(job.spec);
		if (claim !== undefined)
			throw new AlthingError(
				"job.decided",
				`This job is part of study ${claim.job}. Approve or reject that study instead.`,
				facts,
			);
		if (this.#parts.responses.isDeclined(job))
			throw new AlthingError(
				"job.decided",
				"This organization has already approved the study in part.",
				facts,
			);
	}
}

/** @throws AlthingError `job.refused_by_policy` */
function requireAllowed({ jobId }: JobRuntime, verdict: Acceptance, remedy = ""): void {
	if (verdict.decision !== "refuse") return;
	throw new AlthingError(
		"job.refused_by_policy",
		`this job cannot be approved here: ${verdict.reason}${remedy}`,
		{
			job: jobId,
			because: verdict.code,
		},
	);
}

function requireUndecided({ jobId, agreement, needsRestart, hasExpired, isRecipient }: JobRuntime): void {
	if (isRecipient)
		throw new AlthingError(
			"job.decided",
			`This organization contributes no records to job ${jobId}, so it has nothing to decide. To end the job, run \`althing job abort ${jobId}\`.`,
			{ job: jobId },
		);
	if (hasExpired && agreement.ownResponse === undefined)
		throw new AlthingError(
			"job.ended",
			`the proposal of job ${jobId} has expired. Ask its submitter to submit it again`,
			{ job: jobId },
		);
	if (agreement.ownResponse !== undefined)
		throw new AlthingError(
			"job.decided",
			`This organization has already ${agreement.ownResponse.accept ? "accepted" : "refused"} job ${jobId}, by a person's decision or automatically. To see the job's state, run \`althing job show ${jobId}\`.`,
			{ job: jobId },
		);
	if (!agreement.isOpen)
		throw new AlthingError(
			"job.decided",
			`Job ${jobId} has started or ended without this organization, so there is nothing left to decide. To see the job's state, run \`althing job show ${jobId}\`.`,
			{ job: jobId },
		);
	// The stopped agreement would neither store nor send the answer.
	if (needsRestart)
		throw new AlthingError(
			"job.ended",
			`job ${jobId} must be restored from the journal. Restart the node (${RESTART_COMMANDS}), then decide on it`,
			{ job: jobId },
		);
}
