/** Sends large payloads with flow control and retries. */
import { createHash } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Connection } from "@libp2p/interface";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { rememberedHash, rememberHash } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { type Permit, PermitPool } from "../limits/permits.ts";
import { unreachable } from "../links/link.ts";
import { type Confirm, PART_STEP_BYTES, type SendWindow } from "../links/sendWindow.ts";
import type { NetworkLimits, NetworkLog } from "../options.ts";
import { malformed, PART_BYTES } from "../wire/frames.ts";
import { Wire } from "../wire/wire.ts";
import { Patience } from "./pace.ts";
import {
	ATTEMPTS,
	encodeHeader,
	encodeOffer,
	MAX_OFFER_BYTES,
	type Offer,
	readAnswer,
	readReport,
} from "./payloadFormat.ts";

/** The bytes hashed in one turn of the event loop. */
const HASHED_BYTES = 4 * 2 ** 20;
/** The hashes that are being computed. One payload often goes to all members at once. */
const hashing = new WeakMap<Uint8Array, Promise<Uint8Array>>();

interface Deps {
	readonly limits: NetworkLimits;
	readonly log: NetworkLog;
	readonly protocol: string;
	readonly members: () => number;
	/** Returns an open connection, waiting a while if necessary. Rejects with `network.unreachable`. */
	readonly connection: (peer: PeerId) => Promise<Connection>;
	/** Returns the window of the link to a peer, if it has one. */
	readonly window: (peer: PeerId) => SendWindow | undefined;
}

/** One payload, through all its attempts. */
interface Outgoing {
	readonly peer: PeerId;
	readonly offer: Offer;
	readonly blob: Uint8Array;
	readonly patience: Patience;
	readonly signal: AbortSignal;
	/** The most that the receiver has said it holds. */
	heldBytes: number;
}

/**
 * Sends payloads. Makes an offer, waits for the grant, sends from the receiver's offset, and resumes after a
 * break.
 */
export class PayloadSender {
	readonly #deps: Deps;
	readonly #outgoing: PermitPool;

	constructor(deps: Deps) {
		this.#deps = deps;
		// Offering more than the receiver grants would only queue them there.
		this.#outgoing = new PermitPool(Number.POSITIVE_INFINITY, deps.limits.payloadPermitsPerPeer);
	}

	/**
	 * Resolves with the hex transfer id once the receiver holds the whole payload and has
	 * checked its hash. Rejects with `network.unreachable`, `network.refused`,
	 * `network.too_large`, `network.corrupt`, a `TimeoutError`, or the reason of `until`.
	 */
	send(peer: PeerId, offer: Offer, blob: Uint8Array, until?: AbortSignal): Promise<string> {
		const attempts = async (patience: Patience, signal: AbortSignal): Promise<string> => {
			const outgoing: Outgoing = { peer, offer, blob, patience, signal, heldBytes: 0 };
			for (let attempt = 1; ; attempt += 1) {
				const connection = await this.#deps.connection(peer);
				requireUnreleased(peer, blob, offer.length);
				const { heldBytes } = outgoing;
				try {
					await this.#transfer(connection, outgoing);
					return toHex(offer.transfer);
				} catch (error) {
					signal.throwIfAborted();
					if (outgoing.heldBytes > heldBytes) attempt = 0;
					if (error instanceof AlthingError || attempt === ATTEMPTS) throw asAlthingError(error, peer);
					this.#deps.log.info(
						{ peer, attempt, reason: String(error) },
						"payload stream broke, offering again",
					);
				}
			}
		};
		return this.inTurn(peer, offer, attempts, until);
	}

	/** Runs a transfer once few enough others to this peer are under way. */
	async inTurn<T>(
		peer: PeerId,
		{ length }: Offer,
		transfer: (patience: Patience, signal: AbortSignal) => Promise<T>,
		until?: AbortSignal,
	): Promise<T> {
		const patience = new Patience(this.#deps.limits, this.#deps.members(), length);
		const signal = until === undefined ? patience.signal : AbortSignal.any([patience.signal, until]);
		let permit: Permit | undefined;
		try {
			permit = await this.#outgoing.acquire(peer, signal);
			return await transfer(patience, signal);
		} finally {
			permit?.release();
			patience.end();
		}
	}

	async #transfer(connection: Connection, outgoing: Outgoing): Promise<void> {
		const { peer, offer, blob, patience, signal } = outgoing;
		const stream = await connection.newStream(this.#deps.protocol, {
			signal: AbortSignal.any([signal, AbortSignal.timeout(10_000)]),
			runOnLimitedConnection: true,
		});
		const granted = Promise.withResolvers<number>();
		const judged = Promise.withResolvers<string>();
		for (const { promise } of [granted, judged]) promise.catch(() => {});
		const parts: { readonly end: number; readonly confirm: Confirm }[] = [];
		const confirmUpTo = (have: number, arrivedMs?: number): void => {
			while (parts[0] !== undefined && parts[0].end <= have) parts.shift()?.confirm(arrivedMs);
		};
		const end = (error: unknown): void => {
			for (const { reject } of [granted, judged]) reject(error);
			confirmUpTo(offer.length);
		};

		let isAnswered = false;
		const onFrame = (frame: Uint8Array): void => {
			const said = isAnswered ? readReport(frame) : readAnswer(frame);
			isAnswered = true;
			if (said.kind === "refused") throw refusal(said.code, said.message);
			if (said.kind !== "grant" && said.kind !== "receipt") {
				judged.resolve(said.kind);
				return;
			}
			if (said.have > offer.length) throw malformed("a grant beyond the end of the payload");
			outgoing.heldBytes = Math.max(outgoing.heldBytes, said.have);
			if (said.kind === "grant") granted.resolve(said.have);
			else {
				confirmUpTo(said.have, said.atMs);
				patience.reach(said.have);
			}
		};
		const wire = new Wire(stream, MAX_OFFER_BYTES, {
			onFrame,
			onEnd: (error) => end(error ?? new Error("the payload stream ended early")),
		});
		const onAbort = (): void => end(signal.reason);
		signal.addEventListener("abort", onAbort);

		try {
			await wire.write(encodeOffer(offer), signal);
			patience.queue();
			const have = await granted.promise;
			patience.reach(have);
			const window = this.#deps.window(peer);
			await wire.write(encodeHeader(offer.length, offer.sha256, have > 0), signal);
			for (let at = have; at < offer.length;) {
				const partBytes = (await window?.room(signal, patience.drained)) ?? PART_BYTES;
				const next = Math.min(offer.length, at - (at % PART_STEP_BYTES) + partBytes);
				requireUnreleased(peer, blob, offer.length);
				if (window !== undefined) parts.push({ end: next, confirm: window.add(next - at) });
				await wire.write(blob.subarray(at, next), signal);
				at = next;
			}
			if ((await judged.promise) === "corrupt")
				throw new AlthingError("network.corrupt", "The payload was corrupted in transit.");
			await wire.close();
		} catch (error) {
			wire.abort(error as Error);
			throw error;
		} finally {
			signal.removeEventListener("abort", onAbort);
			confirmUpTo(offer.length);
		}
	}
}

/** @param replyTo the id of the request that the payload answers, or 0 */
export async function offerOf(blob: Uint8Array, replyTo: number): Promise<Offer> {
	const { length } = blob;
	const hashed = hashing.getOrInsertComputed(blob, () =>
		hashInSlices(blob).finally(() => hashing.delete(blob)),
	);
	return { transfer: randomBytes(16), length, sha256: await hashed, replyTo };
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
			: `The payload to ${peer} could not be delivered: the link broke ${ATTEMPTS} times in a row without progress.`,
		{ peer },
		{ cause: error },
	);
}
