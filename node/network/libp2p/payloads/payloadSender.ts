/** Sends large payloads with flow control and retries. */
import { createHash } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Connection } from "@libp2p/interface";
import { toHex } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import { rememberedHash, rememberHash } from "../../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../../../crypto/primitives/identity.ts";
import { randomBytes } from "../../../../crypto/primitives/random.ts";
import { PermitPool } from "../limits/permits.ts";
import { unreachable } from "../links/link.ts";
import type { NetworkLimits, NetworkLog } from "../options.ts";
import { malformed } from "../wire/frames.ts";
import { Wire } from "../wire/wire.ts";
import {
	ATTEMPTS,
	encodeHeader,
	encodeOffer,
	MAX_OFFER_BYTES,
	type Offer,
	queueMs,
	readAnswer,
	readVerdict,
	transferDeadlineMs,
} from "./payloadFormat.ts";

/** The bytes hashed in one turn of the event loop. */
const HASHED_BYTES = 4 * 2 ** 20;

/**
 * Sends payloads. Makes an offer, waits for the grant, sends from the receiver's offset, and resumes after a
 * break.
 */
export class PayloadSender {
	readonly #limits: NetworkLimits;
	readonly #log: NetworkLog;
	readonly #protocol: string;
	readonly #connection: (peer: PeerId) => Promise<Connection>;
	readonly #outgoing: PermitPool;

	constructor(deps: {
		limits: NetworkLimits;
		log: NetworkLog;
		protocol: string;
		/** Returns an open connection, waiting a while if necessary. Rejects with `network.unreachable`. */
		connection: (peer: PeerId) => Promise<Connection>;
	}) {
		this.#limits = deps.limits;
		this.#log = deps.log;
		this.#protocol = deps.protocol;
		this.#connection = deps.connection;
		// Offering more than the receiver grants would only queue them there.
		this.#outgoing = new PermitPool(Number.POSITIVE_INFINITY, deps.limits.payloadPermitsPerPeer);
	}

	/**
	 * Resolves with the hex transfer id once the receiver holds the whole payload and has
	 * checked its hash. Rejects with `network.unreachable`, `network.refused`,
	 * `network.too_large`, `network.timeout` or `network.corrupt`.
	 */
	send(peer: PeerId, offer: Offer, blob: Uint8Array, signal: AbortSignal): Promise<string> {
		return this.inTurn(peer, signal, async () => {
			for (let attempt = 1; ; attempt += 1) {
				const connection = await this.#connection(peer);
				requireUnreleased(peer, blob, offer.length);
				try {
					await this.#transfer(connection, offer, blob, signal);
					return toHex(offer.transfer);
				} catch (error) {
					signal.throwIfAborted();
					if (error instanceof AlthingError || attempt === ATTEMPTS) throw asAlthingError(error, peer);
					this.#log.info({ peer, attempt, reason: String(error) }, "payload stream broke, offering again");
				}
			}
		});
	}

	/** Runs a transfer once few enough others to this peer are under way. */
	async inTurn<T>(peer: PeerId, signal: AbortSignal, transfer: () => Promise<T>): Promise<T> {
		const permit = await this.#outgoing.acquire(peer, signal);
		try {
			return await transfer();
		} finally {
			permit.release();
		}
	}

	async #transfer(
		connection: Connection,
		offer: Offer,
		blob: Uint8Array,
		signal: AbortSignal,
	): Promise<void> {
		const stream = await connection.newStream(this.#protocol, {
			signal: AbortSignal.any([signal, AbortSignal.timeout(10_000)]),
			runOnLimitedConnection: true,
		});
		const frames = new FrameQueue();
		const wire = new Wire(stream, MAX_OFFER_BYTES, {
			onFrame: (frame) => frames.push(frame),
			onEnd: (error) => frames.end(error ?? new Error("the payload stream ended early")),
		});
		try {
			await wire.write(encodeOffer(offer), signal);
			const waitMs = this.#limits.payloadWaitMs + queueMs(blob.length);
			const grantWait = AbortSignal.any([signal, AbortSignal.timeout(waitMs)]);
			const answer = readAnswer(await frames.next(grantWait));
			if (answer.kind === "refused") throw refusal(answer.code, answer.message);
			if (answer.have > blob.length) throw malformed("a grant beyond the end of the payload");
			const deadline = AbortSignal.any([signal, AbortSignal.timeout(transferDeadlineMs(blob.length))]);
			await wire.write(encodeHeader(offer.length, offer.sha256, answer.have > 0), deadline);
			await wire.write(blob.subarray(answer.have), deadline);
			if (readVerdict(await frames.next(deadline)).kind === "corrupt") {
				throw new AlthingError("network.corrupt", "The payload was corrupted in transit.");
			}
			await wire.close();
		} catch (error) {
			wire.abort(error as Error);
			throw error;
		}
	}
}

/** @param replyTo the id of the request that the payload answers, or 0 */
export async function offerOf(blob: Uint8Array, replyTo: number): Promise<Offer> {
	return { transfer: randomBytes(16), length: blob.length, sha256: await hashInSlices(blob), replyTo };
}

/** Sending without the payload would differ from the message that the audit log records. */
export function requireUnreleased(peer: PeerId, blob: Uint8Array, sizeBytes: number): void {
	if (blob.length !== sizeBytes)
		throw unreachable(peer, "a payload's memory was released before it was sent");
}

/** Yields between slices so that a large payload does not hold up heartbeats. */
async function hashInSlices(blob: Uint8Array): Promise<Uint8Array> {
	const known = rememberedHash(blob);
	if (known !== undefined) return known;
	const hash = createHash("sha256");
	for (let at = 0; at < blob.length; at += HASHED_BYTES) {
		if (at > 0) await nextTurn();
		hash.update(blob.subarray(at, at + HASHED_BYTES));
	}
	const digest = hash.digest();
	rememberHash(blob, digest);
	return digest;
}

export function refusal(code: string, message: string): AlthingError {
	return new AlthingError(
		["network.too_large", "network.timeout", "network.busy"].includes(code) ? code : "network.refused",
		`The peer refused the payload: ${message}`,
	);
}

function asAlthingError(error: unknown, peer: PeerId): AlthingError {
	if (error instanceof AlthingError) return error;
	const timedOut = error instanceof DOMException && error.name === "TimeoutError";
	return new AlthingError(
		timedOut ? "network.timeout" : "network.unreachable",
		timedOut
			? `The payload to ${peer} was not accepted or received in time.`
			: `The payload to ${peer} could not be delivered: the link broke ${ATTEMPTS} times.`,
		{ peer },
		{ cause: error },
	);
}

class FrameQueue {
	readonly #frames: Uint8Array[] = [];
	#error: Error | undefined;
	#wake: (() => void) | undefined;

	push(frame: Uint8Array): void {
		this.#frames.push(frame);
		this.#wake?.();
	}

	end(error: Error): void {
		this.#error = error;
		this.#wake?.();
	}

	next(signal: AbortSignal): Promise<Uint8Array> {
		return new Promise((resolve, reject) => {
			const look = (): void => {
				const frame = this.#frames.shift();
				if (frame === undefined && this.#error === undefined && !signal.aborted) return;
				this.#wake = undefined;
				signal.removeEventListener("abort", look);
				if (frame !== undefined) resolve(frame);
				else reject(this.#error ?? signal.reason);
			};
			this.#wake = look;
			signal.addEventListener("abort", look);
			look();
		});
	}
}
