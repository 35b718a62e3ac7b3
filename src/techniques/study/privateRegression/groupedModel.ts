/**
 * A proportional hazards model for grouped times (Prentice and Gloeckler, 1978), with bounded derivatives. It uses the
 * interval in which an event occurs, and not its time, so the baseline hazard may have any shape. An interval's
 * coefficient is the logarithm of the hazard that accumulates over it. README.md derives the score.
 */
import { exp, log } from "#src/statistics/elementary.ts";
import { addOuterProduct, dot, sizeOf, transpose } from "#src/statistics/matrices.ts";
import type { FittedBaseline } from "../contract/fits.ts";
import type { Design, Frame } from "../formula/types.ts";
import { type FollowUp, isEvent, timeOf } from "./baseline.ts";
import { findBin, type LifeTable } from "./lifeTable.ts";
import { clamp } from "./meter.ts";
import { coordinatesOf, type Derivatives, predictor, type Sizes, type Start } from "./model.ts";
import type { Solution } from "./noisyNewton.ts";
import { maxWeight, rowShare } from "./units.ts";

/** A lower cost weights fewer rows down, but adds more noise to the information. It is higher if events are common. */
const INFORMATION_COST = 13;
/** From this coefficient on, a level's further error is SKEW_ERROR times its variance from noise, as found in simulation. */
const [STRONG_EFFECT, SKEW_ERROR] = [1.5, 8];
/** The square of that error is at most this many times the variance from noise. */
const MAX_SKEW_VARIANCE = 3;
const MAX_STEP = 0.5;
/** A row's weight fades beyond a cumulative hazard of this much, or of this many times its score's bound if that is more. */
const [MIN_HAZARD_LIMIT, LIMIT_PER_BOUND] = [1.8, 0.7];
/** An interval's hazard is kept within these limits, so that all derivatives are finite. */
const [MIN_HAZARD, MAX_HAZARD] = [1e-12, 30];

/** @param rates the share of rows with an event, and the typical offset */
export function startGrouped(
	followUp: FollowUp,
	table: LifeTable,
	{ eventShare, offset }: { readonly eventShare: number; readonly offset: number },
	basis: Float64Array,
): Start {
	const { cuts, hazards } = table;
	const beta = new Float64Array(sizeOf(basis));
	for (let interval = 0; interval < cuts.length - 1; interval++)
		beta[interval] = log(hazards[cuts[interval + 1]!]! - hazards[cuts[interval]!]!) - offset;
	return {
		model: {
			reach: 1,
			tiltShare: table.tiltShare,
			derivatives: (frame, axes) => differentiate(followUp, table, frame, axes),
		},
		beta,
		basis,
		sizes: { score: 1, information: Math.min(hazards.at(-1)!, MIN_HAZARD_LIMIT) },
		signal: eventShare,
		eventShare,
		hasUnitDispersion: true,
		informationSlack: 1,
		informationCost: INFORMATION_COST * (1 + eventShare),
		maxStep: MAX_STEP,
	};
}

/**
 * Returns the fitted baseline hazard, which the life table spreads within each interval. It takes no sum.
 * @param center a typical linear predictor, with the offset
 */
export function readBaseline(
	{ times, hazards, cuts }: LifeTable,
	beta: Float64Array,
	center: number,
): FittedBaseline | undefined {
	const cumulative: number[] = [];
	for (let interval = 0; interval < cuts.length - 1; interval++) {
		const [first, end] = [cuts[interval]!, cuts[interval + 1]!];
		const before = cumulative.at(-1) ?? 0;
		const scale = exp(beta[interval]! + center) / (hazards[end]! - hazards[first]!);
		for (let edge = first + 1; edge <= end; edge++)
			cumulative.push(before + scale * (hazards[edge]! - hazards[first]!));
	}
	if (!cumulative.every(Number.isFinite)) return undefined;
	return { center, strata: [{ times: [...times.subarray(1)], cumulative }] };
}

/**
 * Returns the covariance with an allowance for the skewed error of a level with a strong effect. The rows of high risk lose
 * weight as the effect grows, so the score flattens, and noise inflates the coefficient more than it shrinks it.
 */
export function addSkewError(
	{ terms }: Design,
	{ beta, covariance, noiseCovariance }: Solution,
): Float64Array {
	const widened = covariance.slice();
	for (const [term, { isIndicator }] of terms.entries()) {
		if (!isIndicator) continue;
		const index = beta.length - terms.length + term;
		const diagonal = index * (beta.length + 1);
		const variance = noiseCovariance[diagonal]!;
		const strength = Math.min(1, Math.abs(beta[index]!) / STRONG_EFFECT);
		widened[diagonal]! +=
			strength ** 2 * Math.min((SKEW_ERROR * variance) ** 2, MAX_SKEW_VARIANCE * variance);
	}
	return widened;
}

/**
 * Returns each row's last interval and outcome. `parts` has the share of that interval's hazard that the row was followed
 * for, and `changes` has the change of that share under the table's tilt.
 */
function findExits(followUp: FollowUp, { times, hazards, cuts, tilts }: LifeTable, frame: Frame) {
	const intervals = new Uint8Array(frame.rows).fill(cuts.length - 2);
	const parts = new Float64Array(frame.rows).fill(1);
	const changes = new Float64Array(frame.rows);
	const events = new Uint8Array(frame.rows);
	for (let row = 0; row < frame.rows; row++) {
		const time = timeOf(followUp, frame, row);
		const bin = findBin(times, time);
		if (bin === times.length - 1) continue;

		while (bin < cuts[intervals[row]!]!) intervals[row]!--;
		const within = clamp((time - times[bin]!) / (times[bin + 1]! - times[bin]!), 0, 1);
		const hazard = hazards[bin]! + within * (hazards[bin + 1]! - hazards[bin]!);
		const tilt = tilts[bin]! + within * (tilts[bin + 1]! - tilts[bin]!);
		const [first, end] = [cuts[intervals[row]!]!, cuts[intervals[row]! + 1]!];
		const whole = hazards[end]! - hazards[first]!;
		parts[row] = clamp((hazard - hazards[first]!) / whole, 0, 1);
		changes[row] = (tilt - tilts[first]! - parts[row]! * (tilts[end]! - tilts[first]!)) / whole;
		events[row] = Number(isEvent(followUp, frame, row));
	}
	return { intervals, parts, changes, events };
}

/** Gets a row's coordinates in an interval, and the factors of z or z zᵀ in each of its sums. */
type Visit = (z: Float64Array, residual: number, information: number, variance: number, tilt: number) => void;

/** Returns room for a row's values in each interval. They depend on its terms alone, and not on its time or outcome. */
function createCourse(intervals: number, size: number) {
	return {
		coordinates: Array.from({ length: intervals }, () => new Float64Array(size)),
		/** The squared norms of the coordinates. */
		squares: new Float64Array(intervals),
		hazards: new Float64Array(intervals),
		survivals: new Float64Array(intervals),
		weights: new Float64Array(intervals),
		/** The part of the interval's information that is counted at an event, instead of over the time at risk. */
		shares: new Float64Array(intervals),
		/** The factors of z zᵀ in the information and the variance of a row that survives the interval. */
		informations: new Float64Array(intervals),
		variances: new Float64Array(intervals),
	};
}

type Course = ReturnType<typeof createCourse>;

/**
 * Any share from 0 to 1 is unbiased. These count at an event the information that the row would still be expected to give,
 * so its total hardly depends on when it leaves. Otherwise an unlikely early event would use up the row's bound.
 */
function chooseShares({ squares, hazards, survivals, weights, shares }: Course): void {
	let later = 0;
	for (let interval = shares.length - 1; interval >= 0; interval--) {
		const scale = weights[interval]! * squares[interval]!;
		shares[interval] = Math.min(1, hazards[interval]! + later / scale);
		later = survivals[interval]! * (scale * hazards[interval]! + later);
	}
}

/** Returns the largest norm that any time and outcome could give a row's score. */
function findLargestScore({ coordinates, survivals, weights }: Course, survivorScore: Float64Array): number {
	let largest = 0;
	survivorScore.fill(0);
	for (let interval = 0; interval < coordinates.length; interval++) {
		const z = coordinates[interval]!;
		const weight = weights[interval]!;
		let eventSquare = 0;
		let survivorSquare = 0;
		for (let i = 0; i < z.length; i++) {
			const withEvent = survivorScore[i]! + weight * survivals[interval]! * z[i]!;
			const without = withEvent - weight * z[i]!;
			survivorScore[i] = without;
			eventSquare += withEvent * withEvent;
			survivorSquare += without * without;
		}
		largest = Math.max(largest, eventSquare, survivorSquare);
	}
	return Math.sqrt(largest);
}

/** Returns the largest Frobenius norm that any time and outcome could give a row's information or variance. */
function findLargestMatrix(course: Course): number {
	const { coordinates, squares, hazards, survivals, weights, shares, informations, variances } = course;
	let largest = 0;
	let information = 0;
	let variance = 0;
	for (let interval = 0; interval < coordinates.length; interval++) {
		// Adding a z zᵀ to a matrix M adds a (2 zᵀ M z + a ‖z‖⁴) to its squared norm, so censoring only lowers that.
		let crossInformation = 0;
		let crossVariance = 0;
		for (let earlier = 0; earlier < interval; earlier++) {
			const overlap = dot(coordinates[earlier]!, coordinates[interval]!);
			crossInformation += 2 * informations[earlier]! * overlap * overlap;
			crossVariance += 2 * variances[earlier]! * overlap * overlap;
		}
		const fourth = squares[interval]! * squares[interval]!;
		const weight = weights[interval]!;
		const survival = survivals[interval]!;
		const share = shares[interval]!;
		const ofEvent = weight * survival * share;
		const eventVariance = weight * survival * ofEvent;
		largest = Math.max(largest, information + ofEvent * (crossInformation + ofEvent * fourth));
		largest = Math.max(largest, variance + eventVariance * (crossVariance + eventVariance * fourth));

		informations[interval] = weight * (hazards[interval]! - share * (1 - survival));
		variances[interval] = weight * weight * (1 - survival) * (1 - share * survival);
		information += informations[interval]! * (crossInformation + informations[interval]! * fourth);
		variance += variances[interval]! * (crossVariance + variances[interval]! * fourth);
	}
	return Math.sqrt(Math.max(largest, information, variance));
}

function differentiate(followUp: FollowUp, table: LifeTable, frame: Frame, basis: Float64Array): Derivatives {
	const size = sizeOf(basis);
	const intervals = table.cuts.length - 1;
	const ofRows = coordinatesOf(frame, basis, size, intervals);
	const ofIntervals = transpose(basis);
	const exits = findExits(followUp, table, frame);
	const heaviest = maxWeight(followUp);
	const course = createCourse(intervals, size);
	const { coordinates, squares, hazards, survivals, weights, shares } = course;
	const survivorScore = new Float64Array(size);

	/** Returns a function that fills the course for a row, and returns the largest sizes that the row could have. */
	const planner = (beta: Float64Array) => {
		const baseline = beta.slice(0, intervals).map((value) => exp(value - beta[0]!));
		return (row: number, limit: number): Sizes => {
			const risk = exp(predictor(frame, row, beta, intervals) + frame.offset[row]! + beta[0]!);
			let cumulative = 0;
			for (let interval = 0; interval < intervals; interval++) {
				const z = coordinates[interval]!;
				for (let i = 0; i < size; i++) z[i] = ofRows[row * size + i]! + ofIntervals[interval * size + i]!;
				squares[interval] = dot(z, z);
				hazards[interval] = clamp(risk * baseline[interval]!, MIN_HAZARD, MAX_HAZARD);
				survivals[interval] = exp(-hazards[interval]!);
				cumulative += hazards[interval]!;
				const excess = (cumulative / limit) ** 2;
				weights[interval] = 2 / (1 + survivals[interval]!) / (1 + excess * excess);
			}
			chooseShares(course);
			return { score: findLargestScore(course, survivorScore), information: findLargestMatrix(course) };
		};
	};

	/** Returns a function that visits the intervals in which a row is at risk, within the row's part of the bounds. */
	const follower = (beta: Float64Array, bounds: Sizes) => {
		const plan = planner(beta);
		return (row: number, rows: number, visit: Visit) => {
			const largest = plan(row, Math.max(MIN_HAZARD_LIMIT, (LIMIT_PER_BOUND * bounds.score) / rows));
			// One factor scales all intervals. Stopping early instead would estimate only the early effect of a term.
			const factor = Math.min(
				rowShare(followUp, rows),
				bounds.score / rows / largest.score,
				bounds.information / rows / largest.information,
			);
			if (!(factor > 0)) return;

			const prior = (factor * frame.weight[row]!) / heaviest;
			const last = exits.intervals[row]!;
			for (let interval = 0; interval <= last; interval++) {
				const weight = prior * weights[interval]!;
				const survival = survivals[interval]!;
				const share = shares[interval]!;
				if (interval === last && exits.events[row] === 1) {
					const residual = weight * survival;
					visit(coordinates[interval]!, residual, share * residual, share * residual * residual, 0);
					return;
				}
				const part = interval === last ? exits.parts[row]! : 1;
				const endured = part * hazards[interval]!;
				const remaining = part === 1 ? 1 : exp(endured - hazards[interval]!);
				const expected = remaining - survival;
				visit(
					coordinates[interval]!,
					-weight * expected,
					weight * (endured * remaining - share * expected),
					weight * weight * expected * (remaining - share * survival),
					interval === last ? -weight * hazards[interval]! * remaining * exits.changes[row]! : 0,
				);
			}
		};
	};

	return {
		sizes(beta) {
			const plan = planner(beta);
			return (from, to, vector) => {
				for (let row = from; row < to; row++) {
					const { score, information } = plan(row, MIN_HAZARD_LIMIT);
					vector[0]! += rowShare(followUp, to - from) * score;
					vector[1]! += rowShare(followUp, to - from) * information;
				}
			};
		},
		score(beta, bounds) {
			const follow = follower(beta, bounds);
			return (from, to, vector) => {
				const add: Visit = (z, residual) => {
					for (let i = 0; i < size; i++) vector[i]! += residual * z[i]!;
				};
				for (let row = from; row < to; row++) follow(row, to - from, add);
			};
		},
		tilt(beta, bounds) {
			const follow = follower(beta, bounds);
			return (from, to, vector) => {
				const add: Visit = (z, _residual, _information, _variance, tilt) => {
					for (let i = 0; i < size; i++) vector[i]! += tilt * z[i]!;
				};
				for (let row = from; row < to; row++) follow(row, to - from, add);
			};
		},
		information(beta, bounds, isVariance) {
			const follow = follower(beta, bounds);
			return (from, to, vector) => {
				const add: Visit = (z, _, information, variance) =>
					addOuterProduct(vector, z, isVariance ? variance : information);
				for (let row = from; row < to; row++) follow(row, to - from, add);
			};
		},
	};
}
