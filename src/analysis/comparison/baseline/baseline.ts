/**
 * The model that an analyst would fit to the records at hand, untuned and without privacy: a ridge regression or boosted
 * trees, whichever has the lower loss in a cross-validation on the training rows. A weaker one would flatter the model
 * that it is compared with.
 */
import { setImmediate } from "node:timers/promises";
import type { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { widthOf } from "#src/learning/measures/predictions.ts";
import { Boosting } from "./boosting.ts";
import { Ridge } from "./ridge.ts";
import {
	constantScores,
	FOLDS,
	type Fold,
	lossOf,
	outputsOf,
	type Problem,
	variablesOf,
} from "./variables.ts";

/** Rows in any order. */
export interface CodedRows {
	/** Row-major, as data/features/featureEncoder.ts defines them. */
	readonly codes: Float64Array;
	/** Class indices, or values in the label's unit. */
	readonly labels: Float64Array;
	/** Each row's person, numbered from 0 without gaps. */
	readonly persons?: Int32Array | undefined;
}

export interface Baseline {
	readonly learner: "constant" | "ridge regression" | "boosted trees";
	/** For the test rows, laid out as in `Predictions`. */
	readonly outputs: Float64Array;
}

/** A learner with the settings that validated best. */
interface Candidate extends Pick<Baseline, "learner"> {
	readonly loss: number;
	predict(fold: Fold): Promise<Float64Array>;
}

/** Lets other work run. It throws once the fit is called off. */
type Pause = () => Promise<void>;

/** Penalties on the squared weights of standardized inputs, the strongest first, so that it wins a tie. */
const PENALTIES = [1000, 100, 10, 1, 0.1];
/** scikit-learn's trees have 31 leaves, which overfit a small or noisy table. */
const LEAVES = [4, 31];
const MAX_ROUNDS = 300;
/** Boosting ends after this many rounds without a lower loss. */
const PATIENCE_ROUNDS = 15;
/** No further fold is validated once the folds hold this many rows, each counted once for each output. */
const ENOUGH_VALIDATED_ROWS = 2000;
const FOLD_SEED = 2024;

/**
 * Fits the model, and predicts the test rows. The same rows in the same order give the same outputs.
 * @param train at least one row
 * @param classes 0 for a regression
 * @throws an `AbortError` when the signal aborts
 */
export async function baseline(
	{ encoder, classes }: { readonly encoder: FeatureEncoder; readonly classes: number },
	train: CodedRows,
	testCodes: Float64Array,
	signal: AbortSignal,
): Promise<Baseline> {
	const { labels } = train;
	const variables = variablesOf(encoder, train.codes, testCodes);
	const problem = { variables, classes, labels, folds: foldsOf(train) };
	const rows = Int32Array.from(variables[0]!.values.keys());
	const whole = { fitted: rows.subarray(0, labels.length), predicted: rows.subarray(labels.length) };
	if (labels.every((label) => label === labels[0])) {
		const constant = [...outputsOf(classes, Float64Array.from(constantScores(problem, whole.fitted)))];
		const outputs = new Float64Array(whole.predicted.length * constant.length);
		return { learner: "constant", outputs: outputs.map((_, at) => constant[at % constant.length]!) };
	}

	const pause = () => setImmediate(undefined, { signal });
	const folds = validationFolds(problem, whole.fitted);
	let best = await validatedRidge(problem, folds, pause);
	for (const leaves of folds.length === 0 ? [] : LEAVES) {
		const trees = await validatedTrees(problem, folds, { leaves, lossToBeat: best.loss }, pause);
		if (trees.loss < best.loss) best = trees;
	}
	return { learner: best.learner, outputs: await best.predict(whole) };
}

/** Deals persons, or else rows, to the folds in a fixed random order. A file may well be sorted by its label. */
function foldsOf({ labels, persons = Int32Array.from(labels.keys()) }: CodedRows): Uint8Array {
	const random = seededRandomForTests(FOLD_SEED);
	const count = 1 + persons.reduce((most, person) => Math.max(most, person), 0);
	const dealt = new Uint8Array(count);
	for (let person = 0; person < count; person++) {
		const other = Math.floor(random() * (person + 1));
		dealt[person] = dealt[other]!;
		dealt[other] = person % FOLDS;
	}
	return Uint8Array.from(persons, (person) => dealt[person]!);
}

function validationFolds({ folds, classes }: Problem, rows: Int32Array): Fold[] {
	const chosen: Fold[] = [];
	for (let [fold, validated] = [0, 0]; fold < FOLDS && validated < ENOUGH_VALIDATED_ROWS; fold++) {
		const fitted = rows.filter((row) => folds[row] !== fold);
		const predicted = rows.filter((row) => folds[row] === fold);
		if (fitted.length > 0 && predicted.length > 0) chosen.push({ fitted, predicted });
		validated += predicted.length * widthOf({ classes });
	}
	return chosen;
}

async function validatedRidge(problem: Problem, folds: readonly Fold[], pause: Pause): Promise<Candidate> {
	const losses = PENALTIES.map(() => 0);
	for (const fold of folds) {
		const ridge = new Ridge(problem, fold);
		for (const [at, penalty] of PENALTIES.entries()) {
			await pause();
			losses[at]! += lossOf(problem, fold.predicted, ridge.fit(penalty));
		}
	}

	const loss = Math.min(...losses);
	const penalty = PENALTIES[losses.indexOf(loss)]!;
	return {
		learner: "ridge regression",
		loss,
		predict: async (fold) => new Ridge(problem, fold).fit(penalty),
	};
}

/** The folds advance together, so that one number of rounds is chosen for all. */
async function validatedTrees(
	problem: Problem,
	folds: readonly Fold[],
	{ leaves, lossToBeat }: { readonly leaves: number; readonly lossToBeat: number },
	pause: Pause,
): Promise<Candidate> {
	const models = folds.map((fold) => new Boosting(problem, fold, leaves));
	const losses: number[] = [];
	let best = { rounds: 0, loss: Number.POSITIVE_INFINITY };
	for (let rounds = 1; rounds <= Math.min(MAX_ROUNDS, best.rounds + PATIENCE_ROUNDS); rounds++) {
		await pause();
		let loss = 0;
		for (const [at, model] of models.entries()) {
			model.addRound();
			loss += lossOf(problem, folds[at]!.predicted, model.outputs());
		}
		if (loss < best.loss) best = { rounds, loss };
		losses.push(loss);
		if (isHopeless(losses, lossToBeat)) break;
	}
	return { learner: "boosted trees", loss: best.loss, predict: boosted(problem, leaves, best.rounds, pause) };
}

/** Progress slows down, so trees are given up if their recent pace would not reach a loss in twice as many rounds again. */
function isHopeless(losses: readonly number[], lossToBeat: number): boolean {
	if (losses.length <= PATIENCE_ROUNDS) return false;
	const pace = (losses.at(-1 - PATIENCE_ROUNDS)! - losses.at(-1)!) / PATIENCE_ROUNDS;
	const ahead = Math.min(MAX_ROUNDS - losses.length, 2 * losses.length);
	return Math.min(...losses) - Math.max(0, pace) * ahead > lossToBeat;
}

function boosted(problem: Problem, leaves: number, rounds: number, pause: Pause): Candidate["predict"] {
	return async (fold) => {
		const model = new Boosting(problem, fold, leaves);
		for (let round = 0; round < rounds; round++) {
			await pause();
			model.addRound();
		}
		return model.outputs();
	};
}

/** Returns a learner's name for people. Results keep "ridge regression" also for classes, because programs read them. */
export function nameLearner(learner: string, isClassifier: boolean): string {
	return learner === "ridge regression" && isClassifier ? "penalized logistic regression" : learner;
}
