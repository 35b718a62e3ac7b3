/**
 * The sum of clipped gradients when an example is a person: the mean over the person's rows, clipped once.
 *
 * Persons are sorted by their number of rows, rounded up to a power of two, and each class runs in its own program. So
 * padding at most doubles the work. How a person is computed depends on that person's rows alone.
 */
import { personCount } from "../../data/persons/drawRows.ts";
import { discard } from "../../privacy/values.ts";
import { type Batch, takeRows } from "../batch.ts";
import { AUTOMATIC_STABILITY, type Clipping, clippingGroups, countWithin } from "../clipping.ts";
import { drawDropoutMasks } from "../dropout.ts";
import { exampleLoss } from "../loss.ts";
import { type Model, outputUnits, parameterLayout } from "../model.ts";
import { addTo } from "../vectors/passes.ts";
import { groupedChunkSize } from "./chunkSizes.ts";
import type { ClippedGradientSum, GradientSum } from "./contract.ts";
import type { Backend } from "./operations.ts";

interface Step {
	readonly model: Model;
	readonly backend: Backend;
	readonly parameters: Float32Array;
	readonly mode: Clipping["mode"];
	/** The target norm of each clipping group. */
	readonly norms: Float32Array;
	readonly chunkRows: Clipping["chunkRows"];
	/** Returns the sum of the rows' clipped gradients. */
	ofRows(rows: Batch): Promise<ClippedGradientSum>;
	/** Returns the sum of the rows' gradients, finite or not. */
	unclipped(rows: Batch): Promise<GradientSum>;
}

interface Totals {
	readonly sum: Float64Array;
	lossSum: number;
	withinNorm: number;
}

/** A person's rows in the batch. */
interface Person {
	readonly start: number;
	readonly rows: number;
}

/** Returns the sum over persons. One non-finite row makes that person's gradient count as zero. */
export async function clippedPersonSum(step: Step, batch: Required<Batch>): Promise<ClippedGradientSum> {
	const totals = { sum: new Float64Array(step.parameters.length), lossSum: 0, withinNorm: 0 };
	for (const [rowsPerExample, persons] of byPaddedRows(batch.personStarts)) {
		const size = groupedChunkSize(step.model, rowsPerExample, step.chunkRows);
		if (rowsPerExample === 1) await addSingleRows(step, batch, persons, totals);
		else if (size === undefined) for (const person of persons) await addAlone(step, batch, person, totals);
		else {
			const atOnce = size / rowsPerExample;
			for (let first = 0; first < persons.length; first += atOnce)
				await addChunk(step, batch, persons.slice(first, first + atOnce), { size, rowsPerExample }, totals);
		}
	}
	return { ...totals, examples: personCount(batch) };
}

function byPaddedRows(personStarts: Uint32Array): Map<number, Person[]> {
	const classes = new Map<number, Person[]>();
	for (let person = 1; person < personStarts.length; person++) {
		const start = personStarts[person - 1]!;
		const rows = personStarts[person]! - start;
		const padded = 2 ** (32 - Math.clz32(rows - 1));
		classes.getOrInsert(padded, []).push({ start, rows });
	}
	return classes;
}

async function addSingleRows(
	step: Step,
	batch: Batch,
	persons: readonly Person[],
	totals: Totals,
): Promise<void> {
	const rows = takeRows(
		batch,
		Uint32Array.from(persons, ({ start }) => start),
	);
	const { sum, lossSum, withinNorm } = await step.ofRows(rows);
	for (let i = 0; i < sum.length; i++) totals.sum[i]! += sum[i]!;
	totals.lossSum += lossSum;
	totals.withinNorm += withinNorm;
	discard(sum);
	discard(rows.features);
}

/** Runs one program on persons that are padded to the same number of rows. Padding has weight zero. */
async function addChunk(
	{ model, backend, parameters, mode, norms }: Step,
	batch: Batch,
	persons: readonly Person[],
	{ size, rowsPerExample }: { readonly size: number; readonly rowsPerExample: number },
	totals: Totals,
): Promise<void> {
	const { inputs, task } = model;
	const features = new Float32Array(size * inputs);
	const [labels, weights] = [new Float32Array(size), new Float32Array(size)];
	for (const [i, { start, rows }] of persons.entries()) {
		const at = i * rowsPerExample;
		features.set(batch.features.subarray(start * inputs, (start + rows) * inputs), at * inputs);
		labels.set(batch.labels.subarray(start, start + rows), at);
		weights.fill(1 / rows, at, at + rows);
	}
	const dropoutMasks = drawDropoutMasks(model, size);
	const { logits, gradients, squaredNorms } = await backend.run(mode, {
		size,
		rowsPerExample,
		features,
		labels,
		weights,
		clippingNorms: norms,
		dropoutMasks,
		parameters,
	});
	let offset = 0;
	for (const gradient of gradients) {
		addTo(totals.sum.subarray(offset, offset + gradient.length), gradient);
		offset += gradient.length;
	}
	totals.withinNorm += countWithin(norms, squaredNorms, persons.length);
	const width = outputUnits(model);
	for (const [row, weight] of weights.entries()) {
		const loss =
			weight && weight * exampleLoss(task, logits.subarray(row * width, (row + 1) * width), labels[row]!);
		if (Number.isFinite(loss)) totals.lossSum += loss;
	}
	for (const used of [features, logits, ...gradients, ...dropoutMasks]) discard(used);
}

/** Adds a person whose rows do not fit in one chunk. Their gradient is formed, and clipped in double precision. */
async function addAlone(
	{ model, mode, norms, unclipped }: Step,
	{ features, labels }: Batch,
	{ start, rows }: Person,
	totals: Totals,
): Promise<void> {
	const { sum, lossSum } = await unclipped({
		features: features.subarray(start * model.inputs, (start + rows) * model.inputs),
		labels: labels.subarray(start, start + rows),
		rows,
	});
	const slots = parameterLayout(model);
	const groups = clippingGroups(model, mode).map((layers) =>
		slots.filter(({ layer }) => layers.includes(layer)),
	);
	const squaredNorms = groups.map((group) => {
		let squares = 0;
		for (const { offset, length } of group)
			for (let i = offset; i < offset + length; i++) squares += sum[i]! ** 2;
		return squares / rows ** 2;
	});
	totals.lossSum += lossSum / rows;
	totals.withinNorm += countWithin(norms, squaredNorms, 1);
	if (squaredNorms.every(Number.isFinite)) {
		for (const [index, group] of groups.entries()) {
			const [bound, norm] = [norms[index]!, Math.sqrt(squaredNorms[index]!)];
			const factor = mode === "automatic" ? bound / (norm + AUTOMATIC_STABILITY) : Math.min(1, bound / norm);
			for (const { offset, length } of group)
				for (let i = offset; i < offset + length; i++) totals.sum[i]! += (factor / rows) * sum[i]!;
		}
	}
	discard(sum);
}
