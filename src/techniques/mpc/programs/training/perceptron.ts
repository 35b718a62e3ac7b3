/**
 * A small multilayer perceptron, trained on all organizations' secret-shared records by mini-batch gradient
 * descent. It has one hidden layer and one output per class. All activations use the cubic approximation of
 * the sigmoid, and divergence is checked as in logisticTraining.ts.
 */
import { z } from "zod";
import { publicPermutation } from "#crypto/masking/publicPermutation.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { cellOf } from "#src/techniques/queries/records.ts";
import { categoricalSchema } from "#src/techniques/queries/spec.ts";
import { isLess, isZero, nearest } from "../../arithmetic/comparison.ts";
import { indices, transposed } from "../../arithmetic/matrices.ts";
import { Numbers, signedBits } from "../../arithmetic/numbers.ts";
import { sigmoid, sigmoidBounds, sigmoidWithSlope } from "../../arithmetic/sigmoid.ts";
import { SIGNED_BITS } from "../../circuit.ts";
import type { Program } from "../../program.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { diverged } from "../common/resultWarnings.ts";
import { requireExactJob } from "./exactOnly.ts";
import { areShorter, holdsAlways, shortRows } from "./lengthChecks.ts";
import {
	batchRows,
	FEATURE_BITS,
	featureNames,
	hasFullBatches,
	localRows,
	revealedByTraining,
	rowsOf,
	sharedRows,
	trainingKeys,
} from "./trainingRecords.ts";

const schema = z
	.strictObject({
		name: z.literal("perceptron"),
		target: categoricalSchema.describe(
			"column to predict, with its categories; records of other categories are left out",
		),
		...trainingKeys,
		hidden: z.int().min(1).max(8).default(4).describe("number of hidden units"),
		steps: z
			.int()
			.min(1)
			.max(500)
			.default(100)
			.describe(
				"number of training steps; if half of the rows are empty padding (see recordsPerSite), twice as many steps are needed",
			),
		batches: z
			.int()
			.min(1)
			.max(1000)
			.default(8)
			.describe(
				"number of batches; each step uses the next one. With fewer steps than batches, the last batches are never used",
			),
		rate: z.number().min(0.25).max(2).default(1).describe("learning rate, with a precision of about 0.25"),
		l2: z.number().min(0).max(0.1).default(0.001).describe("L2 penalty on the weights"),
	})
	.refine(({ target }) => target.categories.length <= 10, "at most 10 categories")
	.refine(hasFullBatches, "each batch must have at least 4 rows per organization");
type Choice = z.infer<typeof schema>;

/** The bound on a hidden unit's score for any record. It determines all later ranges. */
const MAX_SCORE = 30;
/** The bound on the norm of an output's weights. */
const MAX_LENGTH = 7;
const SCORE_BITS = 14;
const WEIGHT_BITS = 18;
const FACTOR_BITS = 2;
const OPENED_BITS = 12;
const FIRST_WEIGHTS = sha256(new TextEncoder().encode("althing/mpc-first-weights/1"));

const FIXED_STEPS: AnswerWarning = {
	code: "fit.approximate",
	message:
		"The network was trained for a fixed number of steps, and its convergence was not checked. Its outputs are not probabilities. Compare its held-out accuracy with the share of the most common category, and raise program.steps if it is no better.",
};

export const perceptron: Program<Choice> = {
	name: "perceptron",
	summary: "a classifier with one hidden layer, and its test accuracy",
	schema,
	field: "p127",
	write: (circuit, choice, description) => {
		requireExactJob(circuit, "perceptron");
		const { hidden, outputs, isBounded } = trained(circuit, choice, description);
		circuit.output("isBounded", isBounded.vector);
		circuit.output("hidden", nearest(hidden.times(isBounded), OPENED_BITS).vector);
		circuit.output("outputs", nearest(outputs.times(isBounded), OPENED_BITS).vector);
		if (rowsOf(choice).testing === 0) return;
		const { right, records } = tested(circuit, choice, hidden, outputs);
		circuit.output("right", right.times(isBounded).vector);
		circuit.output("tested", records.vector);
	},
	inputs(choice, records, _names, description) {
		const category = cellOf(records, choice.target);
		const targets = (row: number, into: Float64Array) => {
			into[category(row)] = 1;
		};
		return localRows(
			records,
			choice,
			description,
			choice.target.categories.length,
			targets,
			(row) => category(row) >= 0,
		);
	},
	revealed: (choice) => [
		{
			id: "result",
			what: `the weights of a neural network that predicts ${choice.target.column}, trained on all organizations' records`,
		},
		...revealedByTraining(choice),
	],
	result(choice, { outputs }, description) {
		if (outputs.isBounded![0] === 0n)
			return {
				hidden: null,
				...diverged("the training diverged: use a larger l2, a smaller rate, or fewer steps"),
			};
		const weights = (name: string, row: number, columns: number) =>
			Object.fromEntries(
				Array.from({ length: columns }, (_, i) => [
					`unit ${i + 1}`,
					Number(outputs[name]![row * columns + i]) / 2 ** OPENED_BITS,
				]),
			);
		const units = choice.hidden;
		const [tested = 0, right = 0] = [outputs.tested, outputs.right].map((one) => one && Number(one[0]));
		return {
			accuracy: tested === 0 ? null : right / tested,
			testedRecords: tested / 2 ** FEATURE_BITS,
			scale:
				"The weights are for features scaled to [-1, 1] by their bounds, and for the activation 0.5 + 0.15012 z - 0.001593 z^3.",
			warnings: [FIXED_STEPS],
			hidden: [...featureNames(choice, description), "1"].map((feature, row) => ({
				feature,
				...weights("hidden", row, units),
			})),
			outputs: choice.target.categories.map((category, row) => {
				const { [`unit ${units + 1}`]: constant, ...others } = weights("outputs", row, units + 1);
				return { category: String(category), ...others, constant };
			}),
		};
	},
};

interface Network {
	/** (features + 1) x units. */
	readonly hidden: Numbers;
	/** categories x (units + 1). */
	readonly outputs: Numbers;
}

/** Rounds of a step: 17. */
function trained(
	circuit: StageCircuit,
	choice: Choice,
	description: DatasetSchema,
): Network & { readonly isBounded: Numbers } {
	const { steps, batches, rate, l2, hidden: units } = choice;
	const width = featureNames(choice, description).length + 1;
	const categories = choice.target.categories.length;
	const perSite = rowsOf(choice).training;
	const rows = sharedRows(circuit, "training", perSite, width, categories);
	const parts = batchRows(circuit.contributors, perSite, choice).map((places) => ({
		count: places.length,
		byRows: rows.at(places),
		byColumns: rows.at(places, "columns"),
		padding: paddingActivations(rows.features.at(places.map((row) => row * width + width - 1)), units),
		targets: rows.targets.at(places.flatMap((row) => indices(categories).map((i) => row * categories + i))),
	}));
	const perRow = (errors: Numbers, count: number) => {
		const doublings = Math.ceil(Math.log2(count));
		return errors
			.timesPublic((rate * 2 ** doublings) / count, FACTOR_BITS)
			.asFraction(errors.fraction + FACTOR_BITS + doublings);
	};
	const longest = MAX_SCORE / Math.sqrt(width);
	const unit = sigmoidBounds(MAX_SCORE);
	const largestOutput = MAX_LENGTH * unit.value * Math.sqrt(units + 1);
	// The cube of an output of many units has room for one bit less.
	const outputBits = units <= 5 ? SCORE_BITS : SCORE_BITS - 1;
	const error = sigmoidBounds(largestOutput).value + 1;
	const back = error * MAX_LENGTH * Math.sqrt(categories);

	let { hidden, outputs } = firstNetwork(circuit, width, units, categories);
	const checks: Numbers[] = [];
	for (let step = 0; step < steps; step++) {
		const { count, byRows, byColumns, padding, targets } = parts[step % batches]!;
		const scores = byRows.matrixTimes(
			hidden,
			{ rows: count, inner: width, columns: units },
			SCORE_BITS,
			MAX_SCORE,
		);
		const { value, slope } = sigmoidWithSlope(scores);
		const activations = withConstant(value, units).minus(padding).within(-unit.value, unit.value);
		const shape = { rows: count, inner: units + 1, columns: categories };
		const found = activations.matrixTimes(transposed(outputs, units + 1), shape, outputBits, largestOutput);
		const errors = sigmoid(found).minus(targets);
		const outputGradient = gradientOf(
			transposed(errors, categories),
			activations,
			{ rows: categories, inner: count, columns: units + 1 },
			SCORE_BITS,
			error * unit.value * count,
		);
		const hiddenErrors = errors
			.matrixTimes(
				outputs.at(indices(categories).flatMap((i) => indices(units).map((j) => i * (units + 1) + j))),
				{ rows: count, inner: categories, columns: units },
				SCORE_BITS,
				back,
			)
			.times(slope(), SCORE_BITS, back * unit.slope);
		const hiddenGradient = gradientOf(
			byColumns,
			perRow(hiddenErrors, count),
			{ rows: width, inner: count, columns: units },
			WEIGHT_BITS,
			back * unit.slope * rate * 1.1,
		);
		const decayed = (weights: Numbers) =>
			weights.timesPublic(1 - rate * l2, WEIGHT_BITS).withFraction(WEIGHT_BITS);
		const nextHidden = decayed(hidden).minus(hiddenGradient);
		const nextOutputs = decayed(outputs).minus(perRow(outputGradient, count).withFraction(WEIGHT_BITS));
		const byUnits = transposed(nextHidden, units);
		const shortUnits = areShorter(byUnits, width, longest);
		const shortOutputs = areShorter(nextOutputs, units + 1, MAX_LENGTH);
		checks.push(shortUnits, shortOutputs);
		hidden = transposed(shortRows(byUnits, shortUnits, longest), width);
		outputs = shortRows(nextOutputs, shortOutputs, MAX_LENGTH);
	}
	return { hidden, outputs, isBounded: holdsAlways(checks) };
}

/** Computes a rounded matrix product. Sums over large batches may be too wide for the cheap rounding. */
function gradientOf(
	left: Numbers,
	right: Numbers,
	shape: Parameters<Numbers["matrixTimes"]>[1],
	fraction: number,
	magnitude: number,
): Numbers {
	const exact = left.matrixTimes(right, shape, left.fraction + right.fraction, magnitude);
	return signedBits(exact.range) <= SIGNED_BITS ? exact.withFraction(fraction) : exact.shortened(fraction);
}

/**
 * The activations of empty rows, 1/2 for each unit and then 1, and zeros for other rows. Unless they are subtracted, the
 * network is trained to predict no category for an average record.
 * @param exists by row, 1 for a record and 0 for padding
 */
function paddingActivations(exists: Numbers, units: number): Numbers {
	const isEmpty = exists.negated().plus(1);
	const rows = exists.length;
	return Numbers.join([isEmpty.asFraction(isEmpty.fraction + 1), isEmpty]).at(
		indices(rows).flatMap((row) => [...indices(units).map(() => row), rows + row]),
	);
}

/** Returns the initial network: distinct, deterministic hidden weights, and zero output weights. */
function firstNetwork(circuit: StageCircuit, width: number, units: number, categories: number): Network {
	const all = width * units;
	const spread = publicPermutation(all, FIRST_WEIGHTS).map(
		(place) => ((2 * place + 1) / all - 1) * (1.5 / Math.sqrt(width)),
	);
	return {
		hidden: Numbers.constant(circuit, spread, WEIGHT_BITS),
		outputs: Numbers.constant(circuit, [0], WEIGHT_BITS).repeated(categories * (units + 1)),
	};
}

/** Counts the test records whose own category gets the highest output, in units of 2^-12. */
function tested(circuit: StageCircuit, choice: Choice, hidden: Numbers, outputs: Numbers) {
	const units = choice.hidden;
	const width = hidden.length / units;
	const categories = choice.target.categories.length;
	const { count, features, targets } = sharedRows(
		circuit,
		"testing",
		rowsOf(choice).testing,
		width,
		categories,
	);
	const scores = features.matrixTimes(
		hidden,
		{ rows: count, inner: width, columns: units },
		SCORE_BITS,
		MAX_SCORE,
	);
	const found = withConstant(sigmoid(scores), units).matrixTimes(
		transposed(outputs, units + 1),
		{ rows: count, inner: units + 1, columns: categories },
		FEATURE_BITS,
		MAX_LENGTH * sigmoidBounds(MAX_SCORE).value * Math.sqrt(units + 1),
	);
	const own = found.times(targets).sum(categories);
	const higher = isLess(own.repeated(categories), found).sum(categories);
	const exists = features.at(indices(count).map((row) => row * width + width - 1));
	return {
		right: isZero(higher).matrixTimes(exists, { rows: 1, inner: count, columns: 1 }, FEATURE_BITS),
		records: exists.sum(),
	};
}

/** Appends a 1 to each row. */
function withConstant(matrix: Numbers, columns: number): Numbers {
	const one = matrix.length;
	const padded = Numbers.join([matrix, Numbers.constant(matrix.circuit, [1], matrix.fraction)]);
	return padded.at(
		indices((matrix.length / columns) * (columns + 1)).map((place) => {
			const [row, column] = [Math.floor(place / (columns + 1)), place % (columns + 1)];
			return column === columns ? one : row * columns + column;
		}),
	);
}
