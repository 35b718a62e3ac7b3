/**
 * Additive prices for charges, in integer units of epsilon, so that a sum of committed costs bounds the
 * total.
 *
 * The filter bounds epsilon by a function of the summed RDP curves, which in turn has linear upper bounds
 * ({@link RdpFilter.linearBound}). The one used here is tight where a reference mechanism exhausts the
 * ceiling, and close for similar charges. The filter and the reference are public, and every reference gives
 * a valid bound. The prover's choice can therefore overstate the loss but never understate it.
 */
import type { PrivacyEvent } from "../../accounting/events.ts";
import { RdpFilter } from "../../accounting/filter.ts";
import { type RdpCurve, rdpOf } from "../../accounting/rdp.ts";

/** The public parameters that determine the prices. */
export interface PriceRule {
	/** A public upper bound on the account's epsilon limit. */
	readonly ceiling: number;
	/** The delta at which epsilon is stated. */
	readonly delta: number;
	readonly reference: PrivacyEvent;
}

/** The number of units in an epsilon of 1. */
export const UNITS = 2 ** 32;

export interface Prices {
	/** The constant term of the linear bound on epsilon, in the statement's integer units. */
	readonly constant: number;
	/** The maximum total slack that may be charged directly to delta. */
	readonly slackLimit: number;
	/** Returns an event's price in units, rounded up. */
	of(event: PrivacyEvent): number;
}

/** @throws AlthingError `privacy.bad_target`, `privacy.bad_delta`, `privacy.unsupported_event` */
export function pricesBy({ ceiling, delta, reference }: PriceRule): Prices {
	const filter = new RdpFilter({ epsilonLimit: ceiling, deltaLimit: delta, weights: "broad" });
	const { constant, slopes } = filter.linearBound(exhausting(filter, rdpOf(reference)));
	return {
		constant: unitsOf(constant),
		slackLimit: filter.slackLimit,
		of: (event) => {
			const curve = rdpOf(event);
			return unitsOf(slopes.reduce((sum, slope, i) => sum + (slope > 0 ? slope * curve[i]! : 0), 0));
		},
	};
}

/** Exceeds the relative rounding error of a sum of a few hundred terms. */
const UP = 1 + 2 ** -40;

function unitsOf(cost: number): number {
	return Math.ceil(cost * UP * UNITS);
}

/** Converts a limit to units, rounding down. */
export function unitsWithin(epsilon: number): number {
	return Math.floor(epsilon * UNITS);
}

const HALVINGS = 60;

/** Returns the multiple of the curve that nearly exhausts the filter's limit. */
function exhausting(filter: RdpFilter, curve: RdpCurve): RdpCurve {
	const times = (factor: number) => curve.map((value) => value * factor);
	let low = 0;
	let high = 1;
	while (filter.epsilonOf(times(high)) <= filter.epsilonLimit) high *= 2;
	for (let i = 0; i < HALVINGS; i++) {
		const middle = (low + high) / 2;
		if (filter.epsilonOf(times(middle)) <= filter.epsilonLimit) low = middle;
		else high = middle;
	}
	return times(low);
}

/**
 * The candidate reference mechanisms: a plain Gaussian, and subsampled Gaussians that span typical training
 * settings.
 */
export const REFERENCES: readonly PrivacyEvent[] = [
	{ kind: "gaussian", noiseMultiplier: 1 },
	...[0.3, 0.1, 0.03, 0.01, 0.003].flatMap((samplingProbability) =>
		[0.6, 0.8, 1.1, 1.6].map(
			(noiseMultiplier): PrivacyEvent => ({
				kind: "poissonSampled",
				samplingProbability,
				event: { kind: "gaussian", noiseMultiplier },
			}),
		),
	),
];
