/** The coordinator's phases 0 to 2: keys, verifiable secret sharing and masked inputs. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import type { PeerId } from "../../contract.ts";
import type { Roster } from "../cohort/cohort.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { Next, Phase, Waited } from "../runtime/phases.ts";
import type { AggregationMessage, RosterHeader, ShareSetHeader } from "../wire/messages.ts";
import { signStatement } from "../wire/statements.ts";
import { type CoordinatorState, tooFew } from "./state.ts";
import { afterInputs } from "./validationPhases.ts";

/** The number of timeouts after which a usable buffer is used without being full. */
const BUFFER_TIMEOUTS = 4;
/** The number of encrypted shares that fit in one message. */
const DEALT_AT_ONCE = 80;

/** Phase 0: fixes the roster. */
export class AdvertisePhase implements Phase {
	readonly step = "keys";
	/** Before the first round, a member builds the initial model, and cannot say yet that it is busy. */
	readonly worksOnVectors: boolean;
	readonly #state: CoordinatorState;
	/** The number of timeouts that expired before the buffer was usable. */
	#inVain = 0;

	constructor(state: CoordinatorState) {
		this.#state = state;
		this.worksOnVectors = state.context.config.round === 0;
	}

	missing(): readonly PeerId[] {
		return this.#state.collection.withoutAdvert();
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		out.send(peer, { kind: "open", sidPre: this.#state.context.sidPre });
	}

	receive(from: PeerId, message: AggregationMessage, _blob: Uint8Array | undefined, out: Outbox): void {
		if (message.kind === "keys") this.#state.collection.addAdvert(message.advert, from, out);
	}

	next(waited: Waited, out: Outbox): Next {
		const { collection, context } = this.#state;
		if (!collection.rosterComplete && this.#waits(waited)) return undefined;
		const { config, sidPre } = context;
		try {
			const { rosterRoot } = collection.fixRoster();
			const header = signStatement<RosterHeader>(config.self, { kind: "roster", sidPre, rosterRoot });
			out.output({ kind: "roster_signed" });
			return new SharePhase(this.#state, header);
		} catch (error) {
			if (hasCode(error, "aggregation.bad_roster")) return { gaveUp: error.message };
			throw error;
		}
	}

	/** Members fill a buffer at their own pace, so a partial buffer is used only after several timeouts. */
	#waits({ timeouts }: Waited): boolean {
		const { context, collection } = this.#state;
		if (context.config.buffer === undefined) return timeouts === 0;
		if (!collection.rosterPossible) this.#inVain = timeouts;
		return timeouts - this.#inVain < BUFFER_TIMEOUTS;
	}
}

/** Phase 1: each member shares its secrets among its holders. */
class SharePhase implements Phase {
	readonly step = "shares";
	readonly inTurns = true;
	readonly #state: CoordinatorState;
	readonly #header: RosterHeader;

	constructor(state: CoordinatorState, header: RosterHeader) {
		this.#state = state;
		this.#header = header;
	}

	missing(): readonly PeerId[] {
		return this.#state.collection.withoutBundle();
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		out.send(peer, { kind: "roster", header: this.#header, ...this.#state.collection.rosterFor(peer) });
	}

	receive(from: PeerId, message: AggregationMessage, _blob: Uint8Array | undefined, out: Outbox): void {
		if (message.kind === "bundle") this.#state.collection.addBundle(message, from, out);
	}

	next(waited: Waited): Next {
		const done = waited.timeouts > 0 || this.#state.context.awaited(this.missing()).length === 0;
		if (!done) return undefined;
		const { context, collection } = this.#state;
		collection.awaitAcks();
		const listed = collection.withoutAck().filter((holder) => context.relaysWith(holder));
		return listed.length > 0 ? new ListPhase(this.#state, listed) : new VerifyPhase(this.#state, new Map());
	}
}

/**
 * Phase 1 on a ring: holders have their shares from the dealers, and learn which sharings count. Those that lack
 * some get them in the next phase, so a dealer that withholds a share cannot make its holder late.
 */
class ListPhase implements Phase {
	readonly step = "shares";
	readonly #state: CoordinatorState;
	readonly #sid: Uint8Array;
	readonly #silent: Set<PeerId>;
	/** The dealers that each listed holder has asked for. */
	readonly #wanted: Map<PeerId, readonly PeerId[]>;

	constructor(state: CoordinatorState, holders: readonly PeerId[]) {
		this.#state = state;
		this.#sid = (state.collection.roster as Roster).sid;
		this.#silent = new Set(holders);
		this.#wanted = new Map(holders.map((holder) => [holder, []]));
	}

	missing(): readonly PeerId[] {
		return [...this.#silent];
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		out.send(peer, { kind: "shareList", sid: this.#sid, hashes: this.#state.collection.shareListFor(peer) });
	}

	receive(from: PeerId, message: AggregationMessage): void {
		if (message.kind === "ack") {
			this.#state.collection.addAck(message, from);
			this.#silent.delete(from);
		} else if (message.kind === "missingShares" && equalBytes(message.sid, this.#sid)) {
			if (this.#silent.delete(from)) this.#wanted.set(from, message.dealers);
		}
	}

	next(waited: Waited): Next {
		const done = waited.timeouts > 0 || this.#state.context.awaited(this.missing()).length === 0;
		return done ? new VerifyPhase(this.#state, this.#wanted) : undefined;
	}
}

/** Phase 1, continued: holders verify their shares, and acknowledge them or complain. */
class VerifyPhase implements Phase {
	readonly step = "shares";
	readonly inTurns = true;
	readonly #state: CoordinatorState;
	readonly #wanted: ReadonlyMap<PeerId, readonly PeerId[]>;

	/** @param wanted the dealers that each holder with a list has asked for; other holders get all their shares */
	constructor(state: CoordinatorState, wanted: ReadonlyMap<PeerId, readonly PeerId[]>) {
		this.#state = state;
		this.#wanted = wanted;
	}

	/** A holder that did not answer its list has had its time. */
	missing(): readonly PeerId[] {
		return this.#state.collection.withoutAck().filter((holder) => this.#wanted.get(holder)?.length !== 0);
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		const { collection } = this.#state;
		const { sid } = collection.roster as { sid: Uint8Array };
		const all = collection.sharesFor(peer);
		const wanted = this.#wanted.get(peer);
		const dealt = all.filter(({ bundle }) => wanted?.includes(bundle.author) ?? true);
		for (let first = 0; first === 0 || first < dealt.length; first += DEALT_AT_ONCE) {
			const some = dealt.slice(first, first + DEALT_AT_ONCE);
			out.send(peer, { kind: "shares", sid, dealers: all.length, dealt: some });
		}
	}

	receive(from: PeerId, message: AggregationMessage): void {
		if (message.kind === "ack") this.#state.collection.addAck(message, from);
	}

	next(waited: Waited): Next {
		const done = waited.timeouts > 0 || this.#state.context.awaited(this.missing()).length === 0;
		return done ? new ComplaintPhase(this.#state) : undefined;
	}
}

/**
 * End of phase 1: dealers answer complaints in public, and U2 is fixed. New complaints are not accepted, so
 * every dealer has a full phase to answer. Without complaints, the phase ends immediately.
 */
class ComplaintPhase implements Phase {
	readonly step = "shares";
	readonly #state: CoordinatorState;

	constructor(state: CoordinatorState) {
		this.#state = state;
	}

	missing(): readonly PeerId[] {
		return [...this.#state.collection.openComplaints().keys()];
	}

	ask(dealer: PeerId, _again: boolean, out: Outbox): void {
		const complaints = this.#state.collection.openComplaints().get(dealer) ?? [];
		out.send(dealer, { kind: "openRequest", complaints });
	}

	receive(from: PeerId, message: AggregationMessage, _blob: Uint8Array | undefined, out: Outbox): void {
		if (message.kind !== "openShares") return;
		for (const one of message.opened) this.#state.collection.addOpenedShare(one, from, out);
	}

	next(waited: Waited, out: Outbox): Next {
		const { context, collection } = this.#state;
		if (waited.timeouts === 0 && context.awaited(this.missing()).length > 0) return undefined;
		const { config, graph } = context;
		const { cohort, roster, shareSetHash } = collection.fixCohort();
		if (cohort.length < config.minimumSurvivors)
			return tooFew(this.#state, cohort, "shared their secrets", out);
		const thin = graph.thinSpot(cohort);
		if (thin !== undefined) return { gaveUp: `too few neighbors shared their secrets: ${thin}` };
		const header = signStatement<ShareSetHeader>(config.self, {
			kind: "shareSet",
			sid: roster.sid,
			shareSetHash,
		});
		const input = new InputPhase(this.#state, header);
		// Members outside U2 also hold shares, but serve them only for a share set that they have accepted.
		const shared = new Set(cohort);
		for (const member of roster.members) if (!shared.has(member)) input.ask(member, false, out);
		return input;
	}
}

/** Phase 2: masked inputs. */
class InputPhase implements Phase {
	readonly step = "input";
	readonly carriesVectors = true;
	readonly timeoutMs: number | undefined;
	readonly #state: CoordinatorState;
	readonly #header: ShareSetHeader;
	/** The members that reported having no input yet. */
	readonly #absent = new Set<PeerId>();

	constructor(state: CoordinatorState, header: ShareSetHeader) {
		this.timeoutMs = state.context.config.contributionTimeoutMs;
		this.#state = state;
		this.#header = header;
	}

	missing(): readonly PeerId[] {
		return this.#state.collection.withoutInput();
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		out.send(peer, { kind: "shareSet", header: this.#header, ...this.#state.collection.shareSetFor(peer) });
	}

	receive(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		if (message.kind === "input" && this.#state.collection.addInput(message.meta, from, blob, out))
			out.send(from, { kind: "receipt", sid: message.meta.sid });
		if (message.kind === "publicPart") this.#state.collection.addComplete(out);
		if (message.kind === "absent" && equalBytes(message.sid, this.#header.sid)) this.#absent.add(from);
	}

	next(waited: Waited, out: Outbox): Next {
		const { context, collection } = this.#state;
		const awaited = context.awaited(this.missing());
		const done = collection.hasEnoughInputs || awaited.length === 0 || this.#canDoWithout(awaited);
		return waited.timeouts > 0 || done ? afterInputs(this.#state, out) : undefined;
	}

	/** Absent members are still awaited if the sum needs them. */
	#canDoWithout(awaited: readonly PeerId[]): boolean {
		if (awaited.some((peer) => !this.#absent.has(peer))) return false;
		const { context, collection } = this.#state;
		const authors = collection.metas().map(({ author }) => author);
		return authors.length >= context.config.minimumSurvivors && context.graph.thinSpot(authors) === undefined;
	}
}
