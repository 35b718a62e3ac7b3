/** The warning about a ridge penalty. An exact Cox fit does not certify it, so it is derived from the job for display. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import type { Warning } from "../contract/finding.ts";
import { createFinding, describeFinding } from "../findings/shared.ts";

const RIDGE_CODES = ["study.ridge", "study.private_ridge"];

/** Returns the warning if the analysis has a penalty, and its result does not warn about that already. */
export function diagnoseRidge(
	{ warnings }: { readonly warnings: readonly Warning[] },
	{ ridge }: { readonly ridge?: number | undefined },
): AnswerWarning[] {
	if (!ridge || warnings.some(({ code }) => RIDGE_CODES.includes(code))) return [];
	const finding = createFinding("study.ridge");
	return [{ ...finding, message: describeFinding(finding) }];
}
