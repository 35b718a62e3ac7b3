/** A participant's loss report (../plan/lossReports.ts). */

import { noiseLosses } from "#src/jobs/kernel/testSums.ts";
import type { Noise } from "#src/privacy/kernel/noise.ts";
import { REPORT_UNIT, type ReportPlan, reportOf } from "../plan/lossReports.ts";

/** @param losses the sum of the test examples' losses, each from 0 to 1 */
export function noisedReport(
	losses: number,
	examples: number,
	{ sigma }: ReportPlan,
	noise: Noise,
): Uint8Array {
	const sums = noiseLosses(losses, examples, { unit: REPORT_UNIT, sigma }, noise);
	return Uint8Array.of(reportOf(sums[0]!, sums[1]!));
}
