/**
 * Asks linked members for the addresses of those that are not linked, or only through another member. The charter lists
 * only announced addresses, and the DHT forgets a peer that answers one ping late, as a founder does while it admits many
 * newcomers.
 */
import { randomInt } from "node:crypto";
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { decodeMessageOf, peerId } from "../../protocols/wire.ts";
import type { Libp2pNetwork } from "../network/libp2p/index.ts";

const METHOD = "addresses";
const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 60_000;
/** The members that are asked in one turn. */
const ASKED = 2;
const MAX_WANTED = 64;
const MAX_ADDRESSES = 8;
const MAX_ADDRESS_LENGTH = 512;
const MAX_BYTES = 2 * MAX_WANTED * MAX_ADDRESSES * MAX_ADDRESS_LENGTH;

const addressesSchema = z.array(z.string().max(MAX_ADDRESS_LENGTH)).max(MAX_ADDRESSES);
export const questionSchema = z.object({ own: addressesSchema, wanted: z.array(peerId).max(MAX_WANTED) });
/** The addresses of each wanted member, in order. */
export const answerSchema = z.array(addressesSchema).max(MAX_WANTED);

type Links = Pick<Libp2pNetwork, "addresses" | "learn" | "onPeerChange" | "onRequest" | "peers" | "request">;

/** A wrong address costs one dial, because the handshake proves who answers. */
export class AddressExchange {
	readonly #network: Links;
	readonly #closers: readonly (() => void)[];
	#timer: NodeJS.Timeout | undefined;
	#pauseMs = FIRST_PAUSE_MS;
	#isStopped = false;

	constructor(network: Links) {
		this.#network = network;
		this.#closers = [
			network.onRequest(METHOD, async (from, { body }) => ({ body: this.#answer(from, body) })),
			network.onPeerChange(() => this.#schedule()),
		];
	}

	/** Asks at once, and then less and less often while a member is missing. Call it for each charter version. */
	hurry(): void {
		clearTimeout(this.#timer);
		this.#pauseMs = FIRST_PAUSE_MS;
		void this.#takeTurn();
	}

	stop(): void {
		this.#isStopped = true;
		clearTimeout(this.#timer);
		for (const close of this.#closers) close();
	}

	#schedule(): void {
		if (this.#timer !== undefined || this.#isStopped) return;
		this.#timer = setTimeout(() => void this.#takeTurn(), this.#pauseMs).unref();
		this.#pauseMs = Math.min(2 * this.#pauseMs, LONGEST_PAUSE_MS);
	}

	async #takeTurn(): Promise<void> {
		this.#timer = undefined;
		const peers = this.#isStopped ? [] : this.#network.peers();
		const drawn = (count: number, isDirect: boolean) =>
			sample(
				peers.flatMap(({ peer, connected, via }) =>
					(connected && via === undefined) === isDirect ? peer : [],
				),
				count,
			);
		const wanted = drawn(MAX_WANTED, false);
		if (wanted.length === 0) {
			this.#pauseMs = FIRST_PAUSE_MS;
			return;
		}

		this.#schedule();
		// A member may have gone offline.
		await Promise.allSettled(drawn(ASKED, true).map((member) => this.#ask(member, wanted)));
	}

	async #ask(member: PeerId, wanted: PeerId[]): Promise<void> {
		const question = encodeCanonical({ own: fitting(this.#network.addresses()), wanted });
		const { body } = await this.#network.request(member, METHOD, { body: question });

		const answer = decodeMessageOf("federation", answerSchema, body, MAX_BYTES);
		for (const [place, peer] of wanted.entries()) this.#network.learn(peer, answer[place] ?? []);
	}

	#answer(from: PeerId, body: Uint8Array): Uint8Array {
		const { own, wanted } = decodeMessageOf("federation", questionSchema, body, MAX_BYTES);
		this.#network.learn(from, own);

		const known = new Map(this.#network.peers().map(({ peer, addresses }) => [peer, addresses]));
		return encodeCanonical(wanted.map((peer) => fitting(known.get(peer) ?? [])));
	}
}

/** Returns as many of these addresses as a member is told or remembers. */
export function fitting(addresses: readonly string[]): string[] {
	return addresses.filter(({ length }) => length <= MAX_ADDRESS_LENGTH).slice(0, MAX_ADDRESSES);
}

function sample(peers: readonly PeerId[], count: number): PeerId[] {
	const left = [...peers];
	return Array.from(
		{ length: Math.min(count, left.length) },
		() => left.splice(randomInt(left.length), 1)[0]!,
	);
}
