/** Receives the payloads that members send on their control streams. See `aheadFormat.ts`. */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { encodeCanonical, equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { rememberHash, sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type Conduct, FAULT_POINTS } from "../limits/conduct.ts";
import type { Outcome } from "../links/serve.ts";
import { encodeFrame, FRAME, type Frame, malformed } from "../wire/frames.ts";
import type { Wire } from "../wire/wire.ts";
import { type AheadOffer, allowanceBytes, MAX_OPEN_OFFERS, readAheadOffer } from "./aheadFormat.ts";
import type { Answer, Refused } from "./payloadFormat.ts";
import type { Intake, PayloadReceiver } from "./payloadReceiver.ts";

/** Far more messages than the windows of a link can hold unacknowledged. */
const REMEMBERED_OUTCOMES = 1024;

const refused = (code: string, message: string): Refused => ({ kind: "refused", code, message });
const BUSY = refused("network.busy", "there is no room for bytes without a grant.");
const CORRUPT = refused("network.corrupt", "the payload was corrupted in transit.");
const LATE = refused("network.timeout", "the payload was not accepted or received in time.");

interface Transfer {
	readonly offer: AheadOffer;
	readonly ended: AbortController;
	/** Its part of the sender's allowance, until it has a permit. */
	reservedBytes: number;
	/** The bytes that came without a grant. */
	early: Uint8Array | undefined;
	earlyBytes: number;
	intake: Intake | undefined;
	/** Once set, further parts are dropped, and the message is refused with it. */
	failure: Refused | undefined;
}

/** The open offers of a peer, all of which came on one stream. */
interface Sender {
	readonly wire: Wire;
	readonly transfers: Map<string, Transfer>;
}

interface Deps {
	readonly payloads: PayloadReceiver;
	readonly conduct: Conduct;
	readonly members: () => number;
}

/**
 * Holds each member's bytes without a grant within its allowance, and passes a longer payload on to the
 * {@link PayloadReceiver}, whose permits, pace, hash check and resumption then apply.
 *
 * A peer that stalls, or never sends its message, blocks only its own allowance. Methods throw
 * `network.malformed` after a serious fault.
 */
export class AheadReceiver {
	readonly #deps: Deps;
	readonly #senders = new Map<PeerId, Sender>();
	readonly #outcomes = new Map<PeerId, Map<string, Outcome>>();
	#reservedBytes = 0;

	constructor(deps: Deps) {
		this.#deps = deps;
	}

	offer(peer: PeerId, wire: Wire, frame: Frame): void {
		const offer = this.#readOffer(peer, frame);
		const id = toHex(offer.transfer);
		const { transfers } = this.#senderOn(peer, wire);
		if (transfers.has(id) || transfers.size >= MAX_OPEN_OFFERS)
			this.#blame(peer, "network.malformed", "a repeated offer, or too many at once");
		const failure =
			this.#deps.payloads.refusal(peer, { ...offer, replyTo: 0 }) ??
			(this.#hasRoom(transfers, offer.aheadBytes) ? undefined : BUSY);
		const transfer: Transfer = {
			offer,
			ended: new AbortController(),
			reservedBytes: failure === undefined ? offer.aheadBytes : 0,
			early: undefined,
			earlyBytes: 0,
			intake: undefined,
			failure,
		};
		this.#reservedBytes += transfer.reservedBytes;
		transfers.set(id, transfer);
		if (offer.aheadBytes === offer.length) return;
		this.#grant(peer, transfer)
			.then((answer) => wire.write(encodeFrame(FRAME.response, frame.id, { body: encodeCanonical(answer) })))
			.catch((error) => wire.abort(error));
	}

	part(peer: PeerId, wire: Wire, { transfer: id, id: at, body }: Frame): void {
		const sender = this.#senders.get(peer);
		// Frames of a stream that the peer has given up may still arrive.
		const transfer = sender?.wire === wire ? sender.transfers.get(id) : undefined;
		if (transfer === undefined) return;
		if (body.length === 0) this.#close(peer, id);
		else if (transfer.failure !== undefined) return;
		else if (transfer.intake !== undefined) this.#pass(peer, transfer, transfer.intake, at, body);
		else {
			if (at !== transfer.earlyBytes || at + body.length > transfer.offer.aheadBytes)
				this.#blame(peer, "network.ungranted_payload", "payload bytes before they were granted");
			transfer.early ??= new Uint8Array(transfer.offer.aheadBytes);
			transfer.early.set(body, at);
			transfer.earlyBytes += body.length;
			this.#deps.payloads.countArrival(peer, body.length);
		}
	}

	/**
	 * Returns the verified payload of a message, however it came, or the reason why it was not accepted. Returns
	 * undefined if it is incomplete, never arrived or has expired.
	 */
	claim(peer: PeerId, id: string): Uint8Array | Refused | undefined {
		const transfer = this.#senders.get(peer)?.transfers.get(id);
		const { early, earlyBytes, failure } = transfer ?? {};
		this.#close(peer, id);
		const granted = this.#deps.payloads.claim(peer, id);
		if (granted !== undefined) return granted;
		if (early === undefined || transfer === undefined || earlyBytes !== transfer.offer.length) return failure;
		if (!equalBytes(sha256(early), transfer.offer.sha256)) {
			this.#deps.conduct.fault(peer, "network.corrupt_payload", FAULT_POINTS.minor);
			return CORRUPT;
		}
		rememberHash(early, transfer.offer.sha256);
		return early;
	}

	/**
	 * A sender whose link broke before the answer sends the message again. Its handler must not see it twice, even if
	 * it refused it, because reconciliation would dispute the second copy.
	 */
	earlierOutcome(peer: PeerId, id: string): Outcome | undefined {
		return this.#outcomes.get(peer)?.get(id);
	}

	noteOutcome(peer: PeerId, id: string, outcome: Outcome): void {
		this.#outcomes.getOrInsert(peer, new BoundedMap(REMEMBERED_OUTCOMES)).set(id, outcome);
	}

	/** Frees the allowance that a stream used. Payloads with a permit are kept for resumption. */
	streamEnded(peer: PeerId, wire: Wire): void {
		const sender = this.#senders.get(peer);
		if (sender?.wire !== wire) return;
		for (const id of [...sender.transfers.keys()]) this.#close(peer, id);
		this.#senders.delete(peer);
	}

	#senderOn(peer: PeerId, wire: Wire): Sender {
		const known = this.#senders.get(peer);
		if (known?.wire === wire) return known;
		if (known !== undefined) {
			// The sender knows its old stream is broken before we do.
			this.streamEnded(peer, known.wire);
			known.wire.abort(new Error("the peer sends payloads on another stream"));
		}
		const sender = { wire, transfers: new Map() };
		this.#senders.set(peer, sender);
		return sender;
	}

	/** An honest sender can exceed its allowance while its charter has fewer members than ours. */
	#hasRoom(transfers: Sender["transfers"], sizeBytes: number): boolean {
		const { payloads, members } = this.#deps;
		const ownBytes = [...transfers.values()].reduce((sum, { reservedBytes }) => sum + reservedBytes, 0);
		return (
			ownBytes + sizeBytes <= allowanceBytes(payloads.aheadMemoryBytes, members()) &&
			this.#reservedBytes + sizeBytes <= payloads.aheadMemoryBytes
		);
	}

	async #grant(peer: PeerId, transfer: Transfer): Promise<Answer> {
		if (transfer.failure !== undefined) return transfer.failure;
		const offer = { ...transfer.offer, replyTo: 0 };
		const { signal } = transfer.ended;
		const carrier = { abort: () => this.#fail(transfer, LATE) };
		const intake = await this.#deps.payloads.admit(peer, offer, carrier, signal).catch(() => undefined);
		if (intake === undefined || signal.aborted) return this.#fail(transfer, LATE);
		const { early, earlyBytes } = transfer;
		this.#release(transfer);
		transfer.intake = intake;
		if (early !== undefined) this.#pass(peer, transfer, intake, 0, early.subarray(0, earlyBytes));
		return { kind: "grant", have: intake.received() };
	}

	#pass(peer: PeerId, transfer: Transfer, intake: Intake, at: number, bytes: Uint8Array): void {
		const received = intake.received();
		if (at > received) this.#blame(peer, "network.malformed", "a payload with a gap");
		// A resumed payload already has the bytes that were sent ahead.
		if (at + bytes.length <= received) return;
		if (intake.append(bytes.subarray(received - at))?.kind === "corrupt") this.#fail(transfer, CORRUPT);
	}

	#fail(transfer: Transfer, failure: Refused): Refused {
		transfer.failure ??= failure;
		this.#release(transfer);
		transfer.ended.abort();
		return transfer.failure;
	}

	#close(peer: PeerId, id: string): void {
		const transfers = this.#senders.get(peer)?.transfers;
		const transfer = transfers?.get(id);
		if (transfer !== undefined) this.#fail(transfer, LATE);
		transfers?.delete(id);
	}

	#release(transfer: Transfer): void {
		this.#reservedBytes -= transfer.reservedBytes;
		transfer.reservedBytes = 0;
		transfer.early = undefined;
		transfer.intake = undefined;
	}

	#readOffer(peer: PeerId, { body }: Frame): AheadOffer {
		try {
			return readAheadOffer(body);
		} catch {
			this.#blame(peer, "network.malformed", "a payload offer that cannot be read");
		}
	}

	#blame(peer: PeerId, code: string, what: string): never {
		this.#deps.conduct.fault(peer, code, FAULT_POINTS.serious);
		throw malformed(what);
	}
}
