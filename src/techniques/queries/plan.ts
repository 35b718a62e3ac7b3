/**
 * The plan of a federated query: the vector's layout, the integer units, each participant's noise share and
 * the privacy event that is charged. The plan is a pure function of public inputs, so every participant
 * derives the same one.
 *
 * One row adds at most U = `unitsPerRecord` to a coordinate. The noise is sized for the caps of the query's cells, and
 * for the number of participants that may hold a person. The kernel derives the sensitivity itself, and refuses less noise.
 *
 * The noise is distributed over the participants (src/privacy/noiseShares.ts), and the sum is charged as a
 * Gaussian mechanism, without amplification by sampling.
 */

import { AlthingError, hasCode } from "#crypto/error.ts";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import type { CountNorms } from "../../data/persons/contributions.ts";
import { contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import { recordCap } from "../../jobs/keys/recordCap.ts";
import { NARROW_BITS, type SumBitsChoice } from "../../jobs/keys/sumBits.ts";
import { knownShares, type Participation } from "../../jobs/participation.ts";
import { calibrateNoiseMultiplier } from "../../privacy/accounting/calibration.ts";
import { gaussian, type PrivacyEvent } from "../../privacy/accounting/events.ts";
import type { EncodingPlan } from "../../privacy/fixedPoint.ts";
import { MAX_SIGMA } from "../../privacy/integerNoise.ts";
import { countCells } from "../../privacy/kernel/cells.ts";
import { type NoiseSharePlan, planNoiseShares, slackDelta } from "../../privacy/noiseShares.ts";
import { accountedDelta, DELTA_RESERVE, MAX_SAMPLER_DISTANCE } from "../../privacy/slack.ts";
import { MAX_SUMMED_ROWS } from "./grain.ts";
import { queryLayout } from "./queryCells.ts";
import type { QuerySpec } from "./spec.ts";

export interface QueryPlan {
	/** The length of the summed vector. */
	readonly length: number;
	readonly encoding: EncodingPlan;
	/** U: integer units that one counted record adds to a coordinate. */
	readonly unitsPerRecord: number;
	/** The maximum number of records, or of persons, per organization that the sum can hold. */
	readonly recordCap: number;
	/** The standard deviation of each participant's noise share, in integer units. */
	readonly sigmaLocal: number;
	/** The noise multiplier z that the event is charged with. */
	readonly noiseMultiplier: number;
	/** The privacy cost of the released sum for any one record or person. */
	readonly event: PrivacyEvent;
	/** Present if the ring has room for at most a quarter of the wanted units. */
	readonly isCoarse?: true;
}

/**
 * The target standard deviation of the noise, in integer units. The r^2 = 4 that integerNoise.ts uses is then
 * 0.1% of the variance, and rounding is less.
 */
const WANTED_SIGMA = 64;
/** The target standard deviation of a noise share: twice the minimum that planNoiseShares requires. */
const WANTED_SIGMA_LOCAL = 8;
/** With this many units, rounding fractions adds about 1% to the sensitivity. */
const FRACTION_UNITS = 128;
const MAX_UNITS = 2 ** 20;
/**
 * Multipliers are rounded up to a multiple of the inverse of this, because plans must agree to the last bit.
 */
const MULTIPLIER_STEPS = 2 ** 20;
/** A 64-bit total is decoded to a double, which must hold it exactly. */
const WIDE_RANGE = 2 ** 53;
/** Headroom above the worst-case sum, in standard deviations of the noise, as in fixedPoint.ts. */
const NOISE_TAIL = 12;

/**
 * Plans a federated query.
 * @throws AlthingError `query.needs_delta` for pure epsilon (distributed noise is Gaussian),
 *   `privacy.no_headroom` if the participants' records and the noise do not fit the ring,
 *   `query.delta_too_small` if epsilon is so large or delta so small that the sampler's distance from the
 *   exact distribution matters, `privacy.no_honest_noise`, `privacy.unreachable_target`
 */
export function planQuery(spec: QuerySpec, who: Participation, choice?: SumBitsChoice): QueryPlan {
	return planSums(spec, layoutOf(spec), who, choice);
}

/** Returns a query with its plan's cap, on which the rounding of its values depends (grain.ts). */
export function withPlannedCap<Spec extends QuerySpec>(spec: Spec, plan: QueryPlan): Spec {
	return { ...spec, maximumRecordsPerSite: plan.recordCap };
}

type Asked = Pick<QuerySpec, "privacy" | "maximumRecordsPerSite">;

interface SumLayout {
	readonly length: number;
	/** Bound on the squared L2 norm of what one record adds, which is at most 1 at each coordinate. */
	readonly touched: number;
	/**
	 * The number of coordinates that one record adds to, if that bound relies on fractions. Rounding a
	 * participant's sums to units moves each by less than one extra unit, so by the triangle inequality the
	 * sensitivity grows by the square root of this number.
	 */
	readonly fractional?: number;
	/** Present if the unit of privacy is the person, who weighs as much as this many records. */
	readonly person?: Reach | undefined;
}

/** How far one unit of privacy reaches: the norms of its row counts at one participant, and the participants. */
interface Reach extends CountNorms {
	readonly sites: number;
}

/** The reach of one record. */
export const ONE_RECORD: Reach = { l1: 1, l2Squared: 1, lInfinity: 1, sites: 1 };

/** As {@link planQuery}, for any sums over records. */
export function planSums(
	spec: Asked,
	layout: SumLayout,
	who: Participation,
	{ sumBits }: SumBitsChoice = {},
): QueryPlan {
	const noiseMultiplier = multiplierOf(spec);
	const cap = recordCap(spec.maximumRecordsPerSite, who);
	requireSummable(cap, layout);
	for (const modulusBits of sumBits === undefined ? [NARROW_BITS, WIDE_BITS] : [sumBits]) {
		const plan = finestPlan(layout, who, { noiseMultiplier, cap, modulusBits });
		if (plan === undefined) continue;
		requireNegligibleSlack(spec, plan, who);
		return plan;
	}
	const counted = layout.person === undefined ? "records" : "persons";
	const bounds =
		layout.person === undefined ? "" : " Lower bounds on a person's contribution also need less room.";
	throw new AlthingError(
		"privacy.no_headroom",
		`The sum over ${who.participants} organizations of up to ${cap} ${counted} each, with noise ${noiseMultiplier.toPrecision(3)} times the sensitivity, does not fit ${WIDE_BITS}-bit sums and the noise sampler's range. Use an epsilon closer to 1, or a lower maximumRecordsPerSite or capacity.${bounds}`,
		{ ...who, maximumRecordsPerSite: cap },
	);
}

/** @throws AlthingError `privacy.no_headroom` if an organization's sums could not be exact */
export function requireSummable(cap: number, { person }: SumLayout): void {
	const rows = cap * (person ?? ONE_RECORD).lInfinity;
	if (rows <= MAX_SUMMED_ROWS) return;
	throw new AlthingError(
		"privacy.no_headroom",
		`A public size of ${cap} allows ${rows} rows, but an organization can sum at most ${MAX_SUMMED_ROWS}. ${person === undefined ? "Register a smaller dataset or capacity" : "Lower the bounds on a person's contribution"}.`,
		{ maximumRecordsPerSite: cap },
	);
}

/** Returns the plan with the most units, up to the wanted ones, that fits a ring. */
function finestPlan(
	layout: SumLayout,
	who: Participation,
	{ noiseMultiplier, cap, modulusBits }: Record<"noiseMultiplier" | "cap" | "modulusBits", number>,
): QueryPlan | undefined {
	const { length, touched, fractional = 0, person } = layout;
	const { l2Squared, lInfinity, sites } = person ?? ONE_RECORD;
	const shares = {
		noiseMultiplier,
		minimumSurvivors: who.minimumSurvivors,
		knownShares: knownShares(who),
		maximumContributors: who.participants,
	};
	const isWide = modulusBits === WIDE_BITS;
	const range = isWide ? WIDE_RANGE : 2 ** (modulusBits - 1);
	const norm = Math.sqrt(touched * l2Squared);
	const wanted = Math.max(wantedUnits(noiseMultiplier * sites * norm, who), fractionUnits(layout));
	for (let units = wanted; units >= 1; units /= 2) {
		const sensitivity = sites * (units * norm + Math.sqrt(fractional)) * (1 + 2 ** -50);
		const noise = sharesOf({ ...shares, sensitivity });
		const coordinateBound = units * cap * lInfinity;
		const sigmaOfAll = noise === undefined ? 0 : noise.sigmaLocal * Math.sqrt(who.participants);
		const room = range - 1 - who.participants * coordinateBound;
		if (noise === undefined || room < NOISE_TAIL * sigmaOfAll) continue;
		if (noise.sigmaLocal > MAX_SIGMA) continue;
		const deviations = room / sigmaOfAll;
		return {
			length,
			encoding: {
				length,
				scale: units,
				modulusBits,
				coordinateBound,
				sensitivity,
				wrapProbability: Math.max(Number.MIN_VALUE, 2 * length * Math.exp(-(deviations * deviations) / 2)),
			},
			unitsPerRecord: units,
			recordCap: cap,
			sigmaLocal: noise.sigmaLocal,
			noiseMultiplier,
			event: gaussian(noiseMultiplier),
			...(4 * units <= wanted && 2 * noise.sigmaLocal <= MAX_SIGMA && { isCoarse: true }),
		};
	}
	return undefined;
}

/**
 * Checks that the requested epsilon and delta still hold with everything that is charged in addition to the
 * event.
 */
function requireNegligibleSlack({ privacy }: Asked, plan: QueryPlan, who: Participation): void {
	if ("noiseMultiplier" in privacy || privacy.delta === undefined) return;
	const slack = slackDelta({
		sigmaLocal: plan.sigmaLocal,
		length: plan.length,
		maximumContributors: who.participants,
		samplerDistance: MAX_SAMPLER_DISTANCE,
		epsilon: privacy.epsilon,
	});
	if (slack <= DELTA_RESERVE * privacy.delta) return;
	throw new AlthingError(
		"query.delta_too_small",
		`At epsilon ${privacy.epsilon}, a delta of ${privacy.delta} cannot be guaranteed. The noise sampler's error alone is ${slack.toPrecision(2)}, and may use only a hundredth of delta. Lower epsilon or raise delta.`,
		{ epsilon: privacy.epsilon, delta: privacy.delta, slack },
	);
}

/** @throws AlthingError `query.needs_delta` */
export function multiplierOf({ privacy }: Asked): number {
	if ("noiseMultiplier" in privacy) return privacy.noiseMultiplier;
	if (privacy.delta === undefined) {
		throw new AlthingError(
			"query.needs_delta",
			"A federated query uses distributed Gaussian noise, which needs a delta. Set privacy.delta (for example, 1e-6), or run a local query.",
		);
	}
	const calibrated = calibrateNoiseMultiplier({
		epsilon: privacy.epsilon,
		delta: accountedDelta(privacy.delta),
		samplingProbability: 1,
		steps: 1,
	});
	return Math.ceil(calibrated * MULTIPLIER_STEPS) / MULTIPLIER_STEPS;
}

/** Coordinates of a query's vector, and how many of them one record or person touches. */
export function layoutOf(spec: QuerySpec): SumLayout {
	const { sections, l1, l2Squared, lInfinity } = queryLayout(spec);
	const bounds = contributionBoundsOf(spec.privacy);
	const person = bounds && { person: { l1, l2Squared, lInfinity, sites: bounds.sitesPerPerson } };
	return { length: countCells({ sections }), touched: sections.length, ...person };
}

/** Returns the power of two at which rounding fractions adds little to the sensitivity. */
function fractionUnits({ touched, fractional = 0, person }: SumLayout): number {
	if (fractional === 0) return 1;
	let units = FRACTION_UNITS;
	// A person's rows can reach many more coordinates than one record does.
	while (person !== undefined && units < (FRACTION_UNITS / 2) * Math.sqrt(fractional / touched)) units *= 2;
	return units;
}

/**
 * Returns the smallest power of two at which the noise spans enough integer units.
 * @param perUnit the standard deviation of the noise, in records
 */
function wantedUnits(perUnit: number, who: Participation): number {
	const local = perUnit / Math.sqrt(Math.max(1, who.minimumSurvivors - knownShares(who)));
	const wanted = Math.max(1, WANTED_SIGMA / perUnit, WANTED_SIGMA_LOCAL / local);
	return Math.min(MAX_UNITS, 2 ** Math.ceil(Math.log2(wanted)));
}

/** Plans the noise shares. Returns undefined if the units are too coarse for their privacy proof. */
function sharesOf(request: Parameters<typeof planNoiseShares>[0]): NoiseSharePlan | undefined {
	try {
		return planNoiseShares(request);
	} catch (error) {
		if (hasCode(error, "privacy.noise_too_fine")) return undefined;
		throw error;
	}
}
