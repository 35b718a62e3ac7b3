/** Finds the deadlines at which an assessment changes without any new event. */
import { DAY_MS, type Evidence } from "./evidence.ts";

/** Returns the first instant after the given day, in UTC. */
export function afterDayMs(day: string): number {
	return Date.parse(day) + DAY_MS;
}

/**
 * Returns the next expiry of an attestation, request deadline or retention period after the log's end, or
 * Infinity.
 */
export function nextDeadlineMs(log: Evidence): number {
	const lastDays = [
		...[...log.all("request.received"), ...log.all("request.extended")].map(({ facts }) => facts.dueOn),
		...log.all("processing.stated").flatMap(({ facts }) => facts.retainUntil ?? []),
	];
	const expiries = log.all("attestation.filed").map(({ facts }) => Date.parse(facts.expiresAt));
	const { asOfMs } = log;
	return [...lastDays.map(afterDayMs), ...expiries].reduce(
		(next, atMs) => (atMs > asOfMs ? Math.min(next, atMs) : next),
		Infinity,
	);
}
