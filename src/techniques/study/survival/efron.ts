/**
 * Efron's (1977) approximation for tied events, from each cell's sums. The k-th of a cell's d events sees a risk set
 * from which k / d of all d have left. With weights, each of the d carries their mean weight, as in R's `coxph`.
 *
 * A cell is one time in one stratum. Group 2c holds the events of cell c, and group 2c + 1 its censored records.
 */
import { log } from "#src/statistics/elementary.ts";
import { forTiedEvents } from "./tiedEvents.ts";

/** The records of all organizations that share the baseline hazard. */
export interface CellTotals {
	/** By group: the sum of weight × risk, then the p sums of weight × risk × z. */
	readonly sums: Float64Array;
	/** By cell: the number of events. */
	readonly events: Float64Array;
	/** By cell: the sum of the events' weights. */
	readonly eventWeight: Float64Array;
	/** By cell: the factor that converts the next cell's risks to this cell's scale, or 0 at the end of a stratum. */
	readonly carry: Float64Array;
	/** By cell: the time of its events. Only a participant's own baseline has it. */
	readonly times?: Float64Array | undefined;
	/**
	 * Present in a Fine-Gray model. By cell: the share of the competing events' weight that stays at risk after it, or 0 at
	 * the end of a stratum. The baseline then has the further group 2 (cells + c) + 1 for the competing events of cell c.
	 */
	readonly uncensored?: Float64Array;
}

/** What the risk sets contribute to the partial likelihood. A row of `means` or `drift` has p values. */
export interface Baseline {
	/** The sum of the logarithms of the risk sets, over this participant's weighted events. */
	readonly logRisk: number;
	/** By cell: the mean of z in the risk set. */
	readonly means: Float64Array;
	/** By group: the cumulative hazard of a member whose risk is 1. */
	readonly hazard: Float64Array;
	/** By group: the integral of the risk sets' means over that hazard. */
	readonly drift: Float64Array;
}

/**
 * @param ownWeight by cell, the weight of this participant's events
 * @param onMean receives the mean of each risk set that this participant's events see, with their weight
 */
export function efronBaseline(
	{ sums, events, eventWeight, carry, uncensored }: CellTotals,
	ownWeight: Float64Array,
	p: number,
	onMean?: (mean: Float64Array, weight: number) => void,
): Baseline {
	const [cells, width] = [events.length, p + 1];
	const [atRisk, mean] = [new Float64Array(width), new Float64Array(p)];
	const means = new Float64Array(cells * p);
	const [hazard, drift] = [new Float64Array(2 * cells), new Float64Array(2 * cells * p)];
	let logRisk = 0;
	for (let cell = cells - 1; cell >= 0; cell--) {
		const [dying, surviving, d] = [2 * cell, 2 * cell + 1, events[cell]!];
		for (let j = 0; j < width; j++)
			atRisk[j] = atRisk[j]! * carry[cell]! + sums[dying * width + j]! + sums[surviving * width + j]!;
		forTiedEvents(d, (k, count) => {
			const gone = k / d;
			const risk = atRisk[0]! - gone * sums[dying * width]!;
			const jump = (count * eventWeight[cell]!) / d / risk;
			hazard[surviving]! += jump;
			hazard[dying]! += jump * (1 - gone);
			for (let j = 0; j < p; j++) {
				mean[j] = (atRisk[j + 1]! - gone * sums[dying * width + j + 1]!) / risk;
				means[cell * p + j]! += (count * mean[j]!) / d;
				drift[surviving * p + j]! += jump * mean[j]!;
				drift[dying * p + j]! += jump * (1 - gone) * mean[j]!;
			}
			const own = (count * ownWeight[cell]!) / d;
			if (own === 0) return;
			logRisk += own * log(risk);
			onMean?.(mean, own);
		});
	}
	accumulate(hazard, 1, carry);
	accumulate(drift, p, carry);
	if (uncensored === undefined) return { logRisk, means, hazard, drift };
	return {
		logRisk,
		means,
		hazard: addCompeting(hazard, 1, uncensored),
		drift: addCompeting(drift, p, uncensored),
	};
}

/** Appends what a competing event accumulates: all that a survivor of its cell does, and a shrinking share of the rest. */
function addCompeting(byGroup: Float64Array, width: number, uncensored: Float64Array): Float64Array {
	const all = new Float64Array(2 * byGroup.length);
	all.set(byGroup);
	for (let cell = uncensored.length - 1; cell >= 0; cell--)
		for (let j = 0; j < width; j++) {
			const [at, share] = [(2 * cell + 1) * width + j, uncensored[cell]!];
			const later = share > 0 ? all[byGroup.length + at + 2 * width]! - byGroup[at]! : 0;
			all[byGroup.length + at] = byGroup[at]! + share * later;
		}
	return all;
}

/** Returns by cell the variance of a survivor's cumulative hazard. The rows have no weights, and a stratum has one scale. */
export function sumHazardVariances({ sums, events, carry }: CellTotals, p: number): Float64Array {
	const variances = new Float64Array(events.length);
	for (let cell = events.length - 1, atRisk = 0; cell >= 0; cell--) {
		const [dying, d] = [sums[2 * cell * (p + 1)]!, events[cell]!];
		atRisk = atRisk * carry[cell]! + dying + sums[(2 * cell + 1) * (p + 1)]!;
		forTiedEvents(d, (k, count) => {
			const risk = atRisk - (k / d) * dying;
			variances[cell]! += count / (risk * risk);
		});
	}
	for (let cell = 1; cell < events.length; cell++)
		variances[cell]! += variances[cell - 1]! * carry[cell - 1]!;
	return variances;
}

/** Adds to both groups of each cell what the survivors of the previous cell have accumulated. */
function accumulate(byGroup: Float64Array, width: number, carry: Float64Array): void {
	for (let cell = 1; cell < carry.length; cell++)
		for (let j = 0; j < width; j++) {
			const earlier = byGroup[(2 * cell - 1) * width + j]! * carry[cell - 1]!;
			byGroup[2 * cell * width + j]! += earlier;
			byGroup[(2 * cell + 1) * width + j]! += earlier;
		}
}
