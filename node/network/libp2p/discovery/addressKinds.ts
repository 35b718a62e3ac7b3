/** Tells addresses apart by who is meant to dial them, and chooses the failure that an operator should see. */
import { isIP } from "node:net";
import { isPrivateIp } from "@libp2p/utils";
import { isLoopback } from "#node/outbound/loopback.ts";
import { LINK_STEPS, type LinkFailure } from "../../port.ts";
import { isRelayed } from "../wire/circuits.ts";

const MAX_SHOWN_CHARACTERS = 300;

/** From the least to the most likely to be meant for another organization. */
const KINDS = ["local", "private", "public", "relayed"] as const;

/** @param ownHosts the IP addresses of this machine, which count as local */
export function classifyAddress(address: string, ownHosts: readonly string[] = []): (typeof KINDS)[number] {
	if (isRelayed(address)) return "relayed";
	return classifyHost(/^\/(?:ip[46]|dns[46]?)\/([^/]+)/.exec(address)?.[1] ?? "", ownHosts);
}

/** Any name but `localhost` counts as public. */
export function classifyHost(host: string, ownHosts: readonly string[] = []): "local" | "private" | "public" {
	if (isLoopback(host) || ownHosts.includes(host)) return "local";
	return isIP(host) !== 0 && isPrivateIp(host) === true ? "private" : "public";
}

/**
 * Returns the most useful of a peer's failures. Nodes also advertise loopback and LAN addresses, which other
 * organizations are not meant to reach, so the kind of the route decides. Among equals the later step wins. An
 * address without a route comes last, as an IPv6 address does on a machine that has only IPv4. Then the first entry wins.
 */
export function chooseFailure(
	attempts: readonly { readonly route: string; readonly failure: LinkFailure }[],
	ownHosts: readonly string[] = [],
): LinkFailure | undefined {
	const ranked = attempts.map(({ route, failure }) => ({
		failure,
		rank:
			KINDS.indexOf(classifyAddress(route, ownHosts)) * LINK_STEPS.length + LINK_STEPS.indexOf(failure.step),
		lacksRoute: Number(failure.obstacle.code === "port_unreachable"),
	}));
	return ranked.sort((a, b) => b.rank - a.rank || a.lacksRoute - b.lacksRoute)[0]?.failure;
}

/** Peers choose their addresses, so anything that could pass for a sentence or for markup is replaced. */
export function showAddress(address: string): string {
	const plain = address.replace(/\/p2p\/\w+$/, "").replace(/[^\w/.:%-]/g, "?");
	return plain.length > MAX_SHOWN_CHARACTERS ? `${plain.slice(0, MAX_SHOWN_CHARACTERS)}…` : plain;
}
