/**
 * Slack: the amounts charged directly to delta for approximate samplers, noise shares and tail events,
 * outside the accountant.
 */
import { AlthingError } from "../../crypto/error.ts";

/** The fraction of a plan's delta that is reserved for slack. */
export const DELTA_RESERVE = 0.01;

/** Returns the part of delta that remains for the accountant. */
export function accountedDelta(delta: number): number {
	return delta * (1 - DELTA_RESERVE);
}

/** An upper bound on any sampler's total variation distance from its ideal distribution, per value. */
export const MAX_SAMPLER_DISTANCE = 2 ** -100;

/** A closer bound, from samplers/bulkTable.ts. Charges keep the other, because all builds must agree on them. */
export const TABLE_SAMPLER_DISTANCE = 2 ** -104;

/** The largest total of a budget account. Slack is computed for it, so a larger total would understate delta. */
export const MAX_ACCOUNT_EPSILON = 24;

/** @throws AlthingError `budget.too_large` */
export function requireAccountTotal(epsilon: number): void {
	if (epsilon <= MAX_ACCOUNT_EPSILON) return;
	throw new AlthingError(
		"budget.too_large",
		`Epsilon ${epsilon} is too large. Althing can guarantee privacy only for budgets up to epsilon ${MAX_ACCOUNT_EPSILON}, so choose ${MAX_ACCOUNT_EPSILON} or less.`,
		{ asked: epsilon, limit: MAX_ACCOUNT_EPSILON },
	);
}

/**
 * Returns the epsilon at which a total variation distance is converted to delta, by the factor 1 + e^epsilon.
 * It must cover the account's total over all releases, not only this one.
 */
export function slackEpsilon(epsilon: number): number {
	return Math.max(epsilon, MAX_ACCOUNT_EPSILON);
}

/**
 * @param slack the slack of all of a job's releases
 * @param reserve the fraction of delta that the job's accountant leaves over
 * @throws AlthingError `job.invalid` if it exceeds the reserve
 */
export function requireSlackFits(
	privacy: { readonly epsilon: number; readonly delta: number },
	slack: number,
	reserve = DELTA_RESERVE,
): void {
	const limit = reserve * privacy.delta;
	if (slack <= limit) return;
	throw new AlthingError(
		"job.invalid",
		`At epsilon ${privacy.epsilon}, a delta of ${privacy.delta} cannot be guaranteed. The noise sampler's error and rare events, such as an oversized sample, add ${slack.toPrecision(2)}, and only ${limit.toPrecision(2)} is reserved for them. Lower epsilon or raise delta.`,
		{ slack },
	);
}
