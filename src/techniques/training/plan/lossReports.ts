/**
 * Loss reports for selection strategies that use them. A report is one public byte that is attributed to its
 * sender, so the sender adds all the noise. It adds discrete Gaussian noise to the test set's summed loss and
 * size, and sends only their quotient.
 *
 * Reports and evaluations use the same test set. Gaussian mechanisms compose by 1 / z^2, so multiplying each
 * noise multiplier by sqrt(2) keeps both together within the job's epsilon.
 */

import { AlthingError } from "#crypto/error.ts";
import { reportsLosses, type SelectionChoice } from "#src/jobs/keys/selectionChoice.ts";
import type { PrivacyEvent } from "#src/privacy/accounting/events.ts";
import { MAX_SIGMA, sigmaFor } from "#src/privacy/integerNoise.ts";
import {
	calibrateEvaluations,
	releaseEvent,
	type SitesChoice,
	sitesOf,
} from "#src/privacy/planning/severalSites.ts";
import { NO_IDEA } from "../selection/history.ts";

interface ReportingJob {
	readonly selection?: SelectionChoice | undefined;
	readonly privacy:
		| { readonly mechanism: "none" }
		| ({ readonly epsilon: number; readonly delta: number } & SitesChoice);
	readonly training: { readonly rounds: number };
}

export interface ReportPlan {
	/** The noise multiplier of one report, for one test record. */
	readonly noiseMultiplier: number;
	/** Standard deviation of the noise on either integer. */
	readonly sigma: number;
	/** The number of participants whose reports one person can affect, if it is above 1. */
	readonly sitesPerPerson?: number;
}

/** The factor on the noise of evaluations and reports when they share a budget. */
export const SHARED_EVALUATION = Math.SQRT2;

/** Integer value of one record in the count, and of the loss bound in the sum. */
export const REPORT_UNIT = 256;
/** The L2 sensitivity. Rounding adds at most 1 to that of the sum. */
const SENSITIVITY = Math.sqrt((REPORT_UNIT + 1) ** 2 + REPORT_UNIT ** 2);
/** The number of noised integers in a report. */
export const REPORTED_INTEGERS = 2;
/** Bytes of a report. */
export const REPORT_BYTES = 1;
const LARGEST = NO_IDEA - 1;
/** Reports are noised as under this mechanism, whatever that of the job. */
const NOISED_ALONE = { mechanism: "site_gaussian" };

/**
 * Plans at most one report per participant and round; undefined if the job has no reports.
 * @throws AlthingError `privacy.no_headroom`
 */
export function planReports({ selection, privacy, training }: ReportingJob): ReportPlan | undefined {
	if (!reportsLosses(selection) || !("epsilon" in privacy)) return undefined;
	const alone = calibrateEvaluations({ ...privacy, ...NOISED_ALONE }, training.rounds);
	const noiseMultiplier = alone * SHARED_EVALUATION;
	const sigma = sigmaFor({ noiseMultiplier, sensitivity: SENSITIVITY });
	if (sigma > MAX_SIGMA)
		throw new AlthingError(
			"privacy.no_headroom",
			"The loss reports need more noise than can be generated. Raise privacy.epsilon, lower training.rounds, or choose a selection.strategy that does not use loss reports.",
		);

	const sitesPerPerson = sitesOf(privacy);
	return { noiseMultiplier, sigma, ...(sitesPerPerson > 1 && { sitesPerPerson }) };
}

/** Returns the privacy event of one round's reports. */
export function reportEvent(plan: ReportPlan): PrivacyEvent {
	return releaseEvent({ ...plan, ...NOISED_ALONE }, 1, plan.noiseMultiplier);
}

/** Encodes a noisy sum and count as one byte. */
export function reportOf(sum: number, count: number): number {
	if (count < REPORT_UNIT) return NO_IDEA;
	return Math.min(LARGEST, Math.max(0, Math.round((LARGEST * sum) / count)));
}
