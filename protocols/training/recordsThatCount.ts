/** Selects the write-ahead records of a job that are still needed after a restart. */
import { lastCertifiedRound } from "./checkpoint.ts";
import { decodeWriteAhead, type TrainingWriteAhead } from "./writeAhead.ts";

/**
 * Leaves out what is older than the last certified round and the one before it. A node takes a job up behind the last
 * certified round, also when it has lost the state after it (`restore`), so it never speaks in an earlier one again.
 * Those two are kept whole: a crash may have left secrets of theirs to be deleted, and charges to be settled.
 * @param records of one job, in order; earlier ones may have been left out
 * @returns those that count, in order: with later ones behind them, a job takes them up as it does all
 * @throws AlthingError `training.bad_record`
 */
export function recordsThatCount(records: readonly Uint8Array[]): readonly Uint8Array[] {
	const promises = records.map(decodeWriteAhead);
	const last = lastCertifiedRound(promises);
	if (last === undefined) return records;
	return records.filter((_, index) => roundOf(promises[index] as TrainingWriteAhead) >= last - 1);
}

function roundOf(promise: TrainingWriteAhead): number {
	switch (promise.kind) {
		case "computed":
		case "result":
			return promise.content.round;
		case "certified":
			return promise.result.content.round;
		// Format 1: with these it voted in slots that are no more.
		case "ballot":
		case "term":
			return Number.NEGATIVE_INFINITY;
		default:
			return promise.round;
	}
}
