/** Tracks each neighbor's link state, round and received models. */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Fault } from "../contract.ts";
import type { ReceivedModel } from "./contract.ts";
import { type GossipSession, type ModelMessage, verifyModel } from "./messages.ts";

/**
 * The number of future rounds whose models are kept. A node skips rounds to catch up with neighbors that are
 * further ahead.
 */
const WINDOW = 1;

interface Neighbour {
	readonly peer: PeerId;
	readonly weight: number;
	linked: boolean;
	/** The latest round that the neighbor is known to have reached. */
	round: number;
	/** The neighbor's models by round, from the current round to WINDOW rounds ahead. */
	readonly models: Map<number, { readonly message: ModelMessage; readonly model: Uint8Array }>;
}

export class Neighbourhood {
	readonly #session: GossipSession;
	readonly #modelBytes: number;
	readonly #rounds: number;
	readonly #neighbours: ReadonlyMap<PeerId, Neighbour>;

	constructor(
		session: GossipSession,
		neighbours: readonly { readonly peer: PeerId; readonly weight: number }[],
		limits: { readonly modelBytes: number; readonly rounds: number },
	) {
		this.#session = session;
		this.#modelBytes = limits.modelBytes;
		this.#rounds = limits.rounds;
		this.#neighbours = new Map(
			neighbours.map(({ peer, weight }) => [
				peer,
				{ peer, weight, linked: false, round: 0, models: new Map() },
			]),
		);
	}

	get peers(): PeerId[] {
		return [...this.#neighbours.keys()];
	}

	has(peer: PeerId): boolean {
		return this.#neighbours.has(peer);
	}

	link(peer: PeerId, linked: boolean): void {
		const neighbour = this.#neighbours.get(peer);
		if (neighbour !== undefined) neighbour.linked = linked;
	}

	/**
	 * Records that a neighbor has reached a round. The value never decreases, and is bounded by the job's round
	 * count.
	 */
	heard(peer: PeerId, round: number): void {
		const neighbour = this.#neighbours.get(peer);
		if (neighbour !== undefined) neighbour.round = Math.max(neighbour.round, Math.min(round, this.#rounds));
	}

	/**
	 * Stores a neighbor's model if it belongs to this round or the next. Other models only update the sender's
	 * position.
	 * @returns a fault if the model is invalid
	 */
	take(
		from: PeerId,
		message: ModelMessage,
		blob: Uint8Array | undefined,
		present: number,
	): Fault | undefined {
		const neighbour = this.#neighbours.get(from);
		if (neighbour === undefined) return undefined;
		if (message.round >= this.#rounds)
			return fault(from, "gossip.bad_round", `a model of round ${message.round} of ${this.#rounds}`);
		if (!verifyModel(from, this.#session, message))
			return fault(from, "gossip.bad_signature", "a model whose signature does not verify");
		if (blob?.length !== this.#modelBytes)
			return fault(
				from,
				"gossip.bad_model",
				`a model of ${blob?.length ?? 0} bytes where ${this.#modelBytes} were expected`,
			);
		if (!equalBytes(sha256(blob), message.hash))
			return fault(from, "gossip.bad_model", "a model that does not match its signed hash");
		const known = neighbour.models.get(message.round)?.message;
		if (known !== undefined) {
			if (equalBytes(known.hash, message.hash)) return undefined;
			return {
				peer: from,
				code: "gossip.equivocation",
				message: `two different models of round ${message.round}, both signed`,
				proof: true,
				evidence: [known, message].map(({ hash, signature }) => Buffer.concat([hash, signature])),
			};
		}
		this.heard(from, message.round);
		if (message.round >= present && message.round <= present + WINDOW)
			neighbour.models.set(message.round, { message, model: blob });
		return undefined;
	}

	/** Returns the models received for a round, in neighbor order. */
	received(round: number): ReceivedModel[] {
		return [...this.#neighbours.values()].flatMap(({ peer, weight, models }) => {
			const model = models.get(round)?.model;
			return model === undefined ? [] : [{ peer, weight, model }];
		});
	}

	/** Returns the connected neighbors whose model for the round may still arrive. */
	missing(round: number): PeerId[] {
		return [...this.#neighbours.values()]
			.filter((one) => one.linked && !one.models.has(round) && one.round <= round)
			.map(({ peer }) => peer);
	}

	/** Whether any neighbor is past the round. */
	anyBeyond(round: number): boolean {
		return [...this.#neighbours.values()].some((one) => one.round > round);
	}

	/**
	 * The latest round that more than half of all neighbors have reached, so that a minority cannot make this
	 * node skip rounds.
	 */
	get commonRound(): number {
		const rounds = [...this.#neighbours.values()].map(({ round }) => round).sort((a, b) => b - a);
		return rounds[Math.floor(rounds.length / 2)] ?? 0;
	}

	/** Discards the models of earlier rounds. */
	forgetBefore(round: number): void {
		for (const { models } of this.#neighbours.values())
			for (const known of models.keys()) if (known < round) models.delete(known);
	}
}

/** Returns a fault that third parties cannot verify. */
function fault(peer: PeerId, code: string, message: string): Fault {
	return { peer, code, message, proof: false };
}
