/** The `node.*`, `advisory.*` and `peer.*` methods. */
import { z } from "zod";
import { advisoryReport } from "../../api/operations/advisories.ts";
import { expiry } from "../../api/operations/expiries.ts";
import { doctorReport, nodeStatus, peerView } from "../../api/operations/node.ts";
import { reachReport } from "../../api/operations/reach.ts";
import { nodeResources } from "../../api/operations/resources.ts";
import { defineMethod } from "../registry.ts";

const nothing = z.strictObject({});

export const nodeMethods = [
	defineMethod({
		name: "node.status",
		summary: "Show this node's identity, version, federation and load",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: nothing,
		result: nodeStatus,
		service: "node",
	}),
	defineMethod({
		name: "node.doctor",
		summary: "Check ports, clock, disk, keys, training backend and the reachability of peers",
		roles: ["privacy_officer", "auditor"],
		params: nothing,
		result: doctorReport,
		// The check waits for peers that may be offline.
		timeoutMs: 60_000,
		handler: async (context) => {
			const [own, signIn = []] = await Promise.all([
				context.services.node.doctor(context),
				context.dashboard?.checks(),
			]);
			return {
				healthy: own.healthy && signIn.every(({ state }) => state !== "failed"),
				checks: [...own.checks, ...signIn],
			};
		},
	}),
	defineMethod({
		name: "node.resources",
		summary: "Show measurements of this node's disk, clock, worker load, memory and connections",
		roles: ["privacy_officer", "auditor"],
		params: nothing,
		result: nodeResources,
		service: "node",
	}),
	defineMethod({
		name: "node.expiries",
		summary: "List what will soon expire or run out, with the command that fixes each",
		roles: ["privacy_officer", "auditor"],
		params: nothing,
		result: z.object({ expiries: z.array(expiry) }),
		service: "node",
		resultKey: "expiries",
	}),
	defineMethod({
		name: "node.stop",
		summary: "Stop this node gracefully",
		roles: [],
		params: nothing,
		result: z.object({
			stopping: z.literal(true),
			drainSeconds: z.int().describe("The maximum time that the node waits for rounds in flight."),
		}),
		handler: async (context) => {
			const { drainSeconds } = await context.services.node.stop(context);
			return { stopping: true as const, drainSeconds };
		},
	}),
	defineMethod({
		name: "advisory.list",
		summary: "List the stored results that an earlier version computed",
		roles: ["privacy_officer", "auditor"],
		params: nothing,
		result: advisoryReport,
		timeoutMs: 60_000,
		service: "advisories",
	}),
	defineMethod({
		name: "peer.list",
		summary: "List known peers and their connection state",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: nothing,
		result: z.object({ peers: z.array(peerView) }),
		service: "peers",
		resultKey: "peers",
	}),
	defineMethod({
		name: "peer.test",
		summary:
			"Test the connections to and from each member, report what blocks them, and draft a request for firewall changes",
		roles: [],
		params: z.strictObject({
			ticket: z.string().optional().describe("Test this ticket's addresses instead, without using it up."),
		}),
		result: reachReport,
		errors: ["federation.bad_ticket"],
		// The test waits for addresses that drop packets.
		timeoutMs: 90_000,
		service: "peers",
	}),
] as const;
