/** Status, health checks and peers of the node. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import { count, peerId, time, upgradeNeeded } from "../common.ts";
import { brokenLink, carriedLink } from "../federation/links.ts";
import type { Expiry } from "./expiries.ts";
import { linkFailure, type ReachReport } from "./reach.ts";
import type { NodeResources } from "./resources.ts";

export const nodeStatus = z.object({
	peer: peerId,
	organization: z.string(),
	version: z.string(),
	/** The commit that the node runs, if known, and whether its sources had local changes. */
	commit: z.object({ hash: z.string(), modified: z.boolean() }).optional(),
	startedAt: time,
	dataDirectory: z.string(),
	/** Multiaddrs the node listens on. */
	addresses: z.array(z.string()),
	/** Training backend in use, e.g. `onnx`. */
	backend: z.string(),
	ready: z.boolean(),
	federation: z
		.object({
			id: z.string(),
			name: z.string(),
			charterVersion: count,
			/** A warning that is present until the operator of a new member has confirmed the charter. See `federation.show`. */
			unconfirmed: z.string().optional(),
		})
		.nullable(),
	/** Present while budget renewal and schedules wait for a person to confirm the date. See `budget.clock`. */
	pausedRenewal: z.string().optional(),
	/** Present while the disk is full, with the remedy. */
	diskFull: z.string().optional(),
	/** Says which nodes must upgrade, because their protocol versions differ. Absent if none must. */
	upgrades: z.array(z.string()).optional(),
	connectedPeers: count,
	/** The pairs of running members that have no direct link. Absent if there are none. */
	brokenLinks: z.array(brokenLink).optional(),
	/** The links that this node relays for other members. Absent if there are none. */
	carriedLinks: z.array(carriedLink).optional(),
	runningJobs: count,
	/** The queued jobs, in order. */
	queuedJobs: z.array(z.string()),
	/** Each running job's use of the worker threads. */
	work: z.array(
		z.object({
			job: z.string(),
			/** The number of submitted tasks that have not finished. */
			outstanding: count,
			tasks: count,
			threadSeconds: z.number(),
			longestWaitSeconds: z.number(),
		}),
	),
});

export const doctorReport = z.object({
	healthy: z.boolean(),
	checks: z.array(
		z.object({
			name: z.string(),
			state: z.enum(["ok", "warning", "failed"]),
			detail: z.string(),
			/** How to fix a warning or failure. */
			remedy: z.string().optional(),
			/** The details, if the check reports two members without a direct link. */
			brokenLink: brokenLink.optional(),
		}),
	),
});

export const peerView = z.object({
	peer: peerId,
	organization: z.string().optional(),
	member: z.boolean(),
	connected: z.boolean(),
	/** The member that relays the connection, because the direct link is broken. */
	via: peerId.optional(),
	rttMs: z.number().nonnegative().optional(),
	lastSeenAt: time.optional(),
	addresses: z.array(z.string()),
	bytesIn: count,
	bytesOut: count,
	/** The peer's software name and version, once it has reported them. */
	software: z.string().optional(),
	/** The digest of the peer's code. */
	build: z.string().optional(),
	/** The peer's protocol version. The nodes link only if theirs are equal. */
	protocolVersion: count.optional(),
	/** Contains `fast-rounds` if the peer's operator allows them. */
	capabilities: z.array(z.string()).optional(),
	/** Always empty, because linked nodes have the same features. See `upgrade`. */
	lacks: z.array(z.string()).optional(),
	/** Always empty, like `lacks`. */
	lackedHere: z.array(z.string()).optional(),
	upgrade: upgradeNeeded.optional(),
	failure: linkFailure.optional(),
});

/** A node's identity, addresses and current work, as `node.status` returns them. */
export type NodeStatus = z.infer<typeof nodeStatus>;
/** The outcome of each check of `node.doctor`. */
export type DoctorReport = z.infer<typeof doctorReport>;
/** Another node and the connection to it, as `peer.list` returns them. */
export type PeerView = z.infer<typeof peerView>;

export interface NodeService {
	status(context: CallContext): Promise<NodeStatus>;
	/** Checks ports, clock, disk, keys, the training backend and the reachability of peers. */
	doctor(context: CallContext): Promise<DoctorReport>;
	resources(): Promise<NodeResources>;
	/** Lists what will soon expire or run out, the earliest end first. */
	expiries(): Promise<Expiry[]>;
	/** Resolves immediately. The node exits after it has drained. */
	stop(context: CallContext): Promise<{ readonly drainSeconds: number }>;
}

export interface PeerService {
	list(context: CallContext): Promise<PeerView[]>;
	/** Opens new connections to the members, or to a ticket's addresses, and asks the members to dial back. */
	test(params: { readonly ticket?: string | undefined }): Promise<ReachReport>;
}
