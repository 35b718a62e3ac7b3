/** Moves a link onto a circuit through a member, and back. */
import type { Connection } from "@libp2p/interface";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { CarriedLink, Detours } from "../../port.ts";
import type { Dialer } from "../discovery/dialer.ts";
import type { LinkPool } from "../linkPool.ts";
import { unreachable } from "../links/link.ts";
import type { Membership, NetworkLimits } from "../options.ts";
import { isRelayed } from "../wire/circuits.ts";
import type { Forwarding } from "./forwarding.ts";
import type { Relays } from "./relays.ts";

interface DetourDeps {
	readonly limits: Pick<NetworkLimits, "layeredDialMs">;
	readonly membership: Pick<Membership, "classify">;
	readonly links: Pick<LinkPool, "open" | "leave" | "linkNow">;
	readonly dialer: Pick<Dialer, "dialAgain">;
	readonly relays: Pick<Relays, "dialThrough" | "carrierOf">;
	readonly forwarding: Pick<Forwarding, "carried">;
}

const isDirect = ({ remoteAddr }: Connection): boolean => !isRelayed(remoteAddr.toString());

export class CircuitDetours implements Detours {
	readonly #deps: DetourDeps;

	constructor(deps: DetourDeps) {
		this.#deps = deps;
	}

	/** Returns the member that relays the link to a peer. */
	carrierOf(peer: PeerId): PeerId | undefined {
		const link = this.#deps.links.open.get(peer);
		return link && this.#deps.relays.carrierOf(link.connection);
	}

	async linkThrough(peer: PeerId, via: PeerId, signal?: AbortSignal): Promise<void> {
		const { limits, membership, links, relays } = this.#deps;
		const toCarrier = links.open.get(via)?.connection;
		if (toCarrier === undefined || !isDirect(toCarrier) || membership.classify(via) !== "member")
			throw unreachable(peer, `this node has no direct link to a member ${via}`);

		const timeout = AbortSignal.timeout(limits.layeredDialMs);
		try {
			await relays.dialThrough(peer, via, signal ? AbortSignal.any([signal, timeout]) : timeout);
		} catch (error) {
			throw unreachable(peer, `${via} did not relay to it`, error);
		}
		links.leave(peer, isDirect);
		await links.linkNow(peer);
	}

	/** Follows a peer that has moved its half of the link onto a circuit, without waiting for the old path to time out. */
	greeted(connection: Connection): void {
		if (this.#deps.relays.carrierOf(connection) !== undefined)
			this.#deps.links.leave(connection.remotePeer.toString(), isDirect);
	}

	async linkDirectly(peer: PeerId): Promise<boolean> {
		const { links, dialer, relays } = this.#deps;
		try {
			if (this.carrierOf(peer) !== undefined) {
				await dialer.dialAgain(peer);
				links.leave(peer, (connection) => relays.carrierOf(connection) !== undefined);
			}
			return relays.carrierOf((await links.linkNow(peer)).connection) === undefined;
		} catch {
			// `LinkFailures` has observed why each dial failed.
			return false;
		}
	}

	carried(): CarriedLink[] {
		return this.#deps.forwarding.carried();
	}
}
