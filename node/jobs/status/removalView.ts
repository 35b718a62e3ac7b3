/** Shows a job whose data an operator has removed. */
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { type Removal, removalText } from "../../models/removedJobs.ts";

/** Returns the details with a notice, and without the model that clients would offer to export. */
export function withRemoval({ model: _, ...detail }: JobDetail, removal: Removal): JobDetail {
	const notice = removalText(detail.id, removal);
	// Details from before a restore may have it already.
	return { ...detail, notices: [...new Set([...(detail.notices ?? []), notice])] };
}
