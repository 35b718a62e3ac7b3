/** Streaming: how a job reads a dataset in passes instead of holding it in memory, and what a pass returns. */

import type { Rows } from "../data/batches/plannedBatches.ts";
import type { StepSampling } from "../data/batches/streamedPass.ts";
import type { LocalModel } from "../learning/localTraining.ts";
import type { Evaluation } from "../learning/trainer.ts";
import type { CellSum } from "../privacy/kernel/sumCells.ts";

/**
 * A job's requirements for a pass over the records. The value is opaque here. A technique that streams
 * extends {@link OpaquePasses} and exports a type guard from its own folder.
 */
export type Passes = OpaquePasses | NoPasses;

export interface OpaquePasses {
	/** Identifies the type guard. */
	readonly kind: string;
}

/** The job cannot stream. */
export interface NoPasses {
	readonly kind: "none";
	/** A clause for the refusal, such as "this job needs all records in memory". */
	readonly because: string;
}

export function isNoPasses(passes: Passes): passes is NoPasses {
	return passes.kind === "none";
}

/** The result of one pass: the input of a training round, or exact sums. */
export type StreamedPart =
	| { readonly kind: "round"; readonly round: StreamedRound }
	| { readonly kind: "cells"; readonly cells: CellSum }
	| { readonly kind: "sums"; readonly sums: Float64Array };

/** The result of a pass for one training round. */
export interface StreamedRound {
	/** The size of the local training set, in persons if they are the unit of privacy. */
	readonly trainingRows: number;
	/** The batch of each DP-SGD step of the round. Empty if `gradient` or `trained` is present. */
	readonly batches: readonly Rows[];
	/** How the pass drew the batches from the training set. The kernel accepts no batch without it. */
	readonly stamp?: {
		readonly sampleId: string;
		readonly sampling: StepSampling;
		/** Present if it drew persons. */
		readonly rowsPerPerson?: number | undefined;
	};
	/** The size of the training set that the batches come from, which their filler depends on. */
	readonly drawnFrom?: { readonly rows: number; readonly width: number };
	/** The sum of the gradients of all training records at the global parameters. */
	readonly gradient?: { readonly sum: Float64Array; readonly examples: number };
	/** The result of local epochs that started from the global parameters. */
	readonly trained?: LocalModel | "diverged";
	/** The metrics on the test set, in rounds that evaluate. */
	readonly evaluation?: Evaluation;
}

/** Returns the buffers of a round's input, to transfer them to another thread. */
export function roundBuffers({ batches, gradient, trained }: StreamedRound): ArrayBuffer[] {
	const arrays = batches.flatMap(({ features, labels }) => [features, labels]);
	const parameters = trained === "diverged" ? undefined : trained?.parameters;
	const vectors = [gradient?.sum, parameters].filter((vector) => vector !== undefined);
	return [...arrays, ...vectors].map(({ buffer }) => buffer as ArrayBuffer);
}
