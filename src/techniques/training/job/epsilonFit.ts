/**
 * Finds the largest epsilon of a job for which a whole training, with the releases before the job, stays within the
 * epsilon that the user gave.
 *
 * Two bounds apply:
 * - The ledger's. A job's noise is calibrated with its privacy loss distribution, but the ledger composes Renyi curves
 *   in a filter whose weights suit the account's limit, which is looser.
 * - The training's own, at its own delta, if there are earlier releases. The job's parameters follow their noisy
 *   results, so composing privacy loss distributions would not be valid. A Renyi filter is valid under any adaptivity
 *   (src/privacy/accounting/filter.ts), and this one depends only on the user's epsilon and delta. For small
 *   sampling rates, whose Renyi curves are loose, the sum of the epsilons is lower, and valid too.
 */

import { AlthingError } from "#crypto/error.ts";
import { composed, type PrivacyEvent, selfComposed } from "#src/privacy/accounting/events.ts";
import type { FilterLimits } from "#src/privacy/accounting/filter.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import { decimal } from "#src/privacy/budget/account.ts";
import { filterFor } from "#src/privacy/budget/statement.ts";
import { calibrateEvaluations, calibrateSteps, releaseEvent } from "#src/privacy/planning/severalSites.ts";
import { DELTA_RESERVE } from "#src/privacy/slack.ts";

/** A release from every record, whose cost was fixed before any record was read. */
export interface Release {
	readonly event: PrivacyEvent;
	readonly epsilon: number;
	readonly delta: number;
}

/** What a whole training may cost. */
export interface Allowance {
	readonly epsilon: number;
	readonly delta: number;
	/** The limits of the dataset's account. Without one, those that members have by default. */
	readonly ledger?: FilterLimits | undefined;
	/** The releases that precede the job, such as the measurement of a schema. */
	readonly before?: readonly Release[] | undefined;
}

/** A job's rounds, each a Gaussian release on a Poisson sample. */
export interface Steps {
	readonly rounds: number;
	readonly samplingRate: number;
	readonly sitesPerPerson?: number | undefined;
	/** How they compose with earlier releases. This choice must not depend on the results of those. */
	readonly composition: "filter" | "sum";
}

export interface TrainingCost {
	/** The job's own guarantee. */
	readonly jobEpsilon: number;
	readonly jobDelta: number;
	/** What the ledger would count for the job and the releases before it, if they were its only charges. */
	readonly ledgerEpsilon: number;
	/** The guarantee of all of them together, at `delta`. */
	readonly epsilon: number;
	readonly delta: number;
}

const USUAL_LEDGER: FilterLimits = { epsilonLimit: 10, deltaLimit: 1e-5, weights: "broad" };
/** The range of a job's `privacy.epsilon`. */
const JOB_EPSILON = { least: 0.01, largest: 100 };
/** The share of the allowance that the search aims at, and the shares that end it. The node's plan rounds differently. */
const USED = { aim: 0.996, least: 0.99, largest: 0.9995 };
/** Usual under the default budget. */
const FIRST_GUESS = 0.88;
const MAX_TRIES = 12;

/** @throws AlthingError `train.epsilon_too_small`, `privacy.*` for an epsilon or delta out of range */
export function fittedCost(allowance: Allowance, steps: Steps): TrainingCost {
	const { epsilon: limit, delta, before = [] } = allowance;
	const summed = steps.composition === "sum" ? before : [];
	const left = (key: "epsilon" | "delta") =>
		decimal(summed.reduce((rest, one) => rest - one[key], allowance[key]));
	const [ceiling, jobDelta] = [Math.min(left("epsilon"), JOB_EPSILON.largest), left("delta")];
	if (ceiling < JOB_EPSILON.least) throw epsilonTooSmall(limit);

	const tried: { readonly jobEpsilon: number; readonly used: number; readonly ledgerEpsilon: number }[] = [];
	let next = FIRST_GUESS * limit;
	while (tried.length < MAX_TRIES) {
		const jobEpsilon = roundJobEpsilon(next, ceiling);
		if (tried.some((one) => one.jobEpsilon === jobEpsilon)) break;
		const { ledgerEpsilon, ownEpsilon } = epsilonsOf(allowance, eventsOf(jobEpsilon, jobDelta, steps));
		const used = Math.max(ledgerEpsilon, summed.length < before.length ? ownEpsilon : 0) / limit;
		const last = tried.at(-1) ?? { jobEpsilon: 0, used: 0 };
		tried.push({ jobEpsilon, used, ledgerEpsilon });
		if (used >= USED.least && used <= USED.largest) break;

		const slope = (used - last.used) / (jobEpsilon - last.jobEpsilon);
		const step = slope > 0 ? (USED.aim - used) / slope : (USED.aim / used - 1) * jobEpsilon;
		// A step below the third digit would end the search above the limit.
		next = jobEpsilon + (step < 0 ? Math.min(step, -0.006 * jobEpsilon) : step);
	}

	const [best] = tried.filter(({ used }) => used <= USED.largest).sort((a, b) => b.used - a.used);
	if (best === undefined) throw epsilonTooSmall(limit);
	const { jobEpsilon, ledgerEpsilon } = best;
	return { jobEpsilon, jobDelta, ledgerEpsilon, epsilon: before.length === 0 ? jobEpsilon : limit, delta };
}

/** Makes the first try of {@link fittedCost}, whose calibration the accountant then remembers on this thread. */
export function tryFirstGuess(allowance: Allowance, steps: Steps): void {
	const jobEpsilon = roundJobEpsilon(FIRST_GUESS * allowance.epsilon, JOB_EPSILON.largest);
	epsilonsOf(allowance, eventsOf(jobEpsilon, allowance.delta, steps));
}

function roundJobEpsilon(epsilon: number, ceiling: number): number {
	return Math.min(ceiling, Math.max(JOB_EPSILON.least, Number(epsilon.toPrecision(3))));
}

/**
 * Returns what the ledger's filter and the training's own state for a job and the releases before it.
 * @param events the job's event for each part of the records that it charges separately
 */
function epsilonsOf(
	{ epsilon, delta, ledger = USUAL_LEDGER, before = [] }: Allowance,
	events: readonly PrivacyEvent[],
): { readonly ledgerEpsilon: number; readonly ownEpsilon: number } {
	const curves = events.map((event) => rdpOf(composed(...before.map((one) => one.event), event)));
	const under = (limits: FilterLimits) => Math.max(...curves.map((one) => filterFor(limits).epsilonOf(one)));
	// One reserve is for the job's slack, and the other for that of the earlier releases.
	const own = { epsilonLimit: epsilon, deltaLimit: delta * (1 - 2 * DELTA_RESERVE) };
	return { ledgerEpsilon: under(ledger), ownEpsilon: under(own) };
}

/** Returns the events of the training set and the test set. A person at several sites may be in both. */
function eventsOf(epsilon: number, delta: number, { rounds, samplingRate, sitesPerPerson = 1 }: Steps) {
	const privacy = { epsilon, delta, sitesPerPerson };
	const multiplier = calibrateSteps(privacy, true, { samplingProbability: samplingRate, steps: rounds });
	const training = selfComposed(releaseEvent(privacy, samplingRate, multiplier), rounds);
	const evaluation = releaseEvent(privacy, 1, calibrateEvaluations(privacy, 1));
	return sitesPerPerson > 1 ? [composed(training, evaluation)] : [training, evaluation];
}

function epsilonTooSmall(epsilon: number): AlthingError {
	return new AlthingError(
		"train.epsilon_too_small",
		`No training run fits within epsilon ${epsilon} with the privacy accounting method that this dataset's budget uses. Choose a larger epsilon.`,
	);
}
