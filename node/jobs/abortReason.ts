/** The reason that is shown for an aborted job. */

/** It is sent to the other members if the operator gives none. */
export const DEFAULT_ABORT_REASON = "aborted by its operator";

/** @param by the organization that ended the job, where any participant can */
export function describeAbort(reason: string, by: string | undefined): string {
	if (by === undefined) return reason;
	return reason === DEFAULT_ABORT_REASON ? `aborted by the operator of ${by}` : `${by} ended it: ${reason}`;
}
