/** What a submitter is told about an exact job that its own node accepts without a person's approval. */

/** The note of a check, before the job is submitted. */
export const UNAPPROVED =
	"This job reveals exact results, and no second person here will approve it, so compliance checks of data minimization will fail. To have it approved, set policy.exactDisclosures: require_approval in node.yaml first. A standing approval (`althing approval grant`) can then cover the whole project.";

/** Returns the warning that replaces {@link UNAPPROVED} once the job is submitted. */
export function submittedUnapproved(job: string): string {
	return [
		"This job reveals exact results, and was submitted without a second person's approval here. Once it reads records, this organization's compliance reports fail their checks of data minimization, and no later approval changes that.",
		`To avoid it, run \`althing job abort ${job}\` before the job starts. Then set policy.exactDisclosures: require_approval in node.yaml, restart the node, and submit the job again.`,
	].join("\n");
}
