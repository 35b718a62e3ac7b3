/** Sends messages and requests to peers, and turns their refusals and their silence into errors. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { checkName, checkPacket } from "../channels.ts";
import type { PayloadLimits } from "../payloadLimits.ts";
import type { Packet, RequestOptions, SendOptions } from "../port.ts";
import { type Permit, PermitPool } from "./limits/permits.ts";
import type { LinkPool } from "./linkPool.ts";
import { readRefusal } from "./links/hello.ts";
import { type Link, unreachable } from "./links/link.ts";
import type { ControlServer } from "./links/serve.ts";
import type { Membership, NetworkLimits } from "./options.ts";
import { MessageSender, requireRoom } from "./payloads/messageSender.ts";
import { sharedMs } from "./payloads/pace.ts";
import type { PayloadReceiver } from "./payloads/payloadReceiver.ts";
import { offerOf, type PayloadSender } from "./payloads/payloadSender.ts";
import { FRAME, type Frame } from "./wire/frames.ts";

interface Deps {
	readonly limits: NetworkLimits;
	readonly sizes: PayloadLimits;
	readonly membership: Membership;
	readonly links: Pick<LinkPool, "open" | "reach">;
	readonly sender: PayloadSender;
	readonly received: Pick<PayloadReceiver, "claim" | "awaitsAnswer">;
	readonly server: Pick<ControlServer, "acknowledge">;
}

export class Calls {
	readonly #deps: Deps;
	readonly #messages: MessageSender;
	/** Limits concurrent requests per peer, so that the excess queues here rather than being refused. */
	readonly #asking: PermitPool;

	constructor(deps: Deps) {
		const { limits, sizes, membership, links, sender } = deps;
		this.#deps = deps;
		this.#asking = new PermitPool(Number.POSITIVE_INFINITY, limits.maxConcurrentRequests);
		this.#messages = new MessageSender({
			limits,
			sizes,
			payloads: sender,
			members: () => membership.members().length,
			linked: (peer) => links.open.get(peer),
			reach: (peer) => links.reach(peer),
		});
	}

	async send(to: PeerId, channel: string, packet: Packet, options: SendOptions): Promise<void> {
		checkName(channel);
		checkPacket(packet, this.#deps.sizes.of(to, channel));
		if (this.#deps.membership.classify(to) !== "member") {
			throw new AlthingError(
				"network.refused",
				`${to} is not a member of the charter: nothing is sent to it.`,
				{ peer: to },
			);
		}

		const frame = await this.#messages.send(to, channel, packet, options).catch((error) => {
			throw timedOut(error, `${to} did not acknowledge a message on "${channel}"`);
		});
		if (frame.type !== FRAME.acknowledge) throw refusalError(to, frame);
	}

	async request(to: PeerId, method: string, packet: Packet, options: RequestOptions): Promise<Packet> {
		checkName(method);
		checkPacket(packet, this.#deps.limits.maxBlobBytes);
		const { timeoutMs = this.#deps.limits.acknowledgeMs, answerBytes } = options;
		const awaited =
			answerBytes === undefined ? undefined : this.#awaitPayload(to, method, timeoutMs, answerBytes);
		const timeout = awaited?.signal ?? AbortSignal.timeout(timeoutMs);
		const signal = options.signal === undefined ? timeout : AbortSignal.any([timeout, options.signal]);

		let permit: Permit | undefined;
		try {
			permit = await this.#asking.acquire(to, signal);
			const { link, transfer } = await this.#prepare(to, packet, signal);
			// Flush acknowledgments first, so that the peer knows which of its messages arrived.
			this.#deps.server.acknowledge(to);
			const frame = await link.ask(FRAME.request, method, packet, transfer, signal);
			if (frame.type !== FRAME.response) throw refusalError(to, frame);
			if (frame.transfer === "") return { body: frame.body };
			const blob = this.#deps.received.claim(to, frame.transfer);
			if (blob === undefined) throw unreachable(to, "the payload of its answer was lost");
			const answer = { body: frame.body, blob };
			checkPacket(answer, this.#deps.sizes.of(to, method));
			return answer;
		} catch (error) {
			throw timedOut(error, `${to} did not answer "${method}"`);
		} finally {
			permit?.release();
			awaited?.end();
		}
	}

	/** Makes room for the payload of an answer, and returns a timeout that waits while one is under way. */
	#awaitPayload(
		from: PeerId,
		method: string,
		timeoutMs: number,
		sizeBytes: number,
	): { signal: AbortSignal; end(): void } {
		const { limits, sizes, membership, received } = this.#deps;
		const disallow = sizes.allow(method, (peer) => (peer === from ? sizeBytes : 0));
		const late = new AbortController();
		// Each payload keeps its pace, but a peer could offer one after another.
		let leftMs = sharedMs(limits, membership.members().length, sizeBytes);
		let wasUnderWay = false;
		const timer = setInterval(() => {
			const isUnderWay = received.awaitsAnswer(from);
			if (leftMs < 0 || !(isUnderWay || wasUnderWay))
				late.abort(new DOMException("no answer", "TimeoutError"));
			leftMs -= timeoutMs;
			wasUnderWay = isUnderWay;
		}, timeoutMs).unref();
		const end = (): void => {
			clearInterval(timer);
			disallow();
		};
		return { signal: late.signal, end };
	}

	/** Obtains a link and delivers a request's payload to the peer. */
	async #prepare(to: PeerId, packet: Packet, signal: AbortSignal): Promise<{ link: Link; transfer: string }> {
		let link = await this.#deps.links.reach(to, signal);
		if (packet.blob === undefined || packet.blob.length === 0) return { link, transfer: "" };
		requireRoom(link, packet.blob.length);
		const transfer = await this.#deps.sender.send(to, await offerOf(packet.blob, 0), packet.blob, signal);
		if (!link.open) link = await this.#deps.links.reach(to, signal);
		return { link, transfer };
	}
}

/** Returns the error for an answer that is not the expected one. */
function refusalError(peer: PeerId, frame: Frame): AlthingError {
	if (frame.type !== FRAME.failure) {
		return new AlthingError(
			"network.malformed",
			`${peer} answered with an unexpected frame of type ${frame.type}.`,
			{ peer },
		);
	}
	const { code, message, handler } = readRefusal(frame.body);
	if (handler) {
		return new AlthingError("network.remote_error", `${peer} answered with an error: ${message}`, {
			peer,
			remoteCode: code,
			remoteMessage: message,
		});
	}
	const known = ["network.too_large", "network.timeout", "network.busy", "network.corrupt"];
	return new AlthingError(known.includes(code) ? code : "network.refused", `${peer} refused: ${message}`, {
		peer,
	});
}

/** Words a timeout, and returns any other error as it is. */
function timedOut(error: unknown, what: string): unknown {
	if (!(error instanceof DOMException) || error.name !== "TimeoutError") return error;
	return new AlthingError("network.timeout", `${what} in time.`, {}, { cause: error });
}
