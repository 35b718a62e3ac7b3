/**
 * The sums from which a training job derives the quality of its final model (classQuality.ts, valueQuality.ts). Unlike
 * ../tally.ts, it has no groups, and spends its sensitivity on small test sets, rare classes and loose bounds.
 *
 * Caps. In each section, a record adds 1 to one sum, or ±(v, 1 - v) to two, or (v, 1 - v, v (1 - v)) to three, with v
 * in [0, 1], or a point within the unit circle to two. Each has a squared norm of at most 1. With K > 2 classes it adds to K score histograms, to K - 1 of them with
 * weight 1 / sqrt(K - 1), which makes 2. Before noise is added, a section is multiplied by its weight, and a score histogram
 * becomes running sums (scoreHistogram.ts). They map each knot to a unit vector, so (v, 1 - v) keeps a norm of at most 1. A
 * person adds the mean of their records' vectors, which is no longer than the longest of them.
 */

import type { NormLayout } from "#src/privacy/kernel/cells.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { type Predictions, predictedClass, probabilityOf } from "../predictions.ts";
import { rankedClasses } from "../ranking.ts";
import { type PredictedRecords, RecordSums } from "../recordSums.ts";
import { placeAmong, SCORE_KNOTS, SCORE_WAVES, SIZE_KNOTS } from "./knots.ts";
import type { NoisySums } from "./scoreHistogram.ts";

/** The public parameters of a quality tally. */
export interface QualityShape {
	/** 0 for a regression. */
	readonly classes: number;
	/** The width of a regression's label bounds, which caps an error. 1 for classification. */
	readonly width: number;
	/** The lower bound of a regression's labels. */
	readonly lowestLabel?: number;
	/** The cap on a record's log loss, if it is not {@link LOSS_BOUND}. */
	readonly maxLogLoss?: number;
	/** Present if each person counts once, with the mean of their rows. */
	readonly isByPerson?: true;
	/** Present for a survival model, whose sums are a `SurvivalTally` of this size instead. */
	readonly survival?: "exact" | "noised";
}

export interface QualityRecords extends PredictedRecords {
	/**
	 * For a regression, a public guess of the mean label, the same at every participant. Any value gives the same R², but
	 * one that is many standard deviations off widens its interval.
	 */
	readonly centre: number;
}

/** The cap on each record's loss in an evaluation. */
export const LOSS_BOUND = 8;
/** With more classes, each has too few test records for an AUC, and the histograms would be long. */
export const MAX_RANKED_CLASSES = 20;
/** A histogram of sizes has a sum for each knot, and then the sum of v (1 - v) for each gap. */
export const SIZE_SUMS = 2 * SIZE_KNOTS.length - 1;

interface Section {
	readonly length: number;
	readonly weight: number;
	readonly squaredNorm: number;
}

function sectionsOf({ classes }: QualityShape) {
	const section = (isUsed: boolean, length: number, weight: number, squaredNorm = 1): Section =>
		isUsed ? { length, weight, squaredNorm } : { length: 0, weight: 1, squaredNorm: 0 };
	const [isValue, isBinary, isMany] = [classes === 0, classes === 2, classes > 2];
	const histograms = 2 * SCORE_KNOTS.length;
	return {
		/** Wrong and correct predictions; with two classes, for each label. */
		outcomes: isBinary ? section(true, 4, 0.625) : section(isMany, 2, 1),
		/** The records of each class. */
		labels: section(isMany, classes, 0.5),
		/** The share of the loss in its cap. With two classes and noise, the scores tell the loss better. */
		loss: section(!isValue, 3, isBinary ? 0.125 : 0.75),
		/** For each ranked class, its probability among all other records and among its own. */
		scores: isBinary
			? section(true, histograms, 1)
			: section(isMany && classes <= MAX_RANKED_CLASSES, classes * histograms, 0.75, 2),
		/** The probability of the predicted class, among wrong and among correct predictions. */
		confidence: section(isMany, histograms, 0.5),
		/** The sizes of the errors. */
		errors: section(isValue, SIZE_SUMS, 1),
		/** The same sizes, which count as 1 where the prediction is too high and as -1 elsewhere. */
		signs: section(isValue, SIZE_KNOTS.length, 0.5),
		/** The roots of the squared error that the model saves over the centre: where it loses, and where it saves. */
		gains: section(isValue, 2 * SIZE_SUMS, 1),
		/** The distances of the labels from the centre: below it, and above it. */
		deviations: section(isValue, 2 * SIZE_SUMS, 0.5),
		/** For each label, the sums of {@link SCORE_WAVES} at the scores. */
		waves: section(isBinary, 2 * SCORE_WAVES.length, 1),
		/** The absolute error that the model saves over the centre: where it loses, and where it saves. */
		savings: section(isValue, 2 * SIZE_KNOTS.length, 0.5),
	};
}

type SectionName = keyof ReturnType<typeof sectionsOf>;

export class QualityTally extends RecordSums<QualityRecords> {
	readonly shape: QualityShape;
	readonly sums: Float64Array;
	/** Bound on the squared L2 norm of what one record or person adds, with the weights and running sums. */
	readonly squaredNorm: number;
	readonly #ranked: readonly number[];
	readonly #sections = {} as Record<SectionName, Section & { readonly first: number }>;

	/** @param steps as for {@link RecordSums} */
	constructor(shape: QualityShape, steps?: number) {
		super(steps);
		this.shape = shape;
		this.#ranked = rankedClasses(shape.classes);
		let first = 0;
		for (const [name, section] of Object.entries(sectionsOf(shape))) {
			this.#sections[name as SectionName] = {
				length: section.length,
				weight: section.weight,
				squaredNorm: section.squaredNorm,
				first,
			};
			first += section.length;
		}
		const sections = Object.values(this.#sections);
		this.sums = new Float64Array(first);
		this.squaredNorm = sumOf(sections.map(({ weight, squaredNorm }) => weight * weight * squaredNorm));
	}

	/** Returns the caps on a unit, and the linear map that noise is added to. Without noise, the sums themselves are released. */
	layout(): NormLayout {
		const sections = Object.entries(this.#sections).flatMap(([name, { length, weight }]) => {
			const isRunning = name === "scores" || name === "confidence";
			const part = { length: isRunning ? SCORE_KNOTS.length : length, weight, isRunning };
			return length === 0 ? [] : Array.from({ length: length / part.length }, () => part);
		});
		return {
			kind: "norm",
			sections,
			squaredNorm: this.squaredNorm,
			cells: this.sums.length,
			grain: this.grain,
		};
	}

	/**
	 * Returns a section of a released tally, in parts of equal length and without its weight.
	 * @param noiseVariance the variance of the noise in each released sum. Unless it is 0, `sums` is mapped as {@link layout} says
	 */
	parts(name: SectionName, partLength: number, noiseVariance: number): NoisySums[] {
		const { first, length } = this.#sections[name];
		const weight = noiseVariance === 0 ? 1 : this.#sections[name].weight;
		return Array.from({ length: length / partLength }, (_, part) => ({
			sums: Array.from(
				this.sums.subarray(first + part * partLength, first + (part + 1) * partLength),
				(value) => value / weight,
			),
			noiseVariance: noiseVariance / (weight * weight),
		}));
	}

	protected addRows({ predictions, centre }: QualityRecords, start: number, end: number): void {
		for (let row = start; row < end; row++) {
			if (this.shape.classes === 0) this.#addValue(predictions, row, centre);
			else this.#addClass(predictions, row);
		}
	}

	#addValue({ outputs, labels }: Predictions, row: number, centre: number): void {
		const { errors, signs, gains, deviations, savings } = this.#sections;
		const distance = Math.abs(outputs[row]! - labels[row]!) / this.shape.width;
		const error = Number.isNaN(distance) ? 1 : Math.min(1, distance);
		const deviation = (labels[row]! - centre) / this.shape.width;
		const gain = deviation * deviation - error * error;
		this.#addSize(errors.first, error);
		this.#addSigned(signs.first, error, outputs[row]! > labels[row]! ? 1 : -1);
		this.#addSize(gains.first + Number(gain > 0) * SIZE_SUMS, Math.sqrt(Math.abs(gain)));
		this.#addSize(deviations.first + Number(deviation > 0) * SIZE_SUMS, Math.abs(deviation));

		const saved = Math.abs(deviation) - error;
		this.#addSigned(savings.first + Number(saved > 0) * SIZE_KNOTS.length, Math.abs(saved), 1);
	}

	#addSize(first: number, size: number): void {
		const { knot, share } = placeAmong(SIZE_KNOTS, size);
		this.addSplit(share, first + knot + 1, first + knot, first + SIZE_KNOTS.length + knot);
	}

	#addSigned(first: number, size: number, sign: 1 | -1): void {
		const { knot, share } = placeAmong(SIZE_KNOTS, size);
		const above = this.onGrid(share);
		this.addTerm(first + knot, sign * (1 - above));
		this.addTerm(first + knot + 1, sign * above);
	}

	#addClass(predictions: Predictions, row: number): void {
		const { classes, maxLogLoss = LOSS_BOUND } = this.shape;
		const { outcomes, labels, loss, scores, confidence, waves } = this.#sections;
		const label = predictions.labels[row]!;
		const answer = predictedClass(predictions, row);
		const isCorrect = Number(answer === label);
		const probability = (of: number) => probabilityOf(predictions, row, of);

		this.addTerm(outcomes.first + (classes === 2 ? 2 * label : 0) + isCorrect, 1);
		this.addSplit(-Math.log(probability(label)) / maxLogLoss, loss.first, loss.first + 1, loss.first + 2);
		if (classes > 2) {
			this.addTerm(labels.first + label, 1);
			this.#addScore(confidence.first, isCorrect, probability(answer), 1);
		}
		if (waves.length > 0) this.#addWaves(waves.first + SCORE_WAVES.length * label, probability(1));
		if (scores.length === 0) return;
		for (let i = 0; i < this.#ranked.length; i++) {
			const ranked = this.#ranked[i]!;
			const weight = ranked === label ? 1 : negativeWeight(classes);
			this.#addScore(scores.first, 2 * i + Number(ranked === label), probability(ranked), weight);
		}
	}

	#addWaves(first: number, probability: number): void {
		const { knot, share } = placeAmong(SCORE_KNOTS, probability);
		for (let wave = 0; wave < SCORE_WAVES.length; wave++) {
			const terms = SCORE_WAVES[wave]!;
			this.addTerm(first + wave, this.onGrid((1 - share) * terms[knot]! + share * terms[knot + 1]!));
		}
	}

	#addScore(first: number, histogram: number, probability: number, weight: number): void {
		const { knot, share } = placeAmong(SCORE_KNOTS, probability);
		const at = first + histogram * SCORE_KNOTS.length + knot;
		const above = this.onGrid(weight * share);
		this.addTerm(at, this.onGrid(weight) - above);
		this.addTerm(at + 1, above);
	}
}

/** What a record adds to the score histogram of a class that is not its own. */
export function negativeWeight(classes: number): number {
	return 1 / Math.sqrt(classes - 1);
}
