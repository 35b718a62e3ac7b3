/**
 * The job agreement state machine: one member's view of a job, from the proposal to a decided start and late
 * joiners.
 */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import { quorum } from "../decision/index.ts";
import { EffectCollector } from "../effects.ts";
import { decodeMembers } from "../memberSet.ts";
import { type AcceptanceFacts, budgetLimitsSchema, pickFacts } from "./acceptanceFacts.ts";
import { Answers } from "./answers.ts";
import { CatchUp } from "./catchUp.ts";
import type { Collector, JobAgreementOptions, Step } from "./contract.ts";
import {
	type AgreementMessage,
	type CertifiedStart,
	commitmentTo,
	type Hold,
	isCurrentProposal,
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
import { Notices } from "./notices.ts";
import { Resending } from "./resending.ts";
import { StartDecision } from "./startDecision.ts";
import {
	acceptancesNeeded,
	isCertifiedStart,
	isValidResponse,
	isValidStart,
	opensCommitment,
} from "./validity.ts";
import { type AgreementWriteAhead, decodeWriteAhead, encodeWriteAhead } from "./writeAhead.ts";

const TICK_MS = 250;
/** A recipient has no say in these. Nor does it heed `over`, because it must keep asking until it knows the starts. */
const AMONG_VOTERS: readonly AgreementMessage["kind"][] = ["decision", "over"];

export class JobAgreement {
	readonly jobId: string;
	readonly #options: JobAgreementOptions;
	/** The other members of the electorate. */
	readonly #others: ReadonlySet<PeerId>;
	/** The same, and the recipient. Nobody, if the job is of another protocol version. */
	readonly #audience: ReadonlySet<PeerId>;
	readonly #alive = new Set<PeerId>();
	/** The members that have been connected at any time since this node learned of the job, or restarted. */
	readonly #seen = new Set<PeerId>();
	readonly #answers: Answers;
	readonly #notices: Notices;
	readonly #catchUp: CatchUp;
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
	#ticking = false;

	/** @throws AlthingError `agreement.bad_record` when a journal record cannot be read */
	constructor(options: JobAgreementOptions) {
		this.#options = options;
		this.jobId = jobIdOf(options.proposal);
		this.#others = new Set(options.electorate.members.filter((peer) => peer !== options.self.peer));
		const { recipient, self } = options;
		const listeners =
			recipient === undefined || this.#isRecipient ? this.#others : [...this.#others, recipient];
		this.#audience = new Set(this.#isCurrent ? listeners : []);
		this.#answers = new Answers(options);
		this.#notices = new Notices({
			responses: this.#answers.responses,
			isRecipient: this.#isRecipient,
			isOpen: () => this.isOpen,
		});
		this.#catchUp = new CatchUp({
			...options,
			starts: this.#starts,
			isOver: () => this.#over,
			isClosed: () => this.#isClosed,
			keepTime: (out) => this.#keepTime(out),
		});
		this.#resending = new Resending([...this.#audience, self.peer].sort(), self.peer);
		this.#alive.add(options.self.peer);
		const writeAheads = options.writeAheads.map(decodeWriteAhead);
		for (const writeAhead of writeAheads) {
			if (writeAhead.kind === "response") {
				this.#nonce = writeAhead.nonce;
				this.#answers.add(writeAhead.response);
			} else if (writeAhead.kind === "refusal") this.#answers.add(writeAhead.response);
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

	get #isCurrent(): boolean {
		return isCurrentProposal(this.proposal);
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
		return [...this.#answers.responses.values()];
	}

	/** The latest notices of the members that have not answered. */
	get holds(): ReadonlyMap<PeerId, Hold> {
		return this.#notices.holds;
	}

	/** At the submitter, the members whose file did not fit, and that have not accepted since. */
	get misfits(): ReadonlyMap<PeerId, Misfit> {
		return this.#notices.misfits;
	}

	/** The analyses of each member's final hold. Unlike the hold, they outlast its answer. */
	get declines(): ReadonlyMap<PeerId, readonly number[]> {
		return this.#notices.declines;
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
		return this.#answers.responses.get(this.#options.self.peer);
	}

	start(nowMs: number): Step {
		const out: Collector = new EffectCollector();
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
		else if (this.ownResponse === undefined && this.#isCurrent)
			out.output({ kind: "proposed", proposal: this.proposal });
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
		const out: Collector = new EffectCollector();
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
		const out: Collector = new EffectCollector();
		if (this.#notices.addHold(this.#options.self.peer, hold)) out.output({ kind: "hold" });
		out.sendAll(this.#audience, { kind: "hold", hold });
		this.#resending.hurry();
		this.#keepTime(out);
		return out.effects();
	}

	/** Tells the submitter that this member's file does not fit, or with undefined that it now does. It is not stored. */
	reportMisfit(misfit: Misfit | undefined): Step {
		const { peer } = this.#options.self;
		const { submitter } = this.proposal;
		const isNews = this.#notices.misfits.get(peer) !== misfit && peer !== submitter;
		if (!isNews || !this.#notices.addMisfit(peer, misfit)) return {};
		const out: Collector = new EffectCollector();
		out.send(submitter, { kind: "misfit", ...(misfit && { misfit }) });
		this.#resending.hurry();
		this.#keepTime(out);
		return out.effects();
	}

	/** Ends the job for all members. Does nothing unless this member {@link mayAbort}. */
	abort(reason: string): Step {
		const { self } = this.#options;
		if (this.#abort !== undefined || !this.mayAbort(self.peer)) return {};
		const out: Collector = new EffectCollector();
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
		const out: Collector = new EffectCollector();
		const undecided = [...this.#others].filter(
			(peer) => this.#isUndecided(peer) && !this.#participants.has(peer),
		);
		if (this.isOpen && !this.#isRecipient) out.sendAll(undecided, { kind: "over" });
		this.#over = true;
		return out.effects();
	}

	/** Asks a member for starts that it appears to know and this member does not. */
	ask(holder: PeerId): Step {
		const out: Collector = new EffectCollector();
		if (this.#others.has(holder)) this.#catchUp.stateGeneration(out, holder);
		return out.effects();
	}

	/** Updates a member's link state. A member that reconnects gets the messages it may have missed. */
	connectivity(peer: PeerId, connected: boolean): Step {
		const out: Collector = new EffectCollector();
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
		const out: Collector = new EffectCollector();
		this.#resending.owe(peer);
		this.#keepTime(out);
		return out.effects();
	}

	/** Call when the members that dropped the proposal may have room for it now. */
	offerAgain(): Step {
		const out: Collector = new EffectCollector();
		this.#resending.retrySoon();
		this.#keepTime(out);
		return out.effects();
	}

	/** Call when {@link JobAgreementOptions.hasLeft} or `boundTo` has changed. */
	reconsider(nowMs: number): Step {
		const out: Collector = new EffectCollector();
		this.#advance(out, nowMs);
		return out.effects();
	}

	receive(from: PeerId, message: AgreementMessage, nowMs: number): Step {
		if (!this.#isCurrent) return {};
		const out: Collector = new EffectCollector();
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
				this.#catchUp.bringUp(out, from, message.generation);
				break;
			case "response":
				if (this.#answers.responses.has(message.response.peer)) break;
				if (message.response.jobId === this.jobId && isValidResponse(this.#options, message.response))
					this.#addResponse(out, message.response);
				else this.#forged(out, from, "response");
				break;
			case "hold":
				if (!isOfRecipient && this.#notices.addHold(from, message.hold)) out.output({ kind: "hold" });
				break;
			case "misfit":
				if (this.proposal.submitter === this.#options.self.peer)
					this.#notices.addMisfit(from, message.misfit);
				break;
			case "reveal":
				this.#receiveReveal(out, from, message.reveal);
				break;
			case "decision":
				if (message.generation === this.#generation && !this.#isClosed)
					this.#receiveDecision(out, from, message);
				// This is a retransmission, so either its sender or this member missed the outcome.
				else if (message.generation > this.#generation || message.message.asks)
					this.#catchUp.bringUp(out, from, message.generation);
				break;
			case "start_request":
				this.#catchUp.answerRequest(out, from, message.generation, this.#decision, nowMs);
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
		const out: Collector = new EffectCollector();
		const isUrgent = this.isDeciding;
		const isSettled = this.#isSettled;
		const isWanted = (peer: PeerId) =>
			(!isSettled || this.#isUndecided(peer)) && (isUrgent || this.#resending.mayLack(peer));
		if (this.isOpen)
			for (const [peer, everybodys] of this.#resending.due(nowMs, isUrgent, isWanted))
				this.#tell(out, peer, everybodys);

		this.#catchUp.tick(out, nowMs);
		if (isUrgent) this.#decision.tick(out, nowMs);
		// The timer is chosen below.
		this.#ticking = true;
		this.#advance(out, nowMs);

		this.#ticking = false;
		if (isUrgent || this.isDeciding || this.#catchUp.isFetching) this.#keepTime(out);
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
		if (this.#over || !this.#isCurrent) return true;
		return (this.#starts.length > 0 && joinable === false) || hasExpired?.() === true;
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
		return this.#alive.has(peer) && !this.#answers.responses.has(peer);
	}

	/** The members that the first start waits for: see {@link Answers.listAwaited}. */
	get awaited(): readonly PeerId[] {
		if (this.#generation > 0) return [];
		return [...this.#answers.listAwaited(this.#seen)];
	}

	/** Whether this member has accepted but is not yet a participant. */
	get #isCandidate(): boolean {
		return this.ownResponse?.accept === true && !this.#participants.has(this.#options.self.peer);
	}

	#nextDecision(writeAheads: readonly AgreementWriteAhead[] = []): StartDecision {
		const { self, gatherMs, leaderTimeoutMs } = this.#options;
		const generation = this.#generation;
		this.#participants = new Set(this.started?.start.participants.map(({ response }) => response.peer));
		return new StartDecision({
			self,
			rules: this.#options,
			generation,
			before: this.started?.start,
			beaconKey: this.#options.beaconKey,
			isLarge: this.#options.isLarge,
			patienceMs: gatherMs + leaderTimeoutMs,
			reachesQuorum: () => this.#reachesQuorum,
			omitsAwaited: (start) => generation === 0 && this.#answers.omitsRequired(start),
			writeAheads: writeAheads.flatMap((writeAhead) =>
				writeAhead.kind === "decision" && writeAhead.generation === generation ? [writeAhead] : [],
			),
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
		const hold = this.#notices.holds.get(self.peer);
		if (hold !== undefined) out.send(peer, { kind: "hold", hold });
		const misfit = this.#notices.misfits.get(self.peer);
		if (misfit !== undefined && peer === proposal.submitter) out.send(peer, { kind: "misfit", misfit });
		for (const author of everybodys ? this.#answers.responses.keys() : [self.peer]) {
			const response = this.#answers.responses.get(author);
			if (response === undefined || this.#participants.has(author)) continue;
			out.send(peer, { kind: "response", response });
			const reveal = this.#answers.reveals.get(author);
			if (reveal !== undefined) out.send(peer, { kind: "reveal", reveal });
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
		if (from === this.#decision.leader) this.#catchUp.requestStart(out, from);
		else this.#catchUp.fetchFrom(out, from);
	}

	/** Rebuilds a start from this member's own knowledge. If that differs from the leader's, so does the hash. */
	#rebuilt({ participants, beaconKey }: StartOutline): JobStart {
		const named = new Set(decodeMembers(this.#options.electorate.members, participants));
		const joiners = [...this.#answers.listReady(this.#generation, this.#participants)].filter(
			({ response }) => named.has(response.peer),
		);
		return this.#startWith(joiners, beaconKey);
	}

	#addResponse(out: Collector, response: JobResponse): void {
		if (!this.#others.has(response.peer) && response.peer !== this.#options.self.peer) return;
		if (!response.accept && this.#others.has(response.peer) && this.#answers.required.includes(response.peer))
			out.persist(encodeWriteAhead({ kind: "refusal", response }));
		this.#answers.add(response);
		this.#notices.noteResponse(response);
		this.#resending.hurry();
		out.output({ kind: "response", response });
	}

	#receiveReveal(out: Collector, from: PeerId, reveal: NonceReveal): void {
		const response = this.#answers.responses.get(reveal.peer);
		const known = this.#answers.reveals.get(reveal.peer);
		// The member's response may still be in transit. Both messages are resent.
		if (response === undefined) return;
		if (known !== undefined && (known.generation ?? 0) >= (reveal.generation ?? 0)) return;
		if (opensCommitment(this.proposal, response, reveal)) this.#answers.reveals.set(reveal.peer, reveal);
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
		const isCommitted = this.#generation > 0 || this.#answers.acceptances >= acceptancesNeeded(this.#options);
		if (isCommitted) this.#reveal(out);
		const isAwaiting = this.#generation === 0 && !this.#answers.listAwaited(this.#seen).next().done;
		if (isAwaiting) this.#enoughSinceMs = undefined;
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
		return (
			this.#answers.reveals.size >= needed &&
			[...this.#answers.listReady(this.#generation, this.#participants)].length >= needed
		);
	}

	/** Asks for a tick soon. That tick decides whether more are needed. */
	#keepTime(out: Collector): void {
		if (this.#ticking || !(this.isOpen || this.#catchUp.isFetching)) return;
		this.#ticking = true;
		out.timer("tick", TICK_MS);
	}

	#beginDecided(out: Collector): void {
		const { outcome } = this.#decision;
		if (outcome !== undefined && this.#abort === undefined) this.#begin(out, outcome);
	}

	/** Whether the job can no longer start. A start that is decided anyway takes precedence. */
	#isHopeless(out: Collector): boolean {
		const refusal = this.#answers.findRefusal();
		if (refusal === undefined) return false;
		this.#refused = true;
		out.output(refusal);
		return true;
	}

	/** Opens this member's commitment if it has accepted but is not yet a participant. */
	#reveal(out: Collector): void {
		const { self } = this.#options;
		const generation = this.#generation;
		const known = this.#answers.reveals.get(self.peer);
		if (!this.#isCandidate || this.#nonce === undefined) return;
		if (known !== undefined && (known.generation ?? 0) === generation) return;
		const reveal = signReveal(this.proposal, self, {
			jobId: this.jobId,
			nonce: this.#nonce,
			...(generation > 0 ? { generation } : {}),
		});
		this.#answers.reveals.set(self.peer, reveal);
		out.sendAll(this.#audience, { kind: "reveal", reveal });
	}

	/** Returns the next start with all ready members, once all have answered or `gatherMs` has passed. */
	#nextStart(waitedMs: number): JobStart | undefined {
		const { electorate, gatherMs, beaconKey } = this.#options;
		const isGathering = waitedMs < gatherMs;
		if (isGathering && this.#answers.responses.size < electorate.members.length) return undefined;
		const needed = Math.max(acceptancesNeeded(this.#options), isGathering ? this.#answers.acceptances : 0);
		if (this.#participants.size + this.#answers.reveals.size < needed) return undefined;
		const ready = [...this.#answers.listReady(this.#generation, this.#participants)];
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
		this.#catchUp.endFetch();
		this.#decision = this.#nextDecision();
		out.persist(encodeWriteAhead({ kind: "start", ...started }));
		out.output({ kind: "started", ...started });
		const { recipient } = this.#options;
		if (recipient !== undefined && !this.#isRecipient)
			this.#catchUp.bringUp(out, recipient, started.generation);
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
}
