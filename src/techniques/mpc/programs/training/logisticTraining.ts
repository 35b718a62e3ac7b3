/**
 * The approximate solvers of logistic regression under MPC. They are much cheaper than logisticNewton.ts, and
 * accurate enough for classification.
 *
 * `solver: newton` multiplies gradients by the inverse of X'X / 4 + l2 I, a global bound on the Hessian
 * (Boehning and Lindsay 1988), so it needs no learning rate. Nesterov momentum (1983) halves the number of
 * steps.
 *
 * The wide sigmoid approximation holds far beyond the scores that training reaches. The narrow polynomial
 * leaves [0, 1] for scores beyond 8, which well-separated classes produce, and the model may then diverge. So
 * a step starts from the current model only if no possible record scores above {@link maxScore}, and from
 * zeros otherwise (lengthChecks.ts). Any output derived from the model must be multiplied by
 * {@link TrainedModel.isBounded}.
 */
import type { DatasetSchema } from "#src/data/schema.ts";
import { inverse } from "../../arithmetic/inverse.ts";
import { identity } from "../../arithmetic/matrices.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { sigmoid, sigmoidBounds, WIDE_RANGE, wideSigmoid } from "../../arithmetic/sigmoid.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { areShorter, holdsAlways, shortRows } from "./lengthChecks.ts";
import { APPROXIMATE_STEPS, CLASSIFIER_L2, type LogisticChoice } from "./logisticKeys.ts";
import { batchRows, featureNames, rowsOf, sharedRows } from "./trainingRecords.ts";

/** The reason shown to users if a model exceeded its bound. */
export const DIVERGED = "the training diverged: use sigmoid: wide, a smaller rate or a larger l2";

/** The largest score for which all values fit. The narrow polynomial maps it to several hundred. */
const MAX_NARROW_SCORE = 64;

/** Returns the largest score of any record for which all values fit their masks. */
export function maxScore({ sigmoid }: Pick<LogisticChoice, "sigmoid">): number {
	return sigmoid === "narrow" ? MAX_NARROW_SCORE : WIDE_RANGE;
}

const SCORE_BITS = 18;
const MODEL_BITS = 20;
/** The fractional bits of public factors. */
const FACTOR_BITS = 8;

export interface TrainedModel {
	readonly coefficients: Numbers;
	/** Whether the scores stayed within their bound in every step. */
	readonly isBounded: Numbers;
}

/**
 * Rounds per step: with the narrow sigmoid, 13 for the Newton solver and 12 for gradient descent. The wide
 * sigmoid adds 13. The Newton solver needs about 30 more before the first step.
 */
export function trained(
	circuit: StageCircuit,
	choice: LogisticChoice,
	description: DatasetSchema,
): TrainedModel {
	const { steps = APPROXIMATE_STEPS, batches, l2 = CLASSIFIER_L2, solver = "newton" } = choice;
	const width = featureNames(choice, description).length + 1;
	const rate = choice.rate ?? (solver === "newton" ? 1 : 4 / width);
	const largest = maxScore(choice);
	const largestLength = largest / Math.sqrt(width);
	const largestError = choice.sigmoid === "narrow" ? sigmoidBounds(largest).value + 1 : 2;
	const largestGradient = largestError * rate * Math.sqrt(width);
	// Momentum does not help with mini-batches, and destabilizes the narrow polynomial.
	const isAhead = solver === "newton" && batches === 1 && choice.sigmoid !== "narrow";
	const perSite = rowsOf(choice).training;
	const rows = sharedRows(circuit, "training", perSite, width, 1);
	const parts = batchRows(circuit.contributors, perSite, { steps, batches }).map((places) => ({
		rows: places.length,
		byRows: rows.at(places),
		byColumns: rows.at(places, "columns"),
		targets: rows.targets.at(places),
	}));
	const advance =
		solver === "newton"
			? newtonStep(circuit, rows, width, { l2, rate, largestLength, largestGradient })
			: plainStep(l2 * rate);

	let model = Numbers.constant(circuit, [0], MODEL_BITS).repeated(width);
	/** The starting point of the step. */
	let coefficients = model;
	const checks: Numbers[] = [];
	for (let step = 0; step < steps; step++) {
		const part = parts[step % batches]!;
		const shape = { rows: part.rows, inner: width, columns: 1 };
		const probabilitiesOf = choice.sigmoid === "narrow" ? sigmoid : wideSigmoid;
		// The initial model is public.
		const probabilities =
			step === 0
				? Numbers.constant(circuit, [0.5], SCORE_BITS).repeated(part.rows)
				: probabilitiesOf(part.byRows.matrixTimes(coefficients, shape, SCORE_BITS, largest));
		// Divide by the number of rows: shift by the next power of two, and multiply by the remaining factor.
		const doublings = Math.ceil(Math.log2(part.rows));
		const errors = probabilities
			.minus(part.targets)
			.timesPublic((rate * 2 ** doublings) / part.rows, FACTOR_BITS);
		const gradient = part.byColumns.matrixTimes(
			errors.asFraction(errors.fraction + doublings),
			{ rows: width, inner: part.rows, columns: 1 },
			MODEL_BITS,
			largestError * rate,
		);
		const next = advance(coefficients, gradient);
		const begun = isAhead && step < steps - 1 ? beyond(model, next) : next;
		const isShort = areShorter(begun, width, largestLength);
		checks.push(isShort);
		coefficients = shortRows(begun, isShort, largestLength);
		// The next model lies between the last one and `begun`, so it is short if they are.
		model = begun === next ? coefficients : shortRows(next, isShort, largestLength);
	}
	return { coefficients: model, isBounded: holdsAlways(checks) };
}

/** Extrapolates by 5/8 of the last step. This is free, and adds three fractional bits. */
function beyond(before: Numbers, model: Numbers): Numbers {
	return model
		.scaled(13n)
		.minus(before.scaled(5n))
		.asFraction(MODEL_BITS + 3);
}

type Step = (coefficients: Numbers, gradient: Numbers) => Numbers;

/** w - l2 w - g. */
function plainStep(decay: number): Step {
	return (coefficients, gradient) =>
		coefficients
			.timesPublic(1 - decay, MODEL_BITS)
			.withFraction(MODEL_BITS)
			.minus(gradient);
}

type StepBound = "l2" | "rate" | "largestLength" | "largestGradient";

/** w - H (l2 w + g), as (I - l2 H) w - H g. */
function newtonStep(
	circuit: StageCircuit,
	rows: ReturnType<typeof sharedRows>,
	width: number,
	{ l2, rate, largestLength, largestGradient }: Readonly<Record<StepBound, number>>,
): Step {
	const all = Array.from({ length: rows.count }, (_, row) => row);
	const doublings = Math.ceil(Math.log2(rows.count));
	const products = rows
		.at(all, "columns")
		.matrixTimes(rows.at(all), { rows: width, inner: rows.count, columns: width }, 24);
	const curvature = products
		.asFraction(products.fraction + doublings + 2)
		.timesPublic(2 ** doublings / rows.count, FACTOR_BITS)
		.withFraction(MODEL_BITS)
		.plus(identity(circuit, width, l2, MODEL_BITS));
	const inverted = inverse(curvature, width, { least: l2 * 0.9, largest: width / 4 + 2 * l2 });
	const kept = identity(circuit, width, 1, MODEL_BITS).minus(
		inverted.timesPublic(l2 * rate, MODEL_BITS).withFraction(MODEL_BITS),
	);
	const shape = { rows: width, inner: width, columns: 1 };
	return (coefficients, gradient) =>
		kept
			.matrixTimes(coefficients, shape, MODEL_BITS, largestLength * Math.max(2, 1.25 * rate))
			.minus(inverted.matrixTimes(gradient, shape, MODEL_BITS, largestGradient / l2));
}
