/** Decides which jobs a test runs. It judges by sizes and not by time, so that every machine runs the same ones. */
import type { GeneratedJob } from "../generator/jobs.ts";

/** As `job.check` states it. */
interface Cost {
	readonly participants: number;
	readonly rounds: number;
	readonly finishesEarly?: boolean | undefined;
	readonly parameters?: number | undefined;
	readonly messageBytes: number;
}

/** Keys whose cost does not show in the sizes. */
const REPEATS = /(epochs|steps|batches|maximumRecords|maximumKeysQueried)$/i;
const MAX_PARAMETERS = 20_000;
const MAX_BYTES = 2 ** 25;

export function isAffordable({ stretched }: GeneratedJob, cost: Cost, maxRounds: number): boolean {
	const { participants, rounds, finishesEarly, parameters = 0, messageBytes } = cost;
	if (finishesEarly) return messageBytes <= MAX_BYTES;
	if (stretched.some((path) => REPEATS.test(path))) return false;
	return (
		rounds <= maxRounds && parameters <= MAX_PARAMETERS && rounds * participants * messageBytes <= MAX_BYTES
	);
}
