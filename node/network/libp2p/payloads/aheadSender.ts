/** Sends a payload and its message on the control stream, without waiting for the receiver. See `aheadFormat.ts`. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { type Link, PAYLOAD_QUEUE } from "../links/link.ts";
import { encodeFrame, FRAME, type Frame, malformed } from "../wire/frames.ts";
import { allowanceBytes, encodeAheadOffer } from "./aheadFormat.ts";
import type { Patience } from "./pace.ts";
import { type Offer, readAnswer } from "./payloadFormat.ts";
import { refusal, requireUnreleased } from "./payloadSender.ts";

export class AheadSender {
	readonly #members: () => number;
	/** The bytes of the allowance that open offers use. */
	readonly #usedBytes = new WeakMap<Link, number>();

	constructor(members: () => number) {
		this.#members = members;
	}

	/**
	 * Resolves once the payload and its message are written, with the answer to come.
	 * @param ask queues the message, and calls back when it is written
	 */
	async send(
		link: Link,
		offer: Offer,
		blob: Uint8Array,
		ask: (onWritten: () => void) => Promise<Frame>,
		patience: Patience,
	): Promise<{ answer: Promise<Frame> }> {
		const transfer = toHex(offer.transfer);
		const { signal } = patience;
		const writeParts = async (from: number, end: number): Promise<void> => {
			for (let at = from; at < end;) {
				patience.reach(at);
				const next = Math.min(end, at + (await link.window.room(signal, patience.drained)));
				signal.throwIfAborted();
				requireUnreleased(link.peer, blob, offer.length);
				await link.writePart(transfer, at, blob.subarray(at, next));
				at = next;
			}
		};
		const { aheadBytes, release } = this.#reserve(link, offer.length);
		const body = encodeAheadOffer({ ...offer, aheadBytes });
		try {
			if (aheadBytes === offer.length) {
				await link.write(PAYLOAD_QUEUE, encodeFrame(FRAME.payloadOffer, 0, { body }));
				await writeParts(0, aheadBytes);
			} else {
				const answered = link.ask(FRAME.payloadOffer, PAYLOAD_QUEUE, { body }, "", signal);
				// It may reject while the first parts are being written.
				answered.catch(() => {});
				await writeParts(0, aheadBytes);
				patience.queue();
				const have = grantedFrom(await answered, offer);
				release();
				await writeParts(Math.max(have, aheadBytes), offer.length);
			}
			return await new Promise((resolve, reject) => {
				const answer: Promise<Frame> = ask(() => queueMicrotask(() => resolve({ answer })));
				answer.catch(reject);
			});
		} catch (error) {
			await link.write(PAYLOAD_QUEUE, encodeFrame(FRAME.payloadPart, 0, { transfer })).catch(() => {});
			throw error;
		} finally {
			// The receiver reads the message or the withdrawal, which frees its memory, before any later offer.
			release();
		}
	}

	#reserve(link: Link, sizeBytes: number): { aheadBytes: number; release: () => void } {
		const used = () => this.#usedBytes.get(link) ?? 0;
		const allowance = allowanceBytes(link.remote.aheadMemoryBytes, this.#members());
		const aheadBytes = Math.max(0, Math.min(sizeBytes, allowance - used()));
		this.#usedBytes.set(link, used() + aheadBytes);
		let heldBytes = aheadBytes;
		const release = (): void => {
			this.#usedBytes.set(link, used() - heldBytes);
			heldBytes = 0;
		};
		return { aheadBytes, release };
	}
}

/** Returns the offset from which the receiver wants the payload. */
function grantedFrom(frame: Frame, offer: Offer): number {
	const answer = readAnswer(frame.body);
	if (answer.kind === "refused") throw refusal(answer.code, answer.message);
	if (answer.have > offer.length) throw malformed("a grant beyond the end of the payload");
	return answer.have;
}
