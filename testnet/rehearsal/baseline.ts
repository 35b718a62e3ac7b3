/**
 * The model that an analyst would fit to records at hand, without privacy: a ridge regression or boosted trees,
 * whichever predicts better in a validation on those records.
 */
import { setImmediate } from "node:timers/promises";
import { trainTrees } from "../../src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { type Dataset, gather } from "../../src/data/dataset.ts";
import { type DatasetSchema, labelNamesOf, prepareAs } from "../../src/data/schema.ts";
import { rankedClasses } from "../../src/learning/measures/ranking.ts";
import { dot } from "../../src/statistics/matrices.ts";
import type { ResolvedTreeJob } from "../../src/techniques/trees/job/treeJob.ts";
import { predict } from "../../src/techniques/trees/model/treeModel.ts";

/** Unscaled codes, with labels as class indices or in their own unit. */
export type Records = Dataset<Float64Array>;

/** Returns row-major outputs for `test`, as src/learning/measures/predictions.ts defines them. */
type Learner = (train: Records, test: Records, schema: DatasetSchema) => Float64Array;

export interface Baseline {
	readonly model: string;
	readonly outputs: Float64Array;
}

/** Penalties on the squared weights of standardized inputs, the strongest first, so that it wins a tie. */
const PENALTIES = [1000, 100, 10, 1];
const [NEWTON_STEPS, SWEEPS] = [6, 8];
const FOLDS = 5;
/** From this size on, one fold is enough to choose, and trees have a chance. */
const MANY_RECORDS = 500;

/** @param train in random order, with at least one record */
export async function baseline(
	train: Records,
	test: Records,
	schema: DatasetSchema,
	signal: AbortSignal,
): Promise<Baseline> {
	const isLarge = train.rows >= MANY_RECORDS;
	const learners: (readonly [string, Learner])[] = [
		...PENALTIES.map((penalty) => ["ridge regression", ridge(penalty)] as const),
		...(isLarge ? [["boosted trees", trees] as const] : []),
	];
	const rows = Int32Array.from(train.labels.keys());
	const errors = learners.map(() => 0);
	for (let fold = 0; fold < (train.rows < FOLDS ? 0 : isLarge ? 1 : FOLDS); fold++) {
		const [fitted, checked] = [false, true].map((isChecked) =>
			gather(
				train,
				rows.filter((row) => (row % FOLDS === fold) === isChecked),
			),
		) as [Records, Records];
		for (const [at, [, learn]] of learners.entries()) {
			await setImmediate(undefined, { signal });
			errors[at]! += squaredError(learn(fitted, checked, schema), checked, schema);
		}
	}

	const [model, learn] = learners[errors.indexOf(Math.min(...errors))]!;
	return { model, outputs: learn(train, test, schema) };
}

/** Returns what each output should be: the label, or 1 for the records of a class and 0 for the others. */
function targetsOf({ labels }: Records, { label }: DatasetSchema): Float64Array[] {
	if (label.kind !== "class") return [labels];
	return rankedClasses(labelNamesOf(label).length).map((one) => labels.map((own) => Number(own === one)));
}

function squaredError(outputs: Float64Array, records: Records, schema: DatasetSchema): number {
	const targets = targetsOf(records, schema);
	const { length: width } = targets;
	return outputs.reduce(
		(sum, value, at) => sum + (value - targets[at % width]![Math.floor(at / width)]!) ** 2,
		0,
	);
}

/** Linear regression, or one logistic regression for each class against the rest. */
function ridge(penalty: number): Learner {
	return (train, test, schema) => {
		const [inputs, tested] = standardized(train, test, schema);
		const isClass = schema.label.kind === "class";
		const scores = targetsOf(train, schema).map((target) => {
			const weights = ridgeWeights(inputs, target, penalty, isClass);
			const sums = new Float64Array(test.rows).map((_, row) =>
				weights.reduce((sum, weight, input) => sum + weight * tested[input]![row]!, 0),
			);
			return isClass ? sums.map(logistic) : sums;
		});
		const { length: width } = scores;
		return new Float64Array(test.rows * width).map((_, at) => scores[at % width]![Math.floor(at / width)]!);
	};
}

/** Returns the columns of both sets: ones, and then each input that varies, with mean 0 and variance 1 in training. */
function standardized(
	train: Records,
	test: Records,
	schema: DatasetSchema,
): [Float64Array[], Float64Array[]] {
	const [own, other] = [train, test].map((records) => {
		const { features, rows, columns } = prepareAs(Float64Array, records, schema);
		return columns.map((_, input) =>
			new Float64Array(rows).map((_, row) => features[row * columns.length + input]!),
		);
	}) as [Float64Array[], Float64Array[]];
	const result = [train, test].map(({ rows }): Float64Array[] => [new Float64Array(rows).fill(1)]);
	for (const [input, values] of own.entries()) {
		if (values.every((value) => value === values[0])) continue;
		const mean = values.reduce((sum, value) => sum + value) / values.length;
		const spread = Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length);
		for (const [at, set] of [own, other].entries())
			result[at]!.push(set[input]!.map((value) => (value - mean) / spread));
	}
	return [result[0]!, result[1]!];
}

/** Reweighted least squares by coordinate descent (Friedman, Hastie and Tibshirani 2010). The intercept is free. */
function ridgeWeights(
	inputs: Float64Array[],
	target: Float64Array,
	penalty: number,
	isClass: boolean,
): number[] {
	const weights = inputs.map(() => 0);
	const scores = new Float64Array(target.length);
	for (let step = 0; step < NEWTON_STEPS; step++) {
		const means = isClass ? scores.map(logistic) : scores;
		// The floor keeps a step short where the classes are separated.
		const variances = means.map((mean) => (isClass ? Math.max(0.01, mean * (1 - mean)) : 1));
		const residuals = target.map((value, row) => value - means[row]!);
		const curvatures = inputs.map((input) => input.reduce((sum, x, row) => sum + variances[row]! * x * x, 0));
		for (let sweep = 0; sweep < SWEEPS; sweep++)
			for (const [at, input] of inputs.entries()) {
				const own = at === 0 ? 0 : penalty;
				const change = (dot(input, residuals) - own * weights[at]!) / (curvatures[at]! + own);
				weights[at]! += change;
				for (let row = 0; row < input.length; row++) {
					scores[row]! += change * input[row]!;
					residuals[row]! -= change * input[row]! * variances[row]!;
				}
			}
	}
	return weights;
}

function logistic(score: number): number {
	return 1 / (1 + Math.exp(-score));
}

function trees(
	train: Records,
	test: Records,
	{ derivation: _, ...description }: DatasetSchema,
): Float64Array {
	const { person: _person, ...ofRecords } = description;
	const job = checkAnyJob({
		name: "baseline",
		data: { set: "baseline", maximumRecordsPerSite: train.rows },
		model: { kind: "boosted_trees" },
		privacy: { mechanism: "none", samplingRate: 1 },
	});
	const encoded = prepareAs(Float32Array, train, description);
	const { model } = trainTrees(resolveSpecification(job, ofRecords) as ResolvedTreeJob, [
		{ train: encoded, heldOut: gather(encoded, new Int32Array()) },
	]);
	return predict(model, test.features);
}
