/** Fits models to generated tables, with seeded noise of about the size that three organizations add at epsilon 2. */

import { FeatureEncoder, scaledLabel } from "#src/data/features/featureEncoder.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Batch } from "#src/learning/batch.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { afterAdditiveRound, planAdditive } from "#src/techniques/training/additive/additiveRound.ts";
import { type AdditiveState, initialAdditiveState } from "#src/techniques/training/additive/additiveState.ts";
import { networkOf } from "#src/techniques/training/additive/network.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { additiveSum } from "../exactSums.ts";

export const TWO_CLASSES = { column: "y", kind: "class", classes: ["no", "yes"] };
export const SIGMA = 27;

export function numbers(count: number, bounds: number[], rest = {}) {
	return Array.from({ length: count }, (_, i) => ({ name: `x${i}`, kind: "number", bounds, ...rest }));
}

export function specOf(columns: object[], label: object, keys: object = {}, scale = "symmetric") {
	const data = { set: "table", description: { name: "table", features: { scale, columns }, label } };
	return resolveJobSpec(
		checkJobSpec({ name: "job", data, model: { kind: "additive" }, privacy: { epsilon: 2 }, ...keys }),
	);
}

export function jobOf(...parts: Parameters<typeof specOf>) {
	const spec = specOf(...parts);
	return { spec, model: modelOf(spec), ...planAdditive(spec) };
}

export type Job = ReturnType<typeof jobOf>;

export function drawsOf(seed: number) {
	const uniform = seededRandomForTests(seed);
	const normal = () => Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform());
	return { uniform, normal };
}

/** Each row holds its columns' codes, and then its label. */
export function batchOf({ spec }: Pick<Job, "spec">, rows: readonly number[][]): Batch {
	const { features: columns, label } = spec.data.description;
	const encoder = new FeatureEncoder(columns);
	const features = new Float32Array(rows.length * encoder.width);
	for (const [r, row] of rows.entries())
		for (const [c, code] of row.slice(0, -1).entries()) encoder.write(c, code, features, r * encoder.width);
	const labelOf = (row: number[]) =>
		label.kind === "number" ? scaledLabel(row.at(-1)!, label.bounds, columns.scale) : row.at(-1)!;
	return { features, labels: Float32Array.from(rows, labelOf), rows: rows.length };
}

/** @returns `states` holds the state before each round that had a sum */
export function fitted(
	job: Job,
	batch: Batch,
	{ sigma = SIGMA, seed = 1, isVoid = (_: number): boolean => false } = {},
) {
	const { normal } = drawsOf(seed);
	const states: AdditiveState[] = [];
	let additive = initialAdditiveState(job.terms);
	for (let round = 0; round < job.spec.training.rounds; round++) {
		if (isVoid(round)) continue;
		states.push(additive);
		const values = additiveSum(job, additive, round, batch).map((value) => value + sigma * normal());
		additive = afterAdditiveRound(job, additive, round, { values, sigma, survivors: 1 });
	}
	return { additive, parameters: networkOf(job.model, job.terms, additive), states };
}

/** Returns the network's encoded predictions, or its probabilities of the last class. */
export async function predictions(
	{ model }: Pick<Job, "model">,
	parameters: Float32Array,
	{ features, rows }: Batch,
): Promise<number[]> {
	const trainer = await createTrainer({ model });
	const outputs = await trainer.predict(parameters, features);
	await trainer.dispose();
	const width = outputs.length / rows;
	return Array.from({ length: rows }, (_, row) => outputs[(row + 1) * width - 1]!);
}

export function mean(values: ArrayLike<number>): number {
	return Array.from(values).reduce((sum, value) => sum + value, 0) / values.length;
}

export function explained(predicted: number[], { labels }: Batch): number {
	const center = mean(labels);
	return (
		1 -
		mean(predicted.map((value, i) => (value - labels[i]!) ** 2)) /
			mean(Array.from(labels, (value) => (value - center) ** 2))
	);
}
