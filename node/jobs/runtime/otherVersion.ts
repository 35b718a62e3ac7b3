/** Each protocol version computes a job in one way, so a job cannot continue after an upgrade to another. */

import { AlthingError } from "#crypto/error.ts";
import { isCurrentProposal, type JobProposal } from "#protocols/agreement/index.ts";

/** Returns the error that ends an unfinished job of another version. Undefined if this node can compute the job. */
export function detectOtherVersion(proposal: JobProposal): AlthingError | undefined {
	if (isCurrentProposal(proposal)) return undefined;
	return new AlthingError(
		"job.other_version",
		"The job had not finished when this node was upgraded, and this version cannot continue it. Submit it again. Any privacy budget that it used stays spent. If it trained a model, `althing model export` exports the last one.",
	);
}
