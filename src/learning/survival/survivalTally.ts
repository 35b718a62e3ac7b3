/**
 * The sums over a test set from which a job derives the quality of a survival model (tallyQuality.ts).
 *
 * In each section, a record adds ±1 to one sum, or (v, 1 - v) to two, or (v, 1 - v, v (1 - v)) to three, with v in [0, 1].
 * Each has a squared norm of at most 1. A person adds the mean of their records' vectors.
 */

import { scramble } from "../../data/hashing/scramble.ts";
import { decodeTime, isEvent } from "../../data/survivalLabel.ts";
import type { NormLayout } from "../../privacy/kernel/cells.ts";
import { sumOf } from "../../statistics/sumOf.ts";
import type { NoisySums } from "../measures/quality/scoreHistogram.ts";
import { type PredictedRecords, RecordSums } from "../measures/recordSums.ts";
import { chooseHorizons, findFollowUpEnd, interpolateHazard, type SurvivalForm } from "./survivalForm.ts";

/** The public bins of a tally. They follow from the model, so that they are the same at every participant. */
export interface SurvivalGrid {
	/** Ascending times with about equally many events between them. The time bins divide them evenly. */
	readonly times: readonly number[];
	/** The score bins are narrowest within about `spread` of `centre`. */
	readonly centre: number;
	readonly spread: number;
	/** Even numbers, which are at most those of {@link SIZES}. */
	readonly timeBins: number;
	readonly scoreBins: number;
	/** The time at which predicted and observed risks are compared, and the baseline's cumulative hazard there. */
	readonly horizon: number;
	readonly hazard: number;
}

/** Every sum gets noise, so a noised tally has fewer. */
export const SIZES = {
	exact: { timeBins: 32, scoreBins: 64, ties: 509, intervals: 128 },
	noised: { timeBins: 16, scoreBins: 16, ties: 61, intervals: 4 },
};

export type TallySize = keyof typeof SIZES;

/** Scores that lie this far from their centre still get narrow bins in an exact tally. */
const USUAL_SPREAD = 2;

/**
 * Returns the grid of an exact tally. It uses only arithmetic, because the metrics are certified.
 * @param centre about the mean score
 */
export function buildSurvivalGrid(form: SurvivalForm, centre = 0): SurvivalGrid {
	const { baseline } = form;
	const horizons = findFollowUpEnd(baseline) > 0 ? chooseHorizons(form) : [0];
	const horizon = horizons[horizons.length >> 1]!;
	const { timeBins, scoreBins } = SIZES.exact;
	const hazard = interpolateHazard(baseline, horizon);
	return { times: baseline.times, centre, spread: USUAL_SPREAD, timeBins, scoreBins, horizon, hazard };
}

/** The outputs are scores, and the labels are signed times (data/survivalLabel.ts). */
export interface SurvivalRecords extends PredictedRecords {
	readonly grid: SurvivalGrid;
}

function listSections(size: TallySize) {
	const { timeBins, scoreBins, ties, intervals } = SIZES[size];
	return {
		/**
		 * Rows of score bins. Row 2k + 1 holds the events in time bin k, and row 2k the censored records that outlived k
		 * bins. One that was censored within a bin is split between the two rows around it.
		 */
		pairs: { length: (2 * timeBins + 1) * scoreBins, weight: 1 },
		/** A count sketch of the events' times (Charikar et al. 2002), whose squares count the pairs of tied events. */
		ties: { length: ties, weight: 0.25 },
		/** A life table up to the horizon, with the rows of `pairs` and no score bins. */
		lifeTable: { length: 2 * intervals + 1, weight: 0.5 },
		/** The predicted risk by the horizon. */
		risks: { length: 3, weight: 0.25 },
	};
}

type SectionName = keyof ReturnType<typeof listSections>;

export class SurvivalTally extends RecordSums<SurvivalRecords> {
	readonly sums: Float64Array;
	/** Bound on the squared L2 norm of what one record or person adds, with the weights. */
	readonly squaredNorm: number;
	readonly #size: TallySize;
	readonly #sections = {} as Record<SectionName, { first: number; length: number; weight: number }>;

	/** @param steps as for {@link RecordSums} */
	constructor(size: TallySize, steps?: number) {
		super(steps);
		this.#size = size;
		let first = 0;
		for (const [name, section] of Object.entries(listSections(size))) {
			this.#sections[name as SectionName] = { ...section, first };
			first += section.length;
		}
		this.sums = new Float64Array(first);
		this.squaredNorm = sumOf(Object.values(this.#sections).map(({ weight }) => weight * weight));
	}

	/** Returns the caps on a unit, and the weights with which noise is added. Without noise, the sums themselves are released. */
	layout(): NormLayout {
		const sections = Object.values(this.#sections).map(({ length, weight }) => ({ length, weight }));
		const { squaredNorm, grain } = this;
		return { kind: "norm", sections, squaredNorm, cells: this.sums.length, grain };
	}

	/** @param noiseVariance of each released sum. Unless it is 0, `sums` is weighted as {@link layout} says */
	read(name: SectionName, noiseVariance: number): NoisySums {
		const { first, length } = this.#sections[name];
		const weight = noiseVariance === 0 ? 1 : this.#sections[name].weight;
		return {
			sums: Array.from(this.sums.subarray(first, first + length), (sum) => sum / weight),
			noiseVariance: noiseVariance / (weight * weight),
		};
	}

	protected addRows({ predictions, grid }: SurvivalRecords, start: number, end: number): void {
		const { pairs, ties, lifeTable, risks } = this.#sections;
		const { timeBins, scoreBins, horizon } = grid;
		const { intervals } = SIZES[this.#size];
		for (let row = start; row < end; row++) {
			const [score, label] = [predictions.outputs[row]!, predictions.labels[row]!];
			// Some readers round labels to float32, so all times are compared at that precision.
			const [time, hasEvent] = [Math.fround(decodeTime(label)), isEvent(label)];

			const rank = (1 + Math.tanh((score - grid.centre) / grid.spread)) / 2;
			const scoreBin = rank > 0 ? Math.min(scoreBins - 1, Math.floor(rank * scoreBins)) : 0;
			const place = placeAmongTimes(grid.times, time);
			this.#addExit(pairs.first + scoreBin, scoreBins, place * timeBins, hasEvent);

			const isInTable = time <= Math.fround(horizon);
			const share = isInTable ? place / placeAmongTimes(grid.times, Math.fround(horizon)) : 1;
			const position = (share || 0) * intervals;
			// In narrow intervals, a censored record outlives the events, as it does at a tied time in the Kaplan-Meier estimate.
			const exit = this.#size === "exact" ? Math.max(1, Math.ceil(position)) : position;
			this.#addExit(lifeTable.first, 1, exit, hasEvent && isInTable);

			const risk = -Math.expm1(-grid.hazard * Math.exp(score));
			this.addSplit(risk, risks.first, risks.first + 1, risks.first + 2);

			// Ties matter most among a few whole numbers, which then get a sum each. The number of sums is prime.
			const hash = hashTime(time);
			const bucket = (Number.isInteger(time) ? time : hash >>> 1) % ties.length;
			if (hasEvent) this.addTerm(ties.first + bucket, hash & 1 ? 1 : -1);
		}
	}

	/** @param position the time in bins. A bin includes its end, and the first also includes 0 */
	#addExit(first: number, rowLength: number, position: number, hasEvent: boolean): void {
		const bin = Math.max(0, Math.ceil(position) - 1);
		const outlived = this.onGrid(position - bin);
		if (hasEvent) this.addTerm(first + (2 * bin + 1) * rowLength, 1);
		else {
			this.addTerm(first + 2 * bin * rowLength, 1 - outlived);
			this.addTerm(first + (2 * bin + 2) * rowLength, outlived);
		}
	}
}

/** Returns the share of the intervals between 0 and the times that lie before a time, from 0 to 1. */
function placeAmongTimes(times: readonly number[], time: number): number {
	let [place, start] = [0, 0];
	for (let i = 0; i < times.length; i++) {
		const end = Math.fround(times[i]!);
		place += time >= end ? 1 : Math.max(0, (time - start) / (end - start)) || 0;
		start = end;
	}
	return times.length === 0 ? 0 : place / times.length;
}

const FLOAT = new Float32Array(1);
const WORD = new Uint32Array(FLOAT.buffer);

/** Mixes the bits of a float32 with the finalizer of MurmurHash3. */
function hashTime(time: number): number {
	FLOAT[0] = time;
	return scramble(WORD[0]!) >>> 0;
}
