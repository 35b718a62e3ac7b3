/**
 * Follows every node's event stream across kills and restarts, and parses the events about a job's rounds.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeEvent } from "../node/api/call.ts";
import { JOB_ROUND_EVENT } from "../node/api/eventTypes.ts";
import type { RoundView } from "../node/api/jobs/jobs.ts";
import type { Daemon } from "./daemon.ts";

const RECONNECT_MS = 200;

/** A round as one node reports it; here rounds count from 1, so that the last one equals their number. */
export interface RoundReport extends RoundView {
	readonly cpuSeconds?: number;
}

/** One event of one node. */
export type FeedListener = (daemon: Daemon, event: NodeEvent) => void;

export class EventFeed {
	readonly #signal: AbortSignal;
	readonly #listeners = new Set<FeedListener>();

	/** Follows until the signal aborts. Each node is connected to once it runs, again and again. */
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
				// The node is down or on its way; the launcher reports deaths, not the feed.
			}
			await sleep(RECONNECT_MS, undefined, { signal: this.#signal }).catch(() => undefined);
		}
	}
}

/** The round inside a `job.round` event of a job. */
export function roundReport(event: NodeEvent, job: string): RoundReport | undefined {
	if (event.type !== JOB_ROUND_EVENT || event.job !== job) return undefined;
	const report = event.data as unknown as RoundReport;
	return { ...report, round: report.round + 1 };
}

/** The number, from 1, of the round whose updates a node begins to collect with this event. */
export function inputPhaseOf(event: NodeEvent, job: string): number | undefined {
	if (event.type !== "job.stage" || event.job !== job || event.data.stage !== "input") return undefined;
	return typeof event.data.round === "number" ? event.data.round + 1 : undefined;
}

/** Why a job cannot go on without a person, by this event; in a testnet there is none. */
export function endOf({ type, data }: NodeEvent): string | undefined {
	const { state, code, reason } = data;
	const isEnd =
		(type === "job.state" && (state === "failed" || state === "rejected")) ||
		(type === "job.withdrawn" && code === "budget.exceeded");
	return isEnd ? String(reason ?? `it is ${state}`) : undefined;
}

/** Who coordinates a round, by this event. */
export function coordinatorOf(
	event: NodeEvent,
	job: string,
): { readonly round: number; readonly coordinator: string } | undefined {
	const { round, coordinator } = event.data;
	if (event.type !== "job.coordinator" || event.job !== job) return undefined;
	return typeof coordinator === "string" && typeof round === "number" ? { round, coordinator } : undefined;
}
