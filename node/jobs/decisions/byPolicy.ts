/** Answers a job by policy or under a standing approval, or leaves it to a person. */

import { memberOf } from "#protocols/federation/index.ts";
import type { Share, StandingUse } from "#src/audit/entryTypes/approvals.ts";
import { keysQueriedOf } from "#src/catalog/keysQueried.ts";
import { isHeldWhole, partOf } from "#src/techniques/study/held/studyPart.ts";
import { isUnforeseeable } from "../admission/acceptance.ts";
import { holdOf, type Occasion } from "../admission/holdStates.ts";
import { type Acceptance, refuse } from "../admission/judgement.ts";
import { keysPerYearOf } from "../admission/keyQuota.ts";
import { mayHavePart } from "../admission/partRules.ts";
import { type Claim, shareOf } from "../admission/standing.ts";
import { isTried } from "../admission/triedJobs.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { Decision } from "../state/auditEntries.ts";
import type { DecisionOptions, DecisionParts, Verdict } from "./contract.ts";
import type { JobJudge } from "./judge.ts";
import type { JobResponses } from "./responses.ts";

interface Parts extends DecisionParts {
	readonly judge: JobJudge;
	readonly responses: JobResponses;
}

export class PolicyDecisions {
	readonly #options: DecisionOptions;
	readonly #parts: Parts;
	readonly #beingJudged = new WeakMap<JobRuntime, Promise<unknown>>();
	/** The proposals that are still being written to the journal, which the policy has not seen yet. */
	readonly #arriving = new WeakSet<JobRuntime>();
	/** What each job that has passed the checks would take of a standing approval. */
	readonly #shares = new WeakMap<JobRuntime, Share>();
	/** By dataset, the last tried job that a person has decided on. */
	readonly #lastDecisions = new Map<string, string>();
	/** The trainings that arrived before their dataset had its measured schema. */
	readonly #early = new WeakSet<JobRuntime>();

	constructor(options: DecisionOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** Keeps a new proposal out of the inbox until {@link decide} has applied the policy to it. */
	noteArrival(job: JobRuntime): void {
		this.#arriving.add(job);
	}

	/** Applies the policy, which accepts the job, refuses it or requires manual approval. */
	async decide(job: JobRuntime): Promise<void> {
		this.#arriving.delete(job);
		if (job.paused || job.isRecipient || partOf(job.spec) !== undefined) return;
		const { declined } = this.#parts.notes.of(job.jobId);
		if (declined !== undefined) return job.hold({ analyses: declined.analyses, isFinal: true });
		if (this.#options.followUps?.isEarly(job)) return void this.#early.add(job);
		this.#early.delete(job);

		const answered = this.#answerByPolicy(job).finally(() => this.#beingJudged.delete(job));
		this.#beingJudged.set(job, answered);
		const needsPerson = await answered;

		if (needsPerson) {
			const { name } = job.spec;
			const data = { message: `job ${name} is waiting for approval`, name };
			this.#options.publish({ type: "job.approval_wanted", job: job.jobId, data });
		}
	}

	/** @returns whether the policy has left the decision to a person */
	async #answerByPolicy(job: JobRuntime): Promise<boolean> {
		const judged = await this.#applyPolicy(job).catch((error: unknown) =>
			this.#parts.judge.refuseUnjudged(job, error),
		);

		const verdict = this.#parts.judge.recount(job, judged);
		// A person decided, or the node began to stop, while the job was being planned.
		if (job.agreement.ownResponse !== undefined || job.paused || this.#parts.responses.isDeclined(job))
			return false;
		if (verdict.decision === "refuse")
			await this.#parts.responses.refuse(job, verdict.reason, { by: "policy", code: verdict.code });
		else if (!(await this.#acceptIfAllowed(job, verdict))) return job.agreement.isOpen;
		return false;
	}

	/**
	 * Judges a job that came early, or accepts a waiting one if a standing approval now covers it or its flag is gone. Any other
	 * verdict leaves it to a person.
	 */
	async reconsider(job: JobRuntime): Promise<void> {
		if (this.#early.has(job)) return this.decide(job);
		await this.#beingJudged.get(job);
		const isWaiting = () => this.isLeftToPerson(job) && !job.paused && !job.needsRestart;
		if (!isWaiting()) return;
		if (holdOf(job).occasion !== undefined) return this.#retry(job, isWaiting);
		if (this.#buildCover(job) === undefined) return;

		const judged = await this.#applyPolicy(job).catch((error: unknown) =>
			this.#parts.judge.refuseUnjudged(job, error),
		);
		if (isWaiting()) await this.#acceptIfAllowed(job, this.#parts.judge.recount(job, judged));
	}

	/**
	 * Tries a held job once after each decision, and after the end of a job that waited beside it. It keeps its
	 * deliveries, because its hold is about those.
	 */
	async #retry(job: JobRuntime, isWaiting: () => boolean): Promise<void> {
		if (!isTried(job) || holdOf(job).isHeldForKeys) return;
		const [last, now] = [holdOf(job).occasion!, this.#occasionOf(job)];
		if (last.lastDecision === now.lastDecision && this.#parts.trials.isComparedWithAll(job, last.waiting))
			return;
		holdOf(job).occasion = now;

		const judged = await this.#parts.judge.judgeOrRefuse(job);
		const verdict = this.#withStanding(job, judged);
		if (verdict.decision !== "accept" || !(await this.#parts.trials.releases(job))) return;
		if (!isWaiting() || this.#options.holdsJobs?.()) return;

		holdOf(job).isReleased = true;
		if (!(await this.#acceptIfAllowed(job, this.#parts.judge.recount(job, verdict))))
			holdOf(job).isReleased = false;
	}

	#occasionOf(job: JobRuntime): Occasion {
		const waiting = isTried(job) ? this.#parts.trials.waitingBeside(job) : [];
		return { lastDecision: this.#lastDecisions.get(job.spec.data.set), waiting };
	}

	/** @returns whether it has answered the job. It answers before it awaits anything, so that no two jobs get one share */
	async #acceptIfAllowed(job: JobRuntime, verdict: Verdict): Promise<boolean> {
		const { follows } = verdict;
		const standingApproval = verdict.decision === "accept" && !follows ? this.#buildCover(job) : undefined;
		if (verdict.decision !== "accept" || (verdict.isRoutine && standingApproval === undefined)) return false;

		// Other members are not told whether there is an approval.
		await this.#answerApproved(job, verdict, "within our policy", {
			by: "policy",
			standingApproval,
			follows,
		});
		return true;
	}

	/** Accepts an approved job, unless the dataset's exact count is too low. */
	#answerApproved(job: JobRuntime, verdict: Verdict, reason: string, decision: Decision): Promise<void> {
		const { judge, responses } = this.#parts;
		const counted = judge.countExactly(job, verdict);
		return counted.decision === "refuse"
			? responses.refuse(job, counted.reason, { by: "policy", code: counted.code })
			: responses.accept(job, verdict, reason, decision);
	}

	/**
	 * Answers the part of a study, which passes every check but the trial again.
	 * @param earlier the approval of its study. Without one, the policy or a standing approval must accept the part
	 * @param misfit returns why the study's consent does not cover the part by now, if it does not
	 */
	async answerPart(
		part: JobRuntime,
		earlier: Decision | undefined,
		misfit: () => string | undefined,
	): Promise<void> {
		const judged = await this.#parts.judge.judgeOrRefuse(part);
		if (part.agreement.ownResponse !== undefined || !part.agreement.isOpen || part.paused) return;

		const reason = misfit();
		const verdict =
			reason === undefined ? this.#parts.judge.recount(part, judged) : refuse("study.bad_part", reason);
		// The policy or the charter may ask for a person by now.
		const isApproved =
			earlier?.by === "person" || earlier?.standingApproval !== undefined || verdict.decision === "accept";
		if (verdict.decision === "refuse")
			await this.#parts.responses.refuse(part, verdict.reason, { by: "policy", code: verdict.code });
		else if (earlier !== undefined && isApproved)
			await this.#answerApproved(part, verdict, "approved with its study", earlier);
		else if (!(await this.#acceptIfAllowed(part, this.#withStanding(part, verdict))))
			await this.#parts.responses.refuse(part, "its whole study now needs manual approval", {
				by: "policy",
				code: "study.bad_part",
			});
	}

	/** Returns a job as a standing approval sees it. Undefined if it has not passed the checks. */
	claimOf(job: JobRuntime): Claim | undefined {
		const { jobId, spec, proposal } = job;
		const { submitter, federationId } = proposal;
		const share = this.#shares.get(job);
		const isFromMember = memberOf(this.#options.charter(), submitter) !== undefined;
		return share && { jobId, spec, federationId, submitter, isFromMember, share };
	}

	#buildCover(job: JobRuntime): StandingUse | undefined {
		const { approvals, self } = this.#options;
		const claim = this.claimOf(job);
		return claim && !isUnforeseeable({ spec: job.spec, charter: job.charter, self: self.peer })
			? approvals?.covering(claim)
			: undefined;
	}

	/** Lets a job that a standing approval covers go through the same further checks as one that the policy accepts. */
	#withStanding(job: JobRuntime, verdict: Verdict): Verdict {
		const { approvals, self, budgets } = this.#options;
		if (approvals === undefined || verdict.decision === "refuse") return verdict;

		this.#shares.set(job, shareOf(job.spec, self.peer, verdict.planned, budgets.ledger));
		return verdict.isRoutine && this.#buildCover(job) ? { ...verdict, decision: "accept" } : verdict;
	}

	async #applyPolicy(job: JobRuntime): Promise<Verdict> {
		const found = await this.#parts.code.verdictOn(
			job,
			this.#withStanding(job, await this.#parts.judge.judge(job)),
		);
		await this.#parts.responses.pin(job, found);

		const { followUps, self, charter, holdsJobs } = this.#options;
		const isOfOther = job.proposal.submitter !== self.peer;
		const mayFollow = isOfOther && found.decision !== "refuse" && !holdsJobs?.();
		const follows = mayFollow && (await followUps?.claim(job, found.planned, charter()));
		if (follows) return { decision: "accept", planned: found.planned, follows };

		const judged = await this.#withinKeyQuota(job, found);
		const holdsAll = holdsJobs?.() === true || (isOfOther && followUps?.isReviewed(job));
		const isHeld = judged.decision === "accept" && (holdsAll || (await this.#isHeldByRecords(job)));
		const verdict: Verdict = isHeld ? { decision: "ask" } : judged;
		// A job that waits for a file has no records to try yet.
		const hasDataset = this.#options.datasets.get(job.spec.data.set) !== undefined;
		if (verdict.decision === "ask" && isTried(job) && hasDataset) this.#parts.trials.begin(job);
		return this.#prepareStartingModel(job, verdict);
	}

	/** Only a job without differential privacy is ever held, and its statement says so. */
	async #isHeldByRecords(job: JobRuntime): Promise<boolean> {
		const { trials, keyChecks } = this.#parts;
		const occasion = this.#occasionOf(job);
		const isHeldForKeys = await keyChecks.holds(job.spec);
		holdOf(job).isHeldForKeys = isHeldForKeys;
		const isHeld = isHeldForKeys || (isTried(job) && (await trials.holds(job)));
		if (isHeld) holdOf(job).occasion = occasion;

		const analyses = isHeld && mayHavePart(job) ? trials.heldAnalyses(job) : undefined;
		if (analyses !== undefined) job.hold({ analyses, isFinal: false });
		else if (isHeld && isHeldWhole(job.spec)) job.hold({ analyses: [0], isFinal: false });
		return isHeld;
	}

	/**
	 * Requires manual approval if a job announces more keys than remain in the yearly quota. Other jobs are
	 * accepted, and halt if their actual lists exceed the quota.
	 */
	async #withinKeyQuota({ spec, proposal }: JobRuntime, verdict: Acceptance): Promise<Acceptance> {
		const { policy, self } = this.#options;
		if (
			verdict.decision !== "accept" ||
			proposal.submitter === self.peer ||
			!("maximumKeysQueried" in spec.data)
		)
			return verdict;
		const keys = keysQueriedOf(spec, self.peer);
		const used = await this.#parts.work.keyQuota.keysThisYear(spec.data.set);
		return keys > 0 && used + keys > keysPerYearOf(policy) ? { decision: "ask" } : verdict;
	}

	/** Fetches the starting model before accepting. If it is unavailable, the job needs manual approval. */
	async #prepareStartingModel(job: JobRuntime, verdict: Acceptance): Promise<Acceptance> {
		if (verdict.decision !== "accept") return verdict;
		try {
			await this.#parts.starting.fetch(job);
			return verdict;
		} catch (error) {
			this.#options.log.warn(
				{ job: job.jobId, err: error },
				"the starting model is unavailable, so the job needs manual approval",
			);
			return { decision: "ask" };
		}
	}

	/** Notes that a person has decided on a job, after which the held ones are tried again. */
	noteDecision(job: JobRuntime): void {
		this.#parts.keyChecks.resetHolds(job.spec);
		if (!isTried(job)) return;
		this.#parts.trials.resetHolds(job);
		this.#lastDecisions.set(job.spec.data.set, job.jobId);
	}

	/** Whether the job is still open and awaits a person's decision. */
	isLeftToPerson(job: JobRuntime): boolean {
		const isWithPolicy = this.#arriving.has(job) || this.#beingJudged.has(job) || this.#early.has(job);
		const isWithNode = isWithPolicy || partOf(job.spec) !== undefined;
		const isUnanswered = job.agreement.ownResponse === undefined && job.agreement.isOpen && !job.isRecipient;
		return isUnanswered && !isWithNode && !this.#parts.responses.isDeclined(job);
	}
}
