/** Methods about the node itself. */
import { z } from "zod";
import { doctorReport, nodeStatus, peerView } from "../../api/common.ts";
import { nodeResources } from "../../api/operations/resources.ts";
import { defineMethod } from "../registry.ts";

const nothing = z.strictObject({});

export const nodeMethods = [
	defineMethod({
		name: "node.status",
		summary: "Identity, version, federation and load of this node",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: nothing,
		result: nodeStatus,
		handler: (context) => context.services.node.status(context),
	}),
	defineMethod({
		name: "node.doctor",
		summary: "Check ports, clock, disk, keys, training backend and the reachability of peers",
		roles: ["privacy_officer", "auditor"],
		params: nothing,
		result: doctorReport,
		// Waits for peers that may be down.
		timeoutMs: 60_000,
		handler: (context) => context.services.node.doctor(context),
	}),
	defineMethod({
		name: "node.resources",
		summary: "Disk, clock, worker load, memory and links of this node, as figures",
		roles: ["privacy_officer", "auditor"],
		params: nothing,
		result: nodeResources,
		handler: ({ services }) => services.node.resources(),
	}),
	defineMethod({
		name: "node.stop",
		summary: "Stop this node: what is under way comes to a safe point first",
		roles: [],
		params: nothing,
		result: z.object({
			stopping: z.literal(true),
			drainSeconds: z.int().describe("Longest that it waits for rounds in flight first."),
		}),
		handler: async (context) => {
			const { drainSeconds } = await context.services.node.stop(context);
			return { stopping: true as const, drainSeconds };
		},
	}),
	defineMethod({
		name: "peer.list",
		summary: "List known peers and the state of the links to them",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: nothing,
		result: z.object({ peers: z.array(peerView) }),
		handler: async (context) => ({ peers: await context.services.peers.list(context) }),
	}),
] as const;
