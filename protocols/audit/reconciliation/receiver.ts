/**
 * The receiver's side of reconciliation: compares the messages received from one member with that member's
 * log. README.md explains why an honest sender is never disputed.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { leafHash } from "#crypto/primitives/merkle.ts";
import { decodeEntry, type Entry, type NewEntry } from "#src/audit/entry.ts";
import type { TreeHead } from "#src/audit/tree/frontier.ts";
import { Claims } from "./claims.ts";
import {
	type Answer,
	type Cursor,
	digestOf,
	MAX_HASHES,
	messagesIn,
	type Question,
	type Statement,
} from "./messages.ts";
import { Tally } from "./tally.ts";

export type Finding = NewEntry<"messages.received" | "messages.unconfirmed" | "messages.disputed">;

/** The number of requests after which the receiver stops waiting for an answer or an inclusion proof. */
export const PATIENCE_QUESTIONS = 20;
const MAX_REMEMBERED = 2 * MAX_HASHES;

/**
 * The receiving side of reconciliation. Only one request is open at a time, and {@link answered} or
 * {@link unanswered} must follow each.
 */
export class Receiver {
	readonly #self: PeerId;
	readonly #peer: PeerId;
	readonly #claims = new Claims();
	/** Hashes that have not been compared yet, in order of arrival. */
	#arrived: string[] = [];
	/** The number of those that arrived before the request was sent. */
	#early = 0;
	/** The number of messages that were not remembered for lack of room. */
	#forgotten = 0;
	/** Messages that the sender has reported and that have not been matched with an arrival yet. */
	readonly #expected = new Tally();
	/**
	 * Messages that were in transit when the numbering broke. Their statements may be lost, so they are never
	 * disputed.
	 */
	readonly #excused = new Tally();
	#cursor: Cursor | undefined;
	#questions = 0;
	#lastAnswered = 0;

	constructor(self: PeerId, peer: PeerId) {
		this.#self = self;
		this.#peer = peer;
	}

	/** Whether there is nothing to ask the sender. */
	get isSettled(): boolean {
		return this.#cursor !== undefined && this.#arrived.length === 0 && this.#claims.size === 0;
	}

	received(hash: string): void {
		if (this.#arrived.length < MAX_REMEMBERED) this.#arrived.push(hash);
		else this.#forgotten += 1;
	}

	/** @param cosigned the last head of the sender's log that this node has witnessed */
	ask(cosigned: TreeHead | undefined): Question {
		this.#early = this.#arrived.length;
		this.#questions += 1;
		return { cursor: this.#cursor, prove: this.#claims.ask(cosigned) };
	}

	answered({ cursor, statements, underWay, proofs }: Answer): Finding[] {
		this.#lastAnswered = this.#questions;
		if (this.#forgotten > 0) return this.giveUp();
		const isUnbroken =
			cursor.session === this.#cursor?.session && cursor.next - statements.length === this.#cursor.next;
		this.#cursor = cursor;
		const unproven = this.#claims.check(proofs);
		const { counterparts, missing, unclaimed } = this.#take(statements);
		const unstated = this.#arrived.splice(0, this.#early).filter((hash) => !this.#expected.take(hash));
		const unexcused = isUnbroken ? unstated.filter((hash) => !this.#excused.take(hash)).length : 0;
		// An excused message still counts as unstated, so a sender that fakes a restart cannot hide it as in
		// flight.
		if (!isUnbroken) for (const hash of [...underWay, ...this.#arrived]) this.#excused.add(hash);
		this.#expected.trim(MAX_REMEMBERED);
		this.#excused.trim(MAX_REMEMBERED);
		const omitted = unproven + unexcused;
		const invented = isUnbroken ? missing : 0;
		const dispute: Finding = { type: "messages.disputed", facts: { peer: this.#peer, omitted, invented } };
		return [
			...counterparts,
			...this.#unconfirmed(this.#claims.expire(this.#questions) + unclaimed + unstated.length - unexcused),
			...(omitted + invented > 0 ? [dispute] : []),
		];
	}

	unanswered(): Finding[] {
		if (this.#questions - this.#lastAnswered < PATIENCE_QUESTIONS) return [];
		this.#lastAnswered = this.#questions;
		return [...this.giveUp(), ...this.#unconfirmed(this.#claims.expire(this.#questions))];
	}

	/** Resets the state, and reports the messages that were never compared. */
	giveUp(): Finding[] {
		const messages = this.#forgotten + this.#arrived.filter((hash) => !this.#expected.take(hash)).length;
		this.#arrived = [];
		this.#forgotten = 0;
		this.#cursor = undefined;
		return this.#unconfirmed(messages);
	}

	/**
	 * @returns this node's counterparts of the sender's entries; the number of messages reported as delivered
	 *   that have not arrived; and the number of messages in entries that will not be checked against the
	 *   sender's log for lack of room; and whether a statement was ignored
	 */
	#take(statements: readonly Statement[]): {
		counterparts: Finding[];
		missing: number;
		unclaimed: number;
	} {
		const here = new Tally();
		for (const hash of this.#arrived) here.add(hash);
		const found = (hashes: readonly string[]) => hashes.filter((hash) => here.take(hash)).length;
		// Match delivered messages first, so that a lost retransmission does not displace a copy that arrived.
		const opened = statements.flatMap((statement) => {
			const entry = this.#entryOf(statement);
			return entry === undefined ? [] : [{ ...statement, entry, acknowledged: found(statement.delivered) }];
		});
		const counterparts: Finding[] = [];
		let missing = 0;
		let unclaimed = 0;
		for (const { entry, leaf, delivered, uncertain, acknowledged } of opened) {
			for (const hash of [...delivered, ...uncertain]) this.#expected.add(hash);
			missing += delivered.length - acknowledged;
			const { index, job, facts } = entry;
			const hash = leafHash(leaf);
			const isKept = this.#claims.add({
				index,
				leafHash: hash,
				messages: facts.messages,
				due: this.#questions + PATIENCE_QUESTIONS,
			});
			if (!isKept) unclaimed += facts.messages;
			const messages = acknowledged + found(uncertain);
			const own = { ...facts, peer: this.#peer, messages, senderIndex: index, senderLeafHash: toHex(hash) };
			if (messages > 0) counterparts.push({ type: "messages.received", job, facts: own });
		}
		return { counterparts, missing, unclaimed };
	}

	/**
	 * Returns the statement's entry if it records exactly these messages to this node. Otherwise the statement
	 * is ignored.
	 */
	#entryOf(statement: Statement): Entry<"messages.sent"> | undefined {
		const entry = readEntry(statement);
		if (entry?.type !== "messages.sent") return undefined;
		const { peer, messages, digest } = entry.facts;
		return peer === this.#self && messages === messagesIn(statement) && digest === digestOf(statement)
			? entry
			: undefined;
	}

	#unconfirmed(messages: number): Finding[] {
		return messages === 0 ? [] : [{ type: "messages.unconfirmed", facts: { peer: this.#peer, messages } }];
	}
}

function readEntry({ leaf }: Statement): Entry | undefined {
	try {
		return decodeEntry(leaf);
	} catch (error) {
		if (hasCode(error, "audit.bad_entry")) return undefined;
		throw error;
	}
}
