/**
 * Follows every node's event stream across kills and restarts, and parses the events about a job's rounds.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeEvent } from "../node/api/call.ts";
import { JOB_ROUND_EVENT } from "../node/api/eventTypes.ts";
import type { RoundView } from "../node/api/jobs/jobs.ts";
import type { Daemon } from "./daemon.ts";

const RECONNECT_MS = 200;

/** One node's report of a round. Rounds are numbered from 1 here. */
export interface RoundReport extends RoundView {
	readonly cpuSeconds?: number;
}

/** Receives one event from one node. */
export type FeedListener = (daemon: Daemon, event: NodeEvent) => void;

export class EventFeed {
	readonly #signal: AbortSignal;
	readonly #listeners = new Set<FeedListener>();

	/** Follows the nodes until the signal aborts, and reconnects whenever one restarts. */
	constructor(daemons: readonly Daemon[], signal: AbortSignal) {
		this.#signal = signal;
		for (const daemon of daemons) void this.#follow(daemon);
	}

	listen(listener: FeedListener): void {
		this.#listeners.add(listener);
	}

	async #follow(daemon: Daemon): Promise<void> {
		let after: number | undefined;
		while (!this.#signal.aborted) {
			try {
				for await (const event of daemon.client.events({ after, signal: this.#signal })) {
					after = event.id;
					for (const listener of this.#listeners) listener(daemon, event);
				}
			} catch {
				// The node is down or starting. The launcher reports crashes.
			}
			await sleep(RECONNECT_MS, undefined, { signal: this.#signal }).catch(() => undefined);
		}
	}
}

/** Returns the round's report if this is a `job.round` event of the job. */
export function roundReport(event: NodeEvent, job: string): RoundReport | undefined {
	if (event.type !== JOB_ROUND_EVENT || event.job !== job) return undefined;
	const report = event.data as unknown as RoundReport;
	return { ...report, round: report.round + 1 };
}

/** Returns the round number, from 1, if this event starts the collection of updates. */
export function inputPhaseOf(event: NodeEvent, job: string): number | undefined {
	if (event.type !== "job.stage" || event.job !== job || event.data.stage !== "input") return undefined;
	return typeof event.data.round === "number" ? event.data.round + 1 : undefined;
}

/**
 * Returns the reason if this event means that the job needs manual intervention, which a testnet cannot
 * provide.
 */
export function endOf({ type, data }: NodeEvent): string | undefined {
	const { state, code, reason } = data;
	const isEnd =
		(type === "job.state" && (state === "failed" || state === "rejected")) ||
		(type === "job.withdrawn" && code === "budget.exceeded");
	return isEnd ? String(reason ?? `it is ${state}`) : undefined;
}

/** Returns the round and its coordinator if this event announces them. */
export function coordinatorOf(
	event: NodeEvent,
	job: string,
): { readonly round: number; readonly coordinator: string } | undefined {
	const { round, coordinator } = event.data;
	if (event.type !== "job.coordinator" || event.job !== job) return undefined;
	return typeof coordinator === "string" && typeof round === "number" ? { round, coordinator } : undefined;
}
