/** Receives large payloads with bounded memory and resumes interrupted transfers. */
import { createHash, type Hash } from "node:crypto";
import type { Connection, Stream } from "@libp2p/interface";
import { equalBytes, toHex } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import { rememberHash } from "../../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../../../crypto/primitives/identity.ts";
import { tooLarge } from "../../channels.ts";
import { type Conduct, FAULT_POINTS } from "../limits/conduct.ts";
import { type Permit, PermitPool } from "../limits/permits.ts";
import type { NetworkLimits, NetworkLog } from "../options.ts";
import { malformed } from "../wire/frames.ts";
import { Wire } from "../wire/wire.ts";
import {
	checkHeader,
	encodeAnswer,
	encodeVerdict,
	HEADER_BYTES,
	MAX_OFFER_BYTES,
	type Offer,
	queueMs,
	type Refused,
	readOffer,
	transferDeadlineMs,
	type Verdict,
} from "./payloadFormat.ts";

/**
 * The fraction of payload memory reserved for small payloads, so that they never wait minutes behind a slow
 * large one.
 */
const SMALL_PART = 1 / 16;
/** That part holds this many of the largest small payloads. */
const SMALL_PAYLOADS = 8;
/** The fraction of payload memory reserved for bytes that members send ahead of a grant. */
const AHEAD_PART = 1 / 8;

/** What brings a payload's bytes: a stream of its own, or a transfer on the control stream. */
type Carrier = Pick<Stream, "abort">;

/** A payload that has a permit. */
export interface Intake {
	/** Returns the number of bytes held so far. */
	received(): number;
	/** Adds the next bytes, and returns the verdict after the last. Throws `network.malformed` for too many. */
	append(bytes: Uint8Array): Verdict | undefined;
	/** Discards the bytes, so that nothing resumes from them. */
	drop(): void;
}

/** An incoming payload. It is kept for a while after its stream breaks, so that the transfer can resume. */
interface PartialPayload {
	readonly peer: PeerId;
	/** Identifies the sender and the content. */
	readonly content: string;
	/** `content` plus the id of the latest transfer. */
	key: string;
	readonly bytes: Uint8Array;
	readonly hash: Hash;
	readonly permit: Permit;
	received: number;
	stream: Carrier | undefined;
	expiry: NodeJS.Timeout | undefined;
}

interface Complete {
	readonly bytes: Uint8Array;
	readonly permit: Permit;
	readonly expiry: NodeJS.Timeout;
}

/**
 * Receives payloads into memory bounded by permits, and hands each to the message that
 * names its transfer.
 *
 * Threats: a peer that offers too much, sends before the grant, sends other bytes than it
 * offered, stalls, or leaves payloads unclaimed. It costs at most its own permits, for at
 * most the deadline.
 */
export class PayloadReceiver {
	/** The memory that the permits leave to the `AheadReceiver`. */
	readonly aheadMemoryBytes: number;
	readonly #limits: NetworkLimits;
	readonly #log: NetworkLog;
	readonly #conduct: Conduct;
	readonly #accepts: (peer: PeerId, replyTo: number) => boolean;
	readonly #largestSmallBytes: number;
	readonly #small: PermitPool;
	readonly #large: PermitPool;
	readonly #partial = new Map<string, PartialPayload>();
	readonly #complete = new Map<string, Complete>();

	constructor(deps: {
		limits: NetworkLimits;
		log: NetworkLog;
		conduct: Conduct;
		/** Members may offer; anyone may answer a request of ours (`replyTo` not 0) that is pending. */
		accepts: (peer: PeerId, replyTo: number) => boolean;
	}) {
		this.#limits = deps.limits;
		this.#log = deps.log;
		this.#conduct = deps.conduct;
		this.#accepts = deps.accepts;
		const { payloadPermits, payloadPermitsPerPeer, payloadMemoryBytes } = deps.limits;
		const smallBytes = payloadMemoryBytes * SMALL_PART;
		this.#largestSmallBytes = smallBytes / Math.min(payloadPermits, SMALL_PAYLOADS);
		this.#small = new PermitPool(payloadPermits, payloadPermitsPerPeer, smallBytes);
		this.aheadMemoryBytes = Math.floor(payloadMemoryBytes * AHEAD_PART);
		const largeBytes = payloadMemoryBytes - smallBytes - this.aheadMemoryBytes;
		this.#large = new PermitPool(payloadPermits, payloadPermitsPerPeer, largeBytes);
	}

	get permitsTaken(): number {
		return this.#small.taken + this.#large.taken;
	}

	#permitsFor(sizeBytes: number): PermitPool {
		return sizeBytes <= this.#largestSmallBytes ? this.#small : this.#large;
	}

	/**
	 * Removes and returns the payload of `transfer`, freeing its permit. Returns undefined if it never arrived
	 * or has expired.
	 */
	claim(peer: PeerId, transfer: string): Uint8Array | undefined {
		const key = `${peer}/${transfer}`;
		const complete = this.#complete.get(key);
		if (complete === undefined) return undefined;
		this.#complete.delete(key);
		clearTimeout(complete.expiry);
		complete.permit.release();
		return complete.bytes;
	}

	/** The stream handler of the payload protocol. */
	handle(stream: Stream, connection: Connection): void {
		const peer = connection.remotePeer.toString();
		const ended = new AbortController();
		const wire: Wire = new Wire(stream, MAX_OFFER_BYTES, {
			onFrame: (frame) => {
				const offer = readOffer(frame);
				// No further bytes are allowed before the grant. We do our own flow control, because Yamux widens the
				// window whether or not we have consumed anything.
				wire.raw(() => {
					this.#conduct.fault(peer, "network.ungranted_payload", FAULT_POINTS.serious);
					throw malformed("payload bytes before they were granted");
				});
				this.#answer(peer, offer, wire, ended.signal).catch((error) => wire.abort(error));
			},
			onEnd: (error) => ended.abort(error ?? new Error("the payload stream ended")),
		});
	}

	stop(): void {
		for (const partial of this.#partial.values()) this.#drop(partial);
		for (const complete of this.#complete.values()) {
			clearTimeout(complete.expiry);
			complete.permit.release();
		}
		this.#complete.clear();
	}

	/** Returns the reason to refuse an offer, if there is one, and counts it against the peer. */
	refusal(peer: PeerId, offer: Offer): Refused | undefined {
		if (!this.#accepts(peer, offer.replyTo)) {
			this.#conduct.fault(peer, "network.not_a_member", FAULT_POINTS.minor);
			return { kind: "refused", code: "network.refused", message: "Only members may send payloads." };
		}
		if (offer.length <= this.#limits.maxBlobBytes) return undefined;
		const { code, message } = tooLarge("payload", offer.length, this.#limits.maxBlobBytes);
		this.#conduct.fault(peer, code, FAULT_POINTS.minor);
		return { kind: "refused", code, message };
	}

	/**
	 * Waits for a permit, or takes over an interrupted transfer of the same bytes. Rejects if none comes in time.
	 * @param ended once it aborts, the bytes so far are kept for resumption
	 */
	async admit(peer: PeerId, offer: Offer, carrier: Carrier, ended: AbortSignal): Promise<Intake> {
		const partial = await this.#place(peer, offer, carrier, ended);
		if (ended.aborted) this.#park(partial, carrier);
		else ended.addEventListener("abort", () => this.#park(partial, carrier));
		if (partial.received > 0)
			this.#log.info({ peer, have: partial.received, sizeBytes: offer.length }, "payload resumes");
		return {
			received: () => partial.received,
			append: (bytes) => {
				this.#append(peer, partial, bytes);
				return partial.received === offer.length ? this.#finish(peer, offer, partial) : undefined;
			},
			drop: () => this.#drop(partial),
		};
	}

	async #answer(peer: PeerId, offer: Offer, wire: Wire, ended: AbortSignal): Promise<void> {
		const conclude = async (frame: Uint8Array): Promise<void> => {
			await wire.write(frame);
			await wire.close();
		};
		const refused = this.refusal(peer, offer);
		if (refused !== undefined) return conclude(encodeAnswer(refused));
		const intake = await this.admit(peer, offer, wire.stream, ended);
		if (ended.aborted) return;
		const have = intake.received();
		const deadline = setTimeout(
			() => wire.abort(new Error("the payload missed its deadline")),
			transferDeadlineMs(offer.length),
		);
		// Install the sink before sending the grant, because bytes may follow immediately.
		const header = new Uint8Array(HEADER_BYTES);
		let headerFill = 0;
		wire.raw((chunk) => {
			let data = chunk;
			if (headerFill < HEADER_BYTES) {
				const take = Math.min(HEADER_BYTES - headerFill, data.length);
				header.set(data.subarray(0, take), headerFill);
				headerFill += take;
				data = data.subarray(take);
				if (headerFill < HEADER_BYTES) return;
				this.#checkHeader(peer, intake, header, offer, have);
			}
			const verdict = intake.append(data);
			if (verdict === undefined) return;
			clearTimeout(deadline);
			conclude(encodeVerdict(verdict)).catch((error) => wire.abort(error));
		});
		ended.addEventListener("abort", () => clearTimeout(deadline));
		await wire.write(encodeAnswer({ kind: "grant", have }));
	}

	/**
	 * Returns the partial buffer of an interrupted transfer of the same bytes, or a new buffer under a new
	 * permit.
	 */
	async #place(peer: PeerId, offer: Offer, stream: Carrier, ended: AbortSignal): Promise<PartialPayload> {
		const content = `${peer}/${toHex(offer.sha256)}/${offer.length}`;
		const key = `${content}/${toHex(offer.transfer)}`;
		const known = this.#takeOver(content, key, stream);
		if (known !== undefined) return known;
		const { length } = offer;
		const permits = this.#permitsFor(length);
		if (permits.exhausted(peer, length)) this.#evict(peer, length);
		const waitMs = this.#limits.payloadWaitMs + queueMs(length);
		const wait = AbortSignal.any([ended, AbortSignal.timeout(waitMs)]);
		const permit = await permits.acquire(peer, wait, length);
		// While this offer waited, the same payload may have been offered on another stream, and started or
		// broken there.
		const begun = this.#takeOver(content, key, stream);
		if (begun !== undefined) {
			permit.release();
			return begun;
		}
		const partial: PartialPayload = {
			peer,
			content,
			key,
			bytes: new Uint8Array(length),
			hash: createHash("sha256"),
			permit,
			received: 0,
			stream,
			expiry: undefined,
		};
		this.#partial.set(key, partial);
		return partial;
	}

	/** Resumes this transfer or an interrupted one with the same content, but never a different active one. */
	#takeOver(content: string, key: string, stream: Carrier): PartialPayload | undefined {
		const broken = (one: PartialPayload) => one.content === content && one.stream === undefined;
		const known = this.#partial.get(key) ?? [...this.#partial.values()].find(broken);
		if (known === undefined) return undefined;
		clearTimeout(known.expiry);
		this.#partial.delete(known.key);
		known.key = key;
		this.#partial.set(key, known);
		const previous = known.stream;
		known.stream = stream;
		// The sender knows its old stream is broken before we do.
		previous?.abort(new Error("the payload continues on another stream"));
		return known;
	}

	#checkHeader(peer: PeerId, intake: Intake, header: Uint8Array, offer: Offer, have: number): void {
		try {
			checkHeader(header, offer, have);
		} catch (error) {
			this.#conduct.fault(peer, "network.malformed", FAULT_POINTS.serious);
			intake.drop();
			throw error;
		}
	}

	#append(peer: PeerId, partial: PartialPayload, data: Uint8Array): void {
		if (data.length > partial.bytes.length - partial.received) {
			this.#conduct.fault(peer, "network.payload_overrun", FAULT_POINTS.serious);
			// A whole payload keeps its permit until it is claimed or expires.
			if (partial.received < partial.bytes.length) this.#drop(partial);
			throw malformed("more payload bytes than it offered");
		}
		partial.bytes.set(data, partial.received);
		partial.hash.update(data);
		partial.received += data.length;
	}

	#finish(peer: PeerId, offer: Offer, partial: PartialPayload): Verdict {
		this.#partial.delete(partial.key);
		if (!equalBytes(partial.hash.digest(), offer.sha256)) {
			partial.permit.release();
			this.#conduct.fault(peer, "network.corrupt_payload", FAULT_POINTS.minor);
			return { kind: "corrupt" };
		}
		const transfer = toHex(offer.transfer);
		rememberHash(partial.bytes, offer.sha256);
		// The sender missed the verdict and resent the whole payload. Keep one copy and one permit.
		this.claim(peer, transfer);
		const expiry = setTimeout(() => {
			this.#log.warn({ peer }, "a payload was never claimed by its message");
			this.claim(peer, transfer);
		}, this.#limits.payloadWaitMs);
		this.#complete.set(`${peer}/${transfer}`, { bytes: partial.bytes, permit: partial.permit, expiry });
		return { kind: "whole" };
	}

	/** Keeps the bytes received on a broken stream, in case the sender offers the same payload again. */
	#park(partial: PartialPayload, stream: Carrier): void {
		if (this.#partial.get(partial.key) !== partial || partial.stream !== stream) return;
		partial.stream = undefined;
		partial.expiry = setTimeout(() => this.#drop(partial), this.#limits.payloadWaitMs);
	}

	/**
	 * Evicts parked partial payloads if that unblocks a live transfer: the peer's own first, then the oldest.
	 */
	#evict(peer: PeerId, sizeBytes: number): void {
		const permits = this.#permitsFor(sizeBytes);
		const parked = [...this.#partial.values()].filter(
			({ stream, bytes }) => stream === undefined && this.#permitsFor(bytes.length) === permits,
		);
		const isFull = permits.full(sizeBytes);
		const dropped = parked.find((one) => one.peer === peer) ?? (isFull ? parked[0] : undefined);
		if (dropped !== undefined) this.#drop(dropped);
	}

	#drop(partial: PartialPayload): void {
		clearTimeout(partial.expiry);
		this.#partial.delete(partial.key);
		partial.permit.release();
		partial.stream?.abort(new AlthingError("network.stopped", "The payload was given up."));
	}
}
