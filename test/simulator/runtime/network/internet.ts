/** Connects the nodes of one scenario, and shows every packet to its taps. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { NetworkOptions } from "#node/network/libp2p/options.ts";
import type { Packet } from "#node/network/port.ts";
import { SimulatedWorld } from "#testnet/simulate/network.ts";
import type { LinkCondition } from "#testnet/simulate/routes.ts";
import type { Host, SimulatedProcess, System } from "../system/process.ts";
import { Wires } from "./wires.ts";

const DOWN: LinkCondition = { state: "down" };

/** A packet that has left a node. It may still be lost on its way. A tap must not change its bytes. */
export interface SentPacket extends Packet {
	readonly atMs: number;
	readonly kind: "message" | "request" | "answer" | "announcement";
	/** The sites' names. An announcement has no single receiver. */
	readonly from: string;
	readonly to: string | undefined;
	/** The channel, method or topic. */
	readonly channel: string;
}

export interface NetworkHost extends Host {
	readonly internet: Internet;
	readonly ip: string;
}

/** A node's presence on the network. After a power cut it stays until the node is back, but answers nothing. */
export interface Endpoint {
	readonly self: PeerId;
	readonly host: NetworkHost;
	readonly process: SimulatedProcess;
	readonly options: NetworkOptions;
	/** Introduces the node to those that it can reach, as its hello does. */
	greet(): void;
	close(): void;
}

export class Internet {
	readonly wires: Wires;
	readonly world: SimulatedWorld;
	readonly endpoints = new Map<PeerId, Endpoint>();
	/** The site of every peer id that the scenario has seen. */
	readonly hosts = new Map<PeerId, NetworkHost>();
	readonly taps = new Set<(packet: SentPacket) => void>();
	readonly #system: System;

	constructor(system: System, latencyMs: readonly [number, number]) {
		const { scheduler, random } = system;
		this.#system = system;
		this.wires = new Wires(system, () => this.refresh());
		this.world = new SimulatedWorld({
			clock: { nowMs: () => scheduler.nowMs, after: (delayMs, run) => scheduler.after(delayMs, run) },
			seed: random.below(2 ** 31),
			latencyMs,
			findLink: (a, b) => this.#findLink(a, b),
		});
	}

	refresh(): void {
		for (const endpoint of this.endpoints.values()) endpoint.greet();
		this.world.changed();
	}

	/** Closes what a site's ended processes have left open, as its kernel or the next boot does. */
	closeEndpoints(host: Host): void {
		for (const endpoint of [...this.endpoints.values()])
			if (endpoint.host === host && !endpoint.process.isAlive) endpoint.close();
	}

	report(
		kind: SentPacket["kind"],
		from: Host,
		to: PeerId | undefined,
		channel: string,
		packet: Packet,
	): void {
		const { body, blob } = packet;
		const receiver = to && this.hosts.get(to)?.name;
		const sent = {
			atMs: this.#system.scheduler.nowMs,
			kind,
			from: from.name,
			to: receiver,
			channel,
			body,
			blob,
		};
		for (const tap of this.taps) tap(sent);
	}

	#findLink(a: PeerId, b: PeerId): LinkCondition {
		const [first, second] = [this.endpoints.get(a), this.endpoints.get(b)];
		if (first === undefined || first.options.federationId !== second?.options.federationId) return DOWN;
		return this.wires.findLink(first.host, second.host);
	}
}
