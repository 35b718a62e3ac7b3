/** Derives the changes that the network needs from a test's results. A pair of nodes needs only one working direction. */
import { isIP } from "node:net";
import type { FirewallRule, MemberReach, Obstacle, ReachReport } from "../../api/operations/reach.ts";
import { classifyHost } from "../../network/libp2p/discovery/addressKinds.ts";
import type { Endpoint } from "../../network/libp2p/transports/endpoint.ts";
import { authorityOf } from "../../outbound/failure.ts";
import { isLoopback } from "../../outbound/loopback.ts";
import { endpointOf } from "../../outbound/proxy.ts";
import { quoteName } from "./requestText.ts";

type Failure = NonNullable<MemberReach["failure"]>;

export interface Situation {
	readonly members: readonly MemberReach[];
	readonly relays: ReachReport["relays"];
	readonly isMember: boolean;
	/** The IP addresses of this machine. */
	readonly ownHosts: readonly string[];
	readonly listening: readonly Endpoint[];
	readonly advertised: readonly Endpoint[];
	/** The address from which members see this node, if it is not one of `ownHosts`. */
	readonly seenAs: string | undefined;
}

/** No rule on this side removes any other obstacle. */
const RULE_KINDS: Partial<Record<Obstacle["code"], FirewallRule["kind"]>> = {
	dns_unknown: "dns",
	dns_unanswered: "dns",
	port_refused: "outbound",
	port_dropped: "outbound",
	port_unreachable: "outbound",
	proxy_dns: "dns",
	proxy_unreachable: "outbound",
	proxy_login: "proxy_login",
	proxy_refused: "proxy_allow",
	certificate_untrusted: "tls_inspection",
	websocket: "tls_inspection",
};

/** The rule for these obstacles has the proxy itself as its destination. */
const OBSTACLES_AT_PROXY: readonly Obstacle["code"][] = ["proxy_dns", "proxy_unreachable", "proxy_login"];

/** Whether a current member, or the next one to join, needs to open connections to this node. */
export function needsInbound(situation: Situation): boolean {
	const { members, relays, isMember } = situation;
	if (members.length === 0) return isMember && relays.length === 0;
	const dialsThisNode = ({ hasRoute, outbound }: MemberReach) => hasRoute && outbound === "failed";
	return members.some((member) => dialsThisNode(member) || mustDialThisNode(member, situation));
}

export function deriveRules(situation: Situation): FirewallRule[] {
	const { members, relays } = situation;
	const blocked = [
		...members
			.filter((member) => !member.hasRoute && !mustDialThisNode(member, situation))
			.map(({ organization, failure }) => ({ target: nameMember(organization), failure })),
		...relays.map(({ failure }) => ({ target: "the federation's relay", failure })),
	];

	// One rule can serve several members, as it does for a proxy or a relay.
	const groups = new Map<string, { rule: Omit<FirewallRule, "purpose">; targets: Set<string> }>();
	for (const { target, failure } of blocked) {
		const rule = failure && deriveOutboundRule(failure, situation.ownHosts);
		if (rule === undefined) continue;
		const key = [rule.kind, rule.destination, rule.port].join(" ");
		const group = groups.getOrInsertComputed(key, () => ({ rule, targets: new Set() }));
		group.targets.add(target);
	}
	const outbound = [...groups.values()].map(({ rule, targets }) => ({
		...rule,
		purpose: `Connect to ${[...targets].join(", ")}.`,
	}));
	return [...outbound, ...deriveInboundRules(situation)];
}

/** Whether a member has no address that another organization could dial, so that it can only connect to this node. */
function mustDialThisNode({ hasRoute, failure }: MemberReach, situation: Situation): boolean {
	if (hasRoute || failure === undefined || !situation.isMember) return false;
	const { code, host = "" } = failure.obstacle;
	if (code === "no_address") return true;
	// Members may share a private network, but not if they see this node's address translated.
	const isSilent = code === "port_dropped" || code === "port_unreachable";
	return isSilent && situation.seenAs !== undefined && classifyHost(host, situation.ownHosts) === "private";
}

function deriveOutboundRule(
	failure: Failure,
	ownHosts: readonly string[],
): Omit<FirewallRule, "purpose"> | undefined {
	const { code, host = "", port = 0, proxy, status = 0 } = failure.obstacle;
	const kind = RULE_KINDS[code];
	// A status from 500 comes from a web server whose node is down.
	if (kind === undefined || status >= 500) return undefined;

	const proxyEndpoint = proxy === undefined ? undefined : endpointOf(new URL(`http://${proxy}`));
	const isForProxy = proxyEndpoint !== undefined && OBSTACLES_AT_PROXY.includes(code);
	const target = isForProxy ? proxyEndpoint : { host, port };
	const hostKind = classifyHost(target.host, ownHosts);
	if (hostKind === "local" && kind !== "proxy_login") return undefined;

	const notes = [`The test failed, because ${failure.reason}.`];
	if (code === "port_refused") notes.push("A node that is not running also refuses connections.");
	if (hostKind === "private" && !isForProxy)
		notes.push("This address is private, so the rule helps only if a route leads to it, such as a VPN.");

	// Through a proxy, this machine's own connection is the one to the proxy.
	const source =
		proxyEndpoint === undefined
			? chooseSources(ownHosts, target.host, failure.address)
			: chooseSources(ownHosts, proxyEndpoint.host);
	if (source.length === 0 && ownHosts.length > 0)
		notes.push(`This machine has only IPv${isIP(ownHosts[0]!)} addresses, so a rule alone cannot help.`);
	return {
		kind,
		direction: "outbound",
		source,
		destination: target.host,
		port: target.port,
		protocol: "tcp",
		...(proxy !== undefined && !isForProxy && { proxy }),
		observed: notes.join(" "),
	};
}

/**
 * Returns this machine's addresses of the destination's family.
 * @param address the destination's multiaddr. Unless it states a family, a name counts as IPv4 if the machine has that.
 */
function chooseSources(ownHosts: readonly string[], destination: string, address = ""): string[] {
	const stated = Number(/^\/dns([46])\//.exec(address)?.[1] ?? 0);
	const family = isIP(destination) || stated || isIP(ownHosts[0] ?? "");
	return ownHosts.filter((host) => isIP(host) === family);
}

function deriveInboundRules(situation: Situation): FirewallRule[] {
	const { members, ownHosts, listening, advertised, seenAs } = situation;
	const waiting = members.filter((member) => mustDialThisNode(member, situation));
	const isAlone = members.length === 0 && needsInbound(situation);
	// If one member can dial this node, the port is open, and the others are down or blocked at their end.
	if (!isAlone && (waiting.length === 0 || members.some(({ inbound }) => inbound === "direct"))) return [];

	const remote = advertised.filter(({ host }) => !isLoopback(host));
	const entry = remote.find(({ host }) => classifyHost(host) === "public") ?? remote[0];
	if (entry === undefined || listening.length === 0) return [];
	const isOwn = ownHosts.includes(entry.host);
	const listener = isOwn ? entry : findListener(listening, entry, ownHosts);
	// The translation of IPv4 says nothing about an IPv6 address.
	const translated = seenAs !== undefined && isIP(seenAs) === entry.family ? seenAs : undefined;
	const outside = isOwn ? translated : entry.host;

	const names = waiting.map(({ organization }) => nameMember(organization)).join(", ");
	return [
		{
			kind: "inbound",
			direction: "inbound",
			source: [],
			destination: listener.host,
			port: listener.port,
			protocol: "tcp",
			...(outside !== undefined && { forwardFrom: authorityOf(outside, entry.port) }),
			purpose: `Accept connections from ${isAlone ? "the organizations that this node invites" : names}.`,
			observed: isAlone
				? "Not tested, because the federation has no other member yet."
				: "This node has no address at which it can reach them, and no member was seen to reach this node. An open port at their end, or a relay, would also do.",
		},
	];
}

/**
 * Returns where connections to an announced address must arrive. A listener on loopback stands behind a web server on this
 * machine, which then has the announced port.
 */
function findListener(
	listening: readonly Endpoint[],
	announced: Endpoint,
	ownHosts: readonly string[],
): { host: string; port: number } {
	const isTcp = announced.kind === "tcp";
	const fitting = listening.filter(({ kind, host }) => (kind === "tcp") === isTcp && !isLoopback(host));
	const ofFamily = fitting.filter(({ family }) => family === announced.family);
	const choices = ofFamily.length > 0 ? ofFamily : fitting;
	const listener = choices.find(({ port }) => port === announced.port) ?? choices[0];
	const { host = "", port = 0, family = announced.family } = listener ?? {};
	const ownHost = ownHosts.find((own) => isIP(own) === family) ?? ownHosts[0];
	return {
		host: ownHosts.includes(host) ? host : (ownHost ?? announced.host),
		port: port || announced.port,
	};
}

function nameMember(organization: string | undefined): string {
	return organization === undefined ? "the inviting member" : quoteName(organization);
}
