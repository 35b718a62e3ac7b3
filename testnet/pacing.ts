/** Slows a job down while a killed node restarts, so that some rounds remain for it to join. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Daemon } from "./daemon.ts";
import type { Rounds } from "./rounds.ts";

/** Shorter than the dial timeout. */
const LONGEST_HOLD_MS = 1000;
/** A fraction of the phase timeout, so that a suspended node is not mistaken for a dropout. */
const HOLD_SHARE = 0.25;

export interface Paced {
	readonly daemons: readonly Pick<Daemon, "peer" | "running" | "suspend">[];
	readonly rounds: Pick<Rounds, "latest" | "reached" | "slowed">;
	readonly phaseTimeoutMs: number;
}

/**
 * Briefly suspends one participant per round until `work` is done. Participants take turns and the
 * coordinator is skipped, so that all of them can reconnect to the returning node.
 */
export async function slowly<Result>(paced: Paced, work: () => Promise<Result>): Promise<Result> {
	const done = new AbortController();
	// This ends when the rounds do. `work` has its own timeout.
	holdRounds(paced, done.signal).catch(() => undefined);
	try {
		return await work();
	} finally {
		done.abort();
	}
}

async function holdRounds({ daemons, rounds, phaseTimeoutMs }: Paced, signal: AbortSignal): Promise<void> {
	const holdMs = Math.min(LONGEST_HOLD_MS, HOLD_SHARE * phaseTimeoutMs);
	const stayed = daemons.filter(({ running }) => running);
	while (!signal.aborted && rounds.latest !== undefined) {
		const { round, survivors, coordinator } = rounds.latest;
		const awaited = stayed.filter(({ peer }) => peer !== coordinator && survivors.includes(peer));
		// A round is reported while the next one is already running.
		rounds.slowed.add(round + 1).add(round + 2);
		const resume = awaited[round % awaited.length]?.suspend();
		await sleep(holdMs, undefined, { signal }).finally(resume);
		await rounds.reached(round + 1);
	}
}
