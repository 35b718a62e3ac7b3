/** How a generated job may end. Anything else is a finding, which a runner throws. */
import { AlthingError } from "#crypto/error.ts";

export interface Outcome {
	/**
	 * `planned` is a job that was admitted and planned, but that is too costly or that this runner cannot run. `unanswered` is
	 * a study that ran in this process, and refused all of its analyses.
	 */
	readonly end: "refused" | "planned" | "completed" | "unanswered" | "failed";
	readonly reason?: string;
}

/** Codes that wrap an untyped error, or that say that a node cannot answer, read what it wrote, or run what it planned. */
const FAULT_CODES =
	/^(internal|job\.internal_error|rpc\.(?!invalid_params)\w+|workers\.(task_failed|crashed|protocol)|(encoding|store)\.\w+|\w+\.bad_(state|record|sigma))$/;

/** @throws the error, unless it is one that a job may end with */
export function endWith(end: "refused" | "failed", error: unknown): Outcome {
	if (!(error instanceof AlthingError) || FAULT_CODES.test(error.code)) throw error;
	return { end, reason: `${error.code}: ${error.message}` };
}

/** @throws Error if a text for people has the trace of a missing value */
export function requireReadable(what: string, text: string): void {
	const found = /.{0,80}(\bNaN\b|(?<!\b(is|are) )\bundefined\b|\[object Object\]).{0,80}/.exec(text);
	if (found) throw new Error(`${what} says "${found[0]}"`);
}
