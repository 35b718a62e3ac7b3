/** Sends messages in each channel's order, and chooses how their payloads travel. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { tooLarge } from "../../channels.ts";
import type { PayloadLimits } from "../../payloadLimits.ts";
import type { Packet, SendOptions } from "../../port.ts";
import type { Link } from "../links/link.ts";
import type { NetworkLimits } from "../options.ts";
import { FRAME, type Frame, inlinePayload, MAX_INLINE_BYTES } from "../wire/frames.ts";
import { AheadSender } from "./aheadSender.ts";
import { linkMs } from "./pace.ts";
import { ATTEMPTS } from "./payloadFormat.ts";
import { offerOf, type PayloadSender, requireUnreleased } from "./payloadSender.ts";

/** Messages up to this size always carry their payload inline. */
const ALWAYS_INLINE_BYTES = 64 * 1024;
/** The payloads that may wait on a channel to one peer: this many bytes, or this many of its largest payloads. */
const BACKLOG = { bytes: 512 * 2 ** 20, payloads: 4 };
/** The most that the multiplexer lets wait in a link's buffers. */
const BUFFERED_BYTES = 8 * 2 ** 20;

interface Deps {
	readonly limits: NetworkLimits;
	readonly sizes: PayloadLimits;
	readonly payloads: PayloadSender;
	readonly members: () => number;
	readonly linked: (peer: PeerId) => Link | undefined;
	/** Returns the link to a peer, dialing if there is none. */
	readonly reach: (peer: PeerId) => Promise<Link>;
}

interface Message {
	readonly to: PeerId;
	/** Messages with the same key keep their order. */
	readonly key: string;
	/** A payload that is not inline, and its size when it was handed over. */
	readonly payload: { readonly blob: Uint8Array; readonly sizeBytes: number } | undefined;
	readonly ask: (link: Link, transfer: string, timeoutMs: number, onWritten?: () => void) => Promise<Frame>;
}

/** Messages that were sent with their payloads on one link, and that resume if it breaks. */
interface Unanswered {
	readonly link: Link;
	readonly settled: Promise<unknown>;
}

export class MessageSender {
	readonly #deps: Deps;
	readonly #ahead: AheadSender;
	readonly #queues = new Map<string, Promise<unknown>>();
	readonly #unanswered = new Map<string, Unanswered>();
	/** Bytes of unacknowledged inline payloads, by member. Nothing can overtake them. */
	readonly #inlineBytes = new Map<PeerId, number>();
	/** Bytes of the other payloads that are not acknowledged, by key. */
	readonly #backlogBytes = new Map<string, number>();

	constructor(deps: Deps) {
		this.#deps = deps;
		this.#ahead = new AheadSender(deps.members);
	}

	/** Resolves with the peer's answer. Rejects with a `TimeoutError` or an `AlthingError`. */
	send(to: PeerId, channel: string, packet: Packet, { overtakes, unhurried }: SendOptions): Promise<Frame> {
		const key = `${to}|${channel}|${overtakes ? "ahead" : ""}`;
		const { body, blob } = packet;
		const payloadBytes = blob?.length ?? 0;
		const sizeBytes = body.length + payloadBytes;
		if (blob === undefined || payloadBytes === 0 || !this.#fitsInline(to, sizeBytes)) {
			const type = unhurried ? FRAME.unhurriedMessage : FRAME.message;
			const ask: Message["ask"] = (link, ...rest) => link.ask(type, channel, packet, ...rest);
			if (!blob?.length) return this.#inOrder({ to, key, payload: undefined, ask });
			return this.#withinBacklog(channel, { to, key, payload: { blob, sizeBytes: payloadBytes }, ask });
		}
		const ask: Message["ask"] = async (link, ...rest) => {
			requireUnreleased(to, blob, payloadBytes);
			requireRoom(link, payloadBytes);
			return await link.ask(FRAME.inlineMessage, channel, { body: inlinePayload(packet) }, ...rest);
		};
		const add = (bytes: number) => this.#inlineBytes.set(to, (this.#inlineBytes.get(to) ?? 0) + bytes);
		add(sizeBytes);
		return this.#inOrder({ to, key, payload: undefined, ask }).finally(() => add(-sizeBytes));
	}

	#fitsInline(to: PeerId, sizeBytes: number): boolean {
		if (sizeBytes <= ALWAYS_INLINE_BYTES) return true;
		const windowBytes = this.#deps.linked(to)?.window.size() ?? MAX_INLINE_BYTES;
		return (this.#inlineBytes.get(to) ?? 0) + sizeBytes <= Math.min(MAX_INLINE_BYTES, windowBytes);
	}

	/** A payload may wait for hours, so a peer that grants none could otherwise pin those of every round. */
	async #withinBacklog(channel: string, message: Message & { readonly payload: object }): Promise<Frame> {
		const { to, key, payload } = message;
		const waiting = this.#backlogBytes.get(key) ?? 0;
		if (
			waiting + payload.sizeBytes >
			Math.max(BACKLOG.bytes, BACKLOG.payloads * this.#deps.sizes.of(to, channel))
		) {
			throw new AlthingError(
				"network.busy",
				`${waiting} bytes of payloads on "${channel}" are already queued for this peer. Try again later.`,
				{ channel, waiting },
			);
		}

		this.#backlogBytes.set(key, waiting + payload.sizeBytes);
		try {
			return await this.#inOrder(message);
		} finally {
			const left = (this.#backlogBytes.get(key) ?? 0) - payload.sizeBytes;
			if (left > 0) this.#backlogBytes.set(key, left);
			else this.#backlogBytes.delete(key);
		}
	}

	/** Writes a message after the earlier ones with its key, without waiting for their answers. */
	#inOrder(message: Message): Promise<Frame> {
		const { to, key, payload, ask } = message;
		const before = this.#queues.get(key);
		const link = this.#deps.linked(to);
		if (before === undefined && link !== undefined && payload === undefined && !this.#isResuming(key))
			return ask(link, "", this.#deps.limits.acknowledgeMs);
		const written = before === undefined ? this.#write(message) : before.then(() => this.#write(message));
		const turn = written.catch(() => {});
		this.#queues.set(key, turn);
		void turn.then(() => {
			if (this.#queues.get(key) === turn) this.#queues.delete(key);
		});
		return written.then(({ answer }) => answer);
	}

	#isResuming(key: string): boolean {
		return this.#unanswered.get(key)?.link.open === false;
	}

	async #write({ to, key, payload, ask }: Message): Promise<{ answer: Promise<Frame> }> {
		const { limits, payloads, reach } = this.#deps;
		if (this.#isResuming(key)) await this.#unanswered.get(key)?.settled;
		const link = await reach(to);
		if (payload === undefined) return { answer: ask(link, "", limits.acknowledgeMs) };
		const { blob, sizeBytes } = payload;
		requireRoom(link, sizeBytes);
		requireUnreleased(to, blob, sizeBytes);
		const offer = await offerOf(blob, 0);
		const onOwnStream = async () => {
			const transfer = await payloads.send(to, offer, blob);
			const carrier = await reach(to);
			return { carrier, answer: ask(carrier, transfer, limits.acknowledgeMs) };
		};

		// The acknowledgment also waits for the bytes that are still in the link's buffers.
		const timeoutMs = limits.payloadWaitMs + linkMs(limits, BUFFERED_BYTES);
		const askBehind = (onWritten: () => void) => ask(link, toHex(offer.transfer), timeoutMs, onWritten);
		const written = payloads.inTurn(to, offer, (patience) =>
			this.#ahead.send(link, offer, blob, askBehind, patience),
		);
		const earlier = this.#unanswered.get(key)?.settled;
		const answer = written
			.then((sent) => sent.answer)
			.catch(async (error) => {
				if (link.open) throw error;
				await earlier;
				for (let attempt = 1; ; attempt++) {
					const resumed = await onOwnStream();
					try {
						return await resumed.answer;
					} catch (lost) {
						if (resumed.carrier.open || attempt === ATTEMPTS) throw lost;
					}
				}
			});
		const settled = Promise.allSettled([earlier, answer]).then(() => {
			if (this.#unanswered.get(key)?.settled === settled) this.#unanswered.delete(key);
		});
		this.#unanswered.set(key, { link, settled });
		await written.catch(() => {});
		return { answer };
	}
}

export function requireRoom({ peer, remote }: Link, payloadBytes: number): void {
	if (payloadBytes > remote.maxBlobBytes)
		throw tooLarge(`payload (for ${peer})`, payloadBytes, remote.maxBlobBytes);
}
