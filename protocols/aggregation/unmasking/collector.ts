/**
 * Collects the secrets that unmask the decided sum and broadcasts them. The deciding leader does this first.
 * If it withholds them, any other participant can take over.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import type { Wait } from "../../wait.ts";
import type { Sharing } from "../cohort/cohort.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { type Next, type Phase, Phases, type Waited } from "../runtime/phases.ts";
import { planRelays, type RelayPlan } from "../runtime/relays.ts";
import type {
	AggregationMessage,
	InputMeta,
	MessageOf,
	Proposal,
	Proposed,
	ValidationTranscript,
} from "../wire/messages.ts";
import { CohortRecords } from "./cohortRecords.ts";
import { SecretCollection } from "./secretCollection.ts";
import { encodeSecrets } from "./secrets.ts";

/** The number of timeouts after which this node reports that it cannot get the sum. It keeps trying. */
const HOPELESS_TIMEOUTS = 6;

/** A member's view of a session, which is complete if it was the coordinator. */
export interface KnownSession {
	readonly sharing: Sharing;
	readonly metas: readonly InputMeta[];
}

/** This node's participant role, as the collector uses it. */
interface LocalParticipant {
	/** Whether this node knows the outcome of the decided sum. */
	readonly ended: boolean;
	readonly voter: { sum(sumHash: Uint8Array): Uint8Array | undefined };
	readonly validator: { transcriptOf(proposal: Proposal): ValidationTranscript | undefined };
	fail(why: string, out: Outbox): void;
}

/** The state that all collector phases work on. */
interface Collected {
	readonly context: Context;
	readonly participant: LocalParticipant;
	readonly proposed: Proposed;
	readonly records: CohortRecords;
	/** Whether members reveal their secrets without being asked. */
	readonly isAwaited: boolean;
}

export class UnmaskingCollector {
	readonly #phases: Phases;

	/**
	 * @param known undefined if this node was not in the session and can only ask for the outcome
	 * @param isAwaited whether members reveal to this node without being asked
	 */
	constructor(
		context: Context,
		participant: LocalParticipant,
		proposed: Proposed,
		known: KnownSession | undefined,
		isAwaited: boolean,
		out: Outbox,
	) {
		this.#phases = new Phases(context, "open", () => {});
		if (known === undefined) {
			this.#phases.enter(new AskPhase(context, participant, proposed.origin.proposalHash), out);
			return;
		}
		const records = new CohortRecords(context, proposed.proposal, known.sharing, known.metas);
		const collected = { context, participant, proposed, records, isAwaited };
		const whole = records.whole();
		this.#phases.enter(
			whole === undefined ? new RecordsPhase(collected) : new RevealPhase(collected, whole),
			out,
		);
	}

	get wait(): Wait | undefined {
		return this.#phases.wait;
	}

	receive(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		this.#phases.receive(from, message, blob, out);
	}

	expired(timerId: string, out: Outbox): boolean {
		return this.#phases.expired(timerId, out);
	}

	connectionLost(out: Outbox): void {
		this.#phases.advance(out);
	}
}

/** Asks one member after another for the outcome. */
class AskPhase implements Phase {
	readonly step = "opening";
	readonly #context: Context;
	readonly #participant: LocalParticipant;
	readonly #proposalHash: Uint8Array;
	#asked = 0;

	constructor(context: Context, participant: LocalParticipant, proposalHash: Uint8Array) {
		this.#context = context;
		this.#participant = participant;
		this.#proposalHash = proposalHash;
	}

	missing(): readonly PeerId[] {
		return [];
	}

	ask(): void {}

	prompt(_again: boolean, out: Outbox): void {
		const { members, self } = this.#context;
		const there = this.#context.awaited(members.filter((member) => member !== self));
		const next = there[this.#asked++ % there.length];
		if (next !== undefined) out.send(next, { kind: "outcomeRequest", proposalHash: this.#proposalHash });
	}

	next(): Next {
		return this.#participant.ended ? "ended" : undefined;
	}
}

/** Fetches the records that a participant of a sparse cohort lacks. */
class RecordsPhase implements Phase {
	readonly step = "opening";
	readonly #collected: Collected;

	constructor(collected: Collected) {
		this.#collected = collected;
	}

	missing(): readonly PeerId[] {
		return [];
	}

	ask(): void {}

	prompt(_again: boolean, out: Outbox): void {
		this.#collected.records.prompt(out);
	}

	receive(_from: PeerId, message: AggregationMessage): void {
		if (message.kind === "records") this.#collected.records.take(message);
	}

	next(): Next {
		const sharing = this.#collected.records.whole();
		return sharing && new RevealPhase(this.#collected, sharing);
	}
}

/** Survivors reveal their own seeds. Share holders stand in for silent survivors and for dropped members. */
class RevealPhase implements Phase {
	readonly step = "opening";
	readonly inTurns = true;
	readonly #collected: Collected;
	readonly #secrets: SecretCollection;
	#askedHolders = false;
	#hopeless = false;

	constructor(collected: Collected, sharing: Sharing) {
		this.#collected = collected;
		this.#secrets = new SecretCollection(collected.proposed, sharing);
	}

	missing(): readonly PeerId[] {
		return this.#secrets.silent();
	}

	ask(peer: PeerId, again: boolean, out: Outbox): void {
		const { isAwaited, proposed, records } = this.#collected;
		if (!again && isAwaited) return;
		const evidence = records.evidenceFor(peer);
		if (evidence !== undefined) out.send(peer, { kind: "collect", proposed, evidence });
	}

	prompt(again: boolean, out: Outbox): void {
		if (again) this.#askHolders(out);
	}

	#askHolders(out: Outbox): void {
		const { context, proposed } = this.#collected;
		const { proposalHash } = proposed.origin;
		this.#askedHolders = true;
		for (const holder of context.members) {
			const targets = this.#secrets.wantedFrom(holder);
			if (targets.length > 0) out.send(holder, { kind: "shareRequest", proposalHash, targets });
			const edges = this.#secrets.edgesWantedFrom(holder);
			if (edges.length > 0) out.send(holder, { kind: "edgeRequest", proposalHash, targets: edges });
		}
		// A dropped member may be back and can reveal its own edges.
		for (const gone of this.#secrets.lost()) this.ask(gone, true, out);
	}

	receive(from: PeerId, message: AggregationMessage, _blob: Uint8Array | undefined, out: Outbox): void {
		if (message.kind === "reveal") this.#secrets.reveal(message, from, out);
		else if (message.kind === "shareReply") this.#secrets.reply(message, from, out);
		else if (message.kind === "edgeReply") this.#secrets.edgeReply(message, from, out);
		else if (message.kind === "ownEdges") this.#secrets.ownEdges(message, from, out);
	}

	next(waited: Waited, out: Outbox): Next {
		const { context, participant, proposed } = this.#collected;
		const { proposalHash } = proposed.origin;
		if (participant.ended) return "ended";
		const settled = context.awaited(this.#secrets.silent()).length === 0;
		if (!settled && !this.#askedHolders) return undefined;
		const opening = this.#secrets.opening();
		if (!("lacks" in opening)) {
			if (participant.voter.sum(proposed.proposal.sumHash) === undefined) {
				if (!this.#askedHolders) this.#askForSum(out);
				return undefined;
			}
			const encoded = encodeSecrets(context.graph, opening);
			const brief = { kind: "opening" as const, proposalHash };
			// Members follow only the deciding leader to a relay.
			const replied = this.#collected.isAwaited ? this.#secrets.revealers() : [];
			return new SpreadPhase(this.#collected, brief, encoded, replied);
		}
		// A survivor that colludes with a dropped dealer withholds their edge's seed, so the dealer is convicted
		// after one phase.
		const conviction =
			this.#secrets.conviction ?? (waited.timeouts > 0 ? this.#secrets.convictionOfDropped : undefined);
		if (conviction !== undefined)
			return new SpreadPhase(this.#collected, { kind: "conviction", proposalHash, ...conviction }, undefined);
		if (!this.#askedHolders) this.#askHolders(out);
		if (waited.timeouts >= HOPELESS_TIMEOUTS && !this.#hopeless) {
			this.#hopeless = true;
			participant.fail(`it lacks ${opening.lacks}`, out);
		}
		return undefined;
	}

	/** Every voter holds the masked sum. */
	#askForSum(out: Outbox): void {
		const { context, proposed } = this.#collected;
		const { sumHash } = proposed.proposal;
		for (const member of context.members) out.send(member, { kind: "sumRequest", sumHash });
	}
}

/** Broadcasts the secrets or the conviction. Voters already hold the masked sum. */
class SpreadPhase implements Phase {
	readonly step = "opening";
	readonly carriesVectors = true;
	readonly #collected: Collected;
	readonly #message: MessageOf<"opening"> | MessageOf<"conviction">;
	readonly #encoded: Uint8Array | undefined;
	readonly #silent: Set<PeerId>;
	readonly #relayOf: RelayPlan["relayOf"];

	/** @param replied the members that may relay the secrets, best first */
	constructor(
		collected: Collected,
		message: MessageOf<"opening"> | MessageOf<"conviction">,
		encoded: Uint8Array | undefined,
		replied: readonly PeerId[] = [],
	) {
		this.#collected = collected;
		this.#message = message;
		this.#encoded = encoded;
		const { order, relayOf } = planRelays(collected.context, replied);
		this.#silent = new Set(order);
		this.#relayOf = relayOf;
	}

	missing(): readonly PeerId[] {
		return [...this.#silent];
	}

	/** Voters have evaluated the transcript. Retransmissions include it for members that restarted. */
	ask(peer: PeerId, again: boolean, out: Outbox): void {
		const { participant, proposed, records } = this.#collected;
		const screening = again ? participant.validator.transcriptOf(proposed.proposal) : undefined;
		const message = this.#message;
		if (again) {
			const evidence = records.evidenceFor(peer);
			if (evidence !== undefined) out.send(peer, { kind: "collect", proposed, evidence });
		}
		const relay = again ? undefined : this.#relayOf.get(peer);
		if (message.kind === "conviction") out.send(peer, message);
		else if (relay !== undefined) out.send(peer, { ...message, relay });
		else out.send(peer, { ...message, screening }, this.#encoded);
	}

	receive(from: PeerId, message: AggregationMessage): void {
		const { proposalHash } = this.#collected.proposed.origin;
		if (message.kind === "done" && equalBytes(message.proposalHash, proposalHash)) this.#silent.delete(from);
	}

	next(waited: Waited): Next {
		const all = this.#collected.context.awaited(this.missing()).length === 0;
		return all || waited.timeouts > 0 ? "ended" : undefined;
	}
}
