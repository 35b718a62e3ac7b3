/** Runs the analyses of a held study that no member holds as its first part, and those that none declines as its last. */

import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { type JobProposal, jobIdOf, MAX_SPEC_BYTES, signProposal } from "../../protocols/agreement/index.ts";
import { NO_SHARE } from "../../src/audit/approvalBook.ts";
import {
	analysesText,
	isHeldWhole,
	partOf,
	runnableWithout,
	studyPart,
} from "../../src/techniques/study/held/studyPart.ts";
import type { ResolvedStudyJob } from "../../src/techniques/study/job/studyJob.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { pinnedIfPresent } from "./admission/deliveries.ts";
import {
	analysesOfLastPart,
	declinedByMembers,
	editionRead,
	isDecidedBy,
	mayHavePart,
	membersOfPart,
	misfitOf,
	namedIn,
} from "./admission/partRules.ts";
import { type NotedPart, partsIn } from "./admission/studyNotes.ts";
import type { JobDecisions } from "./decisions/index.ts";
import type { JobLauncher } from "./jobLauncher.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";
import type { Decision } from "./state/auditEntries.ts";
import { heldView } from "./status/heldViews.ts";

type Study = JobRuntime & { readonly spec: ResolvedStudyJob };

interface Parts extends Pick<SharedParts, "known" | "closed" | "states" | "notes" | "shutdown"> {
	readonly decisions: JobDecisions;
	readonly launcher: JobLauncher;
}

const NOT_WAITING = "its study is no longer waiting for approval on this node";

export class HeldStudies {
	readonly #options: JobsOptions;
	readonly #parts: Parts;
	readonly #inTurn = oneAtATime();
	/** The jobs that have a step in the queue, which a member's messages must not lengthen. */
	readonly #queued = new WeakSet<JobRuntime>();
	/** Since when each study's part could have been proposed, on the monotonic clock. */
	readonly #readySinceMs = new WeakMap<JobRuntime, number>();
	readonly #published = new WeakMap<JobRuntime, string>();

	/** @param restored resolves once the stored jobs are known */
	constructor(options: JobsOptions, parts: Parts, restored: Promise<void>) {
		this.#options = options;
		this.#parts = parts;
		void this.#inTurn(() => restored);
	}

	/** Takes the steps that are due for a held study or a part. Call it when either changes, and from time to time. */
	advance(job: JobRuntime): void {
		const { known, notes } = this.#parts;
		const claim = partOf(job.spec);
		if (claim !== undefined && !job.isRecipient)
			this.#queue(job, () => this.#answer(job, known.get(claim.job)));

		if (isHeldWhole(job.spec) && job.agreement.holds.size > 0) this.#publishHold(job);

		const whole = claim === undefined ? job : known.get(claim.job);
		if (whole === undefined || !mayHavePart(whole)) return;
		if (whole.agreement.holds.size > 0 || notes.of(whole.jobId).part !== undefined)
			this.#queue(whole, () => this.#advanceStudy(whole));
	}

	/** Resolves when the queued steps are over, so that the store can close. */
	async settled(): Promise<void> {
		await this.#inTurn(() => {});
	}

	#queue(job: JobRuntime, step: () => Promise<void>): void {
		if (this.#queued.has(job)) return;
		this.#queued.add(job);
		void this.#inTurn(async () => {
			this.#queued.delete(job);
			if (!this.#parts.shutdown.hasBegun) await job.guard(step);
		});
	}

	async #advanceStudy(whole: Study): Promise<void> {
		await this.#noteDeclines(whole);
		if (isWaiting(whole) && whole.proposal.submitter === whole.self) await this.#propose(whole);
		if (isWaiting(whole)) await this.#declineRest(whole);
		this.#publishHold(whole);
	}

	#publishHold(whole: JobRuntime): void {
		const message = heldView(whole, this.#parts)?.message;
		if (message === undefined || message === this.#published.get(whole)) return;
		this.#published.set(whole, message);
		this.#options.publish({ type: "job.held", job: whole.jobId, data: { message } });
	}

	/** Members stop repeating their holds when the study ends. */
	async #noteDeclines(whole: Study): Promise<void> {
		const { notes } = this.#parts;
		const note = notes.of(whole.jobId);
		const declined = declinedByMembers(whole, note);
		if (note.part !== undefined && declined.length > (note.declinedByMembers?.length ?? 0))
			await notes.add(whole.jobId, { declinedByMembers: declined });
	}

	async #propose(whole: Study): Promise<void> {
		const { known, notes, states } = this.#parts;
		const note = notes.of(whole.jobId);
		if (note.part === undefined) return this.#proposeFirst(whole);

		const [{ members }, latest] = [note.part, note.lastPart ?? note.part];
		// A stored part without a job was interrupted by a restart. The same content gives the same id.
		if (!known.has(latest.job)) return this.#open(whole, latest.analyses, members);
		if (!this.#hasStarted(latest.job)) {
			if (states.hasEnded(latest.job)) this.#giveUp(whole);
			return;
		}

		const analyses = analysesOfLastPart(whole, note);
		if (note.lastPart === undefined && analyses !== undefined && isDecidedBy(whole, members))
			await this.#open(whole, analyses, members);
	}

	async #proposeFirst(whole: Study): Promise<void> {
		const members = this.#gathered(whole);
		if (members === undefined) return;
		if (runnableWithout(whole.spec, this.#declined(whole)).length === 0) return this.#giveUp(whole);

		const held = [...whole.agreement.holds.values()].flatMap((hold) => hold.analyses);
		const analyses = runnableWithout(whole.spec, held);
		if (analyses.length > 0) await this.#open(whole, analyses, members);
	}

	async #open(whole: Study, analyses: number[], members: string[]): Promise<void> {
		const proposal = this.#signedPart(whole, analyses, members);
		if (proposal.spec.length > MAX_SPEC_BYTES) return this.#giveUp(whole);

		await this.#bind(whole, { job: jobIdOf(proposal), analyses }, members);
		if (!this.#parts.shutdown.hasBegun) this.#parts.launcher.open(proposal, []);
	}

	/** Ends a study that can have no further part, unless it may still run whole. */
	#giveUp(whole: Study): void {
		if (this.#declined(whole).length > 0)
			whole.abort("a member declined some analyses, and none of the others can run without them");
	}

	#declined(whole: Study): number[] {
		return declinedByMembers(whole, this.#parts.notes.of(whole.jobId));
	}

	/** Like a start, a part gives the members that it does not await some time to answer. */
	#gathered(whole: Study): string[] | undefined {
		const { nowMs, gatherMs } = this.#options;
		const members = membersOfPart(whole);
		if (members === undefined) return undefined;

		const sinceMs = this.#readySinceMs.getOrInsert(whole, nowMs());
		const { responses, holds } = whole.agreement;
		const hasHeardAll = responses.length + holds.size === whole.askedMembers.length;
		return hasHeardAll || nowMs() - sinceMs >= gatherMs ? members : undefined;
	}

	#signedPart({ jobId, spec, proposal }: Study, analyses: number[], members: string[]): JobProposal {
		const { federationId, charterHash, createdAt, nonce } = proposal;
		const encoded = encodeCanonical(studyPart(spec, { job: jobId, analyses }, members) as never);
		return signProposal(this.#options.self, { federationId, charterHash, createdAt, nonce, spec: encoded });
	}

	async #bind(whole: JobRuntime, part: NotedPart, members: string[]): Promise<void> {
		const { notes } = this.#parts;
		const earlier = partsIn(notes.of(whole.jobId));
		if (earlier.some(({ job }) => job === part.job)) return;
		if (earlier.length > 0) return notes.add(whole.jobId, { lastPart: part });

		await notes.add(whole.jobId, {
			part: { ...part, members, edition: editionRead(whole, this.#options.datasets) },
		});
		whole.reconsiderStart();
	}

	/** An earlier refusal would end the study before its parts, or let it start without this organization. */
	async #declineRest(whole: Study): Promise<void> {
		const { notes, states, decisions } = this.#parts;
		const note = notes.of(whole.jobId);
		const { declined, part, lastPart } = note;
		if (declined === undefined || part === undefined || !whole.agreement.holds.get(whole.self)?.isFinal)
			return;
		const isOver =
			lastPart === undefined
				? this.#hasStarted(part.job) && analysesOfLastPart(whole, note) === undefined
				: states.hasEnded(lastPart.job);
		if (!isOver) return;

		const { analyses, ...person } = declined;
		await decisions.responses.refuse(whole, `approved without ${analysesText(analyses)}`, {
			by: "person",
			...person,
		});
	}

	#hasStarted(jobId: string): boolean {
		const { known, closed } = this.#parts;
		return known.get(jobId)?.agreement.started !== undefined || closed.get(jobId)?.hasStarted === true;
	}

	/** Nobody is asked about a part. It gets the answer that its study has, once that has one. */
	async #answer(part: JobRuntime, whole: JobRuntime | undefined): Promise<void> {
		const { notes, states, decisions } = this.#parts;
		const { datasets, holdsJobs } = this.#options;
		if (!isWaiting(part) || part.agreement.ownResponse !== undefined) return;
		const refuse = (reason: string) =>
			decisions.responses.refuse(part, reason, { by: "policy", code: "study.bad_part" });
		if (whole === undefined) return refuse(NOT_WAITING);

		const misfit = () =>
			isWaiting(whole) && !states.hasEnded(whole.jobId) ? misfitOf(part, whole, notes) : NOT_WAITING;
		const reason = misfit();
		if (reason !== undefined) return refuse(reason);

		const members = namedIn(part);
		const { ownResponse, holds, awaited } = whole.agreement;
		const consents = ownResponse?.accept === true || holds.has(whole.self);
		if (!consents || holdsJobs?.() || !awaited.every((peer) => members.includes(peer))) return;
		// A first part that never starts returns its share of a standing approval, on which the last one counts.
		const first = notes.of(whole.jobId).part;
		if (first !== undefined && first.job !== part.jobId && !this.#hasStarted(first.job)) return;

		await this.#bind(whole, { job: part.jobId, analyses: partOf(part.spec)!.analyses }, members);
		const dataset = pinnedIfPresent(datasets, whole);
		if (dataset === undefined) return refuse("the dataset of its study was replaced here");
		await datasets.deliveries.pin(part.jobId, dataset);
		await decisions.byPolicy.answerPart(part, await this.#decisionOn(whole), misfit);
	}

	/** Returns who has approved a study here, wholly or in part. Undefined if only its trial has cleared some of it. */
	async #decisionOn({ jobId, agreement }: JobRuntime): Promise<Decision | undefined> {
		const { declined } = this.#parts.notes.of(jobId);
		if (agreement.ownResponse === undefined)
			return declined && { by: "person", actor: declined.actor, role: declined.role };

		const [entry] = await this.#options.store.audit.latest(1, { types: ["job.accepted"], job: jobId });
		if (entry === undefined) return undefined;
		const { by, role, standingApproval } = entry.facts;
		// The study's share covers its part.
		const covered = standingApproval && { ...standingApproval, share: NO_SHARE };
		return { by, role, actor: entry.actor, standingApproval: covered };
	}
}

function isWaiting({ agreement, paused }: JobRuntime): boolean {
	return agreement.isOpen && agreement.started === undefined && !paused;
}
