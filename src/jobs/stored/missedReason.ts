/** Recognizes the reason with which earlier releases stored a missed job, whose state they left as `proposed`. */
export function isMissedReason(reason: string | undefined): boolean {
	return reason === "the others started it without this organization";
}
