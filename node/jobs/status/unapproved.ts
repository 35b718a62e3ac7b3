/** What a submitter is told about an exact job that its own node accepts without a person's approval. */

/** The note of a check, before the job is submitted. */
export const UNAPPROVED =
	"This job reveals exact results, and this organization's policy does not require a second person to approve it. Compliance checks of data minimization will fail, unless the node holds the job anyway (for example, because it flags a study) and a privacy officer approves it. To require approval, set policy.exactDisclosures: require_approval in node.yaml first. A standing approval (`althing approval grant`) can then cover the whole project.";

const CONSEQUENCE =
	"Once the job reads records without a privacy officer's approval, this organization's compliance reports fail their checks of data minimization (that no more data was shared than necessary). A later approval does not change that.";

/** The warning of a command that is about to submit the job. It omits the advice of {@link UNAPPROVED}, which comes too late. */
export const SUBMITTING_UNAPPROVED = `This job reveals exact results, and will be submitted without a second person's approval here. ${CONSEQUENCE}`;

/** The warning of `althing train`, which includes the remedy because the job has no id yet. */
export const TRAINING_UNAPPROVED = `${SUBMITTING_UNAPPROVED} To have such a training approved, set policy.exactDisclosures: require_approval in node.yaml and restart the node before you train.`;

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
