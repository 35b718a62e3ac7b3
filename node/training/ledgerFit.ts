/**
 * Finds the largest training epsilon for which the ledger reports at most `--epsilon` for the whole command.
 *
 * A job's noise is calibrated with its privacy loss distribution, but the ledger composes Renyi curves in a
 * filter, which is looser in two cases:
 * - A subsampled Gaussian's curve rises steeply from about order 2 z^2 log(1 / q). A small sampling rate q
 *   needs little noise z, which leaves only low orders.
 * - The filter puts little weight on the high orders that suit an epsilon far below the account's limit.
 */
import { AlthingError } from "../../crypto/error.ts";
import { roundEvent } from "../../src/privacy/accounting/calibration.ts";
import { composed, gaussian, type PrivacyEvent, selfComposed } from "../../src/privacy/accounting/events.ts";
import { type FilterLimits, RdpFilter } from "../../src/privacy/accounting/filter.ts";
import { pldEpsilon } from "../../src/privacy/accounting/pld/index.ts";
import { rdpOf } from "../../src/privacy/accounting/rdp.ts";
import { accountedDelta } from "../../src/privacy/slack.ts";
import { sizeQueryEvent } from "../data/measuring/sizeQueries.ts";

/** The epsilon that the ledger may report for a command, and the filter that computes it. */
export interface Allowance {
	/** The total epsilon of the command. */
	readonly epsilon: number;
	/** The limits of the dataset's account. */
	readonly filter: FilterLimits;
	/** The releases that the command makes from every record before training. */
	readonly before: readonly PrivacyEvent[];
}

/** @param measured the noise multiplier of the schema's measurement, if there is one */
export function allowanceOf(
	epsilon: number,
	filter: FilterLimits,
	{
		sizeEpsilon,
		medianEpsilon,
		measured,
	}: {
		readonly sizeEpsilon: number;
		readonly medianEpsilon?: number | undefined;
		readonly measured?: number | undefined;
	},
): Allowance {
	const before = [
		...(measured === undefined ? [] : [gaussian(measured)]),
		sizeQueryEvent("count", sizeEpsilon),
		...(medianEpsilon === undefined ? [] : [sizeQueryEvent("rowsPerPerson", medianEpsilon)]),
	];
	return { epsilon, filter, before };
}

/** The rounds of a training job. Each is a Gaussian release on a Poisson sample. */
interface Rounds {
	readonly rounds: number;
	readonly samplingRate: number;
}

/**
 * Any number of unsampled Gaussian releases compose into a single one. This covers evaluations and the rounds
 * of a tree job.
 */
const UNSAMPLED: Rounds = { rounds: 1, samplingRate: 1 };

const MIN_MULTIPLIER = 0.1;
const MAX_MULTIPLIER = 1e5;
const BISECTIONS = 12;
/** The node's own calibration may find slightly less noise for the same epsilon. */
const MARGIN = 0.99;

/**
 * @param share the training's share of the command's epsilon and delta. The result is at most this epsilon.
 * @throws AlthingError `train.epsilon_too_small` if the ledger would report more at any noise level
 */
export function fittingEpsilon(
	{ epsilon, filter: limits, before }: Allowance,
	share: { readonly epsilon: number; readonly delta: number },
	sampled?: Rounds,
): number {
	const filter = new RdpFilter(limits);
	const parts = sampled === undefined ? [UNSAMPLED] : [UNSAMPLED, sampled];
	const fitting = parts.map(({ rounds, samplingRate }) => {
		const eventOf = (multiplier: number) => selfComposed(roundEvent(samplingRate, multiplier), rounds);
		const fits = (multiplier: number) =>
			filter.epsilonOf(rdpOf(composed(...before, eventOf(multiplier)))) <= epsilon;
		if (!fits(MAX_MULTIPLIER)) throw epsilonTooSmall(epsilon);
		let [low, high] = [MIN_MULTIPLIER, MAX_MULTIPLIER];
		for (let step = 0; step < BISECTIONS; step++) {
			const middle = Math.sqrt(low * high);
			if (fits(middle)) high = middle;
			else low = middle;
		}
		const { upper } = pldEpsilon(eventOf(high), accountedDelta(share.delta), { upperOnly: true });
		return Number((MARGIN * upper).toPrecision(3));
	});
	return Math.min(share.epsilon, ...fitting);
}

export function epsilonTooSmall(epsilon: number): AlthingError {
	return new AlthingError(
		"train.epsilon_too_small",
		`The ledger cannot account for a run within epsilon ${epsilon} under the limits of this dataset's budget. Choose a larger --epsilon.`,
	);
}
