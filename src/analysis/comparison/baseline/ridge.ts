/** Linear, logistic or multinomial regression with a ridge penalty, on standardized numbers and one-hot categories. */
import { widthOf } from "#src/learning/measures/predictions.ts";
import { minimized } from "./lbfgs.ts";
import {
	constantScores,
	type Fold,
	lossOf,
	outputsOf,
	type Problem,
	targetOf,
	usedLevels,
} from "./variables.ts";

/** A standardized number with its one weight, or a category with a weight for each level. Fitted rows come first. */
type Term = { readonly first: number } & (
	| { readonly values: Float32Array }
	| { readonly levels: Int32Array }
);

/** An indicator varies less than a standardized number, so its weight is penalized less. */
const LEVEL_PENALTY = { share: 0.1, least: 0.3 };
/** Keeps the intercept of a class without records finite. */
const INTERCEPT_PENALTY = 0.01;

export class Ridge {
	readonly #problem: Problem;
	readonly #fold: Fold;
	readonly #terms: Term[] = [];
	/** For each weight of an output: its input's summed squares, and whether it belongs to a level. 0 is the intercept. */
	readonly #inputs: { readonly squares: number; readonly isLevel: boolean }[];
	readonly #constant: readonly number[];
	/** Those of the last fit, from which the next starts. One output's weights follow another's. */
	#weights: Float64Array;

	constructor(problem: Problem, fold: Fold) {
		this.#problem = problem;
		this.#fold = fold;
		this.#constant = constantScores(problem, fold.fitted);
		this.#inputs = [{ squares: fold.fitted.length, isLevel: false }];

		const rows = Int32Array.from([...fold.fitted, ...fold.predicted]);
		for (const variable of problem.variables) {
			const values = new Float64Array(rows.length).map((_, at) => variable.values[rows[at]!]!);
			if (variable.levels > 0) {
				const { numbers, count } = usedLevels(variable, fold.fitted);
				this.#addCategory(
					new Int32Array(values).map((level) => numbers[level]!),
					count + 1,
				);
				continue;
			}
			this.#addNumber(values);
			if (values.some(Number.isNaN)) this.#addNumber(values.map((value) => Number(Number.isNaN(value))));
		}
		this.#weights = new Float64Array(this.#inputs.length * widthOf(problem));
	}

	/** Fits the weights, and returns the outputs for the fold's predicted rows. */
	fit(penalty: number): Float64Array {
		const { fitted, predicted } = this.#fold;
		const { classes } = this.#problem;
		const inputOf = (at: number) => this.#inputs[at % this.#inputs.length]!;
		const ofLevels = Math.max(LEVEL_PENALTY.least, LEVEL_PENALTY.share * penalty);
		const penalties = this.#weights.map((_, at) =>
			inputOf(at) === this.#inputs[0] ? INTERCEPT_PENALTY : inputOf(at).isLevel ? ofLevels : penalty,
		);
		const variance = classes === 0 ? 1 : 0.1;
		const curvatures = penalties.map((own, at) => own + variance * inputOf(at).squares);

		this.#weights = minimized((weights) => this.#objective(weights, penalties), this.#weights, curvatures);
		return outputsOf(classes, this.#scores(this.#weights, fitted.length, predicted.length));
	}

	/** A missing value becomes the mean. A number that is constant in the fitted rows gets no weight. */
	#addNumber(values: Float64Array): void {
		const known = values.subarray(0, this.#fold.fitted.length).filter(Number.isFinite);
		if (known.every((value) => value === known[0])) return;
		const mean = known.reduce((sum, value) => sum + value) / known.length;
		const spread = Math.sqrt(known.reduce((sum, value) => sum + (value - mean) ** 2, 0) / known.length);
		const standardized = new Float32Array(values.map((value) => (value - mean) / spread || 0));
		this.#terms.push({ first: this.#inputs.length, values: standardized });
		this.#inputs.push({ squares: known.length, isLevel: false });
	}

	#addCategory(levels: Int32Array, count: number): void {
		const counts = new Int32Array(count);
		for (const level of levels.subarray(0, this.#fold.fitted.length)) counts[level]!++;
		this.#terms.push({ first: this.#inputs.length, levels });
		for (const squares of counts) this.#inputs.push({ squares, isLevel: true });
	}

	#scores(weights: Float64Array, from: number, rows: number): Float64Array {
		const width = widthOf(this.#problem);
		const scores = new Float64Array(rows * width);
		const sums = new Float64Array(rows);
		for (let output = 0; output < width; output++) {
			const own = weights.subarray(output * this.#inputs.length);
			sums.fill(this.#constant[output]! + own[0]!);
			for (const term of this.#terms) addTerm(term, own, from, sums);
			for (let row = 0; row < rows; row++) scores[row * width + output] = sums[row]!;
		}
		return scores;
	}

	#objective(weights: Float64Array, penalties: Float64Array) {
		const [problem, { fitted }] = [this.#problem, this.#fold];
		const width = widthOf(problem);
		const outputs = outputsOf(problem.classes, this.#scores(weights, 0, fitted.length));
		const gradient = weights.map((weight, at) => penalties[at]! * weight);
		const penalty = gradient.reduce((sum, slope, at) => sum + (slope * weights[at]!) / 2, 0);

		const residuals = new Float64Array(fitted.length);
		for (let output = 0; output < width; output++) {
			const own = gradient.subarray(output * this.#inputs.length);
			for (let at = 0; at < fitted.length; at++) {
				residuals[at] = outputs[at * width + output]! - targetOf(problem, fitted[at]!, output);
				own[0]! += residuals[at]!;
			}
			for (const term of this.#terms) addSlope(term, residuals, own);
		}
		return { value: lossOf(problem, fitted, outputs) + penalty, gradient };
	}
}

function addTerm(term: Term, weights: Float64Array, from: number, sums: Float64Array): void {
	const { first } = term;
	if ("values" in term) {
		const [{ values }, weight] = [term, weights[first]!];
		for (let row = 0; row < sums.length; row++) sums[row]! += weight * values[from + row]!;
	} else {
		const { levels } = term;
		for (let row = 0; row < sums.length; row++) sums[row]! += weights[first + levels[from + row]!]!;
	}
}

function addSlope(term: Term, residuals: Float64Array, gradient: Float64Array): void {
	const { first } = term;
	if ("values" in term) {
		const { values } = term;
		let slope = 0;
		for (let row = 0; row < residuals.length; row++) slope += residuals[row]! * values[row]!;
		gradient[first]! += slope;
	} else {
		const { levels } = term;
		for (let row = 0; row < residuals.length; row++) gradient[first + levels[row]!]! += residuals[row]!;
	}
}
