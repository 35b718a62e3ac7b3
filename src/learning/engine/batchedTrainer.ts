/**
 * The trainer for batches of any number of rows. Batches are padded to a few fixed sizes, so that few graphs are
 * compiled, and long ones run in chunks of bounded memory whose sums are added in double precision.
 */

import { AlthingError } from "#crypto/error.ts";
import { shuffled } from "../../data/batches/shuffleWindow.ts";
import { personCount } from "../../data/persons/drawRows.ts";
import { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { discard, type Vector } from "../../privacy/values.ts";
import { type Batch, requireBatch } from "../batch.ts";
import { type Clipping, clippingTargets, countWithin, type Summation } from "../clipping.ts";
import { drawDropoutMasks } from "../dropout.ts";
import { allFinite, requirePositive } from "../finite.ts";
import { exampleLoss, exampleScore, NO_LOSS_CAP, predictionsFromLogits, uncappedScore } from "../loss.ts";
import { type Model, outputUnits, parameterCount, requireParameterCount } from "../model.ts";
import { addTo } from "../vectors/passes.ts";
import { chunkSizes } from "./chunkSizes.ts";
import type { ClippedGradientSum, EngineTrainer, Evaluation, GradientSum, TakeScore } from "./contract.ts";
import { EvaluationTotal } from "./evaluationTotal.ts";
import type { Backend, ProgramKind, ProgramOutputs } from "./operations.ts";
import { clippedPersonSum } from "./personSums.ts";

interface Limits extends Summation {
	/** The target norm of each clipping group. */
	readonly norms: Float32Array;
}

const UNCLIPPED: Limits = { norms: new Float32Array(0) };

export class BatchedTrainer implements EngineTrainer {
	readonly parameterCount: number;
	readonly backend: string;
	readonly #model: Model;
	readonly #backend: Backend;

	constructor(model: Model, backend: Backend) {
		this.#model = model;
		this.#backend = backend;
		this.backend = backend.name;
		this.parameterCount = parameterCount(model);
	}

	async clippedGradientSum(
		parameters: Float32Array,
		batch: Batch,
		clipping: Clipping,
	): Promise<ClippedGradientSum> {
		const norms = clippingTargets(this.#model, clipping);
		this.#check(parameters, batch);
		const { mode, chunkRows, isShuffled } = clipping;
		const ofRows = (rows: Batch) =>
			this.#clippedRows(mode, parameters, rows, { norms, chunkRows, isShuffled });
		const { personStarts } = batch;
		if (personStarts === undefined) return await ofRows(batch);
		const unclipped = (rows: Batch) => this.#gradient("gradient", parameters, rows, UNCLIPPED);
		const step = { model: this.#model, backend: this.#backend, parameters, mode, norms, chunkRows };
		return await clippedPersonSum({ ...step, ofRows, unclipped }, { ...batch, personStarts });
	}

	async #clippedRows(
		mode: Clipping["mode"],
		parameters: Float32Array,
		batch: Batch,
		limits: Limits,
	): Promise<ClippedGradientSum> {
		let withinNorm = 0;
		const result = await this.#gradient(mode, parameters, batch, limits, ({ squaredNorms }, { rows }) => {
			withinNorm += countWithin(limits.norms, squaredNorms, rows);
		});
		return { ...result, withinNorm };
	}

	async gradientSum(parameters: Float32Array, batch: Batch): Promise<GradientSum> {
		this.#check(parameters, batch);
		const result = await this.#gradient("gradient", parameters, batch, UNCLIPPED);
		requireFiniteGradient(result.sum);
		return result;
	}

	/** A single chunk needs no sum in double precision, which would take twice the memory of the model. */
	async gradientParts(parameters: Float32Array, batch: Batch): Promise<readonly Vector[]> {
		if (batch.rows === 0 || batch.rows > chunkSizes(this.#model).at(-1)!)
			return [(await this.gradientSum(parameters, batch)).sum];

		this.#check(parameters, batch);
		const parts: Float32Array[] = [];
		await this.#inChunks("gradient", parameters, batch, UNCLIPPED, ({ gradients }) =>
			parts.push(...gradients),
		);
		parts.forEach(requireFiniteGradient);
		return parts;
	}

	async evaluate(parameters: Float32Array, batch: Batch, lossBound: number): Promise<Evaluation> {
		const { personStarts } = batch;
		const total = new EvaluationTotal();
		let [row, person, ownLoss, ownScore] = [0, 0, 0, 0];
		await this.scoreRows(parameters, batch, lossBound, (loss, score) => {
			if (row++ === personStarts?.[person + 1]) person += 1;
			const rows = personStarts === undefined ? 1 : personStarts[person + 1]! - personStarts[person]!;
			total.add({ lossSum: loss / rows, correct: score / rows, examples: 1 });
			if (lossBound !== NO_LOSS_CAP) return;

			ownLoss += loss / rows;
			ownScore += score / rows;
			if (personStarts !== undefined && row !== personStarts[person + 1]) return;
			total.addSquares(ownLoss * ownLoss, ownScore * ownScore);
			[ownLoss, ownScore] = [0, 0];
		});
		return { ...total.rounded(), examples: personCount(batch) };
	}

	async scoreRows(parameters: Float32Array, batch: Batch, lossBound: number, take: TakeScore): Promise<void> {
		requirePositive("loss bound", lossBound);
		this.#check(parameters, batch);
		const { task } = this.#model;
		const score = lossBound === NO_LOSS_CAP ? uncappedScore : exampleScore;
		await this.#inChunks("logits", parameters, batch, UNCLIPPED, (_, chunk) => {
			chunk.forEachRow((logits, label) => {
				const loss = exampleLoss(task, logits, label);
				take(Number.isNaN(loss) ? lossBound : Math.min(loss, lossBound), score(task, logits, label));
			});
		});
	}

	async predict(parameters: Float32Array, features: Float32Array): Promise<Float32Array> {
		return predictionsFromLogits(this.#model, await this.logits(parameters, features));
	}

	async logits(parameters: Float32Array, features: Float32Array): Promise<Float32Array> {
		const rows = features.length / this.#model.inputs;
		const batch = { features, labels: new Float32Array(Math.ceil(rows)), rows };
		this.#check(parameters, batch);
		const width = outputUnits(this.#model);
		const logits = new Float32Array(rows * width);
		await this.#inChunks("logits", parameters, batch, UNCLIPPED, (outputs, chunk) => {
			logits.set(outputs.logits.subarray(0, chunk.rows * width), chunk.start * width);
		});
		return logits;
	}

	async dispose(): Promise<void> {
		await this.#backend.dispose();
	}

	async #gradient(
		kind: ProgramKind,
		parameters: Float32Array,
		batch: Batch,
		limits: Limits,
		see: (outputs: ProgramOutputs, chunk: Chunk) => void = () => {},
	): Promise<GradientSum> {
		const sum = new Float64Array(this.parameterCount);
		let lossSum = 0;
		await this.#inChunks(kind, parameters, batch, limits, (outputs, chunk) => {
			see(outputs, chunk);
			let offset = 0;
			for (const gradient of outputs.gradients) {
				if (chunk.start === 0) sum.set(gradient, offset);
				else addTo(sum.subarray(offset, offset + gradient.length), gradient);
				offset += gradient.length;
				discard(gradient);
			}
			chunk.forEachRow((logits, label) => {
				const loss = exampleLoss(this.#model.task, logits, label);
				if (Number.isFinite(loss)) lossSum += loss;
			});
		});
		return { sum, lossSum, examples: batch.rows };
	}

	/** @param take owns the gradients of the outputs */
	async #inChunks(
		kind: ProgramKind,
		parameters: Float32Array,
		batch: Batch,
		{ norms: clippingNorms, chunkRows, isShuffled }: Limits,
		take: (outputs: ProgramOutputs, chunk: Chunk) => void,
	): Promise<void> {
		const { inputs } = this.#model;
		const width = outputUnits(this.#model);
		const sizes = chunkSizes(this.#model, chunkRows);
		const largest = sizes.at(-1)!;
		const order = isShuffled
			? shuffled([...batch.labels.keys()].slice(0, batch.rows), new RandomWords())
			: undefined;
		for (let start = 0; start < batch.rows; start += largest) {
			const rows = Math.min(largest, batch.rows - start);
			const size = sizes.find((candidate) => candidate >= rows) ?? largest;
			const chosen = order?.slice(start, start + rows);
			const chunkOf = (values: Float32Array, width: number) =>
				chosen
					? gathered(values, width, chosen, size)
					: padded(values.subarray(start * width, (start + rows) * width), size * width);
			const features = chunkOf(batch.features, inputs);
			const labels = chunkOf(batch.labels, 1);
			const weights = new Float32Array(size).fill(1, 0, rows);
			const dropoutMasks = kind === "logits" ? [] : drawDropoutMasks(this.#model, size);
			const outputs = await this.#backend.run(kind, {
				size,
				features,
				labels,
				weights,
				clippingNorms,
				dropoutMasks,
				parameters,
			});
			const forEachRow: Chunk["forEachRow"] = (visit) => {
				const logits = new Float32Array(width);
				for (let row = 0; row < rows; row++) {
					for (let i = 0; i < width; i++) logits[i] = outputs.logits[row * width + i]!;
					visit(logits, labels[row]!);
				}
			};
			take(outputs, { start, rows, forEachRow });
			for (const used of [outputs.logits, ...dropoutMasks]) discard(used);
			// Unpadded features belong to the caller.
			if (rows < size || chosen) discard(features);
		}
	}

	#check(parameters: Float32Array, batch: Batch): void {
		if (parameters.length !== this.parameterCount) requireParameterCount(this.#model, parameters.length);
		if (!allFinite(parameters)) {
			throw new AlthingError(
				"learning.not_finite",
				"The model's parameters are not finite: training has diverged, or the model file is damaged.",
			);
		}
		requireBatch(this.#model, batch);
	}
}

interface Chunk {
	readonly start: number;
	readonly rows: number;
	/** @param visit receives logits that the next row overwrites */
	forEachRow(visit: (logits: Float32Array, label: number) => void): void;
}

function requireFiniteGradient(sum: Vector): void {
	if (allFinite(sum)) return;
	throw new AlthingError(
		"learning.not_finite",
		"The gradient is not finite: lower the learning rate, or look for non-finite values in the data.",
	);
}

function padded(values: Float32Array, length: number): Float32Array {
	if (values.length === length) return values;
	const result = new Float32Array(length);
	result.set(values);
	return result;
}

/** Copies the chosen rows, and pads them to `size` rows. */
function gathered(
	values: Float32Array,
	width: number,
	chosen: readonly number[],
	size: number,
): Float32Array {
	const result = new Float32Array(size * width);
	for (const [place, row] of chosen.entries())
		result.set(values.subarray(row * width, (row + 1) * width), place * width);
	return result;
}
