/**
 * A proportional hazards model with bounded derivatives. A row's score is its event less its expected events, both
 * weighted. The weight at each time, and the time at which the row stops counting, depend only on its columns and on
 * having survived so far. The score is therefore a martingale, with mean zero at the true coefficients.
 * That needs the right shape of the hazard, so revision 5 uses groupedModel.ts instead.
 */
import { exp, log } from "#src/statistics/elementary.ts";
import { addOuterProduct, sizeOf, transpose } from "#src/statistics/matrices.ts";
import type { Frame } from "../formula/types.ts";
import { exitsOf, type FollowUp, isEvent } from "./baseline.ts";
import { coordinatesOf, type Derivatives, predictor, type Sizes, type Start } from "./model.ts";
import { maxWeight, rowShare } from "./units.ts";

/** Expected events vary more between rows than a GLM's variances do. */
const INFORMATION_SLACK = 2.5;
const MAX_STEP = 0.5;
const UNBOUNDED: Sizes = { score: 1e50, information: 1e100 };

type Visit = (events: number, square: number, weight: number) => void;

/** @param rates the share of rows with an event, and the mean follow-up times the typical exp(offset) */
export function startSurvival(
	followUp: FollowUp,
	edges: Float64Array,
	{ eventShare, exposure }: { readonly eventShare: number; readonly exposure: number },
	basis: Float64Array,
): Start {
	const beta = new Float64Array(sizeOf(basis));
	for (let interval = 0; interval < edges.length - 1; interval++)
		beta[interval] = log((eventShare / exposure) * (edges[interval + 1]! - edges[interval]!));
	return {
		model: { reach: 1, derivatives: (frame, axes) => derivativesOf(followUp, edges, frame, axes) },
		beta,
		basis,
		sizes: { score: 1, information: eventShare },
		signal: eventShare,
		eventShare,
		hasUnitDispersion: true,
		informationSlack: INFORMATION_SLACK,
		maxStep: MAX_STEP,
	};
}

function derivativesOf(
	followUp: FollowUp,
	edges: Float64Array,
	frame: Frame,
	basis: Float64Array,
): Derivatives {
	const size = sizeOf(basis);
	const skip = edges.length - 1;
	const ofRows = coordinatesOf(frame, basis, size, skip);
	const ofIntervals = transpose(basis);
	const exits = exitsOf(followUp, edges, frame);
	const heaviest = maxWeight(followUp);
	/** The row's coordinates in the current interval, and the weighted sum of those of its expected events. */
	const z = new Float64Array(size);
	const expected = new Float64Array(size);

	/**
	 * Returns a function that follows one row through the intervals, within its part of the bounds. It calls `visit` with
	 * each interval's weighted expected events, |z|² and weight, and returns the weight of the row's event, or 0.
	 */
	const follower = (beta: Float64Array, bounds: Sizes) => {
		const hazards = beta.slice(0, skip).map((value) => exp(value - beta[0]!));
		const partOf = exits.partsAt(beta);
		return (row: number, rows: number, visit?: Visit): number => {
			const risk = exp(predictor(frame, row, beta, skip) + frame.offset[row]! + beta[0]!);
			const last = exits.intervals[row]!;
			let scoreLeft = (bounds.score / rows) ** 2;
			let informationLeft = bounds.information / rows;
			for (let i = 0; i < size; i++) expected[i] = 0;
			for (let interval = 0; ; interval++) {
				let square = 0;
				let along = 0;
				for (let i = 0; i < size; i++) {
					const value = ofRows[row * size + i]! + ofIntervals[interval * size + i]!;
					z[i] = value;
					square += value * value;
					along += value * expected[i]!;
				}
				// The score t × z - expected is within the bound for t from (along - root) to (along + root), over |z|².
				const root = Math.sqrt(along * along + square * Math.max(scoreLeft, 0));
				const weight = Math.min(rowShare(followUp, rows), (along + root) / square);
				const allowed = Math.min(root - along, informationLeft) / square;
				const wanted = weight * risk * hazards[interval]! * (interval === last ? partOf(row) : 1);
				const events = Math.min(wanted, allowed);
				if (!(events >= 0 && square < Number.POSITIVE_INFINITY)) return 0;
				for (let i = 0; i < size; i++) expected[i]! += events * z[i]!;
				visit?.(events, square, weight);
				if (wanted > allowed) return 0;
				if (interval === last) return isEvent(followUp, frame, row) ? weight : 0;
				scoreLeft -= events * (2 * along + events * square);
				informationLeft -= events * square;
			}
		};
	};

	return {
		sizes(beta) {
			const follow = follower(beta, UNBOUNDED);
			return (from, to, vector) => {
				for (let row = from; row < to; row++) {
					let lastSquare = 0;
					follow(row, to - from, (events, square) => {
						vector[1]! += events * square;
						lastSquare = square;
					});
					vector[0]! += rowShare(followUp, to - from) * Math.sqrt(lastSquare);
				}
			};
		},
		score(beta, bounds) {
			const follow = follower(beta, bounds);
			return (from, to, vector) => {
				for (let row = from; row < to; row++) {
					const event = follow(row, to - from);
					const prior = frame.weight[row]! / heaviest;
					for (let i = 0; i < size; i++)
						vector[i]! += prior * ((event > 0 ? event * z[i]! : 0) - expected[i]!);
				}
			};
		},
		information(beta, bounds, isVariance) {
			const follow = follower(beta, bounds);
			return (from, to, vector) => {
				for (let row = from; row < to; row++) {
					const prior = frame.weight[row]! / heaviest;
					follow(row, to - from, (events, _, weight) =>
						addOuterProduct(vector, z, events * prior * (isVariance ? weight * prior : 1)),
					);
				}
			};
		},
	};
}
