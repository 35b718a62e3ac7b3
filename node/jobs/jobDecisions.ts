/** Answers job proposals for this organization, by policy, under a standing approval or by a person's decision. */

import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { BudgetLimits } from "../../protocols/agreement/index.ts";
import { memberOf } from "../../protocols/federation/index.ts";
import type { Share, StandingUse } from "../../src/audit/entryTypes/approvals.ts";
import { keysQueriedOf } from "../../src/catalog/keysQueried.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { JobPlan } from "../../src/jobs/jobPlan.ts";
import type { Participation } from "../../src/jobs/participation.ts";
import type { PlannedJob } from "../../src/privacy/budget/plans.ts";
import { findAbsentColumns } from "../../src/techniques/queries/fileNotices.ts";
import { isMeasuring } from "../../src/techniques/queries/followedBy.ts";
import { analysesText, isHeldWhole, partOf } from "../../src/techniques/study/held/studyPart.ts";
import { isExactStudy } from "../../src/techniques/study/trial/question.ts";
import { DEFAULT_DELTA } from "../../src/techniques/training/job/openTraining.ts";
import { actorOf, type Caller } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type { JobDetail } from "../api/jobs/jobs.ts";
import { RESTART_COMMANDS } from "../api/restartText.ts";
import type { Budgets } from "../budget/budgets.ts";
import type { Datasets, RegisteredDataset } from "../data/datasets.ts";
import { rangeField } from "../data/delivery.ts";
import { listMeasurements, listOwnReleases } from "../data/measuring/schemaMeasurements.ts";
import { mappingOf } from "../data/registered.ts";
import type { Logger } from "../logging/logger.ts";
import type { EvaluatedModels } from "../models/evaluatedModels.ts";
import { isStoreFailure, type Store } from "../store/index.ts";
import { isUnforeseeable, judgeJob } from "./admission/acceptance.ts";
import { costsOf, outlookOf, plannedJob, refusalByAccepted } from "./admission/budgetOutlook.ts";
import { requireCharter } from "./admission/charterFloor.ts";
import { declaredSize, sizedFor } from "./admission/declaredSize.ts";
import { affordableFor, pinnedIfPresent } from "./admission/deliveries.ts";
import { type FollowUps, filterOf, withTrainingCosts } from "./admission/followUps.ts";
import { foreseen } from "./admission/foresight.ts";
import { holdOf, type Occasion } from "./admission/holdStates.ts";
import { type Acceptance, type JobPolicy, type Planner, refuse } from "./admission/judgement.ts";
import type { KeyChecks } from "./admission/keyChecks.ts";
import { keysPerYearOf } from "./admission/keyQuota.ts";
import {
	cohortMinimumNotices,
	minimumRecordsNotices,
	missingCountNotices,
} from "./admission/minimumRecords.ts";
import { declinedAnalyses, mayHavePart } from "./admission/partRules.ts";
import { answersExactly, refusalByExactResults } from "./admission/policyChecks.ts";
import { refusalByDisk, refusalByMemory, requireMessageRoom } from "./admission/resourceLimits.ts";
import { type Claim, type Standing, shareOf } from "./admission/standing.ts";
import type { StartingParameters } from "./admission/startingParameters.ts";
import type { StudyNotes } from "./admission/studyNotes.ts";
import type { StudyTrials } from "./admission/studyTrials.ts";
import type { TravelingCode } from "./admission/travelingCode.ts";
import { refusalByOwnModel, refusalByOwnTraining } from "./admission/validatedModel.ts";
import { jobErrorOf } from "./runs/failures.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { Decision, JobEntries } from "./state/auditEntries.ts";
import type { LocalWork } from "./tasks/localWork.ts";

interface JobDecisionsOptions {
	readonly self: { readonly peer: PeerId };
	readonly policy: JobPolicy;
	/** The charter in force, which may be later than a job's. */
	readonly charter: () => JobRuntime["charter"];
	readonly holdsJobs?: () => boolean;
	readonly approvals?: Pick<Standing, "covering">;
	readonly followUps?: FollowUps | undefined;
	readonly limits: { readonly messageBytes: number };
	readonly store: Pick<Store, "space">;
	readonly budgets: Budgets;
	readonly datasets: Datasets;
	readonly evaluatedModels: EvaluatedModels;
	readonly log: Logger;
	readonly publish: (event: { type: string; job?: string; data: JsonObject }) => void;
}

interface DecisionParts {
	readonly work: LocalWork;
	readonly starting: StartingParameters;
	readonly code: TravelingCode;
	readonly keyChecks: KeyChecks;
	readonly trials: StudyTrials;
	readonly notes: Pick<StudyNotes, "of" | "add" | "addAcceptance">;
	readonly progress: {
		setState(job: JobRuntime, state: "rejected", reason: string, cause: Decision): Promise<void>;
	};
	readonly entries: JobEntries;
	/** See `Judgement` in admission/judgement.ts. */
	readonly exactResults: (job: Judged) => number;
	/** Whether this organization may still be charged for a job that it has accepted. */
	readonly mayRun: (jobId: string) => boolean;
}

/** A proposed job or a draft. */
type Judged = Pick<JobRuntime, "jobId" | "spec" | "charter" | "hasOldNoise"> & {
	readonly proposal: { readonly submitter: PeerId };
	/** The access token that would submit a draft. */
	readonly token?: string | undefined;
};

/** A verdict, with the deliveries that it is about. */
type Verdict = Acceptance & {
	readonly dataset?: RegisteredDataset | undefined;
	/** The measurement whose approval covers the job. */
	readonly follows?: string | undefined;
};

export class JobDecisions {
	readonly #options: JobDecisionsOptions;
	readonly #parts: DecisionParts;
	readonly #beingJudged = new WeakMap<JobRuntime, Promise<unknown>>();
	/** The proposals that are still being written to the journal, which the policy has not seen yet. */
	readonly #arriving = new WeakSet<JobRuntime>();
	/** What each job that has passed the checks would take of a standing approval. */
	readonly #shares = new WeakMap<JobRuntime, Share>();
	/** By dataset, the last study that a person has decided on. */
	readonly #lastDecisions = new Map<string, string>();
	/** The trainings that arrived before their dataset had its measured schema. */
	readonly #early = new WeakSet<JobRuntime>();

	constructor(options: JobDecisionsOptions, parts: DecisionParts) {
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
		const judged = await this.#applyPolicy(job).catch((error: unknown) => this.#refusalFor(job, error));

		const verdict = this.#recounted(job, judged);
		// A person decided, or the node began to stop, while the job was being planned.
		if (job.agreement.ownResponse !== undefined || job.paused || this.#isDeclined(job)) return false;
		if (verdict.decision === "refuse")
			await this.refuse(job, verdict.reason, { by: "policy", code: verdict.code });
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

		const judged = await this.#applyPolicy(job).catch((error: unknown) => this.#refusalFor(job, error));
		if (isWaiting()) await this.#acceptIfAllowed(job, this.#recounted(job, judged));
	}

	/**
	 * Tries a held study once after each decision, and after the end of a job that waited beside it. It keeps its
	 * deliveries, because its hold is about those.
	 */
	async #retry(job: JobRuntime, isWaiting: () => boolean): Promise<void> {
		if (!isExactStudy(job.spec)) return;
		const [last, now] = [holdOf(job).occasion!, this.#occasionOf(job)];
		if (last.lastDecision === now.lastDecision && this.#parts.trials.isComparedWithAll(job, last.waiting))
			return;
		holdOf(job).occasion = now;

		const judged = await this.judge(job).catch((error: unknown) => this.#refusalFor(job, error));
		const verdict = this.#withStanding(job, judged);
		if (verdict.decision !== "accept" || !(await this.#parts.trials.releases(job))) return;
		if (!isWaiting() || this.#options.holdsJobs?.()) return;

		holdOf(job).isReleased = true;
		if (!(await this.#acceptIfAllowed(job, this.#recounted(job, verdict)))) holdOf(job).isReleased = false;
	}

	#occasionOf(job: JobRuntime): Occasion {
		const waiting = isExactStudy(job.spec) ? this.#parts.trials.waitingBeside(job) : [];
		return { lastDecision: this.#lastDecisions.get(job.spec.data.set), waiting };
	}

	/** @returns whether it has accepted the job. It answers before it awaits anything, so that no two jobs get one share */
	async #acceptIfAllowed(job: JobRuntime, verdict: Verdict): Promise<boolean> {
		const { follows } = verdict;
		const standingApproval = verdict.decision === "accept" && !follows ? this.#buildCover(job) : undefined;
		if (verdict.decision !== "accept" || (verdict.isRoutine && standingApproval === undefined)) return false;

		// Other members are not told whether there is an approval.
		await this.#accept(job, verdict, "within our policy", { by: "policy", standingApproval, follows });
		return true;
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
		const judged = await this.judge(part).catch((error: unknown) => this.#refusalFor(part, error));
		if (part.agreement.ownResponse !== undefined || !part.agreement.isOpen || part.paused) return;

		const reason = misfit();
		const verdict = reason === undefined ? this.#recounted(part, judged) : refuse("study.bad_part", reason);
		// The policy or the charter may ask for a person by now.
		const isApproved =
			earlier?.by === "person" || earlier?.standingApproval !== undefined || verdict.decision === "accept";
		if (verdict.decision === "refuse")
			await this.refuse(part, verdict.reason, { by: "policy", code: verdict.code });
		else if (earlier !== undefined && isApproved)
			await this.#accept(part, verdict, "approved with its study", earlier);
		else if (!(await this.#acceptIfAllowed(part, this.#withStanding(part, verdict))))
			await this.refuse(part, "its whole study now needs manual approval", {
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
		const found = await this.#parts.code.verdictOn(job, this.#withStanding(job, await this.judge(job)));
		await this.#pin(job, found);

		const { followUps, self, charter, holdsJobs } = this.#options;
		const isOfOther = job.proposal.submitter !== self.peer;
		const mayFollow = isOfOther && found.decision !== "refuse" && !holdsJobs?.();
		const follows = mayFollow && (await followUps?.claim(job, found.planned, charter()));
		if (follows) return { decision: "accept", planned: found.planned, follows };

		const judged = await this.#withinKeyQuota(job, found);
		const holdsAll = holdsJobs?.() === true || (isOfOther && followUps?.isReviewed(job));
		const isHeld = judged.decision === "accept" && (holdsAll || (await this.#isHeldByRecords(job)));
		const verdict: Verdict = isHeld ? { decision: "ask" } : judged;
		// A study that waits for a file has no records to try yet.
		const hasDataset = this.#options.datasets.get(job.spec.data.set) !== undefined;
		if (verdict.decision === "ask" && isExactStudy(job.spec) && hasDataset) this.#parts.trials.begin(job);
		return this.#prepareStartingModel(job, verdict);
	}

	/** Only a job without differential privacy is ever held, and its statement says so. */
	async #isHeldByRecords(job: JobRuntime): Promise<boolean> {
		const { trials, keyChecks } = this.#parts;
		const occasion = this.#occasionOf(job);
		const isHeld = await (isExactStudy(job.spec) ? trials.holds(job) : keyChecks.holds(job.spec));
		if (isHeld) holdOf(job).occasion = occasion;

		const analyses = isHeld && mayHavePart(job) ? trials.heldAnalyses(job) : undefined;
		if (analyses !== undefined) job.hold({ analyses, isFinal: false });
		else if (isHeld && isHeldWhole(job.spec)) job.hold({ analyses: [0], isFinal: false });
		return isHeld;
	}

	#noteDecision(job: JobRuntime): void {
		if (isExactStudy(job.spec)) {
			this.#parts.trials.resetHolds(job);
			this.#lastDecisions.set(job.spec.data.set, job.jobId);
		} else this.#parts.keyChecks.resetHolds(job.spec);
	}

	/** Refuses a job that could not be judged, so that the others do not wait. They are not told the error's text. */
	#refusalFor({ jobId }: JobRuntime, error: unknown): Acceptance {
		if (isStoreFailure(error)) throw error;

		this.#options.log.error({ job: jobId, err: error }, "could not judge the job");
		const reason = "the node could not check the job; the operator can find the details in the node's log";
		return { decision: "refuse", code: jobErrorOf(error).code, reason };
	}

	/** Makes the choice of deliveries durable before an acceptance. An approval chooses again, unless a part has read them. */
	async #pin({ jobId, agreement }: JobRuntime, { decision, dataset }: Verdict): Promise<void> {
		if (this.#parts.notes.of(jobId).part !== undefined) return;
		if (decision !== "refuse" && dataset !== undefined && agreement.ownResponse === undefined)
			await this.#options.datasets.deliveries.pin(jobId, dataset);
	}

	/** Whether the job is still open and awaits a person's decision. */
	isLeftToPerson(job: JobRuntime): boolean {
		const isWithPolicy = this.#arriving.has(job) || this.#beingJudged.has(job) || this.#early.has(job);
		const isWithNode = isWithPolicy || partOf(job.spec) !== undefined;
		const isUnanswered = job.agreement.ownResponse === undefined && job.agreement.isOpen && !job.isRecipient;
		return isUnanswered && !isWithNode && !this.#isDeclined(job);
	}

	#isDeclined({ jobId }: JobRuntime): boolean {
		return this.#parts.notes.of(jobId).declined !== undefined;
	}

	/**
	 * Returns, for the approver, the job's local budget cost, its technique's warnings and any reason that it cannot be
	 * approved. Undefined once it is decided.
	 */
	async outlook(
		job: JobRuntime,
	): Promise<Pick<JobDetail, "here" | "notices" | "deliveries" | "ring"> | undefined> {
		const { jobId, spec, charter, proposal, agreement } = job;
		if (agreement.ownResponse !== undefined || !agreement.isOpen || job.isRecipient) return undefined;
		const verdict: Verdict = await this.judge(job).catch((error: unknown) => this.#refusalFor(job, error));
		const reason = verdict.decision === "refuse" ? verdict.reason : this.#parts.code.misfit(job);
		const refusal = reason === undefined ? {} : { refusal: reason };
		try {
			const who = this.expected(spec, charter, verdict.dataset);
			const plan = await this.#parts.work.plan(spec, who, proposal.submitter);
			const budget = this.costOf(spec, plan, verdict.dataset);
			const own = this.#options.datasets.forAdmission(verdict.dataset ?? spec.data.set);
			const notices = foreseen(spec, plan, {
				own,
				participants: who.participants - agreement.responses.filter(({ accept }) => !accept).length,
				declared: agreement.responses.flatMap(({ accept, publicSize }) => (accept ? (publicSize ?? []) : [])),
			});
			return {
				here: { ...refusal, ...(budget && { budget }) },
				notices: [
					...notices,
					...cohortMinimumNotices(spec, charter, {
						peer: job.self,
						submitted: proposal.submitter === job.self,
					}),
					...minimumRecordsNotices(spec, charter),
					...missingCountNotices(spec, charter, own),
				],
				...rangeField(verdict.dataset),
				...(plan.ring && { ring: plan.ring }),
			};
		} catch (error) {
			this.#options.log.debug({ job: jobId, err: error }, "could not estimate the job's budget cost");
			return { here: refusal };
		}
	}

	/**
	 * Returns the dataset's epsilon before and after a job. Undefined if the job charges this organization
	 * nothing.
	 */
	costOf(spec: Judged["spec"], plan: JobPlan, dataset: Verdict["dataset"]): ReturnType<typeof outlookOf> {
		const { budgets, self } = this.#options;
		const planned = plannedJob({ jobId: "", spec, submitter: self.peer, self: self.peer }, plan, dataset);
		if (planned === undefined || budgets.ledger.account(planned.dataset) === undefined) return undefined;
		return outlookOf(budgets.ledger, withTrainingCosts(spec, planned, budgets.ledger));
	}

	/** Returns the ledger's epsilon for a job alone, if it is finite. The job must have a {@link costOf}. */
	ledgerEpsilonOf(spec: Judged["spec"], plan: JobPlan): number | undefined {
		const { ledger } = this.#options.budgets;
		const epsilon = ledger.plans.epsilonAlone(spec.data.set, costsOf(plan, traitsOf(spec).promise));
		return Number.isFinite(epsilon) ? epsilon : undefined;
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
		const verdict = await this.judge(job);
		requireAllowed(job, verdict);
		if (job.proposal.submitter !== job.self) this.#options.followUps?.requireFile(job);
		await this.#parts.code.requireReady(job);
		await this.#parts.starting.fetch(job);
		await this.#pin(job, verdict);
		await this.#options.followUps?.noteDecision(job);

		if (holdOf(job).isReleased) return;
		// The job may have been rejected, aborted or declined meanwhile, and other studies released because of that.
		if (isExactStudy(job.spec) || !job.agreement.ownResponse?.accept) this.#requireApprovable(job);
		const keys = keysQueriedOf(job.spec, this.#options.self.peer);
		requireAllowed(job, this.#recounted(job, verdict));
		this.#noteDecision(job);
		// Nothing is awaited between the recount and the response, because another approval could intervene.
		await Promise.all([
			keys > 0 && this.#parts.work.keyQuota.approve(job, keys),
			this.#accept(job, verdict, "approved by a person", { by: "person", caller }),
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
		const verdict = await this.judge(job);
		requireAllowed(job, verdict);
		await this.#pin(job, verdict);

		this.#requireApprovable(job);
		const { part } = notes.of(job.jobId);
		const given = analyses.filter((index) => part?.analyses.includes(index));
		if (given.length > 0)
			throw new AlthingError(
				"job.decided",
				`Job ${part?.job} already includes ${analysesText(given)}. Abort that job if it is still running.`,
				{ job: job.jobId },
			);

		this.#noteDecision(job);
		await notes.add(job.jobId, { declined: { analyses, actor: actorOf(caller), role: caller?.role } });
		job.hold({ analyses, isFinal: true });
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
		if (this.#isDeclined(job))
			throw new AlthingError(
				"job.decided",
				"This organization has already approved the study in part.",
				facts,
			);
	}

	/**
	 * Records a person's refusal.
	 * @throws AlthingError `job.decided`, `job.ended`
	 */
	async reject(job: JobRuntime, reason = "rejected by a person", caller?: Caller): Promise<void> {
		requireUndecided(job);
		this.#noteDecision(job);
		await Promise.all([
			this.#options.followUps?.noteDecision(job),
			this.refuse(job, reason, { by: "person", caller }),
		]);
	}

	/**
	 * Sends the answer, which takes effect immediately. Its audit entry is journaled before its write-ahead
	 * record, and so before any peer receives it.
	 * @param budgetLimits stated with the acceptance of a measurement
	 */
	async respond(
		job: JobRuntime,
		accepts: boolean,
		reason: string,
		decision: Decision,
		budgetLimits?: BudgetLimits,
	): Promise<void> {
		const entered = this.#parts.entries.logDecision(job, accepts, decision);
		const dataset = accepts ? pinnedIfPresent(this.#options.datasets, job) : undefined;
		// The others would take the result for one over all records.
		const isPartial = (rangeField(dataset).deliveries?.first ?? 1) > 1;
		const absentColumns = dataset && findAbsentColumns(job.spec, mappingOf(dataset));
		const namedCategories = dataset && this.#options.followUps?.nameCategories(job);
		const facts = {
			budgetLimits,
			absentColumns,
			namedCategories,
			...(isPartial && { omitsDeliveries: isPartial }),
		};
		job.respond(accepts, reason, this.#ownSize(job.spec, dataset), facts);
		await entered;
	}

	/**
	 * Returns the participation to plan for before the job starts.
	 * @throws AlthingError as {@link requireCharter}
	 */
	expected(spec: Judged["spec"], charter: Judged["charter"], dataset?: RegisteredDataset): Participation {
		return sizedFor(requireCharter(spec, charter), this.#ownSize(spec, dataset));
	}

	#ownSize(spec: Judged["spec"], dataset: Verdict["dataset"]): number | undefined {
		const { datasets, self } = this.#options;
		return declaredSize(spec, datasets.forAdmission(dataset ?? spec.data.set), self.peer);
	}

	/**
	 * The plan of a started job. Another participant's larger dataset can make it larger than the plan that was accepted,
	 * so the limits on messages and memory are checked again.
	 * @throws AlthingError `job.message_too_large`, `policy.memory`, and as `planJob`
	 */
	async planAndCommit(
		jobId: string,
		spec: Judged["spec"],
		who: Participation,
		submitter: PeerId,
	): Promise<JobPlan> {
		const { policy, datasets, limits, self } = this.#options;
		const plan = await this.#parts.work.plan(spec, who, submitter);
		const pinned = pinnedIfPresent(datasets, { jobId, spec });
		this.#commit(plannedJob({ jobId, spec, submitter, self: self.peer }, plan, pinned));

		if (who.largestSize === undefined) return plan;
		requireMessageRoom(plan, limits.messageBytes);
		const dataset = (name: string) => datasets.forAdmission(pinned ?? name);
		const refusal = refusalByMemory({ spec, policy, dataset, self: self.peer, submitter }, plan, who);
		if (refusal !== undefined) throw new AlthingError(refusal.code, refusal.reason);
		return plan;
	}

	async #accept(job: JobRuntime, verdict: Acceptance, reason: string, decision: Decision): Promise<void> {
		if (verdict.decision !== "refuse") this.#commit(verdict.planned);
		const { spec } = job;
		const limits = isMeasuring(spec) ? filterOf(this.#options.budgets.ledger, spec.data.set) : undefined;
		const { notes, trials } = this.#parts;
		const review = decision.by === "person" && isExactStudy(spec) ? trials.reviewOf(job) : undefined;
		await Promise.all([
			answersExactly(spec, job.self) && notes.addAcceptance(job.jobId, review),
			this.respond(job, true, reason, decision, limits),
		]);
	}

	/** Counts the costs of a job that was accepted before the node started. */
	async restoreCommitment(job: JobRuntime): Promise<void> {
		const { jobId, spec, charter, proposal } = job;
		const { datasets, self } = this.#options;
		const { submitter } = proposal;
		const dataset = pinnedIfPresent(datasets, job);
		const plan = await this.#parts.work.plan(spec, this.expected(spec, charter, dataset), submitter);
		// A job that has resumed meanwhile is counted for its real participants.
		if (this.#options.budgets.commitments.has(jobId)) return;
		this.#commit(plannedJob({ jobId, spec, submitter, self: self.peer }, plan, dataset));
	}

	#commit(planned: PlannedJob | undefined): void {
		if (planned !== undefined)
			this.#options.budgets.commitments.add(planned, () => this.#parts.mayRun(planned.jobId));
	}

	async refuse(job: JobRuntime, reason: string, decision: Decision): Promise<void> {
		await Promise.all([
			this.respond(job, false, reason, decision),
			this.#parts.progress.setState(job, "rejected", reason, decision),
		]);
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

	/** Rechecks the limits that jobs share, because other jobs may have been accepted during planning. */
	#recounted(job: JobRuntime, verdict: Verdict): Verdict {
		if (verdict.decision === "refuse") return verdict;
		const { policy, self, budgets } = this.#options;
		const exactResults = () => this.#parts.exactResults(job);
		const { planned } = verdict;
		const refusal =
			refusalByExactResults({ spec: job.spec, policy, self: self.peer, exactResults }) ??
			(planned && refusalByAccepted(budgets.ledger, budgets.commitments.besides(job.jobId), planned));
		return refusal === undefined ? verdict : refuse(refusal.code, refusal.reason);
	}

	/**
	 * Judges a job against the charter, policy, data and budget, without answering.
	 * @param plan the job's plan, if already known
	 */
	async judge(job: Judged, plan?: JobPlan): Promise<Verdict> {
		const { jobId, spec, charter, proposal } = job;
		const { submitter } = proposal;
		const { policy, budgets, datasets, self, limits } = this.#options;
		if (budgets.rollback !== undefined) return refuse(budgets.rollback.code, budgets.rollback.message);
		const byCode = this.#parts.code.refusal(spec);
		if (byCode !== undefined) return byCode;
		if (job.hasOldNoise && traitsOf(spec).promise?.mechanism === "distributed_gaussian") {
			return {
				decision: "refuse",
				code: "job.old_noise",
				reason:
					"the job started under release 0.1, and its noise is too low for new participants. Submit it again",
			};
		}
		const planner: Planner = async (planned, who) => plan ?? this.#parts.work.plan(planned, who, submitter);
		await budgets.commitments.restored;
		const accepted = () => budgets.commitments.besides(jobId);
		const token = job.token ?? budgets.ledger.tokenOf(jobId);
		const asked = { spec, charter, policy, plan: planner, submitter, token, self: self.peer, accepted };
		const whole = datasets.get(spec.data.set);
		const dataset = whole && (await affordableFor(asked, whole, budgets));
		const sources = whole && isMeasuring(spec) ? await datasets.findSources(whole.name) : undefined;
		const paid = listMeasurements(budgets.ledger, listOwnReleases(sources), DEFAULT_DELTA);
		const hasDeclaredNone = whole === undefined && memberOf(charter, self.peer)?.declared.records === 0;
		const verdict = await judgeJob({
			...asked,
			seemsWithoutRecords: hasDeclaredNone && (await datasets.list()).length === 0,
			paidMultipliers: paid.map(({ noiseMultiplier }) => noiseMultiplier),
			currentCharter: this.#options.charter(),
			messageBytes: limits.messageBytes,
			ledger: budgets.ledger,
			dataset: (name) => datasets.forAdmission(dataset ?? name),
			jobId,
			exactResults: () => this.#parts.exactResults(job),
			at: new Date().toISOString(),
		});
		const refusal = verdict.decision === "refuse" ? undefined : await this.#refusalByModels(job, dataset);
		// A refusal is final. If a person must decide first, there may be space by then, and otherwise the job waits.
		const noRoom =
			verdict.decision === "accept" ? await refusalByDisk(spec, this.#options.store.space) : undefined;
		return { ...(refusal ?? noRoom ?? verdict), dataset };
	}

	/** Refuses to evaluate a model that this node does not have, or to validate one on its training records. */
	async #refusalByModels({ spec }: Judged, dataset: Verdict["dataset"]): Promise<Acceptance | undefined> {
		const { evaluates, validates } = traitsOf(spec);
		if (validates !== undefined && dataset !== undefined) {
			const { evaluatedModels, budgets, self } = this.#options;
			const trained = await evaluatedModels.findOfJob(validates.job);
			const charged = budgets.ledger.registrationOfJob(validates.job);
			const own = { self: self.peer, dataset, trained, charged };
			return refusalByOwnTraining(validates, own) ?? (await refusalByOwnModel(validates, trained));
		}
		if (evaluates === undefined) return undefined;
		try {
			await this.#options.evaluatedModels.released(evaluates.models, spec.data.description!);
			return undefined;
		} catch (error) {
			if (error instanceof AlthingError)
				return { decision: "refuse", code: error.code, reason: error.message };
			throw error;
		}
	}
}

/** @throws AlthingError `job.refused_by_policy` */
function requireAllowed({ jobId }: JobRuntime, verdict: Acceptance): void {
	if (verdict.decision !== "refuse") return;
	throw new AlthingError("job.refused_by_policy", `this job cannot be approved here: ${verdict.reason}`, {
		job: jobId,
		because: verdict.code,
	});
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
