/**
 * A spoke of multi-party PSI, which is any party but the hub. It evaluates its OPRF on the hub's blinded
 * keys, and encodes its shares in an oblivious key-value store.
 */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type AgreementKey, generateAgreementKey } from "#crypto/primitives/keyAgreement.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { isCommonList } from "#crypto/psi/commonList.ts";
import { tableBytes } from "#crypto/psi/keyValueStore.ts";
import { BLIND_BYTES, POINT_BYTES } from "#crypto/psi/x25519Points.ts";
import { MAX_EXCHANGES } from "#src/jobs/traits.ts";
import { CHUNK_KEYS } from "../messages.ts";
import type { Collector, ManyOptions } from "./contract.ts";
import type { Shared } from "./keyWork.ts";
import { type Card, type MessageOf, PIECE_BYTES, type SideMessage } from "./messages.ts";
import { Pieces } from "./pieces.ts";
import { cardOf, isCardOf, isSameCard, sessionOf, sharedSecrets } from "./session.ts";
import { type Dealer, openedKeys, sealedKeys, thresholdOf } from "./setKeys.ts";
import { Side } from "./side.ts";
import { encodeWriteAhead } from "./writeAhead.ts";

interface Session {
	readonly id: Uint8Array;
	readonly attempt: number;
	/** The source of this party's shares. With a threshold, it arrives through the hub. */
	shared: Shared | undefined;
	/** Present if there is a threshold. */
	readonly dealer: Dealer | undefined;
	/** This party's OPRF key. */
	readonly secret: Uint8Array;
	/** The hashes of the hub's queries, by chunk. */
	readonly questions: Map<number, Uint8Array>;
	/** The values of this party's keys. */
	values: Uint8Array | undefined;
	table: Uint8Array | undefined;
	/** Pieces that the hub requested before the table was ready. */
	readonly wanted: Set<number>;
}

export class Spoke extends Side {
	protected readonly peers: readonly PeerId[];
	readonly #agreement: AgreementKey;
	readonly #card: Card;
	readonly #common: Pieces;
	#answered: number;
	#session: Session | undefined;
	/** The parties that the hub is waiting for. */
	#gathering: readonly PeerId[] = [];

	/** @throws AlthingError `psi.bad_record` */
	constructor(options: ManyOptions) {
		super(options);
		const { self, planHash, random, parties, maximumKeys } = options;
		this.peers = parties.slice(0, 1);
		this.#agreement = generateAgreementKey(random);
		this.#card = cardOf(self, planHash, random(16), this.#agreement.publicKey);
		this.#common = new Pieces(Math.ceil(tableBytes(maximumKeys) / PIECE_BYTES));
		// The first piece arrives without a request.
		this.#common.next();
		this.#answered = this.standing.answered;
	}

	protected open(out: Collector): void {
		this.#sayHello(out);
	}

	protected heed(out: Collector, from: PeerId, message: SideMessage): void {
		if (this.done) return;
		switch (message.kind) {
			case "gathering":
				this.#gathering = message.missing.flatMap((place) => this.options.parties[place] ?? []);
				return;
			case "begin":
				this.#gathering = [];
				this.#onBegin(out, from, message);
				return;
			case "dealt":
				this.#onDealt(out, message);
				return;
			case "ask":
				this.#onAsk(out, from, message);
				return;
			case "want_table":
				this.#onWantTable(out, from, message);
				return;
			case "common":
				this.#onCommon(out, from, message);
				return;
			case "over":
				if (this.#isRecipient) return;
				out.persist({ record: encodeWriteAhead({ kind: "over" }) });
				this.finish(out);
		}
	}

	protected repeat(out: Collector, silent: ReadonlySet<PeerId>): void {
		const [hub] = this.peers as [PeerId];
		if (!silent.has(hub)) return;
		this.#sayHello(out);
		const [piece = 0] = this.#common.awaited;
		if (piece > 0) out.send(hub, { kind: "want_common", chunk: piece });
	}

	protected missing(silent: ReadonlySet<PeerId>): readonly PeerId[] {
		const gone = this.peers.filter((peer) => silent.has(peer));
		return gone.length > 0 ? gone : this.#gathering;
	}

	get #isRecipient(): boolean {
		return this.options.recipients.includes(this.options.self.peer);
	}

	#sayHello(out: Collector): void {
		const { planHash: plan } = this.options;
		const session = this.#session === undefined ? {} : { session: this.#session.id };
		out.sendAll(this.peers, { kind: "hello", plan, card: this.#card, ...session });
	}

	#onBegin(out: Collector, hub: PeerId, { attempt, cards }: MessageOf<"begin">): void {
		const { parties, planHash, self } = this.options;
		const isSound =
			cards.length === parties.length &&
			parties.every((peer, place) => isCardOf(peer, planHash, cards[place] as Card));
		if (!isSound) {
			this.giveUp(
				out,
				new AlthingError("psi.bad_card", `${hub} replaced the other parties' session keys`),
				hub,
			);
			return;
		}
		const id = sessionOf(planHash, attempt, cards);
		// Ignore a session with a card from before this node's restart. The hub will replace it.
		const place = parties.indexOf(self.peer);
		if (!isSameCard(cards[place], this.#card)) return;
		if (this.#session !== undefined && equalBytes(this.#session.id, id)) {
			this.#deal(out);
			return;
		}
		// Entering a session twice would put the same shares in two tables. The hub would find equal values for
		// exactly the keys that this party holds, regardless of who else holds them.
		if (attempt < (this.#session?.attempt ?? 0)) return;
		if (attempt === this.#session?.attempt) {
			const reason = `${hub} began two different sessions under one number`;
			this.giveUp(out, new AlthingError("psi.malformed", reason), hub);
			return;
		}
		this.beginAnew(out);
		const shared = sharedSecrets(id, this.#agreement, cards, place);
		const threshold = thresholdOf(parties.length, this.options.atLeast);
		const dealer = threshold && { place, threshold, shared, seed: randomBytes(32) };
		this.#session = {
			id,
			attempt,
			dealer,
			shared: sharesWithoutKeys(dealer, shared),
			secret: randomBytes(BLIND_BYTES),
			questions: new Map(),
			values: undefined,
			table: undefined,
			wanted: new Set(),
		};
		this.#deal(out);
		this.withHashes(out, (next) => this.#evaluate(next, new Pieces(this.chunks, this.chunks)));
	}

	/** Sends this party's set keys. The hub forwards the others' keys once it has them all. */
	#deal(out: Collector): void {
		const { id: session, dealer, shared } = this.#session as Session;
		if (dealer !== undefined && shared === undefined)
			out.sendAll(this.peers, { kind: "deal", session, sealed: sealedKeys(dealer) });
	}

	#onDealt(out: Collector, { session: id, sealed }: MessageOf<"dealt">): void {
		const session = this.#sessionOf(id);
		if (session?.dealer === undefined || session.shared !== undefined) return;
		try {
			session.shared = openedKeys(session.dealer, sealed);
		} catch (error) {
			// No party is blamed: the fault may be the dealer's or that of the hub, which forwards its keys.
			this.giveUp(out, error as Error);
			return;
		}
		this.#encode(out, session);
	}

	/** Evaluates this party's keys chunk by chunk, then builds the table. */
	#evaluate(out: Collector, values: Pieces): void {
		const session = this.#session as Session;
		const { secret } = session;
		for (const chunk of values.next()) {
			values.take(chunk, this.chunks);
			const work = { kind: "evaluate", secret, hashes: this.chunk(chunk) } as const;
			this.compute(out, `own/${chunk}`, work, (next, content) => {
				values.put(chunk, content);
				this.#evaluate(next, values);
			});
		}
		session.values = values.whole;
		this.#encode(out, session);
	}

	#encode(out: Collector, session: Session): void {
		const { values, shared, wanted } = session;
		if (values === undefined || shared === undefined) return;
		const work = { kind: "encode", hashes: this.hashes as Uint8Array, values, shared } as const;
		this.compute(out, "table", work, (next, table) => {
			session.table = table;
			for (const piece of wanted) this.#sendTable(next, piece);
		});
	}

	#onAsk(out: Collector, hub: PeerId, { session: id, chunk, content }: MessageOf<"ask">): void {
		const session = this.#sessionOf(id);
		if (session === undefined) return;
		const { questions, secret } = session;
		const question = sha256(content);
		const isOther = questions.has(chunk) && !equalBytes(questions.get(chunk) as Uint8Array, question);
		const keys = chunk * CHUNK_KEYS + Math.ceil(content.length / POINT_BYTES);
		const maximumKeys = this.maximumKeysOf(hub);
		if (isOther || content.length === 0 || keys > maximumKeys) {
			const reason = `${hub} queries more keys than the job allows`;
			this.giveUp(out, new AlthingError("psi.too_many", reason), hub);
			return;
		}
		if (questions.size === 0 && !this.#countQuestion(out, hub, session)) return;
		questions.set(chunk, question);
		if (this.isComputing(`answer/${chunk}`)) {
			out.send(hub, { kind: "working" });
			return;
		}
		const work = { kind: "multiply", secret, points: content } as const;
		const then = (next: Collector, points: Uint8Array) =>
			next.send(hub, { kind: "answer", session: id, chunk, content: points });
		this.compute(out, `answer/${chunk}`, work, then, hub, { secret, keys, maximumKeys });
	}

	/**
	 * Records an answer before it is sent.
	 * @returns false if the limit on answers is reached
	 */
	#countQuestion(out: Collector, hub: PeerId, { attempt }: Session): boolean {
		if (this.#answered >= MAX_EXCHANGES) {
			const reason = `${hub} has already queried ${MAX_EXCHANGES} times in this job; propose a new one`;
			// An honest hub that has counted every session ends the comparison before this point, whichever party
			// restarts.
			const culprit = this.standing.hasUnnumberedAnswers ? undefined : hub;
			this.giveUp(out, new AlthingError("psi.too_many_questions", reason), culprit);
			return false;
		}
		this.#answered++;
		out.persist({ record: encodeWriteAhead({ kind: "answered", attempt }) });
		return true;
	}

	#onWantTable(out: Collector, hub: PeerId, { session: id, chunk }: MessageOf<"want_table">): void {
		const session = this.#sessionOf(id);
		if (session === undefined) return;
		if (session.table !== undefined) {
			this.#sendTable(out, chunk);
			return;
		}
		session.wanted.add(chunk);
		if (session.shared === undefined) this.#deal(out);
		else out.send(hub, { kind: "working" });
	}

	#sendTable(out: Collector, chunk: number): void {
		const { id, table } = this.#session as Session;
		if (table === undefined) return;
		const chunks = Math.ceil(table.length / PIECE_BYTES);
		const content = table.slice(chunk * PIECE_BYTES, (chunk + 1) * PIECE_BYTES);
		if (chunk < chunks) out.sendAll(this.peers, { kind: "table", session: id, chunk, chunks, content });
	}

	#onCommon(out: Collector, hub: PeerId, { chunk, chunks, content }: MessageOf<"common">): void {
		const common = this.#common;
		const isTaken = this.#isRecipient && common.take(chunk, chunks);
		if (isTaken === false) return;
		if (isTaken === true) common.put(chunk, content);
		const { whole } = common;
		if (isTaken === undefined || (whole !== undefined && !isCommonList(whole))) {
			this.giveUp(out, new AlthingError("psi.malformed", `${hub} sent a malformed intersection`), hub);
			return;
		}
		for (const piece of common.next()) out.send(hub, { kind: "want_common", chunk: piece });
		if (whole !== undefined) this.list(out, whole);
	}

	#sessionOf(id: Uint8Array): Session | undefined {
		return this.#session !== undefined && equalBytes(this.#session.id, id) ? this.#session : undefined;
	}
}

/** @returns undefined if keys must be dealt first */
function sharesWithoutKeys(dealer: Dealer | undefined, secrets: readonly Uint8Array[]): Shared | undefined {
	if (dealer === undefined) return secrets;
	const { place, threshold } = dealer;
	return threshold.fewest > 1 ? undefined : { place, threshold, keys: [] };
}
