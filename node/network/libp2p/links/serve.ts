/**
 * The server side of a control stream: checks incoming messages and requests and dispatches them to handlers.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Connection, Stream } from "@libp2p/interface";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { checkName, checkPacket, type Handlers, tooLarge } from "../../channels.ts";
import type { PayloadLimits } from "../../payloadLimits.ts";
import type { Packet } from "../../port.ts";
import { type Conduct, FAULT_POINTS } from "../limits/conduct.ts";
import type { NetworkLimits, NetworkLog, PeerClass } from "../options.ts";
import {
	decodeFrame,
	encodeFrame,
	FRAME,
	type Frame,
	isFullPart,
	MAX_FRAME_BYTES,
	malformed,
	readInlinePayload,
} from "../wire/frames.ts";
import { releaseSpent } from "../wire/spent.ts";
import { Wire } from "../wire/wire.ts";
import { DelayedAcknowledgements } from "./acknowledgements.ts";
import {
	encodeHello,
	encodeRefusal,
	type Hello,
	mismatchText,
	type Refusal,
	readHello,
	readIntroduction,
	VersionMismatch,
} from "./hello.ts";

/** What a handler made of a message. */
export type Outcome = "accepted" | { readonly busy: string };

/** Takes the payloads that arrive on control streams (payloads/aheadReceiver.ts). */
interface PayloadIntake {
	offer(peer: PeerId, wire: Wire, frame: Frame): void;
	part(peer: PeerId, wire: Wire, frame: Frame): void;
	claim(peer: PeerId, transfer: string): Uint8Array | Pick<Refusal, "code" | "message"> | undefined;
	earlierOutcome(peer: PeerId, transfer: string): Outcome | undefined;
	noteOutcome(peer: PeerId, transfer: string, outcome: Outcome): void;
	streamEnded(peer: PeerId, wire: Wire): void;
}

export interface ServeDeps {
	readonly limits: NetworkLimits;
	readonly sizes: PayloadLimits;
	readonly nowMs: () => number;
	readonly log: NetworkLog;
	readonly handlers: Handlers;
	readonly conduct: Conduct;
	readonly payloads: PayloadIntake;
	readonly classify: (peer: PeerId) => PeerClass;
	/** See `Membership.introduce`. */
	readonly introduce?: ((peer: PeerId, introduction: Uint8Array) => void) | undefined;
	readonly hello: () => Hello;
	/** Sends the payload of a response; resolves with its transfer id. */
	readonly sendPayload: (peer: PeerId, blob: Uint8Array, replyTo: number) => Promise<string>;
	/** Called after the peer's hello, when it is reachable over this connection. */
	readonly onHello: (connection: Connection, hello: Hello) => void;
	/** Called instead if the peer has another protocol version. */
	readonly onMismatch: (connection: Connection, mismatch: VersionMismatch) => void;
}

/** Serves the control streams that peers open. */
export class ControlServer {
	readonly #deps: ServeDeps;
	readonly #answering = new Map<PeerId, number>();
	readonly #streams = new Map<Wire, { peer: PeerId; delayed: DelayedAcknowledgements }>();

	constructor(deps: ServeDeps) {
		this.#deps = deps;
	}

	/** The stream handler of the control protocol. */
	handle(stream: Stream, connection: Connection): void {
		const peer = connection.remotePeer.toString();
		let greeted = false;
		const wire: Wire = new Wire(stream, MAX_FRAME_BYTES, {
			onFrame: (bytes) => {
				if (!greeted && this.#deps.classify(peer) !== "member") this.#hearIntroduction(peer, bytes);
				// Looked up at each message: the charter may have changed since the last one.
				const peerClass = this.#deps.classify(peer);
				if (peerClass === "stranger") {
					this.#turnAway(wire, peer);
					return;
				}
				if (!isFullPart(bytes) && !this.#deps.conduct.message(peer))
					throw malformed("more messages per second than allowed");
				const frame = this.#decode(peer, bytes);
				if (greeted) {
					this.#serve(peer, peerClass, frame, wire);
					// A part has been copied into its payload.
					if (frame.type === FRAME.payloadPart) releaseSpent(bytes);
					return;
				}
				greeted = this.#greet(connection, frame, wire);
			},
			onEnd: (error) => {
				this.#streams.delete(wire);
				this.#deps.payloads.streamEnded(peer, wire);
				if (error instanceof AlthingError && error.code === "network.too_large") {
					this.#deps.conduct.fault(peer, error.code, FAULT_POINTS.serious);
				}
			},
		});
		this.#streams.set(wire, {
			peer,
			delayed: new DelayedAcknowledgements((bytes) => this.#write(wire, bytes)),
		});
	}

	/** Writes the delayed acknowledgements now: to one peer, or to all. */
	acknowledge(to?: PeerId): void {
		for (const { peer, delayed } of this.#streams.values())
			if (to === undefined || peer === to) delayed.flush();
	}

	#decode(peer: PeerId, bytes: Uint8Array): Frame {
		try {
			return decodeFrame(bytes);
		} catch (error) {
			this.#deps.conduct.fault(peer, "network.malformed", FAULT_POINTS.serious);
			throw error;
		}
	}

	#hearIntroduction(peer: PeerId, bytes: Uint8Array): void {
		let frame: Frame;
		try {
			frame = decodeFrame(bytes);
		} catch {
			// A stranger is turned away, and a candidate is blamed, as for any other frame.
			return;
		}
		const introduction = frame.type === FRAME.hello ? readIntroduction(frame.body) : undefined;
		if (introduction !== undefined) this.#deps.introduce?.(peer, introduction);
	}

	#turnAway(wire: Wire, peer: PeerId): void {
		this.#deps.conduct.fault(peer, "network.not_a_member", FAULT_POINTS.minor);
		this.#refuse(wire, {
			code: "network.refused",
			message: "this peer is not a member of the charter known here.",
		});
	}

	#refuse(wire: Wire, reason: Omit<Refusal, "handler">): void {
		const refusal = encodeRefusal({ ...reason, handler: false });
		this.#write(wire, encodeFrame(FRAME.refused, 0, { body: refusal }));
		wire.close().catch((error) => wire.abort(error));
	}

	#greet(connection: Connection, frame: Frame, wire: Wire): boolean {
		if (frame.type !== FRAME.hello) throw malformed("a message before its hello");
		const ours = this.#deps.hello();
		try {
			const theirs = readHello(frame.body, ours);
			this.#write(wire, encodeFrame(FRAME.helloAnswer, frame.id, { body: encodeHello(ours) }));
			this.#deps.onHello(connection, theirs);
			return true;
		} catch (error) {
			const { code, message } = error as AlthingError;
			if (error instanceof VersionMismatch) {
				this.#deps.onMismatch(connection, error);
				const { protocolVersion, softwareVersion, build } = ours;
				const speaks = { protocolVersion, softwareVersion, build };
				// Worded from the peer's point of view, so that both ends name the same side as older.
				const turned = mismatchText(ours, error.theirs);
				this.#refuse(wire, { code, message: turned, speaks });
				return false;
			}
			this.#deps.log.warn({ peer: connection.remotePeer.toString(), code }, message);
			this.#refuse(wire, { code, message });
			return false;
		}
	}

	#serve(peer: PeerId, peerClass: PeerClass, frame: Frame, wire: Wire): void {
		switch (frame.type) {
			case FRAME.ping:
				this.#write(wire, encodeFrame(FRAME.pong, frame.id));
				return;
			case FRAME.message:
			case FRAME.unhurriedMessage:
			case FRAME.inlineMessage:
				this.#message(peer, peerClass, frame, wire);
				return;
			case FRAME.payloadOffer:
				this.#deps.payloads.offer(peer, wire, frame);
				return;
			case FRAME.payloadPart:
				this.#deps.payloads.part(peer, wire, frame);
				if (frame.body.length > 0)
					this.#write(wire, encodeFrame(FRAME.payloadReceipt, this.#deps.nowMs() >>> 0));
				return;
			case FRAME.request:
				this.#request(peer, peerClass, frame, wire).catch((error) => wire.abort(error));
				return;
			default:
				throw malformed(`a control frame of type ${frame.type} where a request or message was expected`);
		}
	}

	#message(peer: PeerId, peerClass: PeerClass, frame: Frame, wire: Wire): void {
		const packet = this.#packet(peer, frame, wire);
		if (packet === undefined) return;
		if (peerClass !== "member") {
			this.#deps.conduct.fault(peer, "network.not_a_member", FAULT_POINTS.minor);
			this.#fail(wire, frame.id, "network.refused", "only members may send messages.");
			return;
		}
		const handler = this.#deps.handlers.channel(frame.name);
		if (handler === undefined) {
			this.#fail(wire, frame.id, "network.refused", `nothing listens on channel "${frame.name}".`);
			return;
		}
		const { payloads } = this.#deps;
		const outcome =
			payloads.earlierOutcome(peer, frame.transfer) ??
			this.#call(peer, frame.name, () => handler(peer, frame.name, packet));
		if (frame.transfer !== "") payloads.noteOutcome(peer, frame.transfer, outcome);
		if (outcome !== "accepted") this.#fail(wire, frame.id, "network.busy", outcome.busy);
		else if (frame.type === FRAME.unhurriedMessage) this.#streams.get(wire)?.delayed.add(frame.id);
		else this.#write(wire, encodeFrame(FRAME.acknowledge, frame.id));
	}

	/** Does not await an asynchronous handler, which could deadlock two peers whose handlers send to each other. */
	#call(peer: PeerId, channel: string, handler: () => void | Promise<void>): Outcome {
		try {
			const running = handler();
			if (running !== undefined) running.catch((error) => this.#handlerFailed(peer, channel, error));
		} catch (error) {
			if (error instanceof AlthingError && error.code === "network.busy") return { busy: error.message };
			this.#handlerFailed(peer, channel, error);
		}
		return "accepted";
	}

	async #request(peer: PeerId, peerClass: PeerClass, frame: Frame, wire: Wire): Promise<void> {
		const packet = this.#packet(peer, frame, wire);
		if (packet === undefined) return;
		const method = this.#deps.handlers.method(frame.name);
		if (peerClass !== "member" && method?.open !== "candidates") {
			this.#deps.conduct.fault(peer, "network.not_a_member", FAULT_POINTS.minor);
			this.#fail(wire, frame.id, "network.refused", `only members may call "${frame.name}".`);
			return;
		}
		if (method === undefined) {
			this.#fail(wire, frame.id, "network.refused", `there is no method "${frame.name}".`);
			return;
		}
		const answering = this.#answering.get(peer) ?? 0;
		if (answering >= this.#deps.limits.maxConcurrentRequests) {
			this.#fail(
				wire,
				frame.id,
				"network.refused",
				`${answering} requests from this peer are still being answered.`,
			);
			return;
		}
		this.#answering.set(peer, answering + 1);
		try {
			// Acknowledgements that came with the request take effect first.
			await nextTurn();
			const answer = await method.handler(peer, packet);
			// The caller knows what it has room for.
			checkPacket(answer, this.#deps.sizes.largestBytes);
			const transfer = answer.blob?.length ? await this.#deps.sendPayload(peer, answer.blob, frame.id) : "";
			this.#write(wire, encodeFrame(FRAME.response, frame.id, { transfer, body: answer.body }));
		} catch (error) {
			this.#deps.log.debug({ peer, method: frame.name, error: String(error) }, "request handler failed");
			// Only AlthingError messages are meant for peers. Other errors stay in the local log.
			const told =
				error instanceof AlthingError
					? { code: error.code, message: error.message }
					: { code: "internal", message: "the handler failed; see the peer's log." };
			this.#write(
				wire,
				encodeFrame(FRAME.failure, frame.id, { body: encodeRefusal({ ...told, handler: true }) }),
			);
		} finally {
			const left = (this.#answering.get(peer) ?? 1) - 1;
			if (left > 0) this.#answering.set(peer, left);
			else this.#answering.delete(peer);
		}
	}

	/** Returns the frame's packet with its payload, or reports the error and returns undefined. */
	#packet(peer: PeerId, frame: Frame, wire: Wire): Packet | undefined {
		try {
			checkName(frame.name);
			if (frame.type === FRAME.inlineMessage)
				return readInlinePayload(frame.body, this.#deps.limits.maxBlobBytes);
		} catch {
			this.#deps.conduct.fault(peer, "network.malformed", FAULT_POINTS.serious);
			throw malformed("an invalid name or payload");
		}
		if (frame.transfer === "") return { body: frame.body };
		const blob = this.#deps.payloads.claim(peer, frame.transfer);
		const limitBytes = this.#deps.sizes.of(peer, frame.name);
		if (blob instanceof Uint8Array && blob.length <= limitBytes) return { body: frame.body, blob };
		const { code = "network.timeout", message = "the payload of the message is no longer held." } =
			blob instanceof Uint8Array ? tooLarge("payload", blob.length, limitBytes) : (blob ?? {});
		this.#fail(wire, frame.id, code, message);
		return undefined;
	}

	#fail(wire: Wire, id: number, code: string, message: string): void {
		this.#write(
			wire,
			encodeFrame(FRAME.failure, id, { body: encodeRefusal({ code, message, handler: false }) }),
		);
	}

	#handlerFailed(peer: PeerId, channel: string, error: unknown): void {
		this.#deps.log.warn({ peer, channel, error: String(error) }, "message handler failed");
	}

	#write(wire: Wire, bytes: Uint8Array): void {
		wire.write(bytes).catch((error) => wire.abort(error));
	}
}
