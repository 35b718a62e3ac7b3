/** Reports the node's state, to `node.status` and on the health endpoints. */

import { describeNeededSpace } from "../api/diskFull.ts";
import type { NodeStatus } from "../api/operations/node.ts";
import { pausedRenewalText } from "../budget/pausedRenewal.ts";
import { runningCommit } from "../build.ts";
import type { Federation } from "../federation/federation.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import { createHealthServer } from "../lifecycle/healthServer.ts";
import type { Part } from "../lifecycle/lifecycle.ts";
import { VERSION } from "../version.ts";
import type { NodeContext } from "./context.ts";

/** Returns the free space that the node needs if writes fail or a job is paused for lack of space, and else undefined. */
export function findNeededDiskBytes({ space }: NodeContext, jobs: AllJobs): number | undefined {
	const wanted = jobs.listWantedDiskBytes();
	return space.isFull || wanted.length > 0 ? space.findNeededBytes(Math.max(0, ...wanted)) : undefined;
}

export function statusOf(node: NodeContext, federation: Federation, jobs: AllJobs): NodeStatus {
	const { chain, network, unconfirmed } = federation;
	const { queued, uses } = jobs.load();
	const pausedRenewal = node.later.budgets && pausedRenewalText(node.later.budgets.time);
	const [brokenLinks, carriedLinks] = [federation.brokenLinks(), federation.carriedLinks()];
	const upgrades = federation.listUpgrades();
	const commit = runningCommit();
	const neededBytes = findNeededDiskBytes(node, jobs);
	return {
		peer: node.self.peer,
		organization: node.config.organization.name,
		version: VERSION,
		...(commit && { commit }),
		startedAt: node.startedAt,
		dataDirectory: node.directory,
		addresses: network?.addresses() ?? [],
		backend: "onnx",
		ready: federation.isMember,
		federation:
			chain === undefined
				? null
				: {
						id: chain.federationId,
						name: chain.head.federation,
						charterVersion: chain.head.version,
						...(unconfirmed && { unconfirmed }),
					},
		...(pausedRenewal && { pausedRenewal }),
		...(neededBytes !== undefined && {
			diskFull: `The disk is full, so jobs are paused or refused. ${describeNeededSpace(neededBytes)}`,
		}),
		...(upgrades.length > 0 && { upgrades }),
		connectedPeers: (network?.peers() ?? []).filter(({ connected }) => connected).length,
		...(brokenLinks.length > 0 && { brokenLinks }),
		...(carriedLinks.length > 0 && { carriedLinks }),
		runningJobs: jobs.running,
		queuedJobs: [...queued],
		work: [...uses],
	};
}

export async function startHealthServer(
	{ config, registry, log }: NodeContext,
	federation: Federation,
	isDraining: () => boolean,
): Promise<Part> {
	const health = createHealthServer({
		...config.health,
		registry,
		ready: () => ({
			// The store opens before this server and closes after it.
			store: true,
			federation: federation.isMember || "not a member of a federation yet",
			...(isDraining() ? { running: "stopping: the rounds in flight are ending" } : {}),
		}),
	});
	await health.start();
	log.info({ port: health.port }, "health endpoints");
	return health;
}
