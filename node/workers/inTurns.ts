import { setImmediate as nextTurn } from "node:timers/promises";

/** About ten milliseconds of hashing. */
const RECORDS_PER_TURN = 2 ** 14;

/** Calls `work` for consecutive ranges [from, to) of `count` records, and lets the event loop run between them. */
export async function inTurns(count: number, work: (from: number, to: number) => void): Promise<void> {
	for (let from = 0; from < count; from += RECORDS_PER_TURN) {
		if (from > 0) await nextTurn();
		work(from, Math.min(count, from + RECORDS_PER_TURN));
	}
}
