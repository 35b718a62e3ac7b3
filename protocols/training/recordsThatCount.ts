/** Selects the write-ahead records of a job that are still needed after a restart. */
import { lastCertifiedRound } from "./checkpoint.ts";
import { decodeWriteAhead, type TrainingWriteAhead } from "./writeAhead.ts";

/**
 * Drops the records older than the last certified round and the one before it. A node resumes after the last
 * certified round even if it lost that state (`restore`), so it never acts in an earlier one. Those two
 * rounds are kept whole, because a crash may have left secrets to delete and charges to settle.
 * @param records one job's records in order; earlier ones may already have been dropped
 * @returns the needed records in order; a job restores from them, plus any later ones, as it would from all
 * @throws AlthingError `training.bad_record`
 */
export function recordsThatCount(records: readonly Uint8Array[]): readonly Uint8Array[] {
	const writeAheads = records.map(decodeWriteAhead);
	const last = lastCertifiedRound(writeAheads);
	if (last === undefined) return records;
	return records.filter((_, index) => roundOf(writeAheads[index] as TrainingWriteAhead) >= last - 1);
}

function roundOf(writeAhead: TrainingWriteAhead): number {
	switch (writeAhead.kind) {
		case "computed":
		case "result":
			return writeAhead.content.round;
		case "certified":
			return writeAhead.result.content.round;
		// Format 1 needed these only to continue a job.
		case "ballot":
		case "session":
		case "term":
			return Number.NEGATIVE_INFINITY;
		default:
			return writeAhead.round;
	}
}
