/** Faults on the links between sites, as firewall rules in the gateway's own network namespace. */
import { expect, vi } from "vitest";
import type { RoutedNetwork } from "../routedNetwork.ts";
import type { Site } from "./site.ts";

/** More than all of a round's control messages, and less than one slice of the model. */
const PASSED_BYTES = 256 * 1024;
/** More than control messages leave in a socket, and less than the smallest window for payloads. */
const STUCK_BYTES = 8 * 1024;

export class Gateway {
	readonly #network: RoutedNetwork;

	constructor(network: RoutedNetwork) {
		this.#network = network;
	}

	/**
	 * Lets the first bytes of a site's next large transfer to another pass, and drops the rest until {@link repair}.
	 * Resolves once they are stuck in the sender's socket, so that an accident hits the transfer on any machine.
	 */
	async interruptTransfer(from: Site, to: Site): Promise<void> {
		await this.#setRules(`${matchPackets(from, to)} quota over ${PASSED_BYTES} bytes counter drop`);

		// The kernel announces neither figure.
		await vi.waitFor(
			async () => {
				expect(await this.countBlockedPackets(), "dropped packets").toBeGreaterThan(0);
				expect(await this.#measureUnsentBytes(from, to), "unsent bytes").toBeGreaterThan(STUCK_BYTES);
			},
			{ timeout: 120_000, interval: 100 },
		);
	}

	/** Silently drops the packets in one direction. */
	dropPackets(from: Site, to: Site): Promise<void> {
		return this.#setRules(`${matchPackets(from, to)} counter drop`);
	}

	/** Answers each packet between two sites with a TCP reset. */
	resetConnections(one: Site, other: Site): Promise<void> {
		const reset = "meta l4proto tcp counter reject with tcp reset";
		return this.#setRules(`${matchPackets(one, other)} ${reset}`, `${matchPackets(other, one)} ${reset}`);
	}

	repair(): Promise<void> {
		return this.#setRules();
	}

	/** Returns the number of packets that the current fault has blocked. */
	async countBlockedPackets(): Promise<number> {
		return addMatches(await this.#network.run("gateway", "nft list ruleset"), /counter packets (\d+)/g);
	}

	/** Returns the bytes that a site has written to its connections with another, and that have not been acknowledged. */
	async #measureUnsentBytes(from: Site, to: Site): Promise<number> {
		const sockets = await this.#network.run(from.organization, `ss -Htn state established dst ${to.address}`);
		return addMatches(sockets, /^\d+ +(\d+)/gm);
	}

	/** Replaces all rules in one transaction. */
	async #setRules(...rules: string[]): Promise<void> {
		const chain = ["type filter hook forward priority 0", ...rules].map((line) => `${line};`).join(" ");
		await this.#network.run(
			"gateway",
			`nft 'flush ruleset; table ip faults { chain forward { ${chain} }; }'`,
		);
	}
}

function matchPackets(from: Site, to: Site): string {
	return `ip saddr ${from.address} ip daddr ${to.address}`;
}

function addMatches(text: string, pattern: RegExp): number {
	return [...text.matchAll(pattern)].reduce((sum, [, figure]) => sum + Number(figure), 0);
}
