/** Creates and describes the findings that the built-in analyses share. */
import type { Cause, Finding, FindingTable, Remark, Warning } from "../contract/finding.ts";
import { FACTS, type SharedSentences } from "./facts.ts";
import { CLUSTER_SENTENCES } from "./sentences/clusters.ts";
import { COHORT_SENTENCES } from "./sentences/cohort.ts";
import { COMPONENT_SENTENCES } from "./sentences/components.ts";
import { FIT_SENTENCES } from "./sentences/fits.ts";
import { GUARD_SENTENCES } from "./sentences/guards.ts";
import { IMPUTATION_SENTENCES } from "./sentences/imputation.ts";
import { NOISE_SENTENCES } from "./sentences/noise.ts";
import { SITE_SENTENCES } from "./sentences/sites.ts";
import { SURVIVAL_SENTENCES } from "./sentences/survival.ts";
import { TABLE_ONE_SENTENCES } from "./sentences/tableOne.ts";
import { defineFindings, StudyRefusal, withAdvice, writeSentence } from "./table.ts";

/** The current table. */
export const SENTENCES: SharedSentences = {
	...GUARD_SENTENCES,
	...CLUSTER_SENTENCES,
	...COMPONENT_SENTENCES,
	...FIT_SENTENCES,
	...COHORT_SENTENCES,
	...SURVIVAL_SENTENCES,
	...SITE_SENTENCES,
	...TABLE_ONE_SENTENCES,
	...IMPUTATION_SENTENCES,
	...NOISE_SENTENCES,
};

const SHARED = defineFindings(FACTS, SENTENCES);

export const createFinding = SHARED.create;
export const createRefusal = SHARED.refuse;

/** Returns the same refusal, with findings whose sentences follow its own. */
export function adviseRefusal({ finding, message }: StudyRefusal, advice: readonly Finding[]): StudyRefusal {
	const sentences = [message, ...advice.map((one) => describeFinding(one))];
	return new StudyRefusal(withAdvice(finding, advice), sentences.join(" "));
}

/**
 * Returns the sentence that a warning, cause or remark already has, or else writes it from the current table. It never
 * throws, whatever the facts are.
 * @param own the findings of the analysis's kind
 */
export function describeFinding(finding: Warning | Cause | Remark, own?: FindingTable): string {
	if (typeof finding === "string") return finding;
	const { message, reason }: Partial<Warning & Cause> = finding ?? {};
	const written = message ?? reason;
	return typeof written === "string" ? written : writeSentence(finding, own ? [own, SHARED] : [SHARED]);
}
