/** Carries a response's `Retry-After` in the error for its request. */
import { AlthingError } from "#crypto/error.ts";
import { askedPauseMs } from "../../outbound/askedPause.ts";
import type { HttpAnswer } from "../../outbound/http.ts";

/** A wrong or hostile header must not silence an integration for long. */
const LONGEST_WAIT_MS = 3_600_000;

/**
 * Returns the facts to add to the error for a failed request: `retryAfterMs`, at most one hour, if the response has a
 * valid header.
 */
export function retryFacts({ headers }: Pick<HttpAnswer, "headers">): { retryAfterMs?: number } {
	const waitMs = askedPauseMs(headers);
	return waitMs === undefined ? {} : { retryAfterMs: Math.min(LONGEST_WAIT_MS, waitMs) };
}

/** Returns the wait that the server asked for when it caused this error, or 0. */
export function retryAfterMsOf(error: unknown): number {
	const waitMs = error instanceof AlthingError ? error.facts.retryAfterMs : undefined;
	return typeof waitMs === "number" ? waitMs : 0;
}
