/** Receives large payloads with bounded memory and resumes interrupted transfers. */
import { createHash, type Hash } from "node:crypto";
import type { Connection, Stream } from "@libp2p/interface";
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { rememberHash } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { tooLarge } from "../../channels.ts";
import type { PayloadLimits } from "../../payloadLimits.ts";
import { type Conduct, FAULT_POINTS } from "../limits/conduct.ts";
import { type Permit, PermitPool } from "../limits/permits.ts";
import { PART_STEP_BYTES } from "../links/sendWindow.ts";
import type { NetworkLimits, NetworkLog } from "../options.ts";
import { malformed } from "../wire/frames.ts";
import { Wire } from "../wire/wire.ts";
import { checkIntervalMs, linkMs, sharedMs } from "./pace.ts";
import {
	encodeAnswer,
	encodeReport,
	HEADER_BYTES,
	MAX_OFFER_BYTES,
	type Offer,
	type Refused,
	readOffer,
	requireHeader,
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
/** How many payloads above the ordinary limit are received at once. A job's memory estimate counts as many. */
const OVERSIZED_PAYLOADS = 2;
/** How many times `payloadWaitMs` a payload may fall behind while nobody needs its memory. */
const WAITS_KEPT = 10;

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
	/** The value of `received` at the last check. */
	checkedBytes: number;
	/** How far it is behind its share of the slowest link. */
	lagMs: number;
	/** How far it and the other peers' payloads together are behind that link. */
	linkLagMs: number;
	/** The checks in a row that found it without a stream. */
	parkedChecks: number;
}

interface Deps {
	readonly limits: NetworkLimits;
	readonly sizes: PayloadLimits;
	readonly log: NetworkLog;
	readonly conduct: Conduct;
	readonly members: () => number;
	readonly nowMs: () => number;
	/** Members may offer; anyone may answer a request of ours (`replyTo` not 0) that is pending. */
	readonly accepts: (peer: PeerId, replyTo: number) => boolean;
}

interface Complete {
	readonly content: string;
	readonly bytes: Uint8Array;
	readonly permit: Permit;
	readonly expiry: NodeJS.Timeout;
}

/**
 * Receives payloads into memory bounded by permits, and hands each to the message that
 * names its transfer.
 *
 * Threats: a peer that offers too much, sends before the grant, sends other bytes than it
 * offered, stalls, trickles, or leaves payloads unclaimed. It costs at most its own permits, for as
 * long as it keeps the pace of `pace.ts`. A new stream does not renew that time.
 */
export class PayloadReceiver {
	/** The memory that the permits leave to the `AheadReceiver`. */
	readonly aheadMemoryBytes: number;
	readonly #deps: Deps;
	readonly #largestSmallBytes: number;
	readonly #small: PermitPool;
	readonly #large: PermitPool;
	readonly #oversized = new PermitPool(OVERSIZED_PAYLOADS, 1);
	readonly #partial = new Map<string, PartialPayload>();
	readonly #complete = new Map<string, Complete>();
	/** The payload bytes that each peer has brought since the last check. */
	readonly #arrivedBytes = new Map<PeerId, number>();
	/** The peer of each open stream that brings the payload of an answer. */
	readonly #answers = new Map<Wire, PeerId>();
	#checks: NodeJS.Timeout | undefined;

	constructor(deps: Deps) {
		this.#deps = deps;
		const { payloadPermits, payloadPermitsPerPeer, payloadMemoryBytes } = deps.limits;
		const smallBytes = payloadMemoryBytes * SMALL_PART;
		this.#largestSmallBytes = smallBytes / Math.min(payloadPermits, SMALL_PAYLOADS);
		this.#small = new PermitPool(payloadPermits, payloadPermitsPerPeer, smallBytes);
		this.aheadMemoryBytes = Math.floor(payloadMemoryBytes * AHEAD_PART);
		const largeBytes = payloadMemoryBytes - smallBytes - this.aheadMemoryBytes;
		this.#large = new PermitPool(payloadPermits, payloadPermitsPerPeer, largeBytes);
	}

	get permitsTaken(): number {
		return this.#small.taken + this.#large.taken + this.#oversized.taken;
	}

	#permitsFor(sizeBytes: number): PermitPool {
		if (sizeBytes > this.#deps.limits.maxBlobBytes) return this.#oversized;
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

	/** Whether the payload of an answer from this peer is under way, or waits for a permit. */
	awaitsAnswer(peer: PeerId): boolean {
		return [...this.#answers.values()].includes(peer);
	}

	/** Notes payload bytes, with or without a permit, which show that this node's link moves. */
	countArrival(peer: PeerId, sizeBytes: number): void {
		if (this.#checks !== undefined)
			this.#arrivedBytes.set(peer, (this.#arrivedBytes.get(peer) ?? 0) + sizeBytes);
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
					this.#deps.conduct.fault(peer, "network.ungranted_payload", FAULT_POINTS.serious);
					throw malformed("payload bytes before they were granted");
				});
				if (offer.replyTo !== 0) this.#answers.set(wire, peer);
				this.#answer(peer, offer, wire, ended.signal).catch((error) => wire.abort(error));
			},
			onEnd: (error) => {
				this.#answers.delete(wire);
				ended.abort(error ?? new Error("the payload stream ended"));
			},
		});
	}

	stop(): void {
		clearInterval(this.#checks);
		for (const partial of this.#partial.values()) this.#drop(partial);
		for (const complete of this.#complete.values()) {
			clearTimeout(complete.expiry);
			complete.permit.release();
		}
		this.#complete.clear();
	}

	/** Returns the reason to refuse an offer, if there is one. */
	refusal(peer: PeerId, offer: Offer): Refused | undefined {
		if (!this.#deps.accepts(peer, offer.replyTo)) {
			this.#deps.conduct.fault(peer, "network.not_a_member", FAULT_POINTS.minor);
			return { kind: "refused", code: "network.refused", message: "Only members may send payloads." };
		}
		const limitBytes = this.#deps.sizes.of(peer);
		if (offer.length <= limitBytes) return undefined;
		// No fault: the sender may have opened the job first.
		const { code, message } = tooLarge("payload", offer.length, limitBytes);
		return { kind: "refused", code, message };
	}

	/**
	 * Waits for a permit, or takes over an interrupted transfer of the same bytes. Rejects if `ended` aborts first.
	 * @param ended once it aborts, the bytes so far are kept for resumption
	 */
	async admit(peer: PeerId, offer: Offer, carrier: Carrier, ended: AbortSignal): Promise<Intake> {
		const whole = this.#complete.get(`${peer}/${toHex(offer.transfer)}`);
		if (whole !== undefined && whole.content === contentOf(peer, offer)) return this.#repeat(peer, whole);

		const partial = await this.#place(peer, offer, carrier, ended);
		if (ended.aborted) this.#park(partial, carrier);
		else ended.addEventListener("abort", () => this.#park(partial, carrier));
		if (partial.received > 0)
			this.#deps.log.info({ peer, have: partial.received, sizeBytes: offer.length }, "payload resumes");
		return {
			received: () => partial.received,
			append: (bytes) => {
				this.#append(peer, partial, bytes);
				return partial.received === offer.length ? this.#finish(peer, offer, partial) : undefined;
			},
			drop: () => this.#drop(partial),
		};
	}

	/** Returns the intake of a payload whose sender missed the verdict. */
	#repeat(peer: PeerId, { bytes, expiry }: Complete): Intake {
		expiry.refresh();
		return {
			received: () => bytes.length,
			append: ({ length }) => {
				if (length > 0) throw this.#overrun(peer);
				return { kind: "whole" };
			},
			drop: () => {},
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
			const passesStep = (intake.received() % PART_STEP_BYTES) + data.length >= PART_STEP_BYTES;
			const verdict = intake.append(data);
			if (verdict !== undefined) conclude(encodeReport(verdict)).catch((error) => wire.abort(error));
			else if (passesStep) {
				const receipt = encodeReport({
					kind: "receipt",
					have: intake.received(),
					atMs: this.#deps.nowMs() >>> 0,
				});
				wire.write(receipt).catch((error) => wire.abort(error));
			}
		});
		await wire.write(encodeAnswer({ kind: "grant", have }));
	}

	/**
	 * Returns the partial buffer of an interrupted transfer of the same bytes, or a new buffer under a new
	 * permit.
	 */
	async #place(peer: PeerId, offer: Offer, stream: Carrier, ended: AbortSignal): Promise<PartialPayload> {
		const content = contentOf(peer, offer);
		const key = `${content}/${toHex(offer.transfer)}`;
		const known = this.#takeOver(content, key, stream);
		if (known !== undefined) return known;
		const { length } = offer;
		const permits = this.#permitsFor(length);
		if (permits.hasShare(peer)) this.#dropParked(peer, permits);
		// The wait ends by itself: permits are granted in order, and each holder must keep its pace.
		const permit = await permits.acquire(peer, ended, length);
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
			checkedBytes: 0,
			lagMs: 0,
			linkLagMs: 0,
			parkedChecks: 0,
		};
		this.#partial.set(key, partial);
		this.#checks ??= setInterval(() => this.#check(), checkIntervalMs(this.#deps.limits)).unref();
		return partial;
	}

	/** Resumes this transfer or an interrupted one with the same content, but never a different active one. */
	#takeOver(content: string, key: string, stream: Carrier): PartialPayload | undefined {
		const broken = (one: PartialPayload) => one.content === content && one.stream === undefined;
		const known = this.#partial.get(key) ?? [...this.#partial.values()].find(broken);
		if (known === undefined) return undefined;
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
			requireHeader(header, offer, have);
		} catch (error) {
			this.#deps.conduct.fault(peer, "network.malformed", FAULT_POINTS.serious);
			intake.drop();
			throw error;
		}
	}

	#append(peer: PeerId, partial: PartialPayload, data: Uint8Array): void {
		if (data.length > partial.bytes.length - partial.received) {
			// A whole payload keeps its permit until it is claimed or expires.
			if (partial.received < partial.bytes.length) this.#drop(partial);
			throw this.#overrun(peer);
		}
		partial.bytes.set(data, partial.received);
		partial.hash.update(data);
		partial.received += data.length;
		this.countArrival(peer, data.length);
	}

	#overrun(peer: PeerId): AlthingError {
		this.#deps.conduct.fault(peer, "network.payload_overrun", FAULT_POINTS.serious);
		return malformed("more payload bytes than it offered");
	}

	#finish(peer: PeerId, offer: Offer, partial: PartialPayload): Verdict {
		this.#partial.delete(partial.key);
		if (!equalBytes(partial.hash.digest(), offer.sha256)) {
			partial.permit.release();
			this.#deps.conduct.fault(peer, "network.corrupt_payload", FAULT_POINTS.minor);
			return { kind: "corrupt" };
		}
		const transfer = toHex(offer.transfer);
		rememberHash(partial.bytes, offer.sha256);
		// The sender may have used this id for another payload. Keep one copy and one permit.
		this.claim(peer, transfer);
		const expiry = setTimeout(() => {
			this.#deps.log.warn({ peer }, "a payload was never claimed by its message");
			this.claim(peer, transfer);
		}, this.#deps.limits.payloadWaitMs);
		this.#complete.set(`${peer}/${transfer}`, {
			content: partial.content,
			bytes: partial.bytes,
			permit: partial.permit,
			expiry,
		});
		return { kind: "whole" };
	}

	/** Keeps the bytes received on a broken stream, in case the sender offers the same payload again. */
	#park(partial: PartialPayload, stream: Carrier): void {
		if (partial.stream === stream) partial.stream = undefined;
	}

	/** Lets a peer's new payload replace one of its own that broke. */
	#dropParked(peer: PeerId, permits: PermitPool): void {
		const parked = [...this.#partial.values()].find(
			(one) =>
				one.peer === peer && one.stream === undefined && this.#permitsFor(one.bytes.length) === permits,
		);
		if (parked !== undefined) this.#drop(parked);
	}

	/** Drops the payloads that have fallen too far behind. */
	#check(): void {
		const { limits, members, log } = this.#deps;
		const intervalMs = checkIntervalMs(limits);
		const allBytes = [...this.#arrivedBytes.values()].reduce((sum, sizeBytes) => sum + sizeBytes, 0);
		for (const partial of [...this.#partial.values()]) {
			const { peer, received, bytes } = partial;
			const ownBytes = received - partial.checkedBytes;
			// A peer cannot excuse one payload with its others.
			const linkBytes = ownBytes + allBytes - (this.#arrivedBytes.get(peer) ?? 0);
			partial.checkedBytes = received;
			partial.lagMs = Math.max(0, partial.lagMs + intervalMs - sharedMs(limits, members(), ownBytes));
			partial.linkLagMs = Math.max(0, partial.linkLagMs + intervalMs - linkMs(limits, linkBytes));
			partial.parkedChecks = partial.stream === undefined ? partial.parkedChecks + 1 : 0;
			if (!this.#isTooSlow(partial)) continue;
			log.info({ peer, have: received, sizeBytes: bytes.length }, "payload dropped, because it is too slow");
			this.#drop(partial);
		}

		this.#arrivedBytes.clear();
		if (this.#partial.size > 0) return;
		clearInterval(this.#checks);
		this.#checks = undefined;
	}

	/** A payload whose memory others wait for must also keep this node's link busy, and return soon after a break. */
	#isTooSlow({ peer, bytes, lagMs, linkLagMs, parkedChecks }: PartialPayload): boolean {
		const { payloadWaitMs } = this.#deps.limits;
		if (lagMs > WAITS_KEPT * payloadWaitMs) return true;
		const blocked = this.#permitsFor(bytes.length).blocked();
		if (parkedChecks > 1) return blocked.length > 0;
		return blocked.some((other) => other !== peer) && Math.max(lagMs, linkLagMs) > payloadWaitMs;
	}

	#drop(partial: PartialPayload): void {
		this.#partial.delete(partial.key);
		partial.permit.release();
		partial.stream?.abort(new AlthingError("network.stopped", "The payload was given up."));
	}
}

/** Identifies a payload's sender and bytes. */
function contentOf(peer: PeerId, { sha256, length }: Offer): string {
	return `${peer}/${toHex(sha256)}/${length}`;
}
