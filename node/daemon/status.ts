/** Reports the node's state, to `node.status` and on the health endpoints. */

import { DISK_FULL_NOTICE } from "../api/diskFull.ts";
import type { NodeStatus } from "../api/operations/node.ts";
import { pausedRenewalText } from "../budget/pausedRenewal.ts";
import { runningCommit } from "../build.ts";
import type { Federation } from "../federation/federation.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import { createHealthServer } from "../lifecycle/healthServer.ts";
import type { Part } from "../lifecycle/lifecycle.ts";
import { VERSION } from "../version.ts";
import type { NodeContext } from "./context.ts";

/** Whether writes fail, or a job is paused because too little space is free for it. */
export function isDiskTooFull({ space }: NodeContext, jobs: AllJobs): boolean {
	return space.isFull || jobs.waitsForDisk;
}

export function statusOf(node: NodeContext, federation: Federation, jobs: AllJobs): NodeStatus {
	const { chain, network, unconfirmed } = federation;
	const { queued, uses } = jobs.load();
	const pausedRenewal = node.later.budgets && pausedRenewalText(node.later.budgets.time);
	const [brokenLinks, carriedLinks] = [federation.brokenLinks(), federation.carriedLinks()];
	const commit = runningCommit();
	return {
		peer: node.self.peer,
		organization: node.config.organization.name,
		version: VERSION,
		...(commit && { commit }),
		startedAt: node.startedAt,
		dataDirectory: node.directory,
		addresses: network?.addresses() ?? [],
		backend: node.config.training.backend,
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
		...(isDiskTooFull(node, jobs) && { diskFull: DISK_FULL_NOTICE }),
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
			federation: federation.isMember || "no member of a federation yet",
			...(isDraining() ? { running: "stopping: the rounds in flight are ending" } : {}),
		}),
	});
	await health.start();
	log.info({ port: health.port }, "health endpoints");
	return health;
}
