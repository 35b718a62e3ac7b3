/**
 * The baseline of a private survival model, and a row's residuals. The model is one of grouped proportional hazards
 * (Prentice and Gloeckler 1978): a record that enters an interval has the event in it with probability
 * 1 - exp(-hazard × exp(score)).
 *
 * Each interval's residual is weighted by the record's predicted survival up to it. The weight does not depend on what
 * happens in the interval, so the residuals keep a mean of 0 under a correct model. They also add up to at most 1 in
 * magnitude, however high the hazard is, so calibration needs no clipping.
 */
import { z } from "zod";
import { decodeTime, isEvent } from "#src/data/survivalLabel.ts";
import { type BaselineHazard, interpolateHazard } from "#src/learning/survival/survivalForm.ts";
import { finiteVector } from "../automatic/storedVectors.ts";

export const hazardsSchema = z.strictObject({
	/** The end of each interval, in the unit of the time column. An interval includes its end, and the first includes 0. */
	edges: finiteVector,
	/** The cumulative hazard that each interval adds at the score 0. */
	hazards: finiteVector,
	/** The last time up to which clearly more records were followed than the noise could explain. */
	followUp: z.number().min(0),
	/** The share of all records that have their event in each interval. */
	eventShares: finiteVector,
	/** In calibration: the covariance of the errors of the log hazards and the slope, and the mean curvatures. */
	doubts: finiteVector,
	curvatures: finiteVector,
});

export type Hazards = Readonly<z.output<typeof hazardsSchema>>;

/** Returns the baseline up to the end of the follow-up. It has no points before the intervals are measured. */
export function buildBaseline(measured: Hazards | undefined): BaselineHazard {
	if (measured === undefined) return { times: [], cumulative: [] };
	const { edges, hazards, followUp } = measured;
	let reached = 0;
	const cumulative = Array.from(hazards, (hazard) => {
		reached += hazard;
		return reached;
	});
	const whole = { times: [...edges], cumulative };
	const times = [...whole.times.filter((time) => time < followUp), followUp];
	return { times, cumulative: times.map((time) => interpolateHazard(whole, time)) };
}

/** Returns the index of the interval in which a label's event lies, or its first that is not outlived in full. */
export function findInterval(edges: Float32Array, label: number): number {
	const [time, hasEvent] = [decodeTime(label), isEvent(label)];
	let interval = 0;
	for (let k = 0; k < edges.length; k++)
		interval += time > edges[k]! || (time === edges[k]! && !hasEvent) ? 1 : 0;
	return interval;
}

/** The vectors that hold the last row's values, for each interval. */
export interface IntervalScorer {
	/** The weighted probability of the event, less the event. */
	readonly residuals: Float64Array;
	/** The residual's expected derivative with respect to the score. */
	readonly curvatures: Float64Array;
	/** Overwrites the vectors, and returns the sum of the residuals. It takes equally long for every row. */
	score(score: number, label: number): number;
}

/** Keeps the hazard ratio finite. */
const MAX_SCORE = 30;

export function createIntervalScorer({ edges: exact, hazards }: Hazards): IntervalScorer {
	// Labels are float32, and a time that equals an edge must stay equal to it.
	const edges = Float32Array.from(exact);
	const [residuals, curvatures] = [new Float64Array(edges.length), new Float64Array(edges.length)];
	const score = (logRatio: number, label: number): number => {
		const ratio = Math.exp(Math.min(MAX_SCORE, logRatio));
		const [last, hasEvent] = [findInterval(edges, label), isEvent(label)];
		const start = edges[last - 1] ?? 0;
		// As in a life table, a censored record counts for the part of its last interval that was observed.
		const lastPart = hasEvent
			? 1
			: (decodeTime(label) - start) / ((edges[last] ?? Number.POSITIVE_INFINITY) - start);

		let [survival, total] = [1, 0];
		for (let k = 0; k < edges.length; k++) {
			const hazard = hazards[k]! * ratio;
			const outlives = Math.exp(-hazard);
			const weight = survival * (k === last ? lastPart : Number(k < last));
			residuals[k] = weight * (1 - outlives - Number(k === last && hasEvent));
			curvatures[k] = weight * hazard * outlives;
			total += residuals[k]!;
			survival *= outlives;
		}
		return total;
	};
	return { residuals, curvatures, score };
}
