/** Restates a study's disclosure statement for a paper, without the details of its items. */
import type { Disclosure } from "#src/jobs/disclosure.ts";
import { disclosureParagraph } from "#src/jobs/results/methods.ts";
import type { JobOutcome } from "#src/jobs/results/presentation.ts";

/** The statement addresses an approver here. */
const COHORT_MINIMUM = "whether an organization's cohort was below the charter's minimum size";

export function revealedParagraph(disclosure: Disclosure, nameOf: JobOutcome["nameOf"]): string {
	const items = disclosure.items.map((item) =>
		item.id === "cohort_minimum" ? { ...item, what: COHORT_MINIMUM } : item,
	);
	return `${disclosureParagraph({ ...disclosure, items }, nameOf)} The job's disclosure statement has the details.`;
}
