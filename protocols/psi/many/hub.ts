/**
 * The hub of multi-party PSI. It finds which of its keys all other parties hold, and sends the intersection
 * to the recipients.
 */

import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { generateAgreementKey } from "#crypto/primitives/keyAgreement.ts";
import { type Blind, drawBlind } from "#crypto/psi/blindedFunction.ts";
import { countIn } from "#crypto/psi/commonList.ts";
import { namesIn, tableBytes } from "#crypto/psi/keyValueStore.ts";
import type { Threshold } from "#crypto/psi/thresholdShares.ts";
import { MAX_EXCHANGES } from "#src/jobs/traits.ts";
import type { Collector, ManyOptions } from "./contract.ts";
import type { KeyWork } from "./keyWork.ts";
import { type Card, type MessageOf, PIECE_BYTES, type SideMessage } from "./messages.ts";
import { Pieces, WINDOW } from "./pieces.ts";
import { tooManyRestarts } from "./restarts.ts";
import { cardOf, isCardOf, isSameCard, sessionOf, sharedSecrets } from "./session.ts";
import { thresholdOf } from "./setKeys.ts";
import { Side } from "./side.ts";
import { encodeWriteAhead } from "./writeAhead.ts";

/** The maximum number of organizations whose answers are in memory at a time. */
const MAX_OPEN = 4;

/** One spoke's answers to the hub. */
interface Exchange {
	readonly peer: PeerId;
	/** The spoke's OPRF values at the hub's keys. */
	readonly values: Pieces;
	readonly table: Pieces;
}

interface Session {
	readonly id: Uint8Array;
	readonly begin: MessageOf<"begin">;
	readonly shared: readonly Uint8Array[];
	readonly blind: Blind;
	/** This party's blinded keys, by chunk. */
	readonly blinded: Map<number, Uint8Array>;
	/** The spokes that have not been queried yet. */
	readonly waiting: PeerId[];
	readonly open: Map<PeerId, Exchange>;
	/** Complete exchanges, waiting to be added. */
	readonly answered: Exchange[];
	added: number;
	/** The number of keys in the smallest table so far. */
	fewestKeys: number;
	/** For each local key, the sum of the spokes' shares so far. */
	sums: Uint8Array | undefined;
	/** With a threshold, each spoke's shares separately. */
	readonly sumsOf: Map<PeerId, Uint8Array>;
	/** By dealer, the set keys that it encrypted for each other spoke. */
	readonly dealt: Map<PeerId, readonly Uint8Array[]>;
}

export class Hub extends Side {
	protected readonly peers: readonly PeerId[];
	readonly #cards = new Map<PeerId, Card>();
	readonly #threshold: Threshold | undefined;
	/** For each session so far, the index of the party whose restart caused it. */
	readonly #sessions: (number | undefined)[];
	#session: Session | undefined;
	#common: Uint8Array | undefined;

	/** @throws AlthingError `psi.bad_record`, `psi.lost_result` */
	constructor(options: ManyOptions) {
		super(options);
		this.peers = options.parties.slice(1);
		this.#threshold = thresholdOf(options.parties.length, options.atLeast);
		const { common, sessions } = this.standing;
		this.#sessions = [...sessions];
		if (common === undefined) return;
		this.#common = options.stored.get(toHex(common));
		if (this.#common === undefined)
			throw new AlthingError(
				"psi.lost_result",
				"The intersection that this organization computed as the hub is damaged or missing on its disk, and no other party has a copy. Submit the job again.",
			);
	}

	protected open(out: Collector): void {
		if (this.#common !== undefined) this.list(out, this.#common);
	}

	protected heed(out: Collector, from: PeerId, message: SideMessage): void {
		switch (message.kind) {
			case "hello":
				this.#onHello(out, from, message);
				return;
			case "want_common":
				this.#tell(out, from, message.chunk);
				return;
			case "deal":
				this.#onDeal(out, from, message);
				return;
			case "answer":
				this.#onAnswer(out, from, message);
				return;
			case "table":
				this.#onTable(out, from, message);
		}
	}

	protected repeat(out: Collector, silent: ReadonlySet<PeerId>): void {
		const session = this.#session;
		for (const peer of this.#undealt) if (silent.has(peer)) out.send(peer, (session as Session).begin);
		for (const { peer, values, table } of session?.open.values() ?? []) {
			if (!silent.has(peer)) continue;
			// One request of each kind suffices: a spoke that received them all is still working.
			for (const chunk of values.awaited.slice(0, 1)) this.#ask(out, peer, chunk);
			for (const piece of table.awaited.slice(0, 1)) this.#want(out, peer, piece);
		}
	}

	protected missing(silent: ReadonlySet<PeerId>): readonly PeerId[] {
		const { open } = this.#session ?? {};
		const awaited =
			open === undefined
				? this.peers.filter((peer) => !this.#cards.has(peer))
				: new Set([...open.keys(), ...this.#undealt]);
		return [...awaited].filter((peer) => silent.has(peer));
	}

	#onHello(out: Collector, from: PeerId, { plan, card, session }: MessageOf<"hello">): void {
		if (!equalBytes(plan, this.options.planHash)) {
			const reason = `${from} has a different plan: its job or participants differ from the hub's`;
			this.giveUp(out, new AlthingError("psi.other_plan", reason), from);
			return;
		}
		if (this.#common !== undefined) {
			this.#tell(out, from, 0);
			return;
		}
		if (isSameCard(this.#cards.get(from), card) && this.#session !== undefined) {
			const isIn = session !== undefined && equalBytes(session, this.#session.id);
			out.send(from, isIn ? { kind: "working" } : this.#session.begin);
			return;
		}
		if (!isCardOf(from, plan, card)) {
			this.giveUp(out, new AlthingError("psi.bad_card", `${from} did not sign its session key`), from);
			return;
		}
		this.#cards.set(from, card);
		const { parties } = this.options;
		const missing = parties.flatMap((peer, place) => (place > 0 && !this.#cards.has(peer) ? [place] : []));
		if (missing.length > 0) out.send(from, { kind: "gathering", missing });
		else if (this.#countSession(out, from)) this.#begin(out);
	}

	/**
	 * Counts a session. The hub enforces the limit before the others have to, because only the hub sees which
	 * party restarts.
	 * @param last the party whose card completed the set
	 * @returns false if there have been too many sessions, which ends the comparison
	 */
	#countSession(out: Collector, last: PeerId): boolean {
		const { parties, self } = this.options;
		const cause = this.#session === undefined ? self.peer : last;
		const restarted = this.#sessions.length === 0 ? undefined : parties.indexOf(cause);
		this.#sessions.push(restarted);
		if (this.#sessions.length <= MAX_EXCHANGES) {
			const record = encodeWriteAhead({ kind: "began", ...(restarted === undefined ? {} : { restarted }) });
			out.persist({ record });
			return true;
		}
		const { error, culprit } = tooManyRestarts(
			this.#sessions.flatMap((place) => (place === undefined ? [] : [parties[place] as PeerId])),
		);
		this.giveUp(out, error, culprit === self.peer ? undefined : culprit);
		return false;
	}

	/** Starts a session with fresh secrets, once all parties are present. */
	#begin(out: Collector): void {
		const { options, peers } = this;
		const { self, planHash, random } = options;
		this.beginAnew(out);
		const own = generateAgreementKey(random);
		const others = peers.map((peer) => this.#cards.get(peer) as Card);
		const cards = [cardOf(self, planHash, random(16), own.publicKey), ...others];
		const begin = { kind: "begin", attempt: this.#sessions.length, cards } as const;
		const id = sessionOf(planHash, begin.attempt, cards);
		this.#session = {
			id,
			begin,
			shared: sharedSecrets(id, own, cards, 0),
			blind: drawBlind(),
			blinded: new Map(),
			waiting: [...peers],
			open: new Map(),
			answered: [],
			added: 0,
			fewestKeys: Number.POSITIVE_INFINITY,
			sums: undefined,
			sumsOf: new Map(),
			dealt: new Map(),
		};
		out.sendAll(peers, begin);
		this.withHashes(out, (next) => {
			for (let chunk = 0; chunk < Math.min(WINDOW, this.chunks); chunk++) this.#blind(next, chunk);
			this.#openNext(next);
		});
	}

	/** The spokes whose set keys are still missing. */
	get #undealt(): readonly PeerId[] {
		const session = this.#session;
		const needsKeys = session !== undefined && (this.#threshold?.fewest ?? 0) > 1;
		return needsKeys ? this.peers.filter((peer) => !session.dealt.has(peer)) : [];
	}

	/** Forwards the set keys once all have arrived, and again to a spoke that repeats its own. */
	#onDeal(out: Collector, from: PeerId, { session: id, sealed }: MessageOf<"deal">): void {
		const session = this.#session;
		const { parties } = this.options;
		if (session === undefined || !equalBytes(session.id, id)) return;
		if (sealed.length !== parties.length) {
			this.giveUp(out, malformed(from), from);
			return;
		}
		const isNew = !session.dealt.has(from);
		if (isNew) session.dealt.set(from, sealed);
		if (this.#undealt.length > 0) return;
		for (const peer of isNew ? this.peers : [from]) {
			const place = parties.indexOf(peer);
			const forPeer = parties.map((other) => session.dealt.get(other)?.[place] ?? new Uint8Array());
			out.send(peer, { kind: "dealt", session: id, sealed: forPeer });
		}
	}

	/** Blinds a chunk of local keys, once for all spokes, and then the next chunk. */
	#blind(out: Collector, chunk: number): void {
		const { blind, blinded, open } = this.#session as Session;
		const work = { kind: "blind", secret: blind.blind, hashes: this.chunk(chunk) } as const;
		this.compute(out, `blind/${chunk}`, work, (next, points) => {
			blinded.set(chunk, points);
			for (const { peer, values } of open.values())
				if (values.awaited.includes(chunk)) this.#ask(next, peer, chunk);
			if (chunk + WINDOW < this.chunks) this.#blind(next, chunk + WINDOW);
		});
	}

	#openNext(out: Collector): void {
		const { waiting, open } = this.#session as Session;
		while (open.size < MAX_OPEN) {
			const peer = waiting.shift();
			if (peer === undefined) return;
			const mostPieces = Math.ceil(tableBytes(this.options.maximumKeys) / PIECE_BYTES);
			const values = new Pieces(this.chunks, this.chunks);
			const table = new Pieces(mostPieces);
			open.set(peer, { peer, values, table });
			for (const chunk of values.next()) this.#ask(out, peer, chunk);
			for (const piece of table.next()) this.#want(out, peer, piece);
		}
	}

	/** Sends a blinded chunk to a spoke. If the chunk is not ready, `#blind` sends it later. */
	#ask(out: Collector, peer: PeerId, chunk: number): void {
		const { id, blinded } = this.#session as Session;
		const content = blinded.get(chunk);
		if (content !== undefined) out.send(peer, { kind: "ask", session: id, chunk, content });
	}

	#want(out: Collector, peer: PeerId, piece: number): void {
		out.send(peer, { kind: "want_table", session: (this.#session as Session).id, chunk: piece });
	}

	#onAnswer(out: Collector, from: PeerId, { session, chunk, content }: MessageOf<"answer">): void {
		const exchange = this.#exchangeWith(from, session);
		if (exchange?.values.take(chunk, this.chunks) !== true) return;
		const hashes = this.chunk(chunk);
		if (content.length !== hashes.length) {
			this.giveUp(out, malformed(from), from);
			return;
		}
		const { unblind } = (this.#session as Session).blind;
		const work = { kind: "unblind", unblind, hashes, points: content } as const;
		const then = (next: Collector, values: Uint8Array) => {
			exchange.values.put(chunk, values);
			for (const other of exchange.values.next()) this.#ask(next, from, other);
			this.#addWhenWhole(next, exchange);
		};
		this.compute(out, `unblind/${from}/${chunk}`, work, then, from);
	}

	#onTable(out: Collector, from: PeerId, { session, chunk, chunks, content }: MessageOf<"table">): void {
		const exchange = this.#exchangeWith(from, session);
		const isTaken = exchange?.table.take(chunk, chunks);
		if (exchange === undefined || isTaken === false) return;
		if (isTaken === undefined || (chunk < chunks - 1 && content.length !== PIECE_BYTES)) {
			this.giveUp(out, malformed(from), from);
			return;
		}
		if (
			(chunks - 1) * PIECE_BYTES + (chunk < chunks - 1 ? 1 : content.length) >
			tableBytes(this.maximumKeysOf(from))
		) {
			const reason = `${from} sent more keys than the job allows`;
			this.giveUp(out, new AlthingError("psi.too_many", reason), from);
			return;
		}
		exchange.table.put(chunk, content);
		for (const piece of exchange.table.next()) this.#want(out, from, piece);
		this.#addWhenWhole(out, exchange);
	}

	#exchangeWith(peer: PeerId, session: Uint8Array): Exchange | undefined {
		const { id, open } = this.#session ?? {};
		return id !== undefined && equalBytes(id, session) ? open?.get(peer) : undefined;
	}

	#addWhenWhole(out: Collector, exchange: Exchange): void {
		const { open, answered } = this.#session as Session;
		if (exchange.values.whole === undefined || exchange.table.whole === undefined) return;
		open.delete(exchange.peer);
		answered.push(exchange);
		this.#openNext(out);
		this.#add(out);
	}

	/** Processes answers one at a time, because each adds to the sums of the previous ones. */
	#add(out: Collector): void {
		const session = this.#session as Session;
		if (this.isComputing("add")) return;
		const exchange = session.answered.shift();
		if (exchange === undefined) return;
		const { peer, values, table } = exchange;
		const work = {
			kind: "add",
			hashes: this.hashes as Uint8Array,
			values: values.whole as Uint8Array,
			table: table.whole as Uint8Array,
			sums: session.sums,
		} as const;
		const then = (next: Collector, sums: Uint8Array) => {
			if (this.#threshold === undefined) session.sums = sums;
			else session.sumsOf.set(peer, sums);
			session.fewestKeys = Math.min(session.fewestKeys, namesIn(work.table.length));
			session.added++;
			if (session.added === this.peers.length) this.#compare(next, session);
			else this.#add(next);
		};
		this.compute(out, "add", work, then, peer);
	}

	#compare(out: Collector, { shared, sums, sumsOf, blind, fewestKeys: keys }: Session): void {
		const hashes = this.hashes as Uint8Array;
		const work: KeyWork =
			this.#threshold === undefined
				? { kind: "compare", hashes, sums: sums as Uint8Array, shared }
				: {
						kind: "find",
						hashes,
						sums: this.peers.map((peer) => sumsOf.get(peer) as Uint8Array),
						fewest: this.#threshold.fewest,
					};
		// The others learn only of keys that are in all their tables.
		const isShared = this.options.recipients.some((peer) => this.peers.includes(peer));
		const queried = isShared ? { secret: blind.blind, keys, maximumKeys: keys } : undefined;
		this.compute(out, "compare", work, (next, common) => this.#found(next, common), undefined, queried);
	}

	#found(out: Collector, common: Uint8Array): void {
		this.#session = undefined;
		if (!this.requireEnough(out, countIn(common))) return;
		this.#common = common;
		out.persist({ record: encodeWriteAhead({ kind: "found", common: sha256(common) }), blob: common });
		for (const peer of this.peers) this.#tell(out, peer, 0);
		this.list(out, common);
	}

	/** Sends a piece of the intersection to a recipient, or `over` to any other party. */
	#tell(out: Collector, peer: PeerId, chunk: number): void {
		const common = this.#common;
		if (common === undefined) return;
		if (!this.options.recipients.includes(peer)) {
			out.send(peer, { kind: "over" });
			return;
		}
		const content = common.slice(chunk * PIECE_BYTES, (chunk + 1) * PIECE_BYTES);
		const chunks = Math.ceil(common.length / PIECE_BYTES);
		if (chunk < chunks) out.send(peer, { kind: "common", chunk, chunks, content });
	}
}

function malformed(from: PeerId): AlthingError {
	return new AlthingError("psi.malformed", `${from} sent a malformed answer`);
}
