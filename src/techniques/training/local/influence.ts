/**
 * Tests that removing one record changes a trainer's clipped sum by at most the clipping norm. This fails if
 * records influence each other, as under a batch mean. No epsilon holds then, even though every sum is within
 * its bound.
 */

import { releaseBuffer } from "#crypto/encoding/releaseMemory.ts";
import { AlthingError } from "#crypto/error.ts";
import type { Ask, TrainerMessage } from "./trainerMessage.ts";

/** The tests use only the first records. */
export const TESTED_RECORDS = 32;
/** The number of records that are removed, one at a time. */
const LEFT_OUT = 3;
/** Tolerance for float32 sums. */
const ROUNDING = 1e-3;
/** Tolerance for sums of metrics, which a half-precision model rounds differently in each batch. */
const METRICS_ROUNDING = 0.1;
/** A clipping norm that no real gradient reaches. */
const UNREACHED = 1e9;
/** Randomness such as dropout does not change a norm by this factor, but a mean over several records does. */
const APART = 4;

/** The clipping settings sent to a trainer process. */
export interface AskedClipping {
	/** The L2 bound on one record's contribution. */
	readonly norm: number;
	/** The bounds by layer, for per-layer clipping. */
	readonly norms?: Readonly<Record<string, number>>;
	/** The job appends its sums: the process answers with the statistics of the next row. */
	readonly append?: true;
}

export interface Influence {
	/** The requested clipping norm. */
	readonly norm: number;
	/** The largest change in the sum when one record was removed. */
	readonly largest: number;
}

/**
 * @throws AlthingError `trainer.not_clipped`, `trainer.bad_answer`, `trainer.away`,
 *   `trainer.silent`
 */
export async function measureInfluence(
	ask: Ask,
	parameters: Float32Array,
	records: Uint32Array,
	clipping: AskedClipping,
): Promise<Influence> {
	const { norm } = clipping;
	const sumRows = (chosen: Uint32Array) =>
		askSum(ask, { kind: "clippedSum", ...clipping }, { parameters, records: chosen });
	const chosen = records.slice(0, TESTED_RECORDS);
	// The answer's buffer is as large as the model and not shared, so it can be released.
	const all = await sumRows(chosen);
	let largest = 0;
	for (let left = 0; left < Math.min(LEFT_OUT, chosen.length); left++) {
		const others = await sumRows(chosen.filter((_, place) => place !== left));
		largest = Math.max(largest, distance(all, others));
		releaseBuffer(others);
	}
	releaseBuffer(all);
	if (largest <= norm * (1 + ROUNDING)) return { norm, largest };
	throw new AlthingError(
		"trainer.not_clipped",
		// The distance comes from the records, and data scientists see this error.
		`one record moves the trainer's sum by more than the clipping norm of ${norm}. Either records influence each other, as under a batch mean, or they are not clipped separately. No privacy guarantee would hold`,
		{ norm },
	);
}

/**
 * Checks that the unclipped gradient sum matches the clipped one. If it were a mean, local steps would be too
 * short.
 * @throws AlthingError `trainer.other_sum`, `trainer.bad_answer`, `trainer.away`, `trainer.silent`
 */
export async function requireSameSums(
	ask: Ask,
	parameters: Float32Array,
	records: Uint32Array,
): Promise<void> {
	const arrays = { parameters, records: records.slice(0, TESTED_RECORDS) };
	const clipped = await askSum(ask, { kind: "clippedSum", norm: UNREACHED }, arrays);
	const plain = await askSum(ask, { kind: "gradientSum" }, arrays);
	const [length, other] = [distance(clipped), distance(plain)];
	releaseBuffer(clipped);
	releaseBuffer(plain);
	if (other >= length / APART && other <= length * APART) return;
	throw new AlthingError(
		"trainer.other_sum",
		`the trainer's sum of gradients is much ${other < length ? "shorter" : "longer"} than its clipped sum when nothing is clipped. Both must be sums over the records, not means`,
	);
}

/**
 * Checks that the trainer can process records, and that one record adds at most `lossBound` to the sum of
 * losses and one to the correct answers. Use it only for `trainer check`, because in a job the refusal would
 * depend on the records.
 * @throws AlthingError `trainer.bad_answer`, `trainer.not_clipped`, `trainer.away`, `trainer.silent`
 */
export async function requireBoundedMetrics(
	ask: Ask,
	parameters: Float32Array,
	records: Uint32Array,
	lossBound: number,
): Promise<void> {
	const chosen = records.slice(0, TESTED_RECORDS);
	const testMetricsOf = async (some: Uint32Array) => {
		const facts = { kind: "evaluate", bound: lossBound, steady: true };
		const { lossSum, correct, failed } = (await ask({ facts, arrays: { parameters, records: some } })).facts;
		if (typeof lossSum !== "number" || typeof correct !== "number")
			throw new AlthingError("trainer.bad_answer", "the trainer's evaluation lacks lossSum or correct");
		return { shares: [lossSum / lossBound, correct], failed };
	};
	const all = await testMetricsOf(chosen);
	if (all.failed === chosen.length)
		throw new AlthingError(
			"trainer.bad_answer",
			`the trainer fails on each of its first ${chosen.length} records: see the trainer's output for details`,
		);
	for (let left = 0; left < Math.min(LEFT_OUT, chosen.length - 1); left++) {
		const others = await testMetricsOf(chosen.filter((_, index) => index !== left));
		if (all.shares.every((share, i) => Math.abs(share - others.shares[i]! - 0.5) <= 0.5 + METRICS_ROUNDING))
			continue;
		throw new AlthingError(
			"trainer.not_clipped",
			"one record changes the trainer's evaluation by more than the noise is calibrated for: each record must add between 0 and the bound to the loss, and between 0 and 1 to the number of correct predictions",
		);
	}
}

/** Requests a sum with randomness such as dropout turned off. */
async function askSum(
	ask: Ask,
	facts: TrainerMessage["facts"],
	arrays: { readonly parameters: Float32Array; readonly records: Uint32Array },
): Promise<Float32Array | Uint32Array> {
	const { values } = (await ask({ facts: { ...facts, steady: true }, arrays })).arrays;
	if (values?.length !== arrays.parameters.length)
		throw new AlthingError("trainer.bad_answer", "the trainer's sum does not have the length of the model");
	// A single record may be the cause, so this says nothing about the code.
	if (!values.every(Number.isFinite))
		throw new AlthingError("trainer.bad_answer", "the trainer's sum has values that are not finite");
	return values;
}

/** Returns the L2 norm of the difference, or of `one` if there is no `other`. */
function distance(one: ArrayLike<number>, other?: ArrayLike<number>): number {
	let squares = 0;
	for (let i = 0; i < one.length; i++) squares += (one[i]! - (other?.[i] ?? 0)) ** 2;
	return Math.sqrt(squares);
}
