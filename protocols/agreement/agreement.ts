/**
 * The job agreement state machine: one member's view of a job, from the proposal to a decided start and late
 * joiners.
 */

import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import type { Characteristics } from "../../src/jobs/keys/selectionChoice.ts";
import type { Effects, RandomBytes } from "../contract.ts";
import { quorum } from "../decision/index.ts";
import { EffectCollector } from "../effects.ts";
import { decodeMembers } from "../memberSet.ts";
import { ReplyQuota } from "../replyQuota.ts";
import { type AcceptanceFacts, budgetLimitsSchema, pickFacts } from "./acceptanceFacts.ts";
import {
	type AgreementMessage,
	type CertifiedStart,
	commitmentTo,
	type Hold,
	type JobAbort,
	type JobProposal,
	type JobResponse,
	type JobStart,
	jobIdOf,
	type Misfit,
	type NonceReveal,
	type StartOutline,
	shortenedReason,
	signAbort,
	signResponse,
	signReveal,
	verifyAbort,
	verifyProposal,
} from "./messages.ts";
import { Resending } from "./resending.ts";
import { StartDecision, type StartDecisionOptions } from "./startDecision.ts";
import { StartFetch } from "./startFetch.ts";
import {
	acceptancesNeeded,
	isCertifiedStart,
	isValidResponse,
	isValidStart,
	namedMembers,
	opensCommitment,
	type StartRules,
} from "./validity.ts";
import { type AgreementWriteAhead, decodeWriteAhead, encodeWriteAhead } from "./writeAhead.ts";

export type AgreementOutput =
	/** Answer with {@link JobAgreement.respond}. A member that accepts after the start joins late. */
	| { readonly kind: "proposed"; readonly proposal: JobProposal }
	| { readonly kind: "response"; readonly response: JobResponse }
	/** {@link JobAgreement.holds} has a new notice. */
	| { readonly kind: "hold" }
	/** Generation 0 starts the job. Each later generation keeps the participants and adds more. */
	| ({ readonly kind: "started" } & CertifiedStart)
	/** The job has closed without this member. */
	| { readonly kind: "missed" }
	/** Too many members refused, or with `isByNamed` one that the job names. */
	| { readonly kind: "refused"; readonly reason: string; readonly isByNamed?: true }
	| { readonly kind: "aborted"; readonly by: PeerId; readonly reason: string };

type Collector = EffectCollector<AgreementMessage, never, AgreementOutput, Uint8Array>;
type Step = Effects<AgreementMessage, never, AgreementOutput>;

export interface JobAgreementOptions extends StartRules {
	readonly self: SigningKey;
	/**
	 * The submitter, if it is outside the electorate because it only receives the job's result. It hears the answers and the
	 * starts, and may abort the job, but it neither answers nor votes.
	 */
	readonly recipient?: PeerId | undefined;
	/** The characteristics declared with an acceptance, for the job's participant selection. */
	readonly characteristics?: Characteristics | undefined;
	/** How long the leader waits for members that have not answered, once enough have accepted. */
	readonly gatherMs: number;
	/** Whether the proposal has expired by this member's clock. The member then neither answers nor votes. */
	readonly hasExpired?: (() => boolean) | undefined;
	/** Names a member in the reason for a job's refusal. Defaults to its peer id. */
	readonly nameOf?: (peer: PeerId) => string;
	/** Whether a member has since left the federation. It is neither awaited nor proposed as a participant. */
	readonly hasLeft?: ((peer: PeerId) => boolean) | undefined;
	/** Whether the job cannot continue without any one participant, so that each may abort it. Defaults to false. */
	readonly needsAll?: boolean | undefined;
	/** Returns the only participants that this member lets the job start with, once there are such. */
	readonly boundTo?: (() => readonly PeerId[] | undefined) | undefined;
	/** Returns the analyses of this member's final hold, if it had one. Unlike the hold, they outlast a restart. */
	readonly declinedAnalyses?: (() => readonly number[] | undefined) | undefined;
	/** How long a leader may take before the next in line proposes the start. */
	readonly leaderTimeoutMs: number;
	/** Whether members may join the job after it has started. Defaults to true. */
	readonly joinable?: boolean;
	/** Identifies the key that provides the job's beacon, or returns undefined if there is none. */
	readonly beaconKey?: StartDecisionOptions["beaconKey"];
	/** Whether the federation is large, so that a whole start travels only on request. Defaults to false. */
	readonly isLarge?: boolean | undefined;
	readonly random: RandomBytes;
	/** This job's journal records, in order. */
	readonly writeAheads: readonly Uint8Array[];
}

const TICK_MS = 250;
/** A recipient has no say in these. Nor does it heed `over`, because it must keep asking until it knows the starts. */
const AMONG_VOTERS: readonly AgreementMessage["kind"][] = ["decision", "over"];

export class JobAgreement {
	readonly jobId: string;
	readonly #options: JobAgreementOptions;
	/** The other members of the electorate. */
	readonly #others: ReadonlySet<PeerId>;
	/** The same, and the recipient. */
	readonly #audience: ReadonlySet<PeerId>;
	readonly #alive = new Set<PeerId>();
	/** The members that have been connected at any time since this node learned of the job, or restarted. */
	readonly #seen = new Set<PeerId>();
	readonly #responses = new Map<PeerId, JobResponse>();
	readonly #holds = new Map<PeerId, Hold>();
	readonly #misfits = new Map<PeerId, Misfit>();
	readonly #declines = new Map<PeerId, readonly number[]>();
	/** The number of responses that accept. */
	#acceptances = 0;
	/**
	 * Each member's latest reveal. A late member reveals its nonce again for each start that it wants to join.
	 */
	readonly #reveals = new Map<PeerId, NonceReveal>();
	/** The decided starts, indexed by generation. */
	readonly #starts: CertifiedStart[] = [];
	/** The participants of the latest start. */
	#participants: ReadonlySet<PeerId> = new Set();
	/** The consensus instance for the next generation. */
	#decision: StartDecision;
	#nonce: Uint8Array | undefined;
	#abort: JobAbort | undefined;
	#refused = false;
	/** Whether the job is closed to joiners, according to this node or f + 1 others. */
	#over = false;
	readonly #saidOver = new Set<PeerId>();
	/** The time since which the next start could have been proposed. */
	#enoughSinceMs: number | undefined;
	readonly #resending: Resending;
	#fetch = new StartFetch();
	readonly #shownStarts = new ReplyQuota(1);
	#ticking = false;

	/** @throws AlthingError `agreement.bad_record` when a journal record cannot be read */
	constructor(options: JobAgreementOptions) {
		this.#options = options;
		this.jobId = jobIdOf(options.proposal);
		this.#others = new Set(options.electorate.members.filter((peer) => peer !== options.self.peer));
		const { recipient, self } = options;
		this.#audience =
			recipient === undefined || this.#isRecipient ? this.#others : new Set([...this.#others, recipient]);
		this.#resending = new Resending([...this.#audience, self.peer].sort(), self.peer);
		this.#alive.add(options.self.peer);
		const writeAheads = options.writeAheads.map(decodeWriteAhead);
		for (const writeAhead of writeAheads) {
			if (writeAhead.kind === "response") {
				this.#nonce = writeAhead.nonce;
				this.#responses.set(options.self.peer, writeAhead.response);
				this.#acceptances = writeAhead.response.accept ? 1 : 0;
			} else if (writeAhead.kind === "refusal")
				this.#responses.set(writeAhead.response.peer, writeAhead.response);
			else if (writeAhead.kind === "start") {
				const { generation, start, certificate } = writeAhead;
				this.#starts[generation] = { generation, start, certificate };
			} else if (writeAhead.kind === "abort") this.#abort = writeAhead.abort;
		}
		this.#decision = this.#nextDecision(writeAheads);
	}

	get proposal(): JobProposal {
		return this.#options.proposal;
	}

	get #isRecipient(): boolean {
		return this.#options.recipient === this.#options.self.peer;
	}

	/** Whether this member is asked to take part, has not answered, and still can. */
	get #awaitsOwnAnswer(): boolean {
		return !this.#isRecipient && this.ownResponse === undefined && this.isOpen;
	}

	get acceptancesNeeded(): number {
		return acceptancesNeeded(this.#options);
	}

	get responses(): readonly JobResponse[] {
		return [...this.#responses.values()];
	}

	/** The latest notices of the members that have not answered. */
	get holds(): ReadonlyMap<PeerId, Hold> {
		return this.#holds;
	}

	/** At the submitter, the members whose file did not fit, and that have not accepted since. */
	get misfits(): ReadonlyMap<PeerId, Misfit> {
		return this.#misfits;
	}

	/** The analyses of each member's final hold. Unlike the hold, they outlast its answer. */
	get declines(): ReadonlyMap<PeerId, readonly number[]> {
		return this.#declines;
	}

	/** The decided starts, by generation. */
	get starts(): readonly CertifiedStart[] {
		return this.#starts;
	}

	/** The last decided start. */
	get started(): CertifiedStart | undefined {
		return this.#starts.at(-1);
	}

	/** Whether the job's first start was certified by release 0.1, which predates BFT consensus. */
	get startedByOldRelease(): boolean {
		const [first] = this.#starts;
		return first !== undefined && "votes" in first.certificate;
	}

	get aborted(): JobAbort | undefined {
		return this.#abort;
	}

	/** This member's own answer, if it has given one. */
	get ownResponse(): JobResponse | undefined {
		return this.#responses.get(this.#options.self.peer);
	}

	start(nowMs: number): Step {
		const out = this.#collector();
		const { electorate, recipient } = this.#options;
		const { submitter } = this.proposal;
		if (
			!verifyProposal(this.proposal) ||
			!(electorate.members.includes(submitter) || submitter === recipient)
		) {
			out.fault({
				peer: submitter,
				code: "agreement.forged_proposal",
				message: `job ${this.jobId} is not signed by a member`,
				proof: false,
			});
			this.#refused = true;
			return out.effects();
		}
		if (this.#options.writeAheads.length === 0)
			out.persist(encodeWriteAhead({ kind: "proposal", proposal: this.proposal }));
		this.#resending.start(nowMs);
		for (const started of this.#starts) out.output({ kind: "started", ...started });
		if (this.#abort !== undefined)
			out.output({ kind: "aborted", by: this.#abort.by, reason: this.#abort.reason });
		else if (this.ownResponse === undefined) out.output({ kind: "proposed", proposal: this.proposal });
		for (const peer of this.#audience) this.#introduce(out, peer);
		this.#advance(out, nowMs);
		return out.effects();
	}

	/** Replaces {@link start} for a job whose outcome this member has handled. It then speaks only when spoken to. */
	reopen(nowMs: number): Step {
		this.#resending.start(nowMs);
		return {};
	}

	/**
	 * Records this member's final answer. A member that accepts after the start joins in the next generation.
	 * Does nothing once the job is over.
	 * @param publicSize the number of records declared with an acceptance
	 * @param facts stated with an acceptance
	 */
	respond(
		accept: boolean,
		reason: string,
		nowMs: number,
		publicSize?: number,
		facts: AcceptanceFacts = {},
	): Step {
		const out = this.#collector();
		if (!this.#awaitsOwnAnswer) return {};
		const { self, proposal, random, characteristics } = this.#options;
		const nonce = random(32);
		this.#nonce = nonce;
		// Members would reject the whole acceptance for limits outside the schema's range.
		const budgetLimits = budgetLimitsSchema.safeParse(facts.budgetLimits).data;
		const response = signResponse(proposal, self, {
			jobId: this.jobId,
			accept,
			commitment: commitmentTo(this.jobId, self.peer, nonce),
			reason: shortenedReason(reason),
			...(accept && pickFacts({ ...facts, budgetLimits })),
			...(accept && characteristics !== undefined ? { characteristics } : {}),
			...(accept && publicSize !== undefined ? { publicSize } : {}),
		});
		out.persist(encodeWriteAhead({ kind: "response", response, nonce }));
		this.#addResponse(out, response);
		out.sendAll(this.#audience, { kind: "response", response });
		this.#advance(out, nowMs);
		return out.effects();
	}

	/** Tells the members what keeps this one from accepting. It is not stored, so repeat it after a restart. */
	hold(hold: Hold): Step {
		if (!this.#awaitsOwnAnswer) return {};
		const out = this.#collector();
		this.#addHold(out, this.#options.self.peer, hold);
		out.sendAll(this.#audience, { kind: "hold", hold });
		this.#resending.hurry();
		this.#keepTime(out);
		return out.effects();
	}

	/** Tells the submitter that this member's file does not fit, or with undefined that it now does. It is not stored. */
	reportMisfit(misfit: Misfit | undefined): Step {
		const { peer } = this.#options.self;
		const { submitter } = this.proposal;
		const isNews = this.#misfits.get(peer) !== misfit && peer !== submitter;
		if (!isNews || !this.#noteMisfit(peer, misfit)) return {};
		const out = this.#collector();
		out.send(submitter, { kind: "misfit", ...(misfit && { misfit }) });
		this.#resending.hurry();
		this.#keepTime(out);
		return out.effects();
	}

	/** @returns whether the job takes such a notice from this member */
	#noteMisfit(peer: PeerId, misfit: Misfit | undefined): boolean {
		if (this.#responses.has(peer) || !this.isOpen) return false;
		if (misfit === undefined) this.#misfits.delete(peer);
		else this.#misfits.set(peer, misfit);
		return true;
	}

	#addHold(out: Collector, peer: PeerId, hold: Hold): void {
		// A recipient that was away may hear of a member's refusal before it learns that the rest of the study was approved.
		const explainsRefusal = this.#isRecipient && hold.isFinal && this.#responses.get(peer)?.accept === false;
		if (explainsRefusal && !this.#declines.has(peer)) {
			this.#declines.set(peer, hold.analyses);
			out.output({ kind: "hold" });
		}
		if (this.#responses.has(peer) || this.#declines.has(peer) || !this.isOpen) return;
		const isNews = hold.isFinal || !this.#holds.has(peer);
		this.#holds.set(peer, hold);
		if (hold.isFinal) this.#declines.set(peer, hold.analyses);
		if (isNews) out.output({ kind: "hold" });
	}

	/** Ends the job for all members. Does nothing unless this member {@link mayAbort}. */
	abort(reason: string): Step {
		const { self } = this.#options;
		if (this.#abort !== undefined || !this.mayAbort(self.peer)) return {};
		const out = this.#collector();
		const abort = signAbort(this.proposal, self, { jobId: this.jobId, reason: shortenedReason(reason) });
		this.#acceptAbort(out, abort);
		out.sendAll(this.#audience, this.#abortMessage(abort));
		return out.effects();
	}

	/** The submitter always may. With `needsAll`, so may a participant, which could stall the job anyway. */
	mayAbort(peer: PeerId): boolean {
		const isNeeded = this.#options.needsAll === true && this.#participants.has(peer);
		return isNeeded || peer === this.proposal.submitter;
	}

	#abortMessage(abort: JobAbort): AgreementMessage {
		const started = abort.by === this.proposal.submitter ? undefined : this.started;
		return { kind: "abort", abort, ...(started && { started }) };
	}

	/** Marks the job as finished here, and notifies members that have not answered. */
	end(): Step {
		const out = this.#collector();
		const undecided = [...this.#others].filter(
			(peer) => this.#isUndecided(peer) && !this.#participants.has(peer),
		);
		if (this.isOpen && !this.#isRecipient) out.sendAll(undecided, { kind: "over" });
		this.#over = true;
		return out.effects();
	}

	/** Asks a member for starts that it appears to know and this member does not. */
	ask(holder: PeerId): Step {
		const out = this.#collector();
		if (this.#others.has(holder)) this.#stateGeneration(out, holder);
		return out.effects();
	}

	/** Updates a member's link state. A member that reconnects gets the messages it may have missed. */
	connectivity(peer: PeerId, connected: boolean): Step {
		const out = this.#collector();
		if (!this.#audience.has(peer)) return {};
		this.#resending.connectivity(peer, connected);
		if (connected) {
			this.#noteAlive(peer);
			this.#introduce(out, peer);
			this.#keepTime(out);
		} else this.#alive.delete(peer);
		return out.effects();
	}

	/** The recipient does not count toward a quorum, and is never awaited. */
	#noteAlive(peer: PeerId): void {
		if (!this.#others.has(peer)) return;
		this.#alive.add(peer);
		this.#seen.add(peer);
	}

	/** Notes that a message did not reach a connected member. */
	undelivered(peer: PeerId): Step {
		const out = this.#collector();
		this.#resending.owe(peer);
		this.#keepTime(out);
		return out.effects();
	}

	/** Call when the members that dropped the proposal may have room for it now. */
	offerAgain(): Step {
		const out = this.#collector();
		this.#resending.retrySoon();
		this.#keepTime(out);
		return out.effects();
	}

	/** Call when {@link JobAgreementOptions.hasLeft} or `boundTo` has changed. */
	reconsider(nowMs: number): Step {
		const out = this.#collector();
		this.#advance(out, nowMs);
		return out.effects();
	}

	receive(from: PeerId, message: AgreementMessage, nowMs: number): Step {
		const out = this.#collector();
		if (!this.#audience.has(from)) {
			out.fault({
				peer: from,
				code: "agreement.stranger",
				message: `${from} is not another member under job ${this.jobId}'s charter`,
				proof: false,
			});
			return out.effects();
		}
		this.#noteAlive(from);
		this.#resending.heardFrom(from);
		if (message.kind === "abort") this.#receiveAbort(out, from, message);
		else if (this.#abort !== undefined) out.send(from, this.#abortMessage(this.#abort));
		else {
			this.#take(out, from, message, nowMs);
			this.#advance(out, nowMs);
		}
		return out.effects();
	}

	#take(
		out: Collector,
		from: PeerId,
		message: Exclude<AgreementMessage, { kind: "abort" }>,
		nowMs: number,
	): void {
		const isOfRecipient = from === this.#options.recipient;
		if ((isOfRecipient || this.#isRecipient) && AMONG_VOTERS.includes(message.kind)) return;

		switch (message.kind) {
			case "proposal":
				if (isOfRecipient && this.#generation === 0) this.#repeatRefusal(out, from);
				this.#bringUp(out, from, message.generation);
				break;
			case "response":
				if (this.#responses.has(message.response.peer)) break;
				if (message.response.jobId === this.jobId && isValidResponse(this.#options, message.response))
					this.#addResponse(out, message.response);
				else this.#forged(out, from, "response");
				break;
			case "hold":
				if (!isOfRecipient) this.#addHold(out, from, message.hold);
				break;
			case "misfit":
				if (this.proposal.submitter === this.#options.self.peer) this.#noteMisfit(from, message.misfit);
				break;
			case "reveal":
				this.#receiveReveal(out, from, message.reveal);
				break;
			case "decision":
				if (message.generation === this.#generation && !this.#isClosed)
					this.#receiveDecision(out, from, message);
				// This is a retransmission, so either its sender or this member missed the outcome.
				else if (message.generation > this.#generation || message.message.asks)
					this.#bringUp(out, from, message.generation);
				break;
			case "start_request":
				if (message.generation <= this.#generation && this.#shownStarts.take(from, message.generation, nowMs))
					this.#show(out, from, message.generation);
				break;
			case "start":
				this.#receiveStart(out, from, message);
				break;
			case "over":
				this.#saidOver.add(from);
				// At least one of f + 1 senders is honest.
				if (this.#saidOver.size <= this.#options.electorate.corruption) break;
				// A member that accepted and knows no start may yet find itself in it.
				if (!this.#over && (this.#isCandidate ? this.#generation > 0 : this.ownResponse === undefined))
					out.output({ kind: "missed" });
				this.#over = true;
				break;
		}
	}

	expired(_timerId: string, nowMs: number): Step {
		const out = this.#collector();
		const isUrgent = this.isDeciding;
		const isSettled = this.#isSettled;
		const isWanted = (peer: PeerId) =>
			(!isSettled || this.#isUndecided(peer)) && (isUrgent || this.#resending.mayLack(peer));
		if (this.isOpen)
			for (const [peer, everybodys] of this.#resending.due(nowMs, isUrgent, isWanted))
				this.#tell(out, peer, everybodys);

		const holder = this.#fetch.next(nowMs, this.#options.random);
		if (holder !== undefined) this.#requestStart(out, holder);
		if (isUrgent) this.#decision.tick(out, nowMs);
		// The timer is chosen below.
		this.#ticking = true;
		this.#advance(out, nowMs);

		this.#ticking = false;
		if (isUrgent || this.isDeciding || this.#fetch.isPending) this.#keepTime(out);
		else if (this.isOpen && [...this.#audience].some(isWanted))
			out.timer("tick", Math.max(TICK_MS, this.#resending.pauseMs(nowMs)));
		return out.effects();
	}

	/** The generation of the next start to be decided. */
	get #generation(): number {
		return this.#starts.length;
	}

	/** Whether members can still join. */
	get isOpen(): boolean {
		return this.#abort === undefined && !this.#refused && !this.#isClosed;
	}

	/** Whether this member helps to decide no further start. One that others have decided still counts. */
	get #isClosed(): boolean {
		const { joinable, hasExpired } = this.#options;
		return this.#over || (this.#starts.length > 0 && joinable === false) || hasExpired?.() === true;
	}

	/** Whether a start can be decided now. Otherwise the job waits for people, and needs no clock. */
	get isDeciding(): boolean {
		return this.isOpen && this.#hasBegunDeciding && this.#reachesQuorum;
	}

	get #hasBegunDeciding(): boolean {
		return this.#enoughSinceMs !== undefined || this.#decision.isUnderWay;
	}

	get #reachesQuorum(): boolean {
		return this.#alive.size >= quorum(this.#options.electorate);
	}

	/** Whether the job is running with no known late joiner. */
	get #isSettled(): boolean {
		return this.#generation > 0 && !this.#isCandidate && !this.#hasBegunDeciding;
	}

	/** Whether a reachable member has not answered. */
	#isUndecided(peer: PeerId): boolean {
		return this.#alive.has(peer) && !this.#responses.has(peer);
	}

	/**
	 * The members that the first start waits for under `waitFor`: those that have not answered, and those that accepted
	 * and have not revealed their nonce. With `connected`, a member stays awaited through its restart.
	 */
	get awaited(): readonly PeerId[] {
		return [...this.#awaited()];
	}

	*#awaited(): Generator<PeerId, undefined> {
		const { electorate, self, hasLeft } = this.#options;
		const waitFor = this.#waitFor;
		if (this.#generation > 0) return;
		const mayAnswer = (peer: PeerId) => waitFor !== "connected" || peer === self.peer || this.#seen.has(peer);
		for (const peer of waitFor === "connected" ? electorate.members : this.#required) {
			const response = this.#responses.get(peer);
			const isDue = response === undefined ? mayAnswer(peer) : response.accept && !this.#reveals.has(peer);
			if (isDue && !hasLeft?.(peer)) yield peer;
		}
	}

	get #waitFor(): StartRules["waitFor"] {
		const bound = this.#options.boundTo?.();
		return bound === undefined ? this.#options.waitFor : [...bound];
	}

	get #named(): readonly PeerId[] {
		return this.#options.boundTo?.() ?? namedMembers(this.#options);
	}

	/** The members whose answers the job requires. */
	get #required(): readonly PeerId[] {
		return this.#waitFor === "all" ? this.#options.electorate.members : this.#named;
	}

	/** A voter must hold the signed refusal of each required member that a start leaves out, or know that it has left. */
	#omitsRequired({ participants }: JobStart): boolean {
		const present = new Set(participants.map(({ response }) => response.peer));
		const bound = this.#options.boundTo?.();
		if (bound !== undefined) return present.symmetricDifference(new Set(bound)).size > 0;

		const isExcused = (peer: PeerId) =>
			this.#responses.get(peer)?.accept === false || this.#options.hasLeft?.(peer) === true;
		return this.#required.some((peer) => !present.has(peer) && !isExcused(peer));
	}

	/** Whether this member has accepted but is not yet a participant. */
	get #isCandidate(): boolean {
		return this.ownResponse?.accept === true && !this.#participants.has(this.#options.self.peer);
	}

	#nextDecision(writeAheads: readonly AgreementWriteAhead[] = []): StartDecision {
		const { self, gatherMs, leaderTimeoutMs } = this.#options;
		const generation = this.#generation;
		this.#participants = new Set(this.started?.start.participants.map(({ response }) => response.peer));
		const old = writeAheads.findLast(
			(writeAhead) => writeAhead.kind === "ballot" && writeAhead.start !== undefined,
		);
		return new StartDecision({
			self,
			rules: this.#options,
			generation,
			before: this.started?.start,
			beaconKey: this.#options.beaconKey,
			isLarge: this.#options.isLarge,
			patienceMs: gatherMs + leaderTimeoutMs,
			reachesQuorum: () => this.#reachesQuorum,
			omitsAwaited: (start) => generation === 0 && this.#omitsRequired(start),
			writeAheads: writeAheads.flatMap((writeAhead) =>
				writeAhead.kind === "decision" && writeAhead.generation === generation ? [writeAhead] : [],
			),
			oldVote: old?.kind === "ballot" && generation === 0 ? old.start : undefined,
		});
	}

	#introduce(out: Collector, peer: PeerId): void {
		if (this.#abort !== undefined) out.send(peer, this.#abortMessage(this.#abort));
		else if (!this.#over) {
			if (peer === this.#options.recipient) this.#repeatRefusal(out, peer);
			this.#tell(out, peer, this.#resending.briefs(peer));
			if (this.#decision.isUnderWay && this.#others.has(peer)) this.#decision.introduce(peer, out);
		}
	}

	/** A recipient that was away learns in no other way that a job has ended here, or that a study was approved in part. */
	#repeatRefusal(out: Collector, recipient: PeerId): void {
		const response = this.ownResponse;
		if (response?.accept !== false) return;
		const analyses = this.#options.declinedAnalyses?.();
		if (analyses !== undefined)
			out.send(recipient, { kind: "hold", hold: { analyses: [...analyses], isFinal: true } });
		out.send(recipient, { kind: "response", response });
	}

	/** Sends the messages that precede a start. Sending only our own costs O(n²) messages instead of O(n³). */
	#tell(out: Collector, peer: PeerId, everybodys: boolean): void {
		const { proposal } = this;
		const { self } = this.#options;
		out.send(peer, { kind: "proposal", proposal, generation: this.#generation });
		const hold = this.#holds.get(self.peer);
		if (hold !== undefined) out.send(peer, { kind: "hold", hold });
		const misfit = this.#misfits.get(self.peer);
		if (misfit !== undefined && peer === proposal.submitter) out.send(peer, { kind: "misfit", misfit });
		for (const author of everybodys ? this.#responses.keys() : [self.peer]) {
			const response = this.#responses.get(author);
			if (response === undefined || this.#participants.has(author)) continue;
			out.send(peer, { kind: "response", response });
			const reveal = this.#reveals.get(author);
			if (reveal !== undefined) out.send(peer, { kind: "reveal", reveal });
		}
	}

	/** Sends a member the starts that it lacks, or requests those that we lack. */
	#bringUp(out: Collector, peer: PeerId, generation: number): void {
		if (this.#options.isLarge && generation !== this.#generation) {
			if (generation > this.#generation) this.#fetchFrom(out, peer);
			else this.#stateGeneration(out, peer);
			if (this.#over && this.#generation > 0) out.send(peer, { kind: "over" });
			return;
		}
		for (const started of this.#starts.slice(generation)) out.send(peer, { kind: "start", ...started });
		if (generation > this.#generation) this.#stateGeneration(out, peer);
		else if (this.#isClosed && this.#generation > 0) out.send(peer, { kind: "over" });
	}

	/** Tells a member how many starts this one has, so that whichever of the two is behind catches up. */
	#stateGeneration(out: Collector, peer: PeerId): void {
		out.send(peer, { kind: "proposal", proposal: this.proposal, generation: this.#generation });
	}

	#fetchFrom(out: Collector, holder: PeerId): void {
		this.#fetch.offered(holder);
		this.#keepTime(out);
	}

	#requestStart(out: Collector, holder: PeerId): void {
		out.send(holder, { kind: "start_request", generation: this.#generation });
	}

	/** Answers a request for a whole start. */
	#show(out: Collector, peer: PeerId, generation: number): void {
		const started = this.#starts[generation];
		if (started === undefined) this.#decision.show(peer, out);
		else {
			out.send(peer, { kind: "start", ...started });
			this.#bringUp(out, peer, generation + 1);
		}
	}

	#receiveDecision(
		out: Collector,
		from: PeerId,
		{ message, start, outline }: Extract<AgreementMessage, { kind: "decision" }>,
	): void {
		this.#decision.receive(from, message, start, out);
		if (outline === undefined || !this.#decision.lacksContent) return;
		this.#decision.learn(from, this.#rebuilt(outline), out);
		if (!this.#decision.lacksContent) return;
		// Only the leader may hold an undecided start, so it must not wait its turn behind false offers.
		if (from === this.#decision.leader) this.#requestStart(out, from);
		else this.#fetchFrom(out, from);
	}

	/** Rebuilds a start from this member's own knowledge. If that differs from the leader's, so does the hash. */
	#rebuilt({ participants, beaconKey }: StartOutline): JobStart {
		const named = new Set(decodeMembers(this.#options.electorate.members, participants));
		const joiners = [...this.#ready()].filter(({ response }) => named.has(response.peer));
		return this.#startWith(joiners, beaconKey);
	}

	#addResponse(out: Collector, response: JobResponse): void {
		if (!this.#others.has(response.peer) && response.peer !== this.#options.self.peer) return;
		if (response.accept) this.#acceptances++;
		else if (this.#others.has(response.peer) && this.#required.includes(response.peer))
			out.persist(encodeWriteAhead({ kind: "refusal", response }));
		this.#responses.set(response.peer, response);
		this.#holds.delete(response.peer);
		if (response.accept) this.#misfits.delete(response.peer);
		this.#resending.hurry();
		out.output({ kind: "response", response });
	}

	#receiveReveal(out: Collector, from: PeerId, reveal: NonceReveal): void {
		const response = this.#responses.get(reveal.peer);
		const known = this.#reveals.get(reveal.peer);
		// The member's response may still be in transit. Both messages are resent.
		if (response === undefined) return;
		if (known !== undefined && (known.generation ?? 0) >= (reveal.generation ?? 0)) return;
		if (opensCommitment(this.proposal, response, reveal)) this.#reveals.set(reveal.peer, reveal);
		else this.#forged(out, from, "reveal");
	}

	/**
	 * Takes every step that is possible: begins a decided start, reveals this member's nonce, proposes a start,
	 * or gives up on the job.
	 */
	#advance(out: Collector, nowMs: number): void {
		this.#beginDecided(out);
		if (!this.isOpen) return;
		if (this.#generation === 0 && this.#isHopeless(out)) return;
		if (this.#isRecipient) {
			this.#keepTime(out);
			return;
		}
		// A quorum has committed, so no nonce can depend on the revealed ones. Late nonces do not count.
		const isCommitted = this.#generation > 0 || this.#acceptances >= acceptancesNeeded(this.#options);
		if (isCommitted) this.#reveal(out);
		if (!this.#awaited().next().done) this.#enoughSinceMs = undefined;
		else if (this.#enoughSinceMs === undefined && this.#hasEnoughReady) this.#enoughSinceMs = nowMs;
		if (this.#enoughSinceMs !== undefined && this.#decision.wantsProposal) {
			const start = this.#nextStart(nowMs - this.#enoughSinceMs);
			if (start !== undefined) this.#decision.propose(start, out);
			this.#beginDecided(out);
		}
		this.#keepTime(out);
	}

	get #hasEnoughReady(): boolean {
		const needed = this.#generation === 0 ? acceptancesNeeded(this.#options) : 1;
		return this.#reveals.size >= needed && [...this.#ready()].length >= needed;
	}

	/** Asks for a tick soon. That tick decides whether more are needed. */
	#keepTime(out: Collector): void {
		if (this.#ticking || !(this.isOpen || this.#fetch.isPending)) return;
		this.#ticking = true;
		out.timer("tick", TICK_MS);
	}

	#beginDecided(out: Collector): void {
		const { outcome } = this.#decision;
		if (outcome !== undefined && this.#abort === undefined) this.#begin(out, outcome);
	}

	/** Whether the job can no longer start. A start that is decided anyway takes precedence. */
	#isHopeless(out: Collector): boolean {
		const refusal = this.#refusalByNamed() ?? this.#refusalByCount();
		if (refusal === undefined) return false;
		this.#refused = true;
		out.output(refusal);
		return true;
	}

	#refusalByNamed(): AgreementOutput | undefined {
		const { nameOf = (peer) => peer, hasLeft, self } = this.#options;
		for (const peer of this.#named) {
			const response = this.#responses.get(peer);
			const isGone = hasLeft?.(peer) || (peer !== self.peer && !this.#others.has(peer));
			if (!isGone && response?.accept !== false) continue;
			const why = isGone ? "is not a member of the federation" : `refused: ${response?.reason}`;
			return { kind: "refused", reason: `the job needs ${nameOf(peer)}, which ${why}`, isByNamed: true };
		}
		return undefined;
	}

	#refusalByCount(): AgreementOutput | undefined {
		const needed = acceptancesNeeded(this.#options);
		const refusals = this.#responses.size - this.#acceptances;
		if (this.#options.electorate.members.length - refusals >= needed) return undefined;
		const { nameOf = (peer) => peer } = this.#options;
		const reasons = this.responses.flatMap(({ peer, accept, reason }) =>
			accept ? [] : `${nameOf(peer)}: ${reason}`,
		);
		return {
			kind: "refused",
			reason: `${refusals} ${refusals === 1 ? "member" : "members"} refused, ${needed} must accept: ${reasons.join("; ")}`,
		};
	}

	/** Opens this member's commitment if it has accepted but is not yet a participant. */
	#reveal(out: Collector): void {
		const { self } = this.#options;
		const generation = this.#generation;
		const known = this.#reveals.get(self.peer);
		if (!this.#isCandidate || this.#nonce === undefined) return;
		if (known !== undefined && (known.generation ?? 0) === generation) return;
		const reveal = signReveal(this.proposal, self, {
			jobId: this.jobId,
			nonce: this.#nonce,
			...(generation > 0 ? { generation } : {}),
		});
		this.#reveals.set(self.peer, reveal);
		out.sendAll(this.#audience, { kind: "reveal", reveal });
	}

	/**
	 * Returns the members that have accepted and revealed for the next generation but do not participate yet.
	 */
	*#ready(): Generator<JobStart["participants"][number], undefined> {
		for (const [peer, reveal] of this.#reveals) {
			if ((reveal.generation ?? 0) !== this.#generation || this.#participants.has(peer)) continue;
			if (this.#options.boundTo?.()?.includes(peer) === false) continue;
			const response = this.#responses.get(peer);
			if (response?.accept && !this.#options.hasLeft?.(peer)) yield { response, reveal };
		}
	}

	/** Returns the next start with all ready members, once all have answered or `gatherMs` has passed. */
	#nextStart(waitedMs: number): JobStart | undefined {
		const { electorate, gatherMs, beaconKey } = this.#options;
		const isGathering = waitedMs < gatherMs;
		if (isGathering && this.#responses.size < electorate.members.length) return undefined;
		const needed = Math.max(acceptancesNeeded(this.#options), isGathering ? this.#acceptances : 0);
		if (this.#participants.size + this.#reveals.size < needed) return undefined;
		const ready = [...this.#ready()];
		if (ready.length === 0 || this.#participants.size + ready.length < needed) return undefined;
		return this.#startWith(ready, this.#generation === 0 ? beaconKey?.() : undefined);
	}

	#startWith(joiners: JobStart["participants"], beaconKey: Uint8Array | undefined): JobStart {
		const before = this.started?.start.participants ?? [];
		const participants = [...before, ...joiners].sort((a, b) => (a.response.peer < b.response.peer ? -1 : 1));
		return {
			jobId: this.jobId,
			charterHash: this.proposal.charterHash,
			participants,
			...(beaconKey === undefined ? {} : { beaconKey }),
		};
	}

	/** A decided start overrides this member's own view of the responses. */
	#receiveStart(out: Collector, from: PeerId, message: CertifiedStart): void {
		const { generation, start, certificate } = message;
		if (generation !== this.#generation) return;
		const sound =
			isValidStart(this.#options, start, generation, this.started?.start) &&
			isCertifiedStart(this.#options, { generation, start, certificate });
		if (sound) this.#begin(out, { generation, start, certificate });
		else this.#forged(out, from, "start certificate");
	}

	#begin(out: Collector, started: CertifiedStart): void {
		this.#starts.push(started);
		this.#refused = false;
		this.#enoughSinceMs = undefined;
		this.#resending.hurry();
		this.#fetch = new StartFetch();
		this.#decision = this.#nextDecision();
		out.persist(encodeWriteAhead({ kind: "start", ...started }));
		out.output({ kind: "started", ...started });
		const { recipient } = this.#options;
		if (recipient !== undefined && !this.#isRecipient) this.#bringUp(out, recipient, started.generation);
	}

	#receiveAbort(
		out: Collector,
		from: PeerId,
		{ abort, started }: Extract<AgreementMessage, { kind: "abort" }>,
	): void {
		if (this.#abort !== undefined) return;
		if (started !== undefined) this.#receiveStart(out, from, started);
		const sound = abort.jobId === this.jobId && this.mayAbort(abort.by) && verifyAbort(this.proposal, abort);
		if (sound) this.#acceptAbort(out, abort);
		else this.#forged(out, from, "abort");
	}

	#acceptAbort(out: Collector, abort: JobAbort): void {
		this.#abort = abort;
		out.persist(encodeWriteAhead({ kind: "abort", abort }));
		out.output({ kind: "aborted", by: abort.by, reason: abort.reason });
	}

	#forged(out: Collector, from: PeerId, what: string): void {
		out.fault({
			peer: from,
			code: "agreement.forged",
			message: `${from} sent a ${what} of job ${this.jobId} that does not verify`,
			proof: false,
		});
	}

	#collector(): Collector {
		return new EffectCollector();
	}
}
