/**
 * Local training for federated averaging (McMahan et al. 2017, arXiv:1602.05629) and its variants
 * (localDescent.ts). A participant takes several steps on its own records, and the parameter difference is
 * its update.
 *
 * Plain local training is not private, so the caller must clip and noise the update. The private variant is
 * DP-SGD (Abadi et al. 2016, arXiv:1607.00133). It sees only the noised sums of the privacy kernel.
 */

import { AlthingError, hasCode } from "../../crypto/error.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { discard, type Values, type Vector } from "../privacy/values.ts";
import { type Batch, takeRows } from "./batch.ts";
import { allFinite, requirePositive } from "./finite.ts";
import { Descent, type DescentRule } from "./localDescent.ts";
import type { Trainer } from "./trainer.ts";

export interface LocalUpdate {
	/** The local parameters minus the starting parameters. */
	readonly delta: Vector;
	/** Gradient steps taken. */
	readonly steps: number;
}

/** The outcome of local steps. The caller owns the parameters, which are finite. */
export interface LocalModel {
	readonly parameters: Float32Array;
	readonly steps: number;
}

export interface LocalTrainingPlan extends DescentRule {
	/** Passes over the records, >= 1. */
	readonly epochs: number;
	/** Records per step, >= 1. The last step of an epoch may have fewer. */
	readonly batchSize: number;
	/** The maximum number of steps, >= 1, even if epochs remain. */
	readonly mostSteps?: number;
}

/** Receives one batch of an epoch and resolves when its step is done. */
export type TakeBatch = (batch: Batch) => Promise<void>;

/**
 * Runs mini-batch gradient descent over shuffled epochs. With no records, it takes no steps.
 * @param start the starting parameters: those of the global model or of a personal model
 * @param random the source of randomness for shuffling; the system generator unless a test seeds it
 * @throws AlthingError `learning.invalid_argument`, `learning.not_finite` when training diverges.
 */
export async function trainLocally(
	trainer: Trainer,
	start: Float32Array,
	data: Batch,
	plan: LocalTrainingPlan,
	random: (length: number) => Uint8Array = randomBytes,
): Promise<LocalModel> {
	const { mostSteps = Number.POSITIVE_INFINITY, batchSize } = plan;
	let steps = 0;
	return await trainOverEpochs(trainer, start, plan, async (_epoch, take) => {
		const order = shuffledRows(data.rows, random);
		for (let first = 0; first < order.length && steps < mostSteps; first += batchSize) {
			const batch = takeRows(data, order.subarray(first, first + batchSize));
			await take(batch);
			discard(batch.features);
			steps += 1;
		}
	});
}

/**
 * Like {@link trainLocally}, but the caller supplies the batches.
 * @param epoch passes one epoch's batches to `take`, in step order
 * @throws AlthingError `learning.invalid_argument`, `learning.not_finite` when training diverges.
 */
export async function trainOverEpochs(
	trainer: Trainer,
	start: Float32Array,
	plan: Omit<LocalTrainingPlan, "mostSteps">,
	epoch: (epoch: number, take: TakeBatch) => Promise<void>,
): Promise<LocalModel> {
	requireCount("number of epochs", plan.epochs);
	requireCount("local batch size", plan.batchSize);
	const parameters = new Float32Array(start.length);
	const descent = new SteadyDescent(trainer, plan, parameters, start);
	let steps = 0;
	for (let number = 0; number < plan.epochs; number++) {
		await epoch(number, async (batch) => {
			await descent.step(batch);
			steps += 1;
		});
	}

	descent.requireFinite();
	if (steps === 0) parameters.set(start);
	if (!allFinite(parameters)) throw diverged();
	return { parameters, steps };
}

/**
 * Takes steps on a batch's mean gradient. After divergence it starts over and takes the remaining steps all the same,
 * because a quick round would show that some record diverged.
 */
export class SteadyDescent {
	readonly #trainer: Trainer;
	readonly #rule: DescentRule;
	readonly #parameters: Float32Array;
	#descent: Descent;
	#failure: unknown;
	#start: Float32Array | undefined;

	/**
	 * @param parameters updated in place by every step
	 * @param start the first step copies it to `parameters`, once its gradient no longer needs the memory
	 */
	constructor(trainer: Trainer, rule: DescentRule, parameters: Float32Array, start?: Float32Array) {
		this.#start = start;
		this.#trainer = trainer;
		this.#rule = rule;
		this.#parameters = parameters;
		this.#descent = new Descent(rule, parameters);
	}

	async step(batch: Batch): Promise<void> {
		try {
			await this.#descend(batch);
		} catch (error) {
			if (!hasCode(error, "learning.not_finite")) throw error;
			this.#copyStart();
			// A trainer refuses such parameters before it computes anything.
			const wasQuick = !allFinite(this.#parameters);
			this.#failure ??= error;
			this.#parameters.fill(0);
			this.#descent = new Descent(this.#rule, this.#parameters);
			if (wasQuick) await this.step(batch);
		}
	}

	async #descend(batch: Batch): Promise<void> {
		if (this.#trainer.gradientParts !== undefined) {
			const parts = await this.#trainer.gradientParts(this.#start ?? this.#parameters, batch);
			this.#copyStart();
			let from = 0;
			for (const part of parts) {
				this.#descent.step(part, batch.rows, from);
				from += part.length;
				discard(part);
			}
			return;
		}

		this.#copyStart();
		const { sum, buffers } = await this.#trainer.gradientSum(this.#parameters, batch);
		this.#descent.step(sum, batch.rows);
		if (buffers !== undefined) this.#parameters.set(buffers, sum.length - buffers.length);
		// A float32 sum comes from an attached trainer, which releases it itself.
		if (sum instanceof Float64Array) discard(sum);
	}

	#copyStart(): void {
		if (this.#start !== undefined) this.#parameters.set(this.#start);
		this.#start = undefined;
	}

	/** @throws AlthingError `learning.not_finite` if a step has diverged */
	requireFinite(): void {
		if (this.#failure !== undefined) throw this.#failure;
	}
}

export interface PrivateLocalTrainingPlan extends DescentRule {
	/** Steps, >= 1. */
	readonly steps: number;
	/**
	 * The public divisor of every noisy sum, > 0. It must not be the size of the sample or dataset, since
	 * either reveals whether a record is present.
	 */
	readonly expectedBatchSize: number;
	/** Returns the clipped gradient sum of a fresh sample, with its noise. The step consumes it. */
	noisedSum(parameters: Float32Array): Promise<Float64Array>;
}

/**
 * Runs local DP-SGD. Each step applies (clipped sum + noise) / expected batch size, so the update has the
 * guarantee of those sums.
 * @throws AlthingError `learning.invalid_argument`, `learning.not_finite`
 */
export async function trainLocallyInPrivate(
	start: Float32Array,
	plan: PrivateLocalTrainingPlan,
): Promise<LocalModel> {
	requireCount("number of local steps", plan.steps);
	requirePositive("expected batch size", plan.expectedBatchSize);
	const parameters = start.slice();
	const descent = new Descent(plan, parameters);
	for (let step = 0; step < plan.steps; step++) {
		const sum = await plan.noisedSum(parameters);
		descent.step(sum, plan.expectedBatchSize);
		discard(sum);
	}
	if (!allFinite(parameters)) throw diverged();
	return { parameters, steps: plan.steps };
}

/** Returns start - parameters, which is exact in double precision, without storing it. */
export function lazyDescent(start: Float32Array, parameters: Float32Array): Values {
	return {
		length: start.length,
		read: (from, into) => subtractInto(into, start.subarray(from), parameters.subarray(from)),
	};
}

/** Takes four values at a time, for the reason given in values.ts. */
function subtractInto(into: Float64Array, left: Float32Array, right: Float32Array): void {
	const end = into.length;
	let i = 0;
	for (; i < end % 4; i++) into[i] = left[i]! - right[i]!;
	for (; i < end; i += 4) {
		into[i] = left[i]! - right[i]!;
		into[i + 1] = left[i + 1]! - right[i + 1]!;
		into[i + 2] = left[i + 2]! - right[i + 2]!;
		into[i + 3] = left[i + 3]! - right[i + 3]!;
	}
}

/** @throws AlthingError `learning.not_finite` when training has diverged */
export function difference(parameters: Float32Array, start: Float32Array): Float64Array {
	const delta = new Float64Array(parameters.length);
	subtractInto(delta, parameters, start);
	if (allFinite(delta)) return delta;
	throw diverged();
}

/** Returns the error for training that has diverged to non-finite values. */
export function diverged(): AlthingError {
	return new AlthingError("learning.not_finite", "Local training diverged: lower the local learning rate.");
}

/** Fisher-Yates with unbiased indices. */
export function shuffledRows(count: number, random: (length: number) => Uint8Array): Uint32Array {
	const rows = Uint32Array.from({ length: count }, (_, i) => i);
	for (let i = count - 1; i > 0; i--) {
		const j = uniformBelow(i + 1, random);
		[rows[i], rows[j]] = [rows[j]!, rows[i]!];
	}
	return rows;
}

function uniformBelow(bound: number, random: (length: number) => Uint8Array): number {
	// Values at or above the largest multiple of the bound would favor small remainders.
	const limit = 2 ** 32 - (2 ** 32 % bound);
	for (;;) {
		const bytes = random(4);
		const word = new DataView(bytes.buffer, bytes.byteOffset, 4).getUint32(0, true);
		if (word < limit) return word % bound;
	}
}

function requireCount(what: string, value: number): void {
	if (Number.isSafeInteger(value) && value >= 1) return;
	throw new AlthingError(
		"learning.invalid_argument",
		`The ${what} must be a whole number of at least 1, not ${value}.`,
		{
			what,
			value,
		},
	);
}
