/** A lane's loss on one site's rows, and its derivatives with respect to the scores. */
import { findInterval, integrateHazards, readTime, sumExposures } from "./hazard.ts";
import type { SiteRows } from "./siteRows.ts";
import type { Loss, Target } from "./state.ts";

/** Beyond this expected number of events, a row's loss grows linearly, which bounds its derivatives. */
const MAX_EXPECTED_EVENTS = 30;
const MAX_CLASS_LOSS = 30;

export class Objective {
	/** [rows, outputs]. They are valid for the rows of the last {@link derive}, until any objective of the site derives again. */
	readonly gradients: Float64Array;
	/** The diagonal of each row's Hessian, like {@link gradients}. */
	readonly hessians: Float64Array;
	readonly #site: SiteRows;
	readonly #target: Target;
	readonly #loss: Loss;
	readonly #outputs: number;
	/** The class, the scaled number, or the event. */
	readonly #labels: ArrayLike<number>;
	readonly #hazards: number[];
	/** For survival, the baseline's cumulative hazard at each row's time. */
	readonly #exposures: Float64Array | undefined;
	readonly #maxMean: number;

	/** @param shifts for survival, what is added to the crude log hazard of each interval */
	constructor(site: SiteRows, target: Target, loss: Loss, shifts: ArrayLike<number>) {
		this.#site = site;
		this.#target = target;
		this.#loss = loss;
		this.#outputs = site.setting.outputs;
		this.gradients = site.keep("gradients", () => new Float64Array(site.count * this.#outputs));
		this.hessians = site.keep("hessians", () => new Float64Array(site.count * this.#outputs));
		this.#labels = site.keep(`labels ${loss}`, () => scaleLabels(site, target, loss));
		this.#hazards = target.logHazards.map((crude, i) => Math.exp(crude + shifts[i]!));
		this.#exposures = loss === "hazard" ? integrateHazards(site, target, this.#hazards) : undefined;
		this.#maxMean = loss === "hazard" ? MAX_EXPECTED_EVENTS : target.ceiling / target.center;
	}

	/** Writes the rows' {@link gradients} and {@link hessians}. */
	derive(scores: Float64Array, rows: Int32Array): void {
		const { gradients, hessians } = this;
		const labels = this.#labels;
		const loss = this.#loss;
		for (let i = 0; i < rows.length; i++) {
			const row = rows[i]!;
			if (loss === "softmax") {
				this.#deriveClasses(scores, row);
				continue;
			}
			const mean = this.#findMean(scores[row]!, row);
			gradients[row] = mean - labels[row]!;
			if (loss === "squared") hessians[row] = 1;
			else hessians[row] = loss === "logistic" ? mean * (1 - mean) : mean;
		}
	}

	/** Returns the negative log likelihood, up to a constant. */
	sumLoss(scores: Float64Array, rows: Int32Array): number {
		let total = 0;
		for (let i = 0; i < rows.length; i++) total += this.#findLoss(scores, rows[i]!);
		return total;
	}

	/** Returns what validation compares: the loss, or for a number half the squared error in standard deviations. */
	sumError(scores: Float64Array, rows: Int32Array): number {
		if (this.#loss !== "poisson") return this.sumLoss(scores, rows);
		const unit = this.#target.center / this.#target.scale;
		let total = 0;
		for (const row of rows)
			total += (unit * (this.#findMean(scores[row]!, row) - this.#labels[row]!)) ** 2 / 2;
		return total;
	}

	/** After {@link derive}, returns two sums whose ratio is the dispersion: of the squared gradients, and of the Hessians. */
	sumDispersion(rows: Int32Array): [number, number] {
		const outputs = this.#outputs;
		let squares = 0;
		let hessians = 0;
		for (let i = 0; i < rows.length; i++)
			for (let at = rows[i]! * outputs, end = at + outputs; at < end; at++) {
				squares += this.gradients[at]! * this.gradients[at]!;
				hessians += this.hessians[at]!;
			}
		return [squares, hessians];
	}

	/** After {@link derive}, returns the observed and the expected events of each interval of the baseline. */
	sumIntervals(rows: Int32Array): { observed: Float64Array; expected: Float64Array } {
		const [site, target, exposures] = [this.#site, this.#target, this.#exposures!];
		const observed = new Float64Array(target.times.length);
		for (const row of rows)
			observed[findInterval(target, readTime(site, target, row))]! += this.#labels[row]!;
		const findRatio = (row: number) => (exposures[row]! > 0 ? this.hessians[row]! / exposures[row]! : 0);
		const expected = sumExposures(site, target, rows, findRatio).map((time, i) => time * this.#hazards[i]!);
		return { observed, expected };
	}

	#findMean(score: number, row: number): number {
		if (this.#loss === "squared") return score;
		if (this.#loss === "logistic") return 1 / (1 + Math.exp(-score));
		return Math.min(this.#maxMean, (this.#exposures?.[row] ?? 1) * Math.exp(Math.min(score, 100)));
	}

	#findLoss(scores: Float64Array, row: number): number {
		const label = this.#labels[row]!;
		if (this.#loss === "softmax") {
			const first = row * this.#outputs;
			let sum = 0;
			for (let k = 0; k < this.#outputs; k++) sum += Math.exp(scores[first + k]! - scores[first + label]!);
			return Math.min(MAX_CLASS_LOSS, Math.log(sum));
		}
		const score = scores[row]!;
		if (this.#loss === "squared") return (score - label) ** 2 / 2;
		if (this.#loss === "logistic")
			return Math.min(MAX_CLASS_LOSS, Math.log1p(Math.exp(label === 1 ? -score : score)));
		const mean = this.#findMean(score, row);
		if (mean < this.#maxMean) return mean - label * score;
		const excess = score + Math.log((this.#exposures?.[row] ?? 1) / mean);
		// The prediction of a number stops at its ceiling, so a higher score gains nothing.
		return mean - label * (score - excess) + Math.max(0, mean - label) * excess;
	}

	#deriveClasses(scores: Float64Array, row: number): void {
		const { gradients, hessians } = this;
		const first = row * this.#outputs;
		const end = first + this.#outputs;
		let [largest, sum] = [Number.NEGATIVE_INFINITY, 0];
		for (let at = first; at < end; at++) largest = Math.max(largest, scores[at]!);
		for (let at = first; at < end; at++) {
			gradients[at] = Math.exp(scores[at]! - largest);
			sum += gradients[at]!;
		}
		for (let at = first; at < end; at++) {
			const probability = gradients[at]! / sum;
			gradients[at] = probability;
			hessians[at] = probability * (1 - probability);
		}
		gradients[first + this.#labels[row]!]! -= 1;
	}
}

function scaleLabels({ records }: SiteRows, { center, scale }: Target, loss: Loss): Float64Array {
	if (loss === "hazard") return Float64Array.from(records.events!);
	const labels = Float64Array.from(records.labels);
	if (loss === "squared") return labels.map((label) => (label - center) / scale);
	// Only a row of the test set can be negative here.
	return loss === "poisson" ? labels.map((label) => Math.max(0, label) / center) : labels;
}

/** Returns the dispersion from the totals of {@link Objective.sumDispersion}. Only a number has one to estimate. */
export function estimateDispersion(loss: Loss, squares: number, hessians: number): number {
	if (loss !== "squared" && loss !== "poisson") return 1;
	return Math.min(1e6, Math.max(1e-8, squares / Math.max(hessians, 1e-9)));
}
