/** Assesses a log that is in memory. */
import type { Entry } from "#src/audit/entry.ts";
import { assessEvidence } from "#src/compliance/assess.ts";
import type { Assessment, AssessmentRequest } from "#src/compliance/assessment.ts";
import { Evidence } from "#src/compliance/evidence/evidence.ts";

/**
 * @param entries in order, from index 0, because earlier declarations and configuration still apply within a
 *   period
 */
export function assess(entries: Iterable<Entry>, request: AssessmentRequest): Assessment {
	const evidence = new Evidence(request.scope);
	for (const entry of entries) evidence.add(entry);
	return assessEvidence(evidence, request);
}
