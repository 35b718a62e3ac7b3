/** Members that exchange offers on the simulated network. */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { type PeerId, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { OfferExchange, type OffersChanged } from "#protocols/offers/exchange.ts";
import { decodeOfferMessage, type OfferMessage } from "#protocols/offers/messages.ts";
import { encodeOffers, type OfferList } from "#protocols/offers/offerList.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { MachineSimulation, type SimulationOptions } from "#testnet/simulate/machines.ts";

export const PEERS = [1, 2, 3].map((byte) => signingKeyFromSeed(new Uint8Array(32).fill(byte)).peer);

/** One offer, whose only column has this upper bound. */
export function offersWith(largest: number): OfferList {
	const features = { scale: "unit", columns: { age: { kind: "number", bounds: [0, largest] } } };
	return new Map([["visits", registeredSchemaShape.parse({ name: "visits", features })]]);
}

/** {@link offersWith}, and an offer with a text column. */
export function offersWithText(largest: number): OfferList {
	const encoder = { name: "words", sha256: "ab".repeat(32) };
	const features = { scale: "unit", columns: { note: { kind: "text", encoder, width: 384 } } };
	return new Map([
		["notes", registeredSchemaShape.parse({ name: "notes", features })],
		...offersWith(largest),
	]);
}

export class OfferSimulation extends MachineSimulation<OfferMessage, never, never, OffersChanged> {
	readonly #machines = new Map<PeerId, OfferExchange>();
	readonly #published = new Map<PeerId, OfferList>();
	#runs = 0;

	constructor(options: Partial<SimulationOptions<OfferMessage, never, never>> = {}) {
		super({
			seed: 1,
			encode: encodeCanonical,
			decode: decodeOfferMessage,
			runTask: (task) => task,
			...options,
		});
		for (const peer of PEERS) this.boot(peer);
	}

	/** Starts a member, or restarts it with nothing but its own offers. */
	boot(peer: PeerId): void {
		if (this.isRunning(peer)) this.crash(peer);
		const machine = new OfferExchange(this.#runs++);
		machine.publish(encodeOffers(this.#published.get(peer) ?? new Map()));
		this.#machines.set(peer, machine);
		this.add(peer, machine);
		this.at(this.nowMs, () => this.setMembers(peer, PEERS));
	}

	setMembers(peer: PeerId, members: readonly PeerId[]): void {
		const others = members.filter((member) => member !== peer);
		this.perform(peer, this.machine(peer).membersChanged(others, this.nowMs));
	}

	publish(peer: PeerId, offers: OfferList): void {
		this.#published.set(peer, offers);
		this.perform(peer, this.machine(peer).publish(encodeOffers(offers)));
	}

	machine(peer: PeerId): OfferExchange {
		return this.#machines.get(peer) as OfferExchange;
	}

	runFor(durationMs: number): void {
		const untilMs = this.nowMs + durationMs;
		this.at(untilMs, () => undefined);
		this.run({ untilMs });
	}
}
