/**
 * Keeps a copy of each member's published schemas. A node fetches a list from its author only, and accepts only the
 * answer to its latest request. See README.md for the threat model.
 */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { Effects, Machine, PeerId } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import type { OfferMessage } from "./messages.ts";
import { decodeOffers, encodeOffers, type OfferList } from "./offerList.ts";

/** Repairs lost messages. Changes and new links are acted on without waiting for it. */
export const REFRESH_MS = 300_000;
/** The least time between two requests to a member, and between two answers to it. */
export const PAUSE_MS = 1000;
/** Lengthens the pause after a list, which limits each member's lists to about 16 KiB/s in each direction. */
const BYTES_PER_MS = 16;
const PAUSE_AFTER_FAULT_MS = 60_000;

/** Reports that this node's copy of a member's offers was replaced or dropped. */
export interface OffersChanged {
	readonly member: PeerId;
}

type Step = Effects<OfferMessage, never, OffersChanged, never>;
type Collector = EffectCollector<OfferMessage, never, OffersChanged, never>;
type Ask = Extract<OfferMessage, { kind: "ask" }>;
type Answer = Extract<OfferMessage, { kind: "answer" }>;

interface Member {
	held?: { readonly offers: OfferList; readonly hash: Uint8Array } | undefined;
	/** The serial of the request that it has yet to answer. */
	awaited?: number | undefined;
	/** Its latest request, while the answer waits for `mayAnswerAtMs`. */
	unanswered?: Ask | undefined;
	mayAskAtMs: number;
	mayAnswerAtMs: number;
}

export class OfferExchange implements Machine<OfferMessage, never, never, OffersChanged, never> {
	readonly #run: number;
	readonly #members = new Map<PeerId, Member>();
	#own = withHash(encodeOffers(new Map()));
	#serial = 0;

	/** @param run a number that differs from that of this node's earlier runs, such as the start time */
	constructor(run: number) {
		this.#run = run;
	}

	/** Returns a member's offers, or undefined if it has not sent a valid list. */
	offersOf(peer: PeerId): OfferList | undefined {
		return this.#members.get(peer)?.held?.offers;
	}

	start(): Step {
		return {};
	}

	completed(): Step {
		return {};
	}

	/** Replaces this node's offers. @param list the result of `encodeOffers` */
	publish(list: Uint8Array): Step {
		if (equalBytes(list, this.#own.list)) return {};
		this.#own = withHash(list);
		return { send: [...this.#members.keys()].map((to) => ({ to, message: { kind: "changed" } })) };
	}

	/** @param others the current members, without this node */
	membersChanged(others: readonly PeerId[], nowMs: number): Step {
		const step: Collector = new EffectCollector();
		const current = new Set(others);
		for (const peer of this.#members.keys()) {
			if (current.has(peer)) continue;
			this.#members.delete(peer);
			for (const timer of ["ask", "answer"]) step.timer(`${timer}/${peer}`, null);
			step.output({ member: peer });
		}
		for (const peer of current) {
			if (this.#members.has(peer)) continue;
			this.#members.set(peer, { mayAskAtMs: nowMs, mayAnswerAtMs: nowMs });
			this.#greet(peer, nowMs, step);
		}
		return step.effects();
	}

	/** Call it when a link to a peer comes up. Either side may have missed a change. */
	linked(peer: PeerId, nowMs: number): Step {
		const step: Collector = new EffectCollector();
		this.#greet(peer, nowMs, step);
		return step.effects();
	}

	receive(from: PeerId, message: OfferMessage, nowMs: number): Step {
		const member = this.#members.get(from);
		if (member === undefined) return {};
		const step: Collector = new EffectCollector();
		if (message.kind === "changed") this.#ask(from, member, nowMs, step);
		else if (message.kind === "answer") this.#accept(from, member, message, nowMs, step);
		else {
			member.unanswered = message;
			this.#answer(from, member, nowMs, step);
		}
		return step.effects();
	}

	expired(timerId: string, nowMs: number): Step {
		const [timer, peer = ""] = timerId.split("/");
		const member = this.#members.get(peer);
		if (member === undefined) return {};
		const step: Collector = new EffectCollector();
		if (timer === "ask") this.#ask(peer, member, nowMs, step);
		else this.#answer(peer, member, nowMs, step);
		return step.effects();
	}

	#greet(peer: PeerId, nowMs: number, step: Collector): void {
		const member = this.#members.get(peer);
		if (member === undefined) return;
		// The peer's own request may have arrived before this node listened or knew it as a member.
		step.send(peer, { kind: "changed" });
		this.#ask(peer, member, nowMs, step);
	}

	#ask(peer: PeerId, member: Member, nowMs: number, step: Collector): void {
		const waitMs = Math.ceil(member.mayAskAtMs - nowMs);
		step.timer(`ask/${peer}`, waitMs > 0 ? waitMs : REFRESH_MS);
		if (waitMs > 0) return;
		member.awaited = this.#serial++;
		member.mayAskAtMs = nowMs + PAUSE_MS;
		const request = { run: this.#run, serial: member.awaited };
		step.send(peer, { kind: "ask", request, ...(member.held && { held: member.held.hash }) });
	}

	#answer(peer: PeerId, member: Member, nowMs: number, step: Collector): void {
		if (member.unanswered === undefined) return;
		if (nowMs < member.mayAnswerAtMs) {
			step.timer(`answer/${peer}`, Math.ceil(member.mayAnswerAtMs - nowMs));
			return;
		}
		const { request, held } = member.unanswered;
		const own = this.#own;
		const list = held !== undefined && equalBytes(held, own.hash) ? undefined : own.list;
		member.unanswered = undefined;
		member.mayAnswerAtMs = nowMs + pauseMsAfter(list);
		step.send(peer, { kind: "answer", request, ...(list && { list }) });
	}

	#accept(peer: PeerId, member: Member, { request, list }: Answer, nowMs: number, step: Collector): void {
		// A delayed or replayed answer must not replace a newer one. An honest member's can be late, so it is no fault.
		if (request.run !== this.#run || request.serial !== member.awaited) return;
		member.awaited = undefined;
		if (list === undefined) return;
		const offers = step.read(peer, () => decodeOffers(list));
		member.held = offers && { offers, hash: sha256(list) };
		member.mayAskAtMs = nowMs + (offers === undefined ? PAUSE_AFTER_FAULT_MS : pauseMsAfter(list));
		step.output({ member: peer });
	}
}

function withHash(list: Uint8Array): { readonly list: Uint8Array; readonly hash: Uint8Array } {
	return { list, hash: sha256(list) };
}

function pauseMsAfter(list: Uint8Array | undefined): number {
	return PAUSE_MS + (list?.length ?? 0) / BYTES_PER_MS;
}
