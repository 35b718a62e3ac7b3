/** The test of whether this node and the other members can reach each other. */

import { z } from "zod";
import { count, peerId, time } from "../common.ts";

/** What was observed to prevent a connection. docs/reference/connections.md explains the codes. */
const obstacle = z.object({
	code: z.enum([
		"no_address",
		"dns_unknown",
		"dns_unanswered",
		"port_refused",
		"port_dropped",
		"port_unreachable",
		"proxy_dns",
		"proxy_unreachable",
		"proxy_login",
		"proxy_refused",
		"proxy_upstream",
		"proxy_failed",
		"certificate_untrusted",
		"certificate_expired",
		"certificate_not_yet_valid",
		"certificate_name",
		"tls",
		"websocket",
		"clock",
		"relay",
		"other_node",
		"handshake",
		"hello",
		"not_admitted",
		"version",
		// These concern connections to this node.
		"not_listening",
		"loopback_only",
		"nat",
		"unanswered",
	]),
	host: z.string().optional(),
	port: count.optional(),
	/** The host and port of the proxy that the connection used. */
	proxy: z.string().optional(),
	/** The HTTP status of the proxy's or the web server's refusal. */
	status: count.optional(),
	/** The issuer and the dates that a refused certificate states. Nobody has verified them. */
	issuer: z.string().optional(),
	validFrom: time.optional(),
	validTo: time.optional(),
	/** How far this machine's clock is ahead of the members' median. Negative if it is behind. */
	skewSeconds: z.number().optional(),
});

const finding = z.object({
	obstacle,
	reason: z.string(),
	/** What to change or to ask the network team for. */
	advice: z.string(),
});

/** Why the last attempt to connect to a peer failed. */
export const linkFailure = finding.extend({
	step: z.enum(["address", "dns", "tcp", "proxy", "tls", "websocket", "relay", "handshake", "version"]),
	/** The multiaddr that was dialed, or empty if none is known. */
	address: z.string(),
});

const memberReach = z.object({
	peer: peerId,
	/** The member's name. Absent until this node has received the charter. */
	organization: z.string().optional(),
	connected: z.boolean(),
	/** Whether a new connection can be opened, in either direction or through a relay. */
	hasRoute: z.boolean(),
	/** How this node reaches the member. */
	outbound: z.enum(["direct", "proxy", "relay", "failed", "unknown"]),
	/** Why this node cannot dial the member, or has no link to it. */
	failure: linkFailure.optional(),
	/** How the member reaches this node. `direct` includes the member's own proxy. */
	inbound: z.enum(["direct", "relay", "failed", "unknown"]),
	/** Why `inbound` is unknown. */
	untested: z.enum(["not_member", "not_connected", "no_answer", "not_asked"]).optional(),
	/** How far the member's clock is ahead of this machine's. */
	clockAheadSeconds: z.number().optional(),
});

const firewallRule = z.object({
	kind: z.enum(["outbound", "inbound", "dns", "proxy_allow", "proxy_login", "tls_inspection"]),
	direction: z.enum(["outbound", "inbound"]),
	/** IP addresses. Empty for an inbound rule, because only the other operators know theirs. */
	source: z.array(z.string()),
	/** A host name or an IP address. */
	destination: z.string(),
	port: count,
	protocol: z.literal("tcp"),
	/** The proxy that needs the change. */
	proxy: z.string().optional(),
	/** The outside host and port to forward to the destination. */
	forwardFrom: z.string().optional(),
	purpose: z.string(),
	/** What the connection test observed. */
	observed: z.string(),
});

export const reachReport = z.object({
	/** False if a member is not connected, or if this node has neither a link nor any of its relays. */
	connected: z.boolean(),
	/** The other members, or those that the ticket names. */
	members: z.array(memberReach),
	relays: z.array(z.object({ address: z.string(), failure: linkFailure.optional() })),
	inbound: z.object({
		/** Whether a current member, or the next one to join, needs to open connections to this node. */
		needed: z.boolean(),
		/** The address from which members see this node's connections, if it is not one of this machine's. */
		seenAs: z.string().optional(),
		/** Why no member can dial this node. */
		failure: finding.optional(),
	}),
	/** Present if this machine's clock differs from the members' by two minutes or more. */
	clock: obstacle.optional(),
	/** The changes that the network needs. */
	rules: z.array(firewallRule),
	/** The rules as plain text for the network team. Absent if there are none. */
	firewallRequest: z.string().optional(),
});

/** What prevents a connection, as a code with facts. */
export type Obstacle = z.infer<typeof obstacle>;
/** The connections between this node and one member. */
export type MemberReach = z.infer<typeof memberReach>;
/** One change to a firewall, a proxy or a name server. */
export type FirewallRule = z.infer<typeof firewallRule>;
/** The result of `peer.test`. */
export type ReachReport = z.infer<typeof reachReport>;
