/** Decodes membership messages, and distinguishes those of a newer build from garbage. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { readNewerChain } from "../../protocols/federation/charter/newerChain.ts";
import {
	type CharterChain,
	decodeFederationMessage,
	type FederationMessage,
} from "../../protocols/federation/index.ts";
import { UnreadMessage } from "../../protocols/wire.ts";
import type { Logger } from "../logging/logger.ts";
import { isExcused } from "../network/excuses.ts";
import type { Libp2pNetwork } from "../network/libp2p/index.ts";
import type { Network } from "../network/port.ts";

interface Surroundings {
	readonly chain: CharterChain | undefined;
	readonly network: (Pick<Network, "versions"> & Pick<Libp2pNetwork, "reportFault">) | undefined;
}

export class MessageReader {
	readonly #log: Pick<Logger, "warn" | "error">;
	#upgradeNotice: string | undefined;

	constructor(log: Pick<Logger, "warn" | "error">) {
		this.#log = log;
	}

	/** Set once this node has seen a certified charter version that it cannot read. */
	get upgradeNotice(): string | undefined {
		return this.#upgradeNotice;
	}

	/** Returns the message, the readable part of a newer build's chain, or undefined if it is dropped. */
	read(from: PeerId, body: Uint8Array, { chain, network }: Surroundings): FederationMessage | undefined {
		try {
			return decodeFederationMessage(body);
		} catch (error) {
			const newer = chain && error instanceof UnreadMessage ? readNewerChain(body, chain) : undefined;
			if (chain && newer?.isCertified) this.#mustUpgrade(chain.head.version + 1);
			else if (!isExcused(network, from, error)) {
				this.#log.warn({ peer: from, err: error }, "dropped a malformed federation message");
				network?.reportFault(from, "federation.malformed");
				return undefined;
			}
			return newer?.readable.length ? { kind: "chain", links: newer.readable } : undefined;
		}
	}

	#mustUpgrade(version: number): void {
		const notice = `This node must upgrade: the members have certified charter version ${version}, which this build cannot read. Until then it cannot take part in new jobs.`;
		if (notice !== this.#upgradeNotice)
			this.#log.error({ code: "federation.upgrade_needed", version }, notice);
		this.#upgradeNotice = notice;
	}
}
