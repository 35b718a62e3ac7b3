/** What a submitter is told about an exact job that its own node accepts without a person's approval. */

/** The note of a check, before the job is submitted. */
export const UNAPPROVED =
	"This job reveals exact results, and no second person here will approve it, so compliance checks of data minimization will fail. To have it approved, set policy.exactDisclosures: require_approval in node.yaml first. A standing approval (`althing approval grant`) can then cover the whole project.";

const CONSEQUENCE =
	"Once it reads records, this organization's compliance reports fail their checks of data minimization, and no later approval changes that.";

/** The warning of a command that is about to submit the job. It omits the advice of {@link UNAPPROVED}, which comes too late. */
export const SUBMITTING_UNAPPROVED = `This job reveals exact results, and will be submitted without a second person's approval here. ${CONSEQUENCE}`;

/** Says what can still be done once the job is submitted. */
export function describeUnapprovedRemedy(abortCommand: string): string {
	return `To keep those checks from failing, run \`${abortCommand}\` before the job starts. Then set policy.exactDisclosures: require_approval in node.yaml, restart the node, and submit the job again.`;
}

/** Returns the whole warning for the result of a command that has submitted the job. */
export function describeSubmittedUnapproved(abortCommand: string): string {
	return [
		`This job reveals exact results, and was submitted without a second person's approval here. ${CONSEQUENCE}`,
		describeUnapprovedRemedy(abortCommand),
	].join("\n");
}
