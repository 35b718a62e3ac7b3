/**
 * Divides the steps of an encrypted regression into stages. A stage bounds memory use and the work that a
 * crash repeats.
 */
import { AlthingError } from "#crypto/error.ts";
import { type EncryptedJob, trainedRecords } from "./specification.ts";

const STEPS_PER_STAGE = 10;
/** The maximum number of columns per organization, including the constant. */
export const MAX_COLUMNS = 256;

export interface EncryptedPlan {
	readonly stages: number;
}

/** @throws AlthingError `job.invalid` if the two computing parties are not determined */
export function planEncrypted(spec: EncryptedJob, participants: number): EncryptedPlan {
	if (participants < 2 || (participants > 2 && spec.data.from === undefined))
		throw new AlthingError(
			"job.invalid",
			`An encrypted regression has two computing organizations, but this job has ${participants} participants. List the submitter and the other organization in data.from.`,
			{ participants },
		);
	return { stages: Math.ceil(spec.training.steps / STEPS_PER_STAGE) };
}

export function stepsOf({ training }: EncryptedJob, stage: number): number {
	return Math.min(STEPS_PER_STAGE, training.steps - stage * STEPS_PER_STAGE);
}

/** The number of a stage's first step, counted from 0. */
export function firstStepOf(stage: number): number {
	return stage * STEPS_PER_STAGE;
}

export function isLast({ training }: EncryptedJob, stage: number): boolean {
	return (stage + 1) * STEPS_PER_STAGE >= training.steps;
}

/** Returns the indices, in the aligned order, of a stage's training records, step by step. */
export function recordsOf(spec: EncryptedJob, stage: number, trained = trainedRecords(spec)): Int32Array {
	const { batch } = spec.training;
	const from = firstStepOf(stage) * batch;
	return Int32Array.from({ length: stepsOf(spec, stage) * batch }, (_, i) => (from + i) % trained);
}
