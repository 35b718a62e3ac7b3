/** The `Retry-After` header (RFC 9110, section 10.2.3). */
import { AlthingError } from "../../../crypto/error.ts";
import type { HttpAnswer } from "../../outbound/http.ts";

/** A wrong or hostile header must not silence an integration for long. */
const LONGEST_WAIT_MS = 3_600_000;
/** The three formats of an HTTP date. `Date.parse` alone accepts almost any text. */
const HTTP_DATE =
	/^[A-Z][a-z]{2,8}(?:, \d\d[ -][A-Z][a-z]{2}[ -]\d{2,4} [\d:]{8} GMT| [A-Z][a-z]{2} [ \d]\d [\d:]{8} \d{4})$/;

/**
 * Returns the facts to add to the error for a failed request: `retryAfterMs`, at most one hour, if the response has a
 * valid header. A date is compared with the response's own `Date`, so that a difference in clocks does not matter.
 */
export function retryFacts({ headers }: Pick<HttpAnswer, "headers">): { retryAfterMs?: number } {
	const { "retry-after": text = "", date = "" } = headers;
	const waitMs = /^\d+$/.test(text) ? 1000 * Number(text) : timeOf(text) - (timeOf(date) || Date.now());
	return Number.isNaN(waitMs) ? {} : { retryAfterMs: Math.min(LONGEST_WAIT_MS, Math.max(0, waitMs)) };
}

/** Returns the wait that the server asked for when it caused this error, or 0. */
export function retryAfterMsOf(error: unknown): number {
	const waitMs = error instanceof AlthingError ? error.facts.retryAfterMs : undefined;
	return typeof waitMs === "number" ? waitMs : 0;
}

function timeOf(text: string): number {
	return HTTP_DATE.test(text) ? Date.parse(text.endsWith("GMT") ? text : `${text} GMT`) : Number.NaN;
}
