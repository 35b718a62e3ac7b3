import { after, readClock, waitFor } from "./machines.ts";

const LIMIT_MS = 90_000;
const PAUSE_MS = 200;

/** Repeats a check until it passes, for states that no event announces. Unlike `expect.poll`, it lets simulated time pass. */
export async function eventually<Result>(check: () => Promise<Result>, pauseMs = PAUSE_MS): Promise<Result> {
	const deadlineMs = readClock() + LIMIT_MS;
	for (;;) {
		try {
			return await check();
		} catch (error) {
			if (readClock() > deadlineMs) throw error;
		}
		await letTimePass(pauseMs);
	}
}

export function letTimePass(durationMs: number): Promise<void> {
	return waitFor(new Promise<void>((resolve) => after(durationMs, resolve)));
}
