/**
 * Canaries for membership inference. The auditor includes each canary with probability 1/2, trains through
 * the same code path as for real records, and then guesses which ones were included.
 */
import { AlthingError } from "../../../crypto/error.ts";
import { randomBytes } from "../../../crypto/primitives/random.ts";
import type { Dataset } from "../../data/dataset.ts";
import { takeRows } from "../../learning/batch.ts";
import { type Clipping, contributionBound } from "../../learning/clipping.ts";
import type { Batch, ClippedGradientSum, Evaluation, GradientSum, Trainer } from "../../learning/trainer.ts";
import { inDoubles } from "../../privacy/values.ts";
import type { LocalData } from "../../techniques/training/local/localData.ts";

export type Canary = GradientCanary | ExampleCanary;

/** A canary whose gradient has the full clipping norm on one coordinate, and is 0 elsewhere. */
interface GradientCanary {
	readonly kind: "gradient";
	readonly coordinate: number;
}

/** An ordinary record, whose gradient the trainer computes and clips. */
interface ExampleCanary {
	readonly kind: "example";
	readonly features: Float32Array;
	readonly label: number;
}

/** Returns one gradient canary for each of `count` parameters, spread across the whole model. */
export function gradientCanaries(parameterCount: number, count: number): Canary[] {
	const used = Math.min(count, parameterCount);
	return Array.from({ length: used }, (_, i) => ({
		kind: "gradient",
		coordinate: Math.floor((i * parameterCount) / used),
	}));
}

/**
 * Returns copies of real records with a wrong class. Only memorization explains a model that fits them.
 * @param count capped at the number of records
 * @throws AlthingError `audit.unsupported` for records without classes
 */
export function mislabelledCanaries(dataset: Dataset, count: number): Canary[] {
	const classes = dataset.labelNames.length;
	if (classes < 2) {
		throw new AlthingError("audit.unsupported", "Mislabeled canaries require a dataset with a class label.");
	}
	const width = dataset.columns.length;
	const used = Math.min(count, dataset.rows);
	return Array.from({ length: used }, (_, i) => {
		const row = Math.floor((i * dataset.rows) / used);
		return {
			kind: "example",
			features: dataset.features.slice(row * width, (row + 1) * width),
			label: (dataset.labels[row]! + 1) % classes,
		};
	});
}

/** Draws one fair coin per canary from the system CSPRNG. */
export function tossCoins(count: number): boolean[] {
	return Array.from(randomBytes(count), (byte) => (byte & 1) === 1);
}

/**
 * Adds the included canaries to the training set. They are marked by negative labels, which only a
 * {@link CanaryTrainer} understands.
 */
export function plantCanaries(
	data: LocalData,
	canaries: readonly Canary[],
	included: readonly boolean[],
): LocalData {
	const { train } = data;
	const planted = canaries.flatMap((_, i) => (included[i] ? [i] : []));
	const width = train.columns.length;
	const features = new Float32Array((train.rows + planted.length) * width);
	const labels = new Float32Array(train.rows + planted.length);
	features.set(train.features);
	labels.set(train.labels);
	planted.forEach((canary, i) => {
		labels[train.rows + i] = -1 - canary;
	});
	// The canaries have no lots, so every record's place in a participation cycle is derived from its inputs.
	const { lots: _, ...named } = train;
	const combined: Dataset = { ...named, features, labels, rows: train.rows + planted.length };
	return { ...data, train: combined };
}

/**
 * A trainer that handles canaries. It keeps each batch's sum over the real records in `realSum`, because the
 * DP adversary knows all other records, and the claim holds for any outcome of their sampling coins.
 */
export class CanaryTrainer implements Trainer {
	readonly #inner: Trainer;
	readonly #canaries: readonly Canary[];
	/** Clipped gradient sum of the real records of the latest batch. */
	realSum: Float64Array;

	constructor(inner: Trainer, canaries: readonly Canary[]) {
		this.#inner = inner;
		this.#canaries = canaries;
		this.realSum = new Float64Array(inner.parameterCount);
		const lost = canaries.find(
			(canary) =>
				canary.kind === "gradient" && !(canary.coordinate >= 0 && canary.coordinate < inner.parameterCount),
		);
		if (lost !== undefined) {
			throw new AlthingError("audit.bad_argument", "A gradient canary lies outside the model's parameters.");
		}
	}

	get parameterCount(): number {
		return this.#inner.parameterCount;
	}

	get backend(): string {
		return this.#inner.backend;
	}

	async clippedGradientSum(
		parameters: Float32Array,
		batch: Batch,
		clipping: Clipping,
	): Promise<ClippedGradientSum> {
		const real: number[] = [];
		const sampled: Canary[] = [];
		for (let row = 0; row < batch.rows; row++) {
			const label = batch.labels[row]!;
			if (label < 0) sampled.push(this.#canaries[-1 - label]!);
			else real.push(row);
		}
		const records = takeRows(batch, Uint32Array.from(real));
		const alone = await this.#inner.clippedGradientSum(parameters, records, clipping);
		this.realSum = inDoubles(alone.sum);
		const examples = sampled.filter((canary) => canary.kind === "example");
		// Real records and example canaries share one batch, as in production.
		const result =
			examples.length === 0
				? { ...alone, sum: alone.sum.slice() }
				: await this.#inner.clippedGradientSum(parameters, append(records, examples), clipping);
		for (const canary of sampled) {
			if (canary.kind === "gradient") result.sum[canary.coordinate]! += contributionBound(clipping);
		}
		return { ...result, examples: batch.rows };
	}

	/**
	 * Returns the clipped gradient of one example canary at `parameters`, which is the signal that the attacker
	 * looks for.
	 */
	async gradientOf(
		{ features, label }: ExampleCanary,
		parameters: Float32Array,
		clipping: Clipping,
	): Promise<Float64Array> {
		const batch = { features, labels: Float32Array.of(label), rows: 1 };
		return inDoubles((await this.#inner.clippedGradientSum(parameters, batch, clipping)).sum);
	}

	gradientSum(parameters: Float32Array, batch: Batch): Promise<GradientSum> {
		return this.#inner.gradientSum(parameters, batch);
	}

	evaluate(parameters: Float32Array, batch: Batch, lossBound: number): Promise<Evaluation> {
		return this.#inner.evaluate(parameters, batch, lossBound);
	}

	predict(parameters: Float32Array, features: Float32Array): Promise<Float32Array> {
		return this.#inner.predict(parameters, features);
	}

	dispose(): Promise<void> {
		return this.#inner.dispose();
	}
}

function append(batch: Batch, examples: readonly ExampleCanary[]): Batch {
	const width = examples[0]!.features.length;
	const features = new Float32Array(batch.features.length + examples.length * width);
	features.set(batch.features);
	examples.forEach((example, i) => {
		features.set(example.features, batch.features.length + i * width);
	});
	return {
		features,
		labels: Float32Array.of(...batch.labels, ...examples.map(({ label }) => label)),
		rows: batch.rows + examples.length,
	};
}
