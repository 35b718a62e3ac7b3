/**
 * Privacy events and calibration for a person who may be at s participants (`privacy.sitesPerPerson`).
 *
 * Noise multipliers stay relative to the sensitivity at one participant. In a sum with shared noise, the person's s
 * contributions add up. Where each participant adds all the noise itself, its s releases compose.
 *
 * Each node splits its data with its own key, so for s > 1 a person can be in the training set at one node and in the
 * test set at another. Training and evaluation then compose sequentially, and share the job's epsilon.
 */
import { calibrate, calibrateNoiseMultiplier, roundEvent } from "../accounting/calibration.ts";
import { composed, gaussian, type PrivacyEvent, selfComposed } from "../accounting/events.ts";
import { accountedDelta } from "../slack.ts";

/** The keys of `privacy` that the functions below read. */
export interface SitesChoice {
	readonly mechanism?: string;
	readonly sitesPerPerson?: number | undefined;
}

interface Budget extends SitesChoice {
	readonly epsilon: number;
	readonly delta: number;
}

/**
 * The evaluations' share of the precision 1 / z^2 of one Gaussian release at the job's epsilon. It raises the noise of
 * training by about an eighth, and that of evaluations by a factor of 2.2.
 */
const EVALUATION_SHARE = 0.2;
/** Keeps the evaluations below their share by more than the accountant's tolerance. */
const MARGIN = 1 + 2 ** -7;

export function sitesOf({ sitesPerPerson = 1 }: SitesChoice): number {
	return sitesPerPerson;
}

/** Returns how many separately noised releases one person takes part in, where a record takes part in one. */
export function releasesPerPerson(privacy: SitesChoice): number {
	return privacy.mechanism === "site_gaussian" ? sitesOf(privacy) : 1;
}

/** Returns the event of one noisy release to which each participant contributes a Poisson sample. */
export function releaseEvent(
	privacy: SitesChoice,
	samplingRate: number,
	noiseMultiplier: number,
): PrivacyEvent {
	const releases = releasesPerPerson(privacy);
	return releases > 1
		? selfComposed(roundEvent(samplingRate, noiseMultiplier), releases)
		: roundEvent(samplingRate, noiseMultiplier, sitesOf(privacy));
}

/** Returns the noise multiplier at which `evaluations` releases of {@link releaseEvent} spend the test set's budget. */
export function calibrateEvaluations(privacy: Budget, evaluations: number): number {
	const sites = sitesOf(privacy);
	if (sites === 1)
		return calibrateNoiseMultiplier({ ...targetOf(privacy), samplingProbability: 1, steps: evaluations });
	const overSites = privacy.mechanism === "site_gaussian" ? Math.sqrt(sites) : sites;
	return reservedMultiplier(privacy) * Math.sqrt(evaluations) * overSites * MARGIN;
}

/**
 * Returns the noise multiplier at which training spends its budget.
 * @param evaluates whether the job also releases evaluations, calibrated by {@link calibrateEvaluations}
 * @param eventOf the event of all of training
 */
export function calibrateTraining(
	privacy: Budget,
	evaluates: boolean,
	eventOf: (noiseMultiplier: number) => PrivacyEvent,
): number {
	const sites = sitesOf(privacy);
	if (sites === 1 || !evaluates) return calibrate({ ...targetOf(privacy), eventOf });
	const reserved = gaussian(reservedMultiplier(privacy));
	return calibrate({
		...targetOf(privacy),
		guess: sites,
		eventOf: (multiplier) => composed(eventOf(multiplier), reserved),
	});
}

/** As {@link calibrateTraining}, for identical steps. */
export function calibrateSteps(
	privacy: Budget,
	evaluates: boolean,
	{ samplingProbability, steps }: { readonly samplingProbability: number; readonly steps: number },
): number {
	// The search's starting point affects the last digits, and signed plans depend on them.
	if (sitesOf(privacy) === 1)
		return calibrateNoiseMultiplier({ ...targetOf(privacy), samplingProbability, steps });
	return calibrateTraining(privacy, evaluates, (multiplier) =>
		selfComposed(releaseEvent(privacy, samplingProbability, multiplier), steps),
	);
}

/** Returns the multiplier of one Gaussian release that costs as much as all evaluations together. */
function reservedMultiplier(privacy: Budget): number {
	const whole = calibrateNoiseMultiplier({ ...targetOf(privacy), samplingProbability: 1, steps: 1 });
	return whole / Math.sqrt(EVALUATION_SHARE);
}

function targetOf({ epsilon, delta }: Budget) {
	return { epsilon, delta: accountedDelta(delta) };
}
