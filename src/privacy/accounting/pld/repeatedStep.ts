/**
 * A fast upper bound on the epsilon of a repeated step, for jobs that report it after every round. The step's
 * spectrum is computed once for a range of counts, and each query only raises its lowest frequencies to a
 * power.
 *
 * A result depends only on its arguments, never on earlier queries.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { leavesOf, type PrivacyEvent } from "../events.ts";
import { OUTWARD, roundingOf } from "./composedLoss.ts";
import { firstSpacing, maxAddedLoss, NODE_DENSITY, type RepeatedStep, TAIL_SHARE } from "./composition.ts";
import { type Direction, upperDistribution } from "./discretize.ts";
import { countedPairs } from "./mechanisms.ts";
import { composedEpsilon, type StepSpectrum, stepSpectrum } from "./stepSpectrum.ts";

/** Ranges of counts end at 32, 128, 512, ... */
const FIRST_RANGE = 32;
const RANGE_GROWTH = 4;
/** The target relative excess of the bound over the true epsilon. */
const TOLERANCE = 2e-4;
/**
 * The maximum rounding allowance, as a fraction of delta. It is the same on every grid, so comparing grids
 * does not show its cost.
 */
const MAX_ROUNDING_SHARE = 5e-3;
const SPACING_FACTORS = [8, 4, 2, 1, 0.5, 0.25];
/** The cache size. Each range uses up to 460 KB. */
const MAX_RANGES = 64;

type EpsilonOfCount = (count: number, delta: number) => number | undefined;

/** Oldest first. */
const ranges = new BoundedMap<string, EpsilonOfCount>(MAX_RANGES);

/**
 * Returns an upper bound on the epsilon of a repeated Poisson-subsampled Gaussian step under add/remove
 * adjacency.
 * @param delta in (0, 1)
 * @returns undefined for any other event, or if `pldEpsilon` would be as fast or tighter
 */
export function repeatedStepEpsilon(event: PrivacyEvent, delta: number): number | undefined {
	const [only, ...others] = leavesOf(event, 1);
	if (only === undefined || others.length > 0 || !(delta > 0 && delta < 1)) return undefined;
	const { event: step } = only;
	const isSampledGaussian = step.kind === "poissonSampled" && step.event.kind === "gaussian";
	if (!isSampledGaussian && step.kind !== "binomialGaussian") return undefined;
	if (roundingOf(only.count) > MAX_ROUNDING_SHARE * delta) return undefined;
	const counted = countedPairs(only);
	if (counted.kind !== "pairs") return undefined;

	let count = FIRST_RANGE;
	while (count < only.count) count *= RANGE_GROWTH;
	// A job's delta shrinks slightly each round, by the slack of its samplers.
	const leastDelta = 2 ** Math.floor(Math.log2(delta));
	const key = `${JSON.stringify(step)}/${count}/${leastDelta}`;
	const range = ranges.getOrInsertComputed(key, () => rangeOf({ ...counted.pairs[0]!, count }, leastDelta));
	return range(only.count, delta);
}

/**
 * Returns epsilon as a function of counts up to that of `longest`, on the coarsest grid that is tight in the
 * middle of the range. Every grid gives an upper bound. Its excess is quadratic in the spacing, and so is a
 * third of the last change.
 */
function rangeOf(longest: RepeatedStep, leastDelta: number): EpsilonOfCount {
	const removing = spectraOf(longest, "remove", leastDelta);
	let adding: typeof removing | undefined;
	const addedLoss = maxAddedLoss([{ ...longest, count: 1 }]);
	const onGrid = (factor: number): EpsilonOfCount => {
		const removed = removing(factor);
		let added: { readonly spectrum: StepSpectrum | undefined } | undefined;
		return (count, delta) => {
			let epsilon = removed && composedEpsilon(removed, count, delta, 0);
			// The loss from adding a record is bounded, and over few steps it stays below the epsilon of removing
			// one.
			if (epsilon !== undefined && count * addedLoss > epsilon) {
				adding ??= spectraOf(longest, "add", leastDelta);
				added ??= { spectrum: adding(factor) };
				epsilon = added.spectrum && composedEpsilon(added.spectrum, count, delta, epsilon);
			}
			return epsilon === undefined ? undefined : epsilon * OUTWARD;
		};
	};
	let coarser = Number.POSITIVE_INFINITY;
	for (const factor of SPACING_FACTORS) {
		const epsilonOf = onGrid(factor);
		const epsilon = epsilonOf(longest.count / 2, leastDelta);
		if (epsilon === undefined) break;
		if (Math.abs(coarser - epsilon) <= 3 * TOLERANCE * epsilon) return epsilonOf;
		coarser = epsilon;
	}
	return () => undefined;
}

/** Returns the step's spectrum in one direction, as a function of a factor on the initial grid spacing. */
function spectraOf(
	longest: RepeatedStep,
	direction: Direction,
	leastDelta: number,
): (spacingFactor: number) => StepSpectrum | undefined {
	const { components, count } = longest;
	const scale = firstSpacing([longest], direction);
	const logTail = Math.log(leastDelta * TAIL_SHARE);
	return (spacingFactor) => {
		const spacing = scale.spacing * spacingFactor;
		const grid = { spacing, offset: 0, density: NODE_DENSITY / spacingFactor, center: scale.centers[0]! };
		const step = upperDistribution(components[0]!, direction, grid, logTail - Math.log(count));
		return stepSpectrum(step, spacing, count, logTail);
	};
}
