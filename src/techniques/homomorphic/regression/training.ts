/**
 * One stage of an encrypted regression, as run by each of its two organizations. All messages go in both
 * directions.
 *
 * ```
 * first       digest of the record order, and a public key (for this stage only, never stored)
 * each step   the sender's part of the errors, encrypted under its own key
 *             its columns times the other's encrypted vectors, masked
 *             the decrypted products, still masked; removing the mask gives the gradient
 * last stage  one metric over the test set (heldOutAccuracy.ts, heldOutError.ts)
 * ```
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { MatrixOwner, productLayout, unmasked, VectorOwner } from "#crypto/homomorphic/maskedProducts.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { averaged, finished, stepped, untrained } from "./descent.ts";
import { type Exchange, exchanged, wrongLength } from "./exchange.ts";
import {
	gradientOf,
	offeredVectors,
	ownErrors,
	ownMatrices,
	plainProducts,
	type Side,
	scoresOf,
} from "./gradient.ts";
import { contributeToAccuracy, measureAccuracy } from "./heldOutAccuracy.ts";
import { contributeToError, measureError } from "./heldOutError.ts";
import type { Part } from "./messages.ts";
import { firstStepOf, isLast, stepsOf } from "./plan.ts";
import { type EncryptedJob, MINIMUM_HELD_OUT } from "./specification.ts";
import type { StageRecords } from "./workerTasks.ts";

/**
 * @param before the previous stage's result
 * @throws AlthingError `encryption.*`
 */
export async function* trainStage(
	spec: EncryptedJob,
	stage: number,
	records: StageRecords,
	before: Part | undefined,
): Exchange<Part> {
	const { securityBits } = spec.encryption;
	const { batch } = spec.training;
	const { names, labels, digest } = records;
	const columns = names.length;
	const own = await VectorOwner.create(securityBits);
	let other: MatrixOwner | undefined;
	try {
		const opening = yield* exchanged("opening", { digest, publicKey: own.publicKey, columns });
		if (!equalBytes(digest, opening.digest)) throw misaligned();
		requireLargeBatch(batch, Math.max(columns, opening.columns));
		other = await MatrixOwner.create(securityBits, opening.publicKey);
		const publicKeys =
			labels === undefined ? [opening.publicKey, own.publicKey] : [own.publicKey, opening.publicKey];
		const session = hashFields("althing/encrypted-stage-keys/1", ...publicKeys);
		const keys = { own, other, otherColumns: opening.columns, session };
		let part = before ?? untrained(records);
		for (let step = 0; step < stepsOf(spec, stage); step++) {
			const features = records.features.subarray(step * batch * columns, (step + 1) * batch * columns);
			const side = { features, labels: labels?.subarray(step * batch, (step + 1) * batch) };
			part = yield* descend(spec, part, firstStepOf(stage) + step, side, keys);
		}
		return isLast(spec, stage) ? yield* evaluated(spec, part, records, keys) : part;
	} finally {
		own.free();
		other?.free();
	}
}

interface Keys {
	readonly own: VectorOwner;
	readonly other: MatrixOwner;
	readonly otherColumns: number;
	/** The hash of both public keys, which are fresh in every attempt. */
	readonly session: Uint8Array;
}

async function* descend(
	spec: EncryptedJob,
	part: Part,
	step: number,
	records: Omit<Side, "weights">,
	{ own, other, otherColumns }: Keys,
): Exchange<Part> {
	const { model, training, encryption } = spec;
	const { kind } = model;
	const side = { ...records, weights: part.weights };
	const work = new Stopwatch();
	const scores = scoresOf(side);
	const errors = ownErrors(kind, scores, side.labels);
	const vectors = offeredVectors(kind, scores, errors).map((vector) => own.encrypt(vector));
	const offered = yield* work.pausedFor(exchanged("vectors", { vectors }));
	const { replies, masks } = other.multiply(
		offered.vectors,
		ownMatrices(kind, side, scores),
		productLayout(encryption.securityBits, side.weights.length, training.batch),
	);
	const returned = yield* work.pausedFor(exchanged("products", { replies }));
	const layout = productLayout(encryption.securityBits, otherColumns, training.batch);
	const products = own.open(returned.replies, layout);
	const { products: masked } = yield* work.pausedFor(exchanged("masked", { products }));
	if (masked.length !== masks.length) throw wrongLength();
	const gradient = gradientOf(side, plainProducts(side, errors), unmasked(masked, masks));
	const weights = stepped(spec, part, part.weights, gradient);
	const encryptedMs = part.encryptedMs + work.elapsedMs;
	const sentBytes = [...vectors, ...replies].reduce((sum, { length }) => sum + length, part.sentBytes);

	// This is too short to measure with the CPU clock, and unlikely to be interrupted.
	const plainStartedMs = performance.now();
	const alone = { ...side, weights: part.alone.length === 0 ? part.weights : part.alone };
	const errorsAlone = ownErrors(kind, scoresOf(alone), side.labels);
	const next = stepped(spec, part, alone.weights, gradientOf(alone, plainProducts(alone, errorsAlone)));
	const plainMs = part.plainMs + performance.now() - plainStartedMs;
	return {
		...averaged(spec, part, step, { gradient, scores }),
		weights,
		alone: part.alone.length === 0 ? part.alone : next,
		encryptedMs,
		plainMs,
		sentBytes,
	};
}

/** Adds the model's test metric to the submitter's part. */
async function* evaluated(spec: EncryptedJob, part: Part, records: StageRecords, keys: Keys): Exchange<Part> {
	const { heldOutFeatures: features, heldOutLabels: labels } = records;
	const { kind } = spec.model;
	const { securityBits } = spec.encryption;
	const shared = finished(part, records);
	const scores = scoresOf({ features, weights: shared.weights });
	if (scores.length < MINIMUM_HELD_OUT) return shared;
	if (labels === undefined) {
		yield* kind === "logistic_regression"
			? contributeToAccuracy(scores, keys.session)
			: contributeToError(scores, keys.own, securityBits);
		return shared;
	}
	const together = yield* kind === "logistic_regression"
		? measureAccuracy(scores, labels, keys.session)
		: measureError(
				scores.map((score, i) => score - (labels[i] as number)),
				keys.other,
				securityBits,
			);
	const alone = quality(kind, scoresOf({ features, weights: part.alone }), labels);
	return { ...shared, evaluation: { heldOutRecords: labels.length, together, alone } };
}

function quality(kind: EncryptedJob["model"]["kind"], scores: Float64Array, labels: Float64Array): number {
	if (kind === "logistic_regression")
		return scores.filter((score, i) => score > 0 === (labels[i] === 1)).length / labels.length;
	return Math.sqrt(
		scores.reduce((sum, score, i) => sum + (score - (labels[i] as number)) ** 2, 0) / labels.length,
	);
}

/** Measures the thread's CPU time, excluding other work that runs while an exchange waits. */
class Stopwatch {
	#startedMs = threadCpuMs();
	#beforeMs = 0;

	async *pausedFor<Result>(waiting: Exchange<Result>): Exchange<Result> {
		this.#beforeMs = this.elapsedMs;
		const result = yield* waiting;
		this.#startedMs = threadCpuMs();
		return result;
	}

	get elapsedMs(): number {
		return this.#beforeMs + threadCpuMs() - this.#startedMs;
	}
}

function threadCpuMs(): number {
	const { user, system } = process.threadCpuUsage();
	return (user + system) / 1000;
}

/**
 * A gradient gives one equation per column. With as many columns as records, it reveals each record's error
 * and label.
 * @throws AlthingError `encryption.small_batch`
 */
function requireLargeBatch(batch: number, columns: number): void {
	if (batch > columns) return;
	throw new AlthingError(
		"encryption.small_batch",
		`An organization with ${columns} columns could recover individual records from gradients over batches of ${batch}. Set training.batch to many times the number of columns.`,
		{ batch, columns },
	);
}

function misaligned(): AlthingError {
	return new AlthingError(
		"encryption.misaligned",
		"The two organizations order their shared records differently, which can happen after one is restored from an older backup. Submit the job again.",
	);
}
