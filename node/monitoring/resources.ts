/** Measures disk, clock, workers and connections, cheaply enough to be read every few seconds. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { quorum } from "../../protocols/decision/index.ts";
import { electorateOf, listMembersWithoutRecords } from "../../protocols/federation/index.ts";
import type { NodeResources } from "../api/operations/resources.ts";
import type { Budgets } from "../budget/budgets.ts";
import type { Federation } from "../federation/federation.ts";
import { askTime, findMedianOffset } from "../federation/memberClocks.ts";
import { countUsuallyNeeded } from "../jobs/admission/sumProtection.ts";
import type { Network } from "../network/port.ts";
import { measureDisk } from "../store/freeSpace.ts";
import type { WorkerPool } from "../workers/workerPool.ts";

const GiB = 1024 ** 3;
/** Below the first threshold the node will soon fail. Below the second it needs attention. */
export const MIN_DISK_BYTES = 0.5 * GiB;
export const COMFORTABLE_DISK_BYTES = 5 * GiB;
/** Clocks this far apart still agree on whether a ticket has expired. */
export const CLOCK_DRIFT_MS = 120_000;
/** The minimum interval between clock requests to the same members, however often this node is polled. */
const ASK_EVERY_MS = 60_000;
/** The shorter interval used if a member did not answer, such as while it joins or starts. */
const ASK_AGAIN_MS = 3_000;

export interface ResourceParts {
	readonly directory: string;
	readonly isDiskFull?: () => boolean;
	readonly threads: number;
	readonly pool: Pick<WorkerPool<unknown, unknown>, "load">;
	readonly budgets: Pick<Budgets, "time">;
	readonly federation: Pick<Federation, "chain" | "isMember"> & {
		readonly network: (Parameters<typeof askTime>[0] & Partial<Pick<Network, "self">>) | undefined;
	};
}

/**
 * Returns the size and free space of a directory's file system, excluding space reserved for root.
 * @param isFull whether writes fail or a job lacks space. The free space does not show an exhausted quota
 */
export async function diskOf(directory: string, isFull = false): Promise<NodeResources["disk"]> {
	const { freeBytes, sizeBytes } = await measureDisk(directory);
	if (isFull) return { state: "failed", freeBytes, sizeBytes };

	const low = freeBytes < MIN_DISK_BYTES ? "failed" : "warning";
	return { state: freeBytes < COMFORTABLE_DISK_BYTES ? low : "ok", freeBytes, sizeBytes };
}

export class Resources {
	readonly #parts: ResourceParts;
	#asked: { atMs: number; whom: string; answers: Promise<ReadonlyMap<PeerId, number>> } | undefined;
	#lacksAnswers = false;

	constructor(parts: ResourceParts) {
		this.#parts = parts;
	}

	/** Waits up to two seconds for a member that is connected and does not answer. */
	async read(): Promise<NodeResources> {
		const { directory, isDiskFull, threads, pool } = this.#parts;
		const [disk, members] = await Promise.all([diskOf(directory, isDiskFull?.()), this.#memberClocks()]);
		const { running, waiting } = pool.load();
		const { user, system } = process.cpuUsage();
		return {
			disk,
			clock: this.#clock(members),
			workers: { threads, runningTasks: running, waitingTasks: waiting },
			process: { residentBytes: process.memoryUsage.rss(), cpuSeconds: (user + system) / 1e6 },
			links: this.#links(),
		};
	}

	#clock(members: NodeResources["clock"]["members"]): NodeResources["clock"] {
		const { wallMs, hasJumped } = this.#parts.budgets.time;
		const offsetsMs = members.map(({ aheadMs }) => -aheadMs);
		const aheadMs = offsetsMs.length > 0 ? findMedianOffset(offsetsMs) : undefined;
		const state = hasJumped || Math.abs(aheadMs ?? 0) >= CLOCK_DRIFT_MS ? "warning" : "ok";
		return { state, now: new Date(wallMs).toISOString(), aheadMs, members, hasJumped };
	}

	async #memberClocks(): Promise<NodeResources["clock"]["members"]> {
		const { chain, network } = this.#parts.federation;
		// Members count a candidate's request as a fault.
		if (chain === undefined || network === undefined) return [];
		const connected = this.#connectedMembers();
		const everyMs = this.#lacksAnswers ? ASK_AGAIN_MS : ASK_EVERY_MS;
		const [atMs, whom] = [performance.now(), connected.join()];
		if (this.#asked?.whom !== whom || atMs - this.#asked.atMs >= everyMs)
			this.#asked = { atMs, whom, answers: askTime(network, Date.now) };
		const answers = await this.#asked.answers;
		this.#lacksAnswers = connected.some((peer) => !answers.has(peer));
		return connected.flatMap((peer) => {
			const aheadMs = answers.get(peer);
			return aheadMs === undefined ? [] : { peer, aheadMs };
		});
	}

	#links(): NodeResources["links"] {
		const { chain, isMember, network } = this.#parts.federation;
		if (chain === undefined || !isMember) return undefined;
		const connected = this.#connectedMembers();
		const away = chain.head.members.filter(({ peer }) => peer !== network?.self && !connected.includes(peer));
		const reachableWithoutRecords = listMembersWithoutRecords(chain.head).filter(
			(one) => !away.includes(one),
		);
		const contributors = countUsuallyNeeded(chain.head);
		return {
			members: chain.head.members.length,
			reachable: connected.length + 1,
			quorum: quorum(electorateOf(chain.head)),
			// Alerts compare this number with `reachable`, which includes members that no round can use.
			neededForRounds: contributors + reachableWithoutRecords.length,
		};
	}

	#connectedMembers(): PeerId[] {
		const { chain, network } = this.#parts.federation;
		const linked = new Set(network?.peers().flatMap(({ peer, connected }) => (connected ? peer : [])));
		return (chain?.head.members ?? []).map(({ peer }) => peer).filter((peer) => linked.has(peer));
	}
}
