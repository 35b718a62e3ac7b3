/**
 * A firewalled network in Linux network namespaces.
 *
 * ```text
 * members --- gateway (nftables, tinyproxy) --- relay.example.org, standby.example.org
 * ```
 *
 * The gateway routes, but its firewall lets members reach only the proxy's port. Only the gateway resolves names.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { RoutedNetwork, type Running } from "../routedNetwork.ts";

export const PROXY = { address: "10.77.0.1:3128", user: "althing", password: "proxy-secret" };

/** What the proxy and the relays' certificates need. */
export const FIREWALL_PROGRAMS = ["openssl", "tinyproxy"];

/** Packets are rejected rather than dropped, so that a probe needs no timeout. */
const writeRules = (outside: readonly string[]) => `table inet firewall {
	counter blocked {}
	chain block {
		meta l4proto tcp counter name blocked reject with tcp reset
		meta l4proto udp counter name blocked reject
	}
	chain input {
		type filter hook input priority 0; policy drop;
		iifname { lo, ${outside.map((machine) => `to-${machine}`).join(", ")} } accept
		tcp dport 3128 accept
		jump block
	}
	chain forward {
		type filter hook forward priority 0; policy drop;
		jump block
	}
}
`;

const PROXY_CONFIGURATION = `Listen 10.77.0.1
Port 3128
Timeout 600
LogLevel Info
BasicAuth ${PROXY.user} ${PROXY.password}
ConnectPort 443
`;

export class FirewalledNetwork extends RoutedNetwork {
	#proxy: Running | undefined;

	/**
	 * Builds the gateway and the other machines, and starts the proxy. Cleans up if that fails.
	 * @param outside the machines outside the firewall. Each is named MACHINE.example.org.
	 */
	static async build(members: readonly string[], outside = ["relay", "standby"]): Promise<FirewalledNetwork> {
		const network = new FirewalledNetwork([...outside, ...members]);
		try {
			await network.wire(
				outside.map((machine) => `${network.addressOf(machine)} ${machine}.example.org\n`).join(""),
			);
			await writeFile(join(network.directory, "gateway/rules.nft"), writeRules(outside));
			await network.run("gateway", "nft --file rules.nft");
			await network.startProxy();
			return network;
		} catch (error) {
			await network.remove();
			throw error;
		}
	}

	/** Starts the proxy, or restarts it. @param allowed the only hosts that it tunnels to, if it has an allow-list */
	async startProxy(allowed?: readonly string[]): Promise<void> {
		await this.#proxy?.kill();
		const list = join(this.directory, "gateway/allowed.txt");
		await writeFile(list, (allowed ?? []).map((host) => `^${host}$\n`).join(""));
		const filter = allowed === undefined ? "" : `Filter "${list}"\nFilterDefaultDeny Yes\n`;
		await writeFile(join(this.directory, "gateway/proxy.conf"), PROXY_CONFIGURATION + filter);
		this.#proxy = this.start("gateway", "exec tinyproxy -d -c proxy.conf");
		await this.#proxy.untilPrinted("Accepting connections");
	}

	/** Returns the number of TCP and UDP packets that the firewall has rejected. */
	async blockedPackets(): Promise<number> {
		const listed = await this.run("gateway", "nft list counter inet firewall blocked");
		return Number(/packets (\d+)/.exec(listed)?.[1]);
	}
}
